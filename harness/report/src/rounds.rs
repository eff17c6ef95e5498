//! The main numbers of a repeated run: each round's value in each setup, and the ratios between the systems.

use kab_evidence::kinds::StepVerb;
use kab_evidence::record::CellRecord;
use kab_scenario::model::{Claim, System};
use kab_verdict::axes::sentence;
use kab_verdict::number::Number;
use kab_verdict::ratio::Ratio;
use kab_verdict::{CellMeasurements, Evaluation};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::ordered;
use crate::page::main_measurement;
use crate::picture::{finding_in, row_value};

/// What is combined of each load.
const OF_LOADS: [(&str, &str); 3] = [
    ("rate.achieved", "request rate"),
    ("response.p50", "median response time"),
    ("response.p99", "p99 response time"),
];

/// One measurement of a repeated run.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct RepeatedNumber {
    /// Its name.
    pub what: String,
    /// Each matrix cell that has it.
    pub cells: Vec<CellNumber>,
    /// Each pair of these cells that differ only in their system.
    pub ratios: Vec<CellRatio>,
}

impl RepeatedNumber {
    fn medians(&self) -> impl Iterator<Item = (&str, Option<f64>)> {
        self.cells.iter().map(|found| (found.cell.as_str(), found.number.value))
    }
}

/// A measurement in one matrix cell.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct CellNumber {
    /// The ID of the cell.
    pub cell: String,
    /// The median, with the number of each round.
    pub number: Number,
}

/// The measurement of one matrix cell, divided by that of another within each round.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct CellRatio {
    /// The ID of the cell above the line.
    pub numerator: String,
    /// The ID of the cell below it.
    pub denominator: String,
    /// The median and the range of the results.
    pub ratio: Ratio,
}

/// Returns the headline number and the numbers in the scenario's table of steps. If it has neither, each claim provides one.
/// The rate and the response times of each load follow. A single run has none.
pub fn numbers(evaluation: &Evaluation) -> Vec<RepeatedNumber> {
    if evaluation.rounds.is_empty() {
        return Vec::new();
    }
    let rows = evaluation.picture.iter().flat_map(|picture| &picture.steps);
    let mut numbers: Vec<_> = rows
        .filter_map(|row| {
            read(evaluation, &row.label, |cell, measured| {
                Number::at(row_value(row, cell)?, measured)
            })
        })
        .collect();
    if let Some(what) = evaluation.risk.as_ref().and_then(|risk| risk.headline.as_ref())
        && let Some(headline) =
            read(evaluation, what, |cell, _| finding_in(evaluation, cell)?.1.cloned())
        && numbers.iter().all(|number| !number.medians().eq(headline.medians()))
    {
        numbers.insert(0, headline);
    }
    if numbers.is_empty() {
        let claims = evaluation.claims.iter().filter(|claim| !claim.control);
        numbers.extend(claims.filter_map(|claim| of_claim(evaluation, claim)));
    }
    let mut of_loads = of_loads(evaluation);
    of_loads.retain(|of_load| numbers.iter().all(|number| number.cells != of_load.cells));
    numbers.extend(of_loads);
    numbers
}

fn of_loads(evaluation: &Evaluation) -> Vec<RepeatedNumber> {
    let steps = evaluation.cells.iter().flat_map(|cell| &cell.steps);
    let loads = steps.filter(|step| step.verb == StepVerb::Load).map(|step| step.name.as_str());
    let mut numbers = Vec::new();
    for load in ordered::unique(loads) {
        for (name, what) in OF_LOADS {
            let path = format!("{load}.{name}");
            let what = format!("step {load}, {what}");
            numbers.extend(read(evaluation, &what, |_, measured| Number::at(&path, measured)));
        }
    }
    numbers
}

fn of_claim(evaluation: &Evaluation, claim: &Claim) -> Option<RepeatedNumber> {
    if let Some(shows) = &claim.shows {
        return read(evaluation, &shows.what, |cell, measured| {
            Number::headline(shows, &cell.axes, measured)
        });
    }
    let verdicts = evaluation.rounds.iter().flatten().flat_map(|round| &round.record.verdicts);
    let mut verdicts = verdicts.filter(|verdict| verdict.claim == claim.id);
    let path = verdicts.find_map(|verdict| main_measurement(claim, verdict))?;
    let number = read(evaluation, "", |_, measured| Number::at(&path, measured))?;
    Some(RepeatedNumber { what: path, ..number })
}

fn read(
    evaluation: &Evaluation,
    what: &str,
    number: impl Fn(&CellRecord, &CellMeasurements) -> Option<Number>,
) -> Option<RepeatedNumber> {
    let cells = evaluation.record.cells.iter().zip(&evaluation.cells);
    let experiment = evaluation.risk.as_ref().and_then(|risk| risk.experiment.as_ref());
    let is_baseline_comparable = experiment.is_none_or(|arms| arms.no_baseline.is_none());
    let mut found: Vec<_> = cells
        .filter(|(cell, _)| is_baseline_comparable || cell.system != System::Conventional.name())
        .filter_map(|(cell, measured)| Some((cell, number(cell, measured)?)))
        .filter(|(_, number)| number.value.is_some())
        .collect();
    // The order in the record is that of one round.
    found.sort_by_key(|(cell, _)| {
        (cell.system == System::Conventional.name(), System::from_name(&cell.system))
    });
    let mut ratios = Vec::new();
    for (index, (cell, number)) in found.iter().enumerate() {
        for (other, divisor) in found[..index].iter().filter(|(other, _)| other.axes == cell.axes) {
            ratios.extend(Ratio::of(number, divisor).map(|ratio| CellRatio {
                numerator: cell.id.clone(),
                denominator: other.id.clone(),
                ratio,
            }));
        }
    }
    let cells: Vec<_> = found
        .into_iter()
        .map(|(cell, number)| CellNumber { cell: cell.id.clone(), number })
        .collect();
    (!cells.is_empty()).then(|| RepeatedNumber {
        what: sentence(&what.replace('`', "")),
        cells,
        ratios,
    })
}
