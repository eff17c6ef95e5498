//! Formats the results of threshold searches, which find the highest value of a matrix axis that meets an objective.

use std::cmp::Ordering;

use kab_verdict::axes::{Axes, amount, axes, plain, sentence};
use kab_verdict::threshold::{Tested, Threshold};
use kab_verdict::value::bytes;

use super::labels;
use super::table::Table;

const CAPTION: &str = "How far it scales";

/// Returns a table with a row for each system and combination of the other axes.
pub(crate) fn table(thresholds: &[Threshold]) -> Option<Table> {
    let first = thresholds.first()?;
    let mut table = Table::new(
        format!("{CAPTION}: {}", first.what),
        &["", "works", "API server memory (peak), durability", "fails", "used up there"],
    );
    for threshold in thresholds {
        let [passed, failed] = ends(threshold);
        let used_up = threshold.used_up.clone().unwrap_or_else(|| "–".to_owned());
        let footprint = Some(footprint(threshold)).filter(|text| !text.is_empty());
        let footprint = footprint.unwrap_or_else(|| "–".to_owned());
        let name = labels::system_with_axes(&threshold.system, &threshold.others, "");
        table.row(name, vec![passed, footprint, failed, used_up]);
    }
    Some(table)
}

/// The API server's peak memory at the limit, and the durability: `API server memory 2.10 GiB, no fsync`. Empty if both are
/// unknown.
pub(crate) fn footprint(threshold: &Threshold) -> String {
    let memory = threshold
        .memory
        .and_then(|memory| i64::try_from(memory).ok())
        .map(|size| format!("API server memory {}", bytes(size)));
    let fsync = threshold.fsync.map(|on| if on { "with fsync" } else { "no fsync" }.to_owned());
    memory.into_iter().chain(fsync).collect::<Vec<_>>().join(", ")
}

/// Names the searched quantity, with the system if given: `Writes per second, size 1kB`.
pub(crate) fn quantity(what: &str, system: Option<&str>, others: &Axes) -> String {
    let system = system.map(labels::system).unwrap_or_default();
    let parts = [sentence(what), system.to_owned(), axes(others, "")];
    let parts: Vec<_> = parts.into_iter().filter(|part| !part.is_empty()).collect();
    parts.join(", ")
}

/// Formats the range of the highest passing values of `limits`: `40/s to 50/s`.
pub(crate) fn passed<'a>(limits: impl IntoIterator<Item = &'a Threshold>) -> Option<String> {
    let mut values: Vec<_> = limits
        .into_iter()
        .filter_map(|threshold| Some(&threshold.passed.as_ref()?.value))
        .collect();
    values.sort_by(|a, b| amount(a).partial_cmp(&amount(b)).unwrap_or(Ordering::Equal));
    let (least, most) = (plain(values.first()?), plain(values.last()?));
    Some(if least == most { most } else { format!("{least} to {most}") })
}

/// Formats the highest value that passed and the lowest that failed.
pub(crate) fn ends(threshold: &Threshold) -> [String; 2] {
    [
        threshold.passed.as_ref().map_or_else(|| "none".to_owned(), tested),
        threshold.failed.as_ref().map_or_else(|| "more was not tested".to_owned(), tested),
    ]
}

/// Formats an axis value, with its measurement on a second line.
fn tested(tested: &Tested) -> String {
    match &tested.measured {
        Some(number) => format!("{}\n{}", plain(&tested.value), number.text),
        None => plain(&tested.value),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_footprint_has_only_what_is_known() {
        let stored = r#"{"axis":"a","what":"w","system":"bare","others":{},"objective":"o"}"#;
        let mut threshold: Threshold = serde_json::from_str(stored).unwrap();
        assert_eq!(footprint(&threshold), "");
        threshold.fsync = Some(true);
        assert_eq!(footprint(&threshold), "with fsync");
        (threshold.memory, threshold.fsync) = (Some(2 << 30), Some(false));
        assert_eq!(footprint(&threshold), "API server memory 2.00 GiB, no fsync");
    }
}
