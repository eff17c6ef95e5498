//! Counters of the watch check: the outcome of each expected event, and the history of the streams.

use std::collections::BTreeMap;

use kab_evidence::measure::Measure;
use kab_evidence::watch::StreamEnd;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::values::value::{counted, grouped};

/// Expected events by outcome. A watcher should receive each change after the resourceVersion at
/// which it started.
///
/// `expected == delivered + relisted + coalesced + cut_off + pending + silent + lost`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(rename = "Account")]
pub struct EventCounts {
    /// Expected events, over all watchers.
    #[schemars(transform = Measure::Total)]
    pub expected: u64,
    /// Received as an event of a stream.
    #[schemars(transform = Measure::Higher)]
    pub delivered: u64,
    /// Not received as an event, but as the state of an object in a later list.
    #[schemars(transform = Measure::Lower)]
    pub relisted: u64,
    /// Not received: a later list skipped it, because the object had changed again or
    /// was deleted.
    pub coalesced: u64,
    /// Not received, because the server or the network ended the stream and the watcher did not
    /// resume.
    #[schemars(transform = Measure::Lower)]
    pub cut_off: u64,
    /// Not received when the watcher was stopped, like all later events: it could have
    /// arrived later.
    #[schemars(transform = Measure::Lower)]
    pub pending: u64,
    /// Not received by a watcher whose streams never delivered an event or a bookmark. They may
    /// have been pending, but nothing shows it.
    #[serde(default)]
    pub silent: u64,
    /// Never received, though the stream went past it.
    #[schemars(transform = Measure::Loss)]
    pub lost: u64,
    /// Received beyond the first time. Not part of the sum.
    #[schemars(transform = Measure::Duplicates)]
    pub duplicated: u64,
}

impl EventCounts {
    pub fn add(&mut self, other: &Self) {
        self.expected += other.expected;
        self.delivered += other.delivered;
        self.relisted += other.relisted;
        self.coalesced += other.coalesced;
        self.cut_off += other.cut_off;
        self.pending += other.pending;
        self.silent += other.silent;
        self.lost += other.lost;
        self.duplicated += other.duplicated;
    }

    /// Counts the events that did not arrive, and of which kab does not know whether they would have.
    pub const fn unchecked(&self) -> u64 {
        self.cut_off + self.pending + self.silent
    }

    /// Says why these events did not arrive, as a clause.
    pub fn describe_unchecked(&self) -> Option<String> {
        let causes = [
            (self.cut_off, "the watcher was disconnected"),
            (self.pending, "the run ended first"),
            (self.silent, "the watcher never received anything"),
        ];
        let causes = causes.into_iter().filter(|(count, _)| *count > 0);
        let causes: Vec<_> =
            causes.map(|(count, cause)| format!("for {}, {cause}", grouped(count))).collect();
        let events = counted(self.unchecked(), "event");
        (!causes.is_empty()).then(|| format!("{events} did not arrive ({})", causes.join("; ")))
    }

    /// Returns true if the outcomes add up to `expected`.
    pub const fn is_balanced(&self) -> bool {
        self.expected
            == self.delivered
                + self.relisted
                + self.coalesced
                + self.cut_off
                + self.pending
                + self.silent
                + self.lost
    }
}

/// Counts of watch streams, reconnects and lists.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Streams {
    /// Watchers that were to be started.
    #[schemars(transform = Measure::Total)]
    pub watchers: u64,
    /// Of these, with at least one stream that was opened.
    #[schemars(transform = Measure::Higher)]
    pub opened_watchers: u64,
    /// Of these, watchers that expected events but never received anything.
    #[serde(default)]
    #[schemars(transform = Measure::Lower)]
    pub silent_watchers: u64,
    /// Streams opened.
    pub opened: u64,
    /// Requests for a stream after a watcher's first.
    #[schemars(transform = Measure::Lower)]
    pub reconnects: u64,
    /// Lists, or initial states, after a watcher's first.
    #[schemars(transform = Measure::Lower)]
    pub relists: u64,
    /// Lists that failed.
    #[schemars(transform = Measure::Lower)]
    pub failed_lists: u64,
    /// Those of `failedLists` that lasted for the API server's default timeout of 60 s. Only `client: raw` counts them.
    #[serde(default)]
    #[schemars(transform = Measure::Lower)]
    pub timed_out_lists: u64,
    /// Responses and events with status 410: the resourceVersion is too old.
    #[schemars(transform = Measure::Lower)]
    pub expired: u64,
    /// Bookmarks received.
    pub bookmarks: u64,
    /// Streams that ended although their watcher did not close them.
    #[schemars(transform = Measure::Lower)]
    pub ended_early: u64,
    /// Ended streams, by cause.
    #[schemars(transform = Measure::Hidden)]
    pub ends: BTreeMap<String, u64>,
}

impl Streams {
    /// Counts a stream that ended.
    pub(super) fn end(&mut self, how: StreamEnd) {
        self.ended_early += u64::from(how.is_unexpected());
        let name = match how {
            StreamEnd::Closed => "closed",
            StreamEnd::Failed => "failed",
            StreamEnd::Refused => "refused",
            StreamEnd::Reset => "reset",
            StreamEnd::Lost => "lost",
            StreamEnd::Unconnected => "unconnected",
            StreamEnd::Malformed => "malformed",
            StreamEnd::Ours => "ours",
        };
        *self.ends.entry(name.to_owned()).or_default() += 1;
    }

    pub fn add(&mut self, other: &Self) {
        self.watchers += other.watchers;
        self.opened_watchers += other.opened_watchers;
        self.silent_watchers += other.silent_watchers;
        self.opened += other.opened;
        self.reconnects += other.reconnects;
        self.relists += other.relists;
        self.failed_lists += other.failed_lists;
        self.timed_out_lists += other.timed_out_lists;
        self.expired += other.expired;
        self.bookmarks += other.bookmarks;
        self.ended_early += other.ended_early;
        for (how, count) in &other.ends {
            *self.ends.entry(how.clone()).or_default() += count;
        }
    }
}
