//! Recognises the measurements that show a lost write, or a violation of consistency.

use crate::values::value::Value;

pub(crate) fn is_loss(path: &str, value: &Value) -> bool {
    let is_positive = value.number().is_some_and(|count| count > 0.0);
    let mut parts = path.rsplit('.');
    match (parts.next().unwrap_or_default(), parts.next().unwrap_or_default()) {
        // These may only be late.
        ("lost", "delivery") => false,
        ("lost", _) => is_positive && !path.contains(".phases."),
        ("missing", "stored") | ("violations", _) | (_, "anomalies") => is_positive,
        ("violated", _) => *value == Value::Flag(true),
        ("valid", step) => step != "run" && *value == Value::Flag(false),
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use super::Value::{Count, Flag};
    use super::*;

    #[test]
    fn a_late_notification_or_an_invalid_run_is_no_lost_write() {
        for (path, value, expected) in [
            ("write.stored.missing", Count(1), true),
            ("write.stored.missing", Count(0), false),
            ("race.with.patch.lost", Count(1_200), true),
            ("record.anomalies.lostWrite", Count(2), true),
            ("record.violated", Flag(true), true),
            ("record.violated", Flag(false), false),
            ("kills.valid", Flag(false), true),
            ("run.valid", Flag(false), false),
            ("write.delivery.lost", Count(3), false),
            ("write.phases.ready.lost", Count(3), false),
        ] {
            assert_eq!(is_loss(path, &value), expected, "{path} = {value}");
        }
    }
}
