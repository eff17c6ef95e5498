//! Objects that are much smaller than the user's sample make each size, time and amount of memory look better.

use super::{BlindSpot, Gap, Reading, Withdraws};
use crate::claims::sample;
use crate::measure::measurements::CellMeasurements;
use crate::values::value::Value;

pub(super) fn of(cell: &CellMeasurements, reading: &Reading<'_>) -> Option<BlindSpot> {
    let copy = sample::too_small_in(cell)?;
    let depends_on_size =
        matches!(reading.value, Value::Bytes(_) | Value::Duration(_) | Value::PerSecond(_))
            || reading.name.split('.').any(|part| part == "memory");
    depends_on_size.then(|| BlindSpot {
        worst: None,
        why: sample::shortfall(copy),
        gap: Gap::default(),
        withdraws: Withdraws::AnyPass,
    })
}
