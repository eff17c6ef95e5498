//! Reads the evidence of one matrix cell, and assembles its [`CellMeasurements`] step by step.

use kab_evidence::clock::Mono;
use kab_evidence::folder::CellFolder;
use kab_evidence::join::{Joined, StoredOps, Trace, read_store};
use kab_evidence::jsonl::JsonlError;
use kab_evidence::kinds::StepVerb;
use kab_evidence::record::{CellRecord, StepRecord};
use kab_evidence::results::{ApplyResults, LoadResults, SeedResults};
use kab_scenario::model::System;

use crate::measure::measurements::{
    Capacity, CellMeasurements, JoinCounts, Metered, Notifications, StepMeasurements,
};
use crate::measure::operations::apiserver_time::apiserver_time;
use crate::measure::operations::{delivery, kinds, outcome, stored};

use crate::measure::operations::phases::phases;

use crate::measure::operations::timeline::{Distributions, timeline};
use crate::measure::operations::waterfall::waterfall;
use crate::measure::resources::{self, Cost};
use crate::measure::search::capacity;
use crate::measure::server::{Memory, SeriesStore, over_time, servers};
use crate::measure::step_setup::{
    Sending, awaited, condition_before, end_of, subscribers_before, subscribers_of,
};
use crate::measure::{history, marks, requests, watch};

use crate::values::value::to_count;

/// Verbs whose steps write to the operation log.
const LOGGED_VERBS: [StepVerb; 4] =
    [StepVerb::Seed, StepVerb::Load, StepVerb::Search, StepVerb::Probe];

impl CellMeasurements {
    /// Reads the evidence of `cell` in `folder`, and measures it.
    ///
    /// # Errors
    /// If a file cannot be read, or is malformed.
    pub fn read(folder: &CellFolder, cell: &CellRecord) -> Result<Self, JsonlError> {
        let joined = Joined::read(folder)?;
        let store = read_store(folder)?;
        let mut measured = Self::from_joined(cell, &joined, store.as_ref().map(|(ops, _)| ops));
        let (series, series_truncated) = SeriesStore::read(&folder.series_path())?;
        let (attempts, attempts_truncated) =
            requests::read(&folder.attempts_path(), &mut measured.marks)?;
        measured.attempts = attempts;
        measured.attempts.extend(requests::without_items(cell));
        measured.add_servers(cell, &series);
        measured.add_memory(cell, &series);
        measured.watch = watch::read(folder, &joined, &cell.steps, cell.clock_error())?;
        measured.add_watched(cell);
        measured.histories = history::read(folder, cell, &mut measured.marks)?;
        measured.marks.extend(marks::of_contend(folder)?);
        measured.add_deletes(folder, cell, &joined)?;
        measured.add_unchanged(folder, cell, &joined)?;
        measured.add_reviews(folder, &joined)?;
        measured.add_loss_details(folder, cell)?;
        let files = [
            (store.is_some_and(|(_, truncated)| truncated), folder.store_path()),
            (series_truncated, folder.series_path()),
            (attempts_truncated, folder.attempts_path()),
        ];
        let others = files.iter().filter(|(truncated, _)| *truncated).map(|(_, path)| path);
        measured.join.truncated = joined
            .truncated
            .iter()
            .chain(others)
            .map(|path| path.strip_prefix(folder.path()).unwrap_or(path).display().to_string())
            .chain(measured.watch.iter().flat_map(|watch| watch.truncated.clone()))
            .collect();
        Ok(measured)
    }

    /// Measures the joined operations and spans. `store` has the operations found in the store, if
    /// it was read.
    fn from_joined(cell: &CellRecord, joined: &Joined, store: Option<&StoredOps>) -> Self {
        let mut measured = Self::from_record(cell);
        let cell = &capacity::with_probes(cell);
        // Every step that sends operations, and any that appears only in the operation log.
        let sends = |step: &&StepRecord| LOGGED_VERBS.contains(&step.verb);
        let of_record = cell.steps.iter().filter(sends).map(|step| step.name.as_str());
        let mut names: Vec<&str> = of_record.collect();
        let known: Vec<&str> = joined.steps.iter().map(String::as_str).collect();
        names.extend(known.iter().filter(|name| !cell.steps.iter().any(|s| s.name == **name)));
        let steps = names.into_iter().map(|name| measure_step(cell, name, joined, store));
        measured.steps = steps.collect();
        for step in cell.steps.iter().filter(|step| step.verb == StepVerb::Search) {
            let capacity = Capacity::of(step, &measured.steps);
            let found = measured.steps.iter_mut().find(|measured| measured.name == step.name);
            if let Some(found) = found {
                found.capacity = capacity;
            }
        }
        let has_subscribers = cell.steps.iter().filter_map(subscribers_of).any(|count| count > 0);
        measured.notifications = has_subscribers
            .then_some(Notifications { received: joined.notifications, nameless: joined.nameless });
        measured.join = JoinCounts {
            other_revisions: joined.other_revisions,
            unexplained_deliveries: joined.unexplained_deliveries,
            replayed: replayed(cell, joined),
            unfinished: joined.unfinished,
            truncated: Vec::new(),
        };
        measured
    }

    /// Adds server metrics and resource use, for each step and for the whole cell.
    fn add_servers(&mut self, cell: &CellRecord, series: &SeriesStore) {
        let ok = |step: &StepMeasurements| step.ops.as_ref().map_or(0, |ops| ops.ok);
        let rest_cores = resources::at_rest(series, cell);
        for step in &mut self.steps {
            let Some(record) = cell.steps.iter().find(|record| record.name == step.name) else {
                continue;
            };
            let Some(ended) = record.ended else { continue };
            step.servers = servers(series, record.started, ended, ok(step));
            let cost = resources::cost(series, record.started, ended, ok(step));
            step.cost = cost.map(|cost| Cost { rest_cores, ..cost });
        }
        self.metered =
            cell.steps.iter().filter_map(|record| self.metered(record, series)).collect();
        if let (Some(first), Some(end)) = (cell.steps.first(), end_of(cell)) {
            let all = self.steps.iter().map(ok).sum();
            self.servers = servers(series, first.started, end, all);
        }
        self.servers_over_time = over_time(series, cell);
        let resident = series.get("kab", "resident_bytes").iter().flat_map(|s| &s.points);
        self.harness_peak = resident.map(|reading| to_count(reading.value.floor())).max();
    }

    fn add_memory(&mut self, cell: &CellRecord, series: &SeriesStore) {
        let time = |name: &str| time_of(cell, name);
        let loads = self.steps.iter_mut().map(|step| (time(&step.name), &mut step.servers));
        let others = self.metered.iter_mut().map(|step| (time(&step.step), &mut step.servers));
        let whole = cell.steps.first().map(|first| first.started).zip(end_of(cell));
        for (time, servers) in loads.chain(others).chain([(whole, &mut self.servers)]) {
            // A server that is killed again and again has no other metrics.
            if let Some(memory) = time.and_then(|time| Memory::of(cell, series, time)) {
                servers.get_or_insert_default().memory = Some(memory);
            }
        }
    }

    /// Adds the watchers' latencies and disconnections to each step.
    fn add_watched(&mut self, cell: &CellRecord) {
        let Some(watch) = &mut self.watch else { return };
        let loads = self.steps.iter_mut().map(|step| (&step.name, &mut step.watched));
        for (name, watched) in
            loads.chain(self.metered.iter_mut().map(|step| (&step.step, &mut step.watched)))
        {
            *watched = time_of(cell, name).map(|(from, to)| watch.during(name, from, to));
        }
        watch.drop_step_data();
    }

    /// Returns server metrics and resource use of a step that sends requests without an operation
    /// log.
    fn metered(&self, record: &StepRecord, series: &SeriesStore) -> Option<Metered> {
        let ok = match record.verb {
            StepVerb::Request => {
                let of = self.attempts.iter().find(|attempt| attempt.step == record.name)?;
                of.succeeded()
            }
            _ => record.results_of::<ApplyResults>()?.objects?,
        };
        let ended = record.ended?;
        Some(Metered {
            step: record.name.clone(),
            servers: servers(series, record.started, ended, ok),
            cost: resources::cost(series, record.started, ended, ok),
            watched: None,
        })
    }
}

fn time_of(cell: &CellRecord, step: &str) -> Option<(Mono, Mono)> {
    let record = cell.steps.iter().find(|record| record.name == step)?;
    Some((record.started, record.ended?))
}

/// Measures the step `name` of `cell`.
fn measure_step(
    cell: &CellRecord,
    name: &str,
    joined: &Joined,
    store: Option<&StoredOps>,
) -> StepMeasurements {
    let step = cell.steps.iter().find(|step| step.name == name);
    let index = joined.steps.iter().position(|known| known == name);
    let counted_from = step.filter(|step| step.verb == StepVerb::Probe).map(|step| step.started);
    let of_step = |trace: &&Trace| {
        Some(usize::from(trace.step)) == index && Some(trace.intended) >= counted_from
    };
    let traces = joined.traces.iter().filter(of_step);
    let Sending { resource, bypasses_gateway, .. } = step.map(Sending::of).unwrap_or_default();
    // Subscribers are notified only of the system's own kind of object.
    let is_own_kind = resource.is_none();
    let subscribers = if is_own_kind { subscribers_before(cell, name) } else { 0 };

    let scheduled = step.is_some_and(|step| matches!(step.verb, StepVerb::Load | StepVerb::Probe));
    let found = store.and_then(|store| stored::found_by_check(cell, name, store));
    // Assume that an unknown system has a webhook.
    let has_webhook = System::from_name(&cell.system).is_none_or(System::has_webhook);
    let awaited = if is_own_kind { awaited(cell, name) } else { Vec::new() };
    // The log is in order of completion, but confidence intervals need the scheduled order.
    let mut ordered: Vec<&Trace> = traces.clone().collect();
    ordered.sort_by_key(|trace| trace.intended);
    let in_order = || ordered.iter().copied();
    std::thread::scope(|scope| {
        // In parallel, because the waterfall alone takes a second per million traces.
        let chains =
            scope.spawn(|| index.map(|_| waterfall(traces.clone(), bypasses_gateway, has_webhook)));
        let (response, responses) = outcome::latency(in_order(), outcome::response);
        let (service, services) = outcome::latency(in_order(), outcome::service);
        let (delivery, lags) = delivery::delivery(in_order(), subscribers).unzip();
        let distributions = Distributions { response: responses, service: services, lag: lags };
        let condition = condition_before(cell, name);
        let started = cell.steps.iter().filter_map(subscribers_of).sum();
        let unknown = delivery::unknown(traces.clone(), started);
        StepMeasurements {
            name: name.to_owned(),
            verb: step.map(|step| step.verb.clone()).unwrap_or_default(),
            ops: outcome::ops(traces.clone(), step),
            failing_for: outcome::failing_for(traces.clone()),
            classes: outcome::classes(joined, traces.clone()),
            media: step.and_then(|step| step.results_of::<LoadResults>()?.media),
            sample: step.and_then(|step| step.results_of::<SeedResults>()?.sample),
            object_bytes: step.and_then(|step| step.results_of::<SeedResults>()?.object_bytes),
            predicted: step.and_then(|step| step.results_of::<SeedResults>()?.predicted),
            rate: outcome::rate(traces.clone(), step).filter(|_| scheduled),
            response,
            service,
            kinds: kinds::kinds(in_order()),
            lateness: outcome::send_delay(traces.clone()),
            delivery: delivery.map(|counts| delivery::Delivery { unknown, condition, ..counts }),
            coverage: delivery::coverage(
                traces.clone(),
                subscribers,
                bypasses_gateway,
                has_webhook,
            ),
            timeline: timeline(traces.clone(), &distributions),
            phases: phases(in_order(), awaited),
            apiserver: index.and_then(|index| apiserver_time(joined, index)),
            stored: found.and_then(|ops| stored::compare(traces.clone(), &ops)),
            waterfall: chains.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic)),
            ..StepMeasurements::default()
        }
    })
}

/// Counts the notifications of writes that were made before their subscriber started.
fn replayed(cell: &CellRecord, joined: &Joined) -> u64 {
    let started: Vec<u32> =
        joined.steps.iter().map(|name| subscribers_before(cell, name)).collect();
    let by_later_subscribers = |trace: &Trace| {
        let Some(started) = started.get(usize::from(trace.step)) else { return 0 };
        trace.receipts.iter().filter(|receipt| receipt.subscriber >= *started).count() as u64
    };
    joined.traces.iter().map(by_later_subscribers).sum()
}

/// Measures the probe `name` of a running search. Operations scheduled before `counted_from` are
/// warm-up; `scheduled` is the number of the others.
pub fn probe(name: &str, counted_from: Mono, scheduled: u64, joined: &Joined) -> StepMeasurements {
    let cell = CellRecord {
        steps: vec![capacity::probe_step(name, counted_from, scheduled)],
        ..CellRecord::default()
    };
    measure_step(&cell, name, joined, None)
}
