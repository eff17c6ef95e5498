//! Replays each watch file against the history of its collection, and collects counts, latencies
//! and violations.

use std::collections::{BTreeMap, HashMap, HashSet};
use std::time::Duration;

use kab_evidence::clock::Mono;
use kab_evidence::folder::CellFolder;
use kab_evidence::histogram::Latencies;
use kab_evidence::id::OpId;
use kab_evidence::join::{Joined, Trace};
use kab_evidence::jsonl::{self, JsonlError};
use kab_evidence::watch::{EXPIRED, Revision, WatchClient, WatchGroup, WatchLine, Watcher};

use super::counts::{EventCounts, Streams};
use super::cross_kind::across;
use super::deletes::{Deletes, Missed};
use super::files::WatchFile;
use super::guarantee::{Guarantee, GuaranteeResult, Tally};
use super::history::{ChangeIndex, History, LoggedWrites};
use super::location::{Arrival, Location};
use super::outages::{Outage, Outages, durations};
use super::rollback::Objects;
use super::state::{Fault, WatcherState};
use super::{Rollback, Watch, WatchedGroup};
use crate::measure::loss::{Loss, MAX_EXAMPLES};
use crate::measure::second_pass::deletes::acknowledged;
use crate::values::distribution::Summary;
use crate::values::value::Nanos;

/// Limits the memory that a corrupt watcher count can allocate.
const MAX_WATCHERS: u32 = 1 << 20;

/// Why the order of revisions says nothing about a NATS stream.
const UNORDERED: &str = "concurrent transactions can commit in another order than their revisions";

/// Checks `files` against the operation log and each other. `wrote(trace, group)` returns true if the
/// operation wrote to the collection that the group watched.
pub(super) fn check(
    folder: &CellFolder,
    files: &[WatchFile],
    joined: &Joined,
    wrote: impl Fn(&Trace, &WatchGroup) -> bool,
    clock_error: Option<Duration>,
) -> Result<Watch, JsonlError> {
    // For a watcher with a selector, an object that loses its label looks deleted. So they have their own history.
    let mut by_path: BTreeMap<(&str, bool), Vec<&WatchFile>> = BTreeMap::new();
    for file in files {
        by_path.entry((&file.group.path, file.group.has_selector)).or_default().push(file);
    }
    let deletes =
        acknowledged(folder, joined)?.into_iter().map(|delete| (delete.op, delete)).collect();
    let logged: BTreeMap<&str, LoggedWrites<'_>> = by_path
        .iter()
        .map(|((path, _), files)| {
            (*path, LoggedWrites::of(joined, &deletes, |trace| wrote(trace, &files[0].group)))
        })
        .collect();
    let tolerance = clock_error.unwrap_or_default();
    let histories: BTreeMap<_, (History, Deletes<'_>)> = by_path
        .iter()
        .filter_map(|(key, files)| {
            let writes = logged.get(key.0)?;
            let history = History::of(files, writes, tolerance);
            let deletes = Deletes::of(&writes.deletes, files, &history, tolerance);
            Some((*key, (history, deletes)))
        })
        .collect();

    let seen: HashSet<OpId> =
        files.iter().flat_map(|file| &file.events).filter_map(|event| event.op).collect();
    let find = |objects: &Objects<'_>| {
        let find = |writes: &LoggedWrites<'_>| {
            Rollback::find(writes.acknowledged(), &seen, objects, tolerance)
        };
        logged.values().find_map(find)
    };
    // Most runs have only growing revisions, and need no second pass over the operation log.
    let rollback = match find(&Objects::default()) {
        Some(_) => find(&Objects::read(folder, files)?),
        None => None,
    };
    let mut totals = Totals { rolled_back: rollback.is_some(), tolerance, ..Totals::default() };
    let mut watch = Watch { rollback, ..Watch::default() };
    let is_same_group =
        |a: &WatchFile, b: &WatchFile| a.group.step == b.group.step && a.group.tenant.is_some();
    for files in files.chunk_by(is_same_group) {
        let mut sum = GroupTotals::default();
        for file in files {
            let key = (file.group.path.as_str(), file.group.has_selector);
            if let Some((history, deletes)) = histories.get(&key) {
                Replay::new(file, history, deletes, &mut totals).add_to(&mut sum)?;
            }
        }
        let group = sum.finish(&files[0].group, &mut totals);
        watch.account.add(&group.account);
        watch.streams.add(&group.streams);
        watch.groups.push(group);
    }
    watch.acknowledged = logged.values().map(|writes| writes.acknowledged).sum();
    watch.unplaced = logged.values().map(|writes| writes.unplaced(&seen)).sum();
    watch.lag = summary(&totals.lags);
    watch.unmatched = watch.groups.iter().map(|group| group.unmatched).sum();
    watch.disconnected = summary(&durations(&totals.outages));
    let name = |step: u16| joined.steps.get(usize::from(step)).cloned();
    let lag_by_step =
        totals.lag_by_step.iter().filter_map(|(step, lags)| Some((name(*step)?, summary(lags))));
    watch.lag_by_step = lag_by_step.collect();
    watch.outages = totals.outages;
    // The order of receipts needs one clock.
    watch.across = if clock_error.is_none() { across(files)? } else { None };
    watch.negative_lags = totals.negative_lags;
    watch.foreign = totals.foreign;
    let is_nats = files.iter().any(|file| file.group.client == WatchClient::Nats);
    let mut tallies = totals.tallies;
    let result = |guarantee| {
        let unordered = (is_nats && guarantee == Guarantee::Ordered).then(|| UNORDERED.to_owned());
        match watch.rollback.as_ref().map(Rollback::why).or(unordered) {
            None => tallies.remove(&guarantee).unwrap_or_default().result(guarantee),
            why => GuaranteeResult { why, ..Tally::default().result(guarantee) },
        }
    };
    watch.guarantees = Guarantee::ALL.map(result).into();
    Ok(watch)
}

/// Results accumulated over all files.
#[derive(Default)]
struct Totals {
    /// Whether revisions went back.
    rolled_back: bool,
    /// The maximum error of a time between two machines.
    tolerance: Duration,
    tallies: HashMap<Guarantee, Tally>,
    lags: Latencies,
    /// Delivery latencies by the index of the step that wrote.
    lag_by_step: BTreeMap<u16, Latencies>,
    outages: Vec<Outage>,
    negative_lags: u64,
    foreign: u64,
}

impl Totals {
    fn tally(&mut self, guarantee: Guarantee) -> &mut Tally {
        self.tallies.entry(guarantee).or_default()
    }
}

/// Results of one group of watchers, which has a file for each of its namespaces.
#[derive(Default)]
struct GroupTotals {
    account: EventCounts,
    streams: Streams,
    lags: Latencies,
    unmatched: u64,
    outages: Outages,
    first_lost: Vec<Loss>,
    first_coalesced: Vec<Loss>,
}

impl GroupTotals {
    fn finish(mut self, group: &WatchGroup, totals: &mut Totals) -> WatchedGroup {
        for losses in [&mut self.first_lost, &mut self.first_coalesced] {
            losses.sort_by_key(|loss| loss.revision);
            losses.truncate(MAX_EXAMPLES);
        }
        let over_time = Some(self.outages.over_time());
        let outages = self.outages.finish();
        let disconnected = summary(&durations(&outages));
        totals.lags.merge(&self.lags);
        totals.outages.extend(outages);
        WatchedGroup {
            step: group.step.clone(),
            client: group.client,
            path: group.path.clone(),
            account: self.account,
            first_lost: self.first_lost,
            first_coalesced: self.first_coalesced,
            streams: self.streams,
            lag: summary(&self.lags),
            unmatched: Some(self.unmatched),
            disconnected,
            over_time,
        }
    }
}

/// Replays the lines of one file.
struct Replay<'a> {
    file: &'a WatchFile,
    history: &'a History,
    deletes: &'a Deletes<'a>,
    totals: &'a mut Totals,
    /// Maps the file's event numbers to indices in the history.
    indices: Vec<Option<ChangeIndex>>,
    lists: HashMap<u32, (Revision, HashSet<ChangeIndex>)>,
    states: Vec<WatcherState>,
    /// One for each of `states`.
    missed: Vec<Missed<'a>>,
    streams: Streams,
    lags: Latencies,
    unmatched: u64,
    outages: Outages,
    line: u32,
}

impl<'a> Replay<'a> {
    fn new(
        file: &'a WatchFile,
        history: &'a History,
        deletes: &'a Deletes<'a>,
        totals: &'a mut Totals,
    ) -> Self {
        let indices = file.events.iter().map(|event| history.find(event)).collect();
        let watchers = u64::from(file.group.count);
        Self {
            file,
            history,
            deletes,
            totals,
            indices,
            lists: HashMap::new(),
            states: Vec::new(),
            missed: Vec::new(),
            streams: Streams { watchers, ..Streams::default() },
            lags: Latencies::default(),
            unmatched: 0,
            outages: Outages::default(),
            line: 0,
        }
    }

    fn add_to(mut self, sum: &mut GroupTotals) -> Result<(), JsonlError> {
        jsonl::for_each(&self.file.path, |line| {
            self.line += 1;
            self.apply(line);
        })?;
        self.streams.opened_watchers = self.states.iter().filter(|l| l.opened).count() as u64;
        if self.totals.rolled_back || self.file.group.has_selector {
            // The counts of delivered and missing events need increasing revisions, and watchers of all objects.
            self.states.clear();
            self.missed.clear();
        }
        sum.account.add(&self.count_outcomes());
        let lost = self.states.iter().flat_map(WatcherState::missing).map(|(index, _)| index);
        let coalesced = self.states.iter().flat_map(|state| &state.first_coalesced);
        sum.first_lost.extend(self.history.losses(lost));
        sum.first_coalesced.extend(self.history.losses(coalesced.copied()));
        if let Some(missed) = self.missed.iter().find(|missed| !missed.lost.is_empty()) {
            sum.first_lost.extend(missed.lost.iter().map(|lost| lost.delete.as_loss()));
        }
        if let Some(missed) = self.missed.iter().find(|missed| !missed.coalesced.is_empty()) {
            sum.first_coalesced.extend(missed.coalesced.iter().map(|delete| delete.as_loss()));
        }
        sum.streams.add(&self.streams);
        sum.lags.merge(&self.lags);
        sum.unmatched += self.unmatched;
        sum.outages.merge(self.outages);
        Ok(())
    }

    fn apply(&mut self, line: WatchLine) {
        match line {
            WatchLine::Group(_) | WatchLine::Event(_) => {}
            WatchLine::List { list, rv, e } => {
                let listed = e.into_iter().filter_map(|e| self.index(e)).collect();
                self.lists.insert(list, (rv, listed));
            }
            WatchLine::Asked { w, rv, .. } => {
                let history = self.history;
                let Some(state) = self.state(w) else { return };
                state.request(history, rv);
                let again = state.asked > 1;
                self.streams.reconnects += u64::from(again);
            }
            WatchLine::Opened { w, at } => {
                let Some(state) = self.state(w) else { return };
                state.opened = true;
                self.streams.opened += 1;
                self.outages.opened(w, at);
                self.missed[w as usize].opened(at);
            }
            WatchLine::Got { at, e, w } => {
                for watcher in w {
                    e.iter().for_each(|e| self.receive(watcher, at, *e));
                }
            }
            WatchLine::Bookmark { w, rv, .. } => self.bookmark(w, rv),
            WatchLine::Listed { w, at, list } => self.list(w, at, list),
            WatchLine::Unlisted { status, timed_out, .. } => {
                self.streams.failed_lists += 1;
                self.streams.timed_out_lists += u64::from(timed_out);
                self.streams.expired += u64::from(status == Some(EXPIRED));
            }
            WatchLine::Ended { w, at, how, status, .. } => {
                let Some(state) = self.state(w) else { return };
                state.end(how);
                self.outages.ended(w, at, how);
                self.streams.end(how);
                self.streams.expired += u64::from(status == Some(EXPIRED));
            }
        }
    }

    fn receive(&mut self, w: Watcher, at: Mono, e: u32) {
        let (line, history, rolled_back) = (self.line, self.history, self.totals.rolled_back);
        let Some(index) = self.index(e) else {
            self.totals.foreign += 1;
            if let Some(state) = self.state(w) {
                state.has_received = true;
            }
            return;
        };
        let Some(state) = self.state(w) else { return };
        let receipt = state.receive(history, index, line);
        let first = if rolled_back { state.received.insert(index as usize) } else { receipt.first };
        self.missed[w as usize].received(index, line, history, self.deletes);
        self.outages.received(w);
        self.totals.tally(Guarantee::Unique).checked += 1;
        self.totals.tally(Guarantee::Ordered).checked += u64::from(receipt.follows);
        self.totals.tally(Guarantee::Resumable).checked += u64::from(receipt.resumes);
        let has_siblings = history.siblings(index).next().is_some();
        self.totals.tally(Guarantee::Atomic).checked += u64::from(has_siblings);
        if let Some(fault) = receipt.fault {
            self.record_violation(w, Arrival::Change(index), fault);
        }
        let of_delete = || self.deletes.seen.get(&index).map(|trace| (trace.intended, trace.step));
        let intended = history.get(index).and_then(|change| change.intended).or_else(of_delete);
        self.unmatched += u64::from(first && intended.is_none());
        if let Some((intended, step)) = intended.filter(|_| first) {
            // Leaving out the latencies that the clocks made negative would raise the percentiles.
            let at = if at.plus(self.totals.tolerance) < intended { at } else { at.max(intended) };
            match u64::try_from(at.signed_since(intended)) {
                Ok(nanos) => {
                    self.lags.record_nanos(nanos);
                    self.totals.lag_by_step.entry(step).or_default().record_nanos(nanos);
                }
                Err(_) => self.totals.negative_lags += 1,
            }
        }
    }

    fn bookmark(&mut self, w: Watcher, rv: Revision) {
        let (line, history) = (self.line, self.history);
        let Some(state) = self.state(w) else { return };
        let fault = state.bookmark(history, rv, line);
        self.outages.received(w);
        self.streams.bookmarks += 1;
        self.totals.tally(Guarantee::Bookmarkable).checked += 1;
        if let Some(fault) = fault {
            self.record_violation(w, Arrival::Bookmark(rv), fault);
        }
    }

    fn list(&mut self, w: Watcher, at: Mono, list: u32) {
        let history = self.history;
        let Some((rv, listed)) = self.lists.remove(&list) else {
            self.totals.foreign += 1;
            return;
        };
        let again = self.state(w).is_some_and(|l| !l.list(history, rv, |p| listed.contains(&p)));
        self.streams.relists += u64::from(again);
        if let Some(missed) = self.missed.get_mut(w as usize) {
            missed.listed(at, !again);
        }
        self.outages.listed(w, at);
        self.lists.insert(list, (rv, listed));
    }

    /// Resolves the file's event number `e`.
    fn index(&self, e: u32) -> Option<ChangeIndex> {
        let index = *self.indices.get(e as usize)?;
        index.filter(|_| self.file.events.get(e as usize).is_some_and(|event| event.e == e))
    }

    /// Returns the state of watcher `w`. An unknown watcher counts as a foreign line.
    fn state(&mut self, w: Watcher) -> Option<&mut WatcherState> {
        if w >= self.file.group.count.min(MAX_WATCHERS) {
            self.totals.foreign += 1;
            return None;
        }
        for next in self.states.len()..=w as usize {
            self.states.push(WatcherState::new(Watcher::try_from(next).unwrap_or(w)));
            self.missed.push(Missed::default());
        }
        self.states.get_mut(w as usize)
    }

    /// Sums the counts of all watchers, and reports each missing event as a violation.
    fn count_outcomes(&mut self) -> EventCounts {
        let mut account = EventCounts::default();
        let history = self.history;
        let mut covered = 0;
        for (state, missed) in self.states.iter().zip(&mut self.missed) {
            missed.finish(self.deletes);
            let of = state.account(history, missed);
            let known = state.start().is_some_and(|from| history.acknowledged_from(from));
            covered += if known || !missed.lost.is_empty() { of.delivered + of.lost } else { 0 };
            account.add(&of);
            self.streams.silent_watchers += u64::from(of.silent > 0);
            for (index, gap) in state.missing() {
                let location = Location { file: self.file, history, state, line: gap.line };
                let tally = self.totals.tallies.entry(gap.guarantee).or_default();
                tally.record_violation(gap.line, || location.missing(index, gap));
            }
            for lost in &missed.lost {
                let location = Location { file: self.file, history, state, line: lost.line };
                let tally = self.totals.tallies.entry(Guarantee::Reliable).or_default();
                tally.record_violation(lost.line, || location.lost_delete(lost));
            }
        }
        self.totals.tally(Guarantee::Reliable).checked += covered;
        account
    }

    fn record_violation(&mut self, w: Watcher, of: Arrival, fault: Fault) {
        let Some(state) = self.states.get(w as usize) else { return };
        let location = Location { file: self.file, history: self.history, state, line: self.line };
        let tally = self.totals.tallies.entry(fault.guarantee).or_default();
        tally.record_violation(self.line, || location.fault(of, fault));
    }
}

/// Summarises a histogram. As elsewhere, a percentile needs at least one sample above it.
pub(super) fn summary(lags: &Latencies) -> Summary {
    let count = lags.count();
    let nanos = |length: Duration| Nanos(i64::try_from(length.as_nanos()).unwrap_or(i64::MAX));
    let percentile = |share: f64, min_samples: u64| {
        lags.quantile(share).filter(|_| count >= min_samples).map(nanos)
    };
    Summary {
        count,
        p50: percentile(0.5, 2),
        p90: percentile(0.9, 10),
        p99: percentile(0.99, 100),
        p999: percentile(0.999, 1_000),
        max: lags.max().map(nanos),
        mean: lags.mean().map(nanos),
        // No confidence intervals: they need the order of the samples, which a histogram loses.
        ..Summary::default()
    }
}
