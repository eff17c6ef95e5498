//! The highest values that work, where kab searched them.

use std::cmp::Ordering;

use kab_verdict::extent::{Axes, amount, axes, plain, sentence};
use kab_verdict::threshold::{Tested, Threshold};
use kab_verdict::value::bytes;

use super::Table;
use crate::words;

/// What every table of them is called.
pub(crate) const CAPTION: &str = "How far it scales";

/// One row for each system and combination of the other axes.
pub(super) fn table(thresholds: &[Threshold]) -> Option<Table> {
    let first = thresholds.first()?;
    let mut table = Table::new(
        format!("{CAPTION}: {}", first.what),
        &["", "works", "API server memory (peak), durability", "fails", "used up there"],
    );
    for of in thresholds {
        let [passed, failed] = ends(of);
        let used_up = of.used_up.clone().unwrap_or_else(|| "–".to_owned());
        let footprint = Some(footprint(of)).filter(|text| !text.is_empty());
        let footprint = footprint.unwrap_or_else(|| "–".to_owned());
        table.row(conditions(of), vec![passed, footprint, failed, used_up]);
    }
    Some(table)
}

/// The API server's peak memory at the limit, and the durability: `2.10 GiB, no fsync`. Empty if both are
/// unknown.
pub(crate) fn footprint(of: &Threshold) -> String {
    let memory = of.memory.and_then(|memory| i64::try_from(memory).ok()).map(bytes);
    let fsync = of.fsync.map(|on| if on { "with fsync" } else { "no fsync" }.to_owned());
    memory.into_iter().chain(fsync).collect::<Vec<_>>().join(", ")
}

/// `Kubernetes, a CRD alone, size 10kB`.
pub(crate) fn conditions(of: &Threshold) -> String {
    let (system, others) = (words::system(&of.system), axes(&of.others, ""));
    if others.is_empty() { system.to_owned() } else { format!("{system}, {others}") }
}

/// `Writes per second, size 1kB`; of several systems also which.
pub(crate) fn quantity(what: &str, system: Option<&str>, others: &Axes) -> String {
    let system = system.map(words::system).unwrap_or_default();
    let parts = [sentence(what), system.to_owned(), axes(others, "")];
    let parts: Vec<_> = parts.into_iter().filter(|part| !part.is_empty()).collect();
    parts.join(", ")
}

/// The highest values that work, of all `limits` that have one: `40/s to 50/s`.
pub(crate) fn passed<'a>(limits: impl IntoIterator<Item = &'a Threshold>) -> Option<String> {
    let mut values: Vec<_> =
        limits.into_iter().filter_map(|of| Some(&of.passed.as_ref()?.value)).collect();
    values.sort_by(|a, b| amount(a).partial_cmp(&amount(b)).unwrap_or(Ordering::Equal));
    let (least, most) = (plain(values.first()?), plain(values.last()?));
    Some(if least == most { most } else { format!("{least} to {most}") })
}

/// The highest value that works, and the lowest that fails.
pub(crate) fn ends(of: &Threshold) -> [String; 2] {
    [
        of.passed.as_ref().map_or_else(|| "none".to_owned(), tested),
        of.failed.as_ref().map_or_else(|| "more was not tested".to_owned(), tested),
    ]
}

/// The value, and below it what was measured.
fn tested(of: &Tested) -> String {
    match &of.measured {
        Some(number) => format!("{}\n{}", plain(&of.value), number.text),
        None => plain(&of.value),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_footprint_has_only_what_is_known() {
        let stored = r#"{"axis":"a","what":"w","system":"bare","others":{},"objective":"o"}"#;
        let mut of: Threshold = serde_json::from_str(stored).unwrap();
        assert_eq!(footprint(&of), "");
        of.fsync = Some(true);
        assert_eq!(footprint(&of), "with fsync");
        (of.memory, of.fsync) = (Some(2 << 30), Some(false));
        assert_eq!(footprint(&of), "2.00 GiB, no fsync");
    }
}
