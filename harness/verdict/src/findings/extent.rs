//! Describes at which value of a matrix axis a problem starts: `Rate 50/s: a problem from 2,000
//! watchers on; none at 1,000`.

use std::collections::BTreeMap;

use serde_json::Value;

use crate::findings::tone::Tone;
use crate::values::axes::{Axes, amount, axes, axis, longest, plain, sentence, spaced};

/// Describes where the problem starts on the [`longest`] axis, in one line per combination of the
/// other axes. Ignores undecided cells.
/// Each of `cells` has its axis values, and whether its result is good or bad news.
pub fn extent(cells: &[(&Axes, Tone)]) -> Vec<String> {
    let Some(over) = &longest(cells.iter().map(|(axes, _)| *axes)) else { return Vec::new() };
    let mut lines = BTreeMap::<String, Vec<(f64, &Value, Tone)>>::new();
    for (of, tone) in cells.iter().filter(|(_, tone)| *tone != Tone::Neutral) {
        if let Some((value, amount)) = of.get(over).and_then(|v| Some((v, amount(v)?))) {
            lines.entry(axes(of, over)).or_default().push((amount, value, *tone));
        }
    }
    let describe = |(others, mut cells): (String, Vec<(f64, &Value, Tone)>)| {
        cells.sort_by(|one, other| one.0.total_cmp(&other.0));
        let describe = describe(over, &cells);
        if others.is_empty() {
            sentence(&describe)
        } else {
            format!("{}: {describe}", sentence(&others))
        }
    };
    lines.into_iter().map(describe).collect()
}

/// Describes `cells`, which are sorted by their value on the axis `over`.
fn describe(over: &str, cells: &[(f64, &Value, Tone)]) -> String {
    let at = |index: usize| axis(over, cells[index].1);
    let is_bad = |(_, _, tone): &(f64, &Value, Tone)| *tone == Tone::Bad;
    let (last, Some(first)) = (cells.len() - 1, cells.iter().position(is_bad)) else {
        return format!("no problem up to {}", at(cells.len() - 1));
    };
    let bad = cells.iter().filter(|cell| is_bad(cell)).count();
    // A good value follows a bad one, so there is no single starting point.
    if first + bad <= last {
        let (bad, good): (Vec<_>, Vec<_>) = (0..=last).partition(|index| is_bad(&cells[*index]));
        let list = |indices: Vec<usize>| {
            indices.into_iter().map(|index| plain(cells[index].1)).collect::<Vec<_>>().join(", ")
        };
        let name = spaced(over);
        return format!("a problem at {name} {}; none at {}", list(bad), list(good));
    }
    match first {
        0 => format!("a problem from {} on, the lowest value tested", at(0)),
        _ => format!("a problem from {} on; none at {}", at(first), plain(cells[first - 1].1)),
    }
}

#[cfg(test)]
mod tests {

    use super::*;

    fn cell(watchers: u64, rate: &str) -> Axes {
        [("watchers".to_owned(), watchers.into()), ("rate".to_owned(), rate.into())].into()
    }

    #[test]
    fn a_problem_starts_between_the_last_value_without_and_the_first_with_it() {
        use Tone::{Bad, Good, Neutral};
        let cells = [
            (3000, "50/s", Bad),
            (10, "50/s", Good),
            (100, "50/s", Neutral),
            (2000, "50/s", Bad),
            (10, "10/s", Good),
            (1000, "10/s", Good),
            (10, "90/s", Bad),
            (10, "99/s", Neutral),
            (1, "70/s", Bad),
            (2, "70/s", Good),
            (3, "70/s", Bad),
        ]
        .map(|(watchers, rate, tone)| (cell(watchers, rate), tone));
        let cells: Vec<_> = cells.iter().map(|(cell, tone)| (cell, *tone)).collect();
        assert_eq!(
            extent(&cells),
            [
                "Rate 10/s: no problem up to 1,000 watchers",
                "Rate 50/s: a problem from 2,000 watchers on; none at 10",
                "Rate 70/s: a problem at watchers 1, 3; none at 2",
                "Rate 90/s: a problem from 10 watchers on, the lowest value tested",
            ]
        );
        assert_eq!(longest(cells.iter().map(|(axes, _)| *axes)).as_deref(), Some("watchers"));
    }
}
