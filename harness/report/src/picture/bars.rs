//! Collects the bars of a picture: a group for each measurement, with a bar for each setup.

use std::collections::BTreeMap;

use kab_scenario::model::Headline;
use kab_scenario::model::picture::BarRow;
use kab_verdict::number::Number;
use kab_verdict::sample;
use kab_verdict::tone::Tone;

use super::Shown;
use super::steps::is_beyond;
use crate::display::numbers::rough;
use crate::plot::{BarChart, BarGroup, ResultBar};

/// A bar before it is scaled.
struct Reading {
    name: String,
    number: Number,
    total: Option<f64>,
    tone: Tone,
}

/// With only one setup, there is nothing to compare within a measurement, so the measurements form one group.
pub(super) fn of(rows: &[BarRow], shown: &[Shown<'_>]) -> Option<BarChart> {
    let mut groups = Vec::new();
    if let [only] = shown {
        let readings = rows.iter().filter_map(|row| read(row, only, &row.label));
        groups.push(group(&only.setup.label, &Vec::from_iter(readings)));
    } else {
        for row in rows {
            let readings = shown.iter().filter_map(|shown| read(row, shown, &shown.setup.label));
            groups.push(group(&row.label, &Vec::from_iter(readings)));
        }
    }
    groups.retain(|group| !group.bars.is_empty());
    (!groups.is_empty()).then_some(BarChart { groups })
}

fn read(row: &BarRow, shown: &Shown<'_>, name: &str) -> Option<Reading> {
    let measurement = Headline {
        what: row.label.clone(),
        value: row.value.clone(),
        of: row.of.clone(),
        unit: row.unit,
        better: None,
        overrides: BTreeMap::new(),
    };
    let number = Number::headline(&measurement, &shown.record.axes, shown.measured)?;
    let total = row.of.as_ref().and_then(|total| Number::at(total, shown.measured)?.value);
    // Nothing was counted, or the objects were so small that any number can look better.
    let proves_nothing = total == Some(0.0) || sample::too_small_in(shown.measured).is_some();
    let tone = match row.harm.as_deref().and_then(|harm| is_beyond(number.value?, harm)) {
        Some(true) => Tone::Bad,
        Some(false) if !proves_nothing => Tone::Good,
        _ => Tone::Neutral,
    };
    Some(Reading { name: name.to_owned(), number, total, tone })
}

/// A bar with a total shows its share of it. The others share a scale with those that have the same unit.
fn group(label: &str, readings: &[Reading]) -> BarGroup {
    let largest_like = |reading: &Reading| {
        let peers = readings
            .iter()
            .filter(|peer| peer.total.is_none() && peer.number.unit == reading.number.unit);
        peers.filter_map(|peer| peer.number.value).fold(0.0, f64::max)
    };
    let bars = readings.iter().map(|reading| {
        let whole = reading.total.unwrap_or_else(|| largest_like(reading));
        let value = reading.number.value.unwrap_or(0.0);
        ResultBar {
            name: reading.name.clone(),
            text: rough(&reading.number),
            length: if whole > 0.0 { (value / whole).clamp(0.0, 1.0) } else { 0.0 },
            has_total: reading.total.is_some(),
            tone: reading.tone,
        }
    });
    BarGroup { label: label.to_owned(), bars: bars.collect() }
}
