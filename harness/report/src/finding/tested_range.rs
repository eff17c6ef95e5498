//! The scale at which a problem starts, such as a number of deliveries per second. Readers compare it with their own
//! workload.

use kab_scenario::model::Affects;
use kab_verdict::risk::{Risk, SystemFinding};

use crate::display::numbers::amount;

/// The scales at which the best design on Kubernetes was tested.
#[derive(Debug, Clone, PartialEq)]
pub struct TestedRange {
    /// Such as `deliveries/s`.
    pub unit: String,
    /// The highest value that passed, below the first failure.
    pub passed: Option<f64>,
    /// The lowest value with the problem.
    pub failed: Option<f64>,
    /// The highest tested value.
    pub max: f64,
}

/// Returns the scales at which a system was tested, or `None` if the risk does not depend on scale.
pub(super) fn tested_range(risk: &Risk, system: &SystemFinding) -> Option<TestedRange> {
    let Some(Affects::Scale(scale)) = &risk.affects else { return None };
    let failed = system.cells.iter().filter_map(|cell| cell.failed).reduce(f64::min);
    let all = || system.cells.iter().filter_map(|cell| cell.passed);
    let below = |passed: &f64| failed.is_none_or(|failed| *passed < failed);
    let tested = all().chain(system.cells.iter().filter_map(|cell| cell.failed));

    Some(TestedRange {
        unit: scale.unit.clone(),
        passed: all().filter(below).reduce(f64::max),
        failed,
        max: tested.reduce(f64::max)?,
    })
}

impl TestedRange {
    /// Returns the display unit and a formatter for it. Large values in kB are shown in MB.
    fn readable(&self) -> (String, impl Fn(f64) -> String + use<>) {
        let (unit, by) = match self.unit.strip_prefix("kB") {
            Some(rest) if self.max >= 10_000.0 => (format!("MB{rest}"), 1000.0),
            _ => (self.unit.clone(), 1.0),
        };
        (unit, move |number| amount(number / by))
    }

    /// Describes where the problem starts: `between 50,000 and 100,000 deliveries/s`.
    pub fn describe(&self) -> String {
        let (unit, number) = self.readable();
        match (self.passed, self.failed) {
            (Some(passed), Some(failed)) => {
                format!("between {} and {} {unit}", number(passed), number(failed))
            }
            (None, Some(failed)) => {
                format!("at or below {} {unit}", number(failed))
            }
            (_, None) => format!("beyond {} {unit}, the most tested, if at all", number(self.max)),
        }
    }
}
