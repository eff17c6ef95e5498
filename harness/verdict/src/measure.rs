//! Everything measured in one cell, by step.

use std::path::Path;

use kab_evidence::attempt::Class;
use kab_evidence::clock::Mono;
use kab_evidence::folder::CellFolder;
use kab_evidence::join::{Joined, OpIndex, Trace, read_store};
use kab_evidence::jsonl::JsonlError;
use kab_evidence::record::{CellRecord, StepRecord};
use kab_scenario::model::System;

use crate::attempt;
use crate::capacity;
use crate::cost::{self, Cost};
use crate::delivery;
use crate::inner::inner;
use crate::kinds;
use crate::measurements::{
    Capacity, CellMeasurements, JoinCounts, Metered, Notifications, PROBE, StepMeasurements,
};
use crate::outcome;
use crate::phases::{awaited, phases};
use crate::server::{AllSeries, over_time, servers};
use crate::stored;
use crate::timeline::{Distributions, timeline};
use crate::watch;
use crate::waterfall::waterfall;

/// Verbs of steps that send operations, also as parts of others.
const SENDING: [&str; 4] = ["seed", "load", "search", PROBE];

/// A length of time in a trace, in nanoseconds, if both its ends are known.
pub(crate) type Nanoseconds = Option<i64>;

impl CellMeasurements {
    /// Reads the evidence of `cell` in `folder`, and measures it.
    ///
    /// # Errors
    /// If a file cannot be read, or is no evidence.
    pub fn read(folder: &CellFolder, cell: &CellRecord) -> Result<Self, JsonlError> {
        let joined = Joined::read(folder)?;
        let store = read_store(folder)?;
        let mut measured = Self::from_joined(cell, &joined, store.as_ref().map(|(ops, _)| ops));
        let (series, series_cut) = AllSeries::read(&folder.series_path())?;
        let (attempts, attempts_cut) = attempt::read(&folder.attempts_path())?;
        measured.attempts = attempts;
        measured.add_servers(cell, &series);
        measured.watch = watch::read(folder, &joined, &cell.steps)?;
        measured.add_watched(cell);
        measured.add_deletes(folder, cell, &joined)?;
        measured.add_reviews(folder, &joined)?;
        measured.name_losses(folder, cell)?;
        let watched = measured.watch.iter().flat_map(|watch| watch.truncated.clone());
        let watched: Vec<String> = watched.collect();
        let cut = store.is_some_and(|(_, cut)| cut).then(|| folder.store_path());
        let series_cut = series_cut.then(|| folder.series_path());
        let attempts_cut = attempts_cut.then(|| folder.attempts_path());
        let relative =
            |path: &Path| path.strip_prefix(folder.path()).unwrap_or(path).display().to_string();
        measured.join.truncated = joined
            .truncated
            .iter()
            .map(|path| relative(path))
            .chain(cut.as_deref().map(relative))
            .chain(series_cut.as_deref().map(relative))
            .chain(attempts_cut.as_deref().map(relative))
            .chain(watched)
            .collect();
        Ok(measured)
    }

    /// Measures what was joined; `store` names the operations found in the
    /// store, if it was read.
    pub fn from_joined(cell: &CellRecord, joined: &Joined, store: Option<&OpIndex>) -> Self {
        let mut measured = Self::none(cell);
        let cell = &capacity::with_probes(cell);
        // Every step that sends operations, and any that only the ledger knows.
        let sends = |step: &&StepRecord| SENDING.contains(&step.verb.as_str());
        let of_record = cell.steps.iter().filter(sends).map(|step| step.name.as_str());
        let mut names: Vec<&str> = of_record.collect();
        let known: Vec<&str> = joined.steps.iter().map(String::as_str).collect();
        names.extend(known.iter().filter(|name| !cell.steps.iter().any(|s| s.name == **name)));
        let steps = names.into_iter().map(|name| measure(cell, name, joined, store));
        measured.steps = steps.collect();
        for step in cell.steps.iter().filter(|step| step.verb == "search") {
            let capacity = Capacity::of(step, &measured.steps);
            let found = measured.steps.iter_mut().find(|measured| measured.name == step.name);
            if let Some(found) = found {
                found.capacity = capacity;
            }
        }
        let listened = cell.steps.iter().filter_map(subscribers_of).any(|count| count > 0);
        measured.notifications = listened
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

    /// Adds what `series` say of the servers, in each step and over all.
    pub fn add_servers(&mut self, cell: &CellRecord, series: &AllSeries) {
        let ok = |step: &StepMeasurements| step.ops.as_ref().map_or(0, |ops| ops.ok);
        let rest_cores = cost::at_rest(series, cell);
        for step in &mut self.steps {
            let Some(ran) = cell.steps.iter().find(|ran| ran.name == step.name) else { continue };
            let Some(ended) = ran.ended else { continue };
            step.servers = servers(series, ran.started, ended, ok(step));
            let cost = cost::cost(series, ran.started, ended, ok(step));
            step.cost = cost.map(|cost| Cost { rest_cores, ..cost });
        }
        self.metered = cell.steps.iter().filter_map(|ran| self.metered(ran, series)).collect();
        // Without an end to the last step, there is none to measure to.
        let ends: Option<Vec<_>> = cell.steps.iter().map(|step| step.ended).collect();
        let end = ends.and_then(|ends| ends.into_iter().max());
        if let (Some(first), Some(end)) = (cell.steps.first(), end) {
            let all = self.steps.iter().map(ok).sum();
            self.servers = servers(series, first.started, end, all);
        }
        self.servers_over_time = over_time(series, cell);
        let resident = series.get("kab", "resident_bytes").iter().flat_map(|s| &s.points);
        // Whole bytes, far below 2^53.
        #[allow(clippy::cast_possible_truncation, clippy::cast_sign_loss)]
        let peak = resident.map(|reading| reading.value as u64).max();
        self.harness_peak = peak;
    }

    /// Adds what watch streams made of each step.
    fn add_watched(&mut self, cell: &CellRecord) {
        let Some(watch) = &mut self.watch else { return };
        for step in &mut self.steps {
            let ran = cell.steps.iter().find(|ran| ran.name == step.name);
            let time = ran.and_then(|ran| Some((ran.started, ran.ended?)));
            step.watched = time.map(|(from, to)| watch.during(&step.name, from, to));
        }
        watch.drop_step_data();
    }

    /// What `series` say of the time of `ran`; none if it made no requests, or has
    /// a ledger.
    fn metered(&self, ran: &StepRecord, series: &AllSeries) -> Option<Metered> {
        let ok = match ran.verb.as_str() {
            "attempt" => {
                let of = self.attempts.iter().find(|attempt| attempt.step == ran.name)?;
                of.outcomes.get(Class::Applied.name()).copied().unwrap_or(0)
            }
            "apply" => ran.results.get("objects")?.as_u64()?,
            _ => return None,
        };
        let ended = ran.ended?;
        Some(Metered {
            step: ran.name.clone(),
            servers: servers(series, ran.started, ended, ok),
            cost: cost::cost(series, ran.started, ended, ok),
        })
    }
}

/// How many subscribers `step` says it started.
pub(crate) fn subscribers_of(step: &StepRecord) -> Option<u32> {
    step.results.get("subscribers")?.as_u64().and_then(|n| u32::try_from(n).ok())
}

/// How many subscribers listened when `name` began.
pub(crate) fn subscribers_before(cell: &CellRecord, name: &str) -> u32 {
    let earlier = cell.steps.iter().take_while(|step| step.name != name);
    earlier.filter(|step| step.verb == "subscribe").filter_map(subscribers_of).sum()
}

/// The condition that a subscriber waited for when `name` began.
fn condition_before(cell: &CellRecord, name: &str) -> Option<String> {
    let mut earlier = cell.steps.iter().take_while(|step| step.name != name);
    earlier.find_map(|step| step.results.get("when")?.as_str().map(str::to_owned))
}

/// Measures the step `name` of `cell`.
pub(crate) fn measure(
    cell: &CellRecord,
    name: &str,
    joined: &Joined,
    store: Option<&OpIndex>,
) -> StepMeasurements {
    let step = cell.steps.iter().find(|step| step.name == name);
    let index = joined.steps.iter().position(|known| known == name);
    let counted_from = step.filter(|step| step.verb == PROBE).map(|step| step.started);
    let of_step = |trace: &&Trace| {
        Some(usize::from(trace.step)) == index && Some(trace.intended) >= counted_from
    };
    let traces = joined.traces.iter().filter(of_step);
    // Nobody is notified of objects that are not the system's own.
    let own = step.is_none_or(|step| !step.results.contains_key("resource"));
    let subscribers = if own { subscribers_before(cell, name) } else { 0 };

    let scheduled = step.is_some_and(|step| ["load", PROBE].contains(&step.verb.as_str()));
    let checked = cell.steps.iter().any(|step| {
        let of = step.results.get("stored").and_then(serde_json::Value::as_str);
        step.verb == "check" && step.ended.is_some() && of == Some(name)
    });
    // A system that is not known is expected to have every part.
    let hook = System::called(&cell.system).is_none_or(System::has_webhook);
    // Of a million traces each half takes a second.
    let (waterfall, of_ledger) = std::thread::scope(|scope| {
        let falls = scope.spawn(|| index.map(|_| waterfall(traces.clone(), directly(step), hook)));
        let audience = Audience { subscribers, hook };
        let of_ledger = measure_ledger(name, step, joined, traces.clone(), audience);
        let falls = falls.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic));
        (falls, of_ledger)
    });
    let mut delivery = of_ledger.delivery;
    if let Some(delivery) = &mut delivery {
        delivery.condition = condition_before(cell, name);
    }
    let mut due: Vec<&Trace> = traces.clone().collect();
    due.sort_by_key(|trace| trace.intended);
    let awaited = if own { awaited(cell, name) } else { Vec::new() };
    StepMeasurements {
        delivery,
        phases: phases(due.into_iter(), awaited),
        apiserver: index.and_then(|index| inner(joined, index)),
        rate: if scheduled { of_ledger.rate } else { None },
        stored: store.filter(|_| checked).and_then(|ops| stored::compare(traces, ops)),
        waterfall,
        ..of_ledger
    }
}

/// Whether the operations of `step` went to the apiserver itself.
fn directly(step: Option<&StepRecord>) -> bool {
    step.and_then(|step| step.results.get("via")).is_some_and(|via| via == "apiserver")
}

/// Who is to be expected on a write's way, beside the gateway.
#[derive(Clone, Copy)]
struct Audience {
    subscribers: u32,
    hook: bool,
}

/// Everything but where the time goes and what the store holds.
fn measure_ledger<'a>(
    name: &str,
    step: Option<&StepRecord>,
    joined: &Joined,
    traces: impl Iterator<Item = &'a Trace> + Clone,
    Audience { subscribers, hook }: Audience,
) -> StepMeasurements {
    // The ledger is in the order in which operations ended; what depends on
    // its neighbours is wanted in the order in which they were due.
    let mut due: Vec<&Trace> = traces.clone().collect();
    due.sort_by_key(|trace| trace.intended);
    let in_order = || due.iter().copied();
    let (response, responses) = outcome::latency(in_order(), outcome::response);
    let (service, services) = outcome::latency(in_order(), outcome::service);
    let (delivery, lags) = delivery::delivery(in_order(), subscribers).unzip();
    let distributions = Distributions { response: responses, service: services, lag: lags };
    StepMeasurements {
        name: name.to_owned(),
        verb: step.map(|step| step.verb.clone()).unwrap_or_default(),
        ops: outcome::ops(traces.clone(), step),
        classes: outcome::classes(joined, traces.clone()),
        media: step.and_then(outcome::media),
        rate: outcome::rate(traces.clone(), step),
        response,
        service,
        kinds: kinds::kinds(in_order()),
        lateness: outcome::lateness_of(traces.clone()),
        delivery,
        coverage: delivery::coverage(traces.clone(), subscribers, directly(step), hook),
        timeline: timeline(traces, &distributions),
        ..StepMeasurements::default()
    }
}

/// Receipts of writes from before anybody subscribed.
fn replayed(cell: &CellRecord, joined: &Joined) -> u64 {
    let unheard: Vec<bool> =
        joined.steps.iter().map(|name| subscribers_before(cell, name) == 0).collect();
    let early = |trace: &&Trace| unheard.get(usize::from(trace.step)) == Some(&true);
    joined.traces.iter().filter(early).map(|trace| trace.receipts.len() as u64).sum()
}

/// Measures the probe `name` from the ledger in `joined`: the operations due
/// from `counted_from` on, of which it scheduled so many.
pub fn probe(name: &str, counted_from: Mono, scheduled: u64, joined: &Joined) -> StepMeasurements {
    let cell = CellRecord {
        steps: vec![capacity::probe_step(name, counted_from, scheduled)],
        ..CellRecord::default()
    };
    measure(&cell, name, joined, None)
}
