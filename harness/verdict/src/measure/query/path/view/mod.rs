//! The measurements as claims see them, where that differs from `report.json`.
//!
//! A view flattens a stored type, so a new field of that type needs no line here. The view's own fields
//! are computed measurements, or replace the stored field of the same name: with `None` where its value
//! would mislead, or with a map where it is a list.

mod history;
mod request;
mod step;
mod watch;

use std::collections::BTreeMap;

use kab_evidence::measure::Measure;
use kab_evidence::process;
use kab_scenario::model::System;
use schemars::JsonSchema;
use serde::Serialize;

use crate::measure::measurements::{CellMeasurements, Notifications};
use crate::measure::resources::Cost;
use crate::measure::server::Servers;
use crate::measure::watch::Recovery;
pub(super) use history::History;
pub(super) use request::Request;
pub(super) use step::{Search, Step, never_failed};
use watch::AllWatches;
pub(super) use watch::Watchers;

/// The top-level names in claims, apart from the names of steps.
#[derive(Serialize, JsonSchema)]
pub(super) struct Roots<'a> {
    run: Run,
    system: Components,
    host: Option<Host>,
    server: Option<&'a Servers>,
    watch: Option<AllWatches<'a>>,
    #[schemars(transform = Measure::Keys(&process::KINDS), transform = Measure::Lower)]
    died: &'a BTreeMap<String, u64>,
    notifications: Option<Notifications>,
}

#[derive(Serialize, JsonSchema)]
struct Run {
    /// Always true, because a claim is not evaluated with invalid measurements.
    valid: bool,
}

/// Parts of the system under test, for guards such as `!system.webhook || ...`.
#[derive(Serialize, JsonSchema)]
struct Components {
    webhook: Option<bool>,
}

/// Other load on the machine during the steps.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
struct Host {
    #[schemars(transform = Measure::Cores)]
    background_cores: f64,
    #[schemars(transform = Measure::Share)]
    steal: f64,
}

impl<'a> Roots<'a> {
    pub(super) fn new(cell: &'a CellMeasurements) -> Self {
        let pressure = cell.pressure.as_ref();
        Self {
            run: Run { valid: true },
            system: Components {
                webhook: System::from_name(&cell.system).map(System::has_webhook),
            },
            host: pressure
                .map(|host| Host { background_cores: host.competing_cores(), steal: host.steal }),
            server: cell.servers.as_ref(),
            watch: cell.watch.as_ref().map(AllWatches::new),
            died: &cell.died,
            notifications: cell.notifications,
        }
    }
}

/// The results of a step without an operation log, and what the servers did during it.
#[derive(Serialize, JsonSchema)]
pub(super) struct WithResources<'a, T> {
    #[serde(flatten)]
    results: T,
    server: Option<&'a Servers>,
    cost: Option<&'a Cost>,
    /// Whether and when the watchers were current again, if they were disconnected during the step.
    watchers: Option<Recovery>,
}

impl<'a, T> WithResources<'a, T> {
    pub(super) fn new(results: T, cell: &'a CellMeasurements, step: &str) -> Self {
        let metered = cell.metered.iter().find(|metered| metered.step == step);
        Self {
            results,
            server: metered.and_then(|metered| metered.servers.as_ref()),
            cost: metered.and_then(|metered| metered.cost.as_ref()),
            watchers: metered.and_then(|metered| metered.watched.as_ref()?.recovery),
        }
    }
}
