//! The names and types of watch measurements: for a whole cell, for one `subscribe` step, and
//! during one load.

use super::Kind::{self, Bool, Duration, Group, Int, Old, Share};
use super::latency::{Field, LATENCIES, concat};

/// Outcomes of expected events, and counts of watchers and streams.
const COUNTS: [Field; 22] = [
    ("expected", Int),
    ("delivered", Int),
    ("relisted", Int),
    ("coalesced", Int),
    ("cutOff", Int),
    ("pending", Int),
    ("silent", Int),
    ("lost", Int),
    ("duplicated", Int),
    ("watchers", Int),
    ("openedWatchers", Int),
    ("silentWatchers", Int),
    ("opened", Int),
    ("reconnects", Int),
    ("relists", Int),
    ("failedLists", Int),
    ("expired", Int),
    ("bookmarks", Int),
    ("endedEarly", Int),
    ("lag", LATENCIES),
    // Time from the end of a stream until its watcher reconnected.
    ("disconnected", LATENCIES),
    ("away", Old("disconnected")),
];

const GUARANTEES: [Field; 9] = [
    ("ordered", Bool),
    ("unique", Bool),
    ("atomic", Bool),
    ("reliable", Bool),
    ("resumable", Bool),
    ("bookmarkable", Bool),
    ("violations", Int),
    ("coverage", Share),
    // Order across kinds: events that arrived after a newer event of another kind, and the longest
    // such delay.
    ("across", Group(&[("received", Int), ("inverted", Int), ("longest", Duration)])),
];

const ALL: [Field; 31] = concat(COUNTS, GUARANTEES);

/// `watch`: the events of all watchers, and which watch guarantees held.
pub const WATCH: Kind = Group(&ALL);

/// Measurements of the watchers of one `subscribe` step. Informers are not included.
pub const WATCHERS: Kind = Group(&COUNTS);

/// `STEP.watched`: events for the writes of a load, and the disconnects and relists during it.
pub(super) const WATCHED: Kind = Group(&[
    ("received", Int),
    ("lag", LATENCIES),
    ("ended", Int),
    ("relisted", Int),
    ("disconnected", LATENCIES),
    ("away", Old("disconnected")),
]);
