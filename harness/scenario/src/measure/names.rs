//! Generated from the fields of the measurements; do not edit. See `kab_evidence::measure`.
//! To regenerate: `just regenerate`.

use super::Counts::*;
use super::Kind::{self, *};
use crate::model::Better::*;

/// The top-level names in claims, apart from the names of steps.
pub const ROOTS: [(&str, Kind); 7] = [
    ("run", RUN), ("system", SYSTEM), ("host", HOST), ("server", SERVER), ("watch", WATCH),
    ("died", DIED), ("notifications", NOTIFICATIONS),
];

/// What the objective of a `search` step can read of one probe.
pub const PROBE: Kind = OF_PROBE;

pub(super) const VERBS: [(&str, Kind); 20] = [
    ("load", LOAD), ("seed", LOAD), ("search", SEARCH), ("subscribe", SUBSCRIBE),
    ("history", HISTORY), ("request", REQUEST), ("apply", APPLY), ("access", ACCESS),
    ("audit", AUDIT), ("boundary", BOUNDARY), ("contend", CONTEND), ("copy", COPY),
    ("disturb", DISTURB), ("etcd", ETCD), ("fault", FAULT), ("scanFiles", SCANFILES),
    ("servers", FAULT), ("sql", SQL), ("transfer", TRANSFER), ("wait", WAIT),
];

const RUN: Kind = Group(&[
    ("valid", Bool),
]);
const SYSTEM: Kind = Group(&[
    ("webhook", Bool),
]);
const HOST: Kind = Group(&[
    ("backgroundCores", Cores), ("foreignCores", Old("backgroundCores")), ("steal", Share),
]);
const SERVER_APISERVER: Kind = Group(&[
    ("cpu", Counting(CpuTime, &Duration)), ("cpuPerOk", Counting(CpuTime, &Duration)),
    ("cores", Directed(Lower, &Cores)), ("residentPeak", Directed(Lower, &Bytes)),
    ("openFilesPeak", Directed(Lower, &Int)), ("written", Directed(Lower, &Bytes)),
    ("heapPeak", Directed(Lower, &Bytes)), ("goroutinesPeak", Directed(Lower, &Int)),
]);
const SERVER_MEMORY: Kind = Group(&[
    ("limit", Bytes), ("peak", Directed(Lower, &Bytes)), ("kills", Directed(Lower, &Int)),
    ("killsBeforeFault", Directed(Lower, &Int)),
]);
const SERVER_APF_WAIT_P50: Kind = Group(&[
    ("above", Duration), ("atMost", Duration),
]);
const SERVER_APF_WAIT: Kind = Group(&[
    ("count", Samples), ("mean", Duration), ("p50", SERVER_APF_WAIT_P50),
    ("p99", SERVER_APF_WAIT_P50),
]);
const SERVER_APF: Kind = Group(&[
    ("dispatched", Int), ("rejected", Int), ("queuePeak", Directed(Lower, &Int)),
    ("seatsPeak", Int), ("wait", SERVER_APF_WAIT),
]);
const SERVER_REQUESTS: Kind = Group(&[
    ("total", Int), ("tooMany", Directed(Lower, &Int)), ("serverErrors", Directed(Lower, &Int)),
    ("writes", SERVER_APF_WAIT),
]);
const SERVER_WEBHOOK: Kind = Group(&[
    ("duration", SERVER_APF_WAIT), ("rejected", Int), ("failedOpen", Directed(Lower, &Int)),
]);
const SERVER_LISTS: Kind = Group(&[
    ("read", Int), ("returned", Int),
]);
const SERVER_WATCH: Kind = Group(&[
    ("openPeak", Int), ("terminated", Directed(Lower, &Int)), ("stalled", Int), ("eventsSent", Int),
    ("eventsReceived", Int), ("initializations", Int), ("capacityChanges", Int),
]);
const SERVER_DB: Kind = Group(&[
    ("size", Directed(Lower, &Bytes)), ("growth", Directed(Lower, &Bytes)),
    ("inUse", Directed(Lower, &Bytes)), ("inUseGrowth", Directed(Lower, &Bytes)),
    ("quotaUsed", Directed(Lower, &Share)),
]);
const SERVER_SCRAPES: Kind = Group(&[
    ("apiserver", Int), ("etcd", Int), ("failed", Directed(Lower, &Int)),
    ("cpu", Counting(CpuTime, &Duration)),
]);
const SERVER: Kind = Group(&[
    ("apiserver", SERVER_APISERVER), ("etcd", SERVER_APISERVER), ("memory", SERVER_MEMORY),
    ("apf", SERVER_APF), ("requests", SERVER_REQUESTS), ("webhook", SERVER_WEBHOOK),
    ("lists", SERVER_LISTS), ("watch", SERVER_WATCH), ("etcdRequests", SERVER_APF_WAIT),
    ("walFsync", SERVER_APF_WAIT), ("backendCommit", SERVER_APF_WAIT), ("db", SERVER_DB),
    ("scrapes", SERVER_SCRAPES),
]);
const WATCH_LAG: Kind = Group(&[
    ("count", Samples), ("p50", Duration), ("p90", Duration), ("p99", Duration), ("p999", Duration),
    ("max", Duration), ("mean", Duration),
]);
const WATCH_ACROSS: Kind = Group(&[
    ("received", Int), ("inverted", Directed(Lower, &Int)), ("longest", Duration),
]);
const WATCH: Kind = Group(&[
    ("expected", Directed(Neither, &Int)), ("delivered", Directed(Higher, &Int)),
    ("relisted", Directed(Lower, &Int)), ("coalesced", Int), ("cutOff", Directed(Lower, &Int)),
    ("pending", Directed(Lower, &Int)), ("silent", Int), ("lost", Counting(Loss, &Int)),
    ("duplicated", Counting(Duplicates, &Int)), ("watchers", Directed(Neither, &Int)),
    ("openedWatchers", Directed(Higher, &Int)), ("silentWatchers", Directed(Lower, &Int)),
    ("opened", Int), ("reconnects", Directed(Lower, &Int)), ("relists", Directed(Lower, &Int)),
    ("failedLists", Directed(Lower, &Int)), ("timedOutLists", Directed(Lower, &Int)),
    ("expired", Directed(Lower, &Int)), ("bookmarks", Int), ("endedEarly", Directed(Lower, &Int)),
    ("lag", WATCH_LAG), ("unmatched", Int), ("disconnected", WATCH_LAG),
    ("away", Old("disconnected")), ("across", WATCH_ACROSS), ("violations", Counting(Loss, &Int)),
    ("coverage", Directed(Higher, &Share)), ("ordered", Bool), ("unique", Bool), ("atomic", Bool),
    ("reliable", Bool), ("resumable", Bool), ("bookmarkable", Bool),
]);
const DIED: Kind = Group(&[
    ("gateway", Directed(Lower, &Int)), ("webhook", Directed(Lower, &Int)),
    ("informer", Directed(Lower, &Int)), ("operator", Directed(Lower, &Int)),
    ("relay", Directed(Lower, &Int)), ("consumer", Directed(Lower, &Int)),
    ("apiserver", Directed(Lower, &Int)),
]);
const NOTIFICATIONS: Kind = Group(&[
    ("received", Int), ("nameless", Int),
]);
const LOAD_OPS: Kind = Group(&[
    ("scheduled", Directed(Neither, &Int)), ("sent", Directed(Neither, &Int)),
    ("ok", Directed(Higher, &Int)), ("unchanged", Int), ("failed", Directed(Lower, &Int)),
    ("indeterminate", Directed(Lower, &Int)), ("dropped", Directed(Lower, &Int)),
    ("missed", Old("dropped")),
]);
const LOAD_MEDIA: Kind = Group(&[
    ("json", Int), ("cbor", Int), ("protobuf", Int), ("other", Int),
]);
const LOAD_RATE: Kind = Group(&[
    ("intended", Rate), ("achieved", Directed(Higher, &Rate)),
]);
const LOAD_RESPONSE_INTERVAL_P50: Kind = Group(&[
    ("low", Duration), ("high", Duration),
]);
const LOAD_RESPONSE_INTERVAL: Kind = Group(&[
    ("p50", LOAD_RESPONSE_INTERVAL_P50), ("p90", LOAD_RESPONSE_INTERVAL_P50),
    ("p99", LOAD_RESPONSE_INTERVAL_P50), ("p999", LOAD_RESPONSE_INTERVAL_P50),
    ("mean", LOAD_RESPONSE_INTERVAL_P50),
]);
const LOAD_RESPONSE_BOUND_P90: Kind = Group(&[
    ("low", Duration), ("high", Duration), ("effectiveSamples", Int),
]);
const LOAD_RESPONSE_BOUND: Kind = Group(&[
    ("p90", LOAD_RESPONSE_BOUND_P90), ("p99", LOAD_RESPONSE_BOUND_P90),
    ("p999", LOAD_RESPONSE_BOUND_P90),
]);
const LOAD_RESPONSE_OK: Kind = Group(&[
    ("count", Samples), ("p50", Duration), ("p90", Duration), ("p99", Duration), ("p999", Duration),
    ("max", Duration), ("mean", Duration), ("effectiveSamples", Int),
    ("interval", LOAD_RESPONSE_INTERVAL), ("bound", LOAD_RESPONSE_BOUND),
]);
const LOAD_RESPONSE: Kind = Group(&[
    ("count", Samples), ("p50", Duration), ("p90", Duration), ("p99", Duration), ("p999", Duration),
    ("max", Duration), ("mean", Duration), ("effectiveSamples", Int),
    ("interval", LOAD_RESPONSE_INTERVAL), ("bound", LOAD_RESPONSE_BOUND), ("ok", LOAD_RESPONSE_OK),
]);
const LOAD_KINDS_CREATE_OPS: Kind = Group(&[
    ("sent", Directed(Neither, &Int)), ("ok", Directed(Higher, &Int)), ("unchanged", Int),
    ("failed", Directed(Lower, &Int)), ("indeterminate", Directed(Lower, &Int)),
    ("dropped", Directed(Lower, &Int)), ("missed", Old("dropped")),
]);
const LOAD_KINDS_CREATE: Kind = Group(&[
    ("ops", LOAD_KINDS_CREATE_OPS), ("response", LOAD_RESPONSE), ("service", LOAD_RESPONSE),
]);
const LOAD_KINDS: Kind = Group(&[
    ("create", LOAD_KINDS_CREATE), ("get", LOAD_KINDS_CREATE), ("list", LOAD_KINDS_CREATE),
    ("update", LOAD_KINDS_CREATE), ("patch", LOAD_KINDS_CREATE), ("delete", LOAD_KINDS_CREATE),
]);
const LOAD_PHASES: Kind = Each(&[
    ("expected", Directed(Neither, &Int)), ("lost", Counting(LossOrDelay, &Int)),
    ("lag", LOAD_RESPONSE_OK),
]);
const LOAD_DELIVERY: Kind = Group(&[
    ("subscribers", Directed(Neither, &Int)), ("acknowledged", Directed(Higher, &Int)),
    ("expected", Directed(Neither, &Int)), ("delivered", Directed(Higher, &Int)),
    ("lost", Counting(LossOrDelay, &Int)), ("duplicated", Counting(Duplicates, &Int)),
    ("unacknowledged", Int), ("lag", LOAD_RESPONSE_OK),
]);
const LOAD_WATCHED_RECOVERY: Kind = Group(&[
    ("behind", Directed(Lower, &Int)), ("took", Duration),
]);
const LOAD_WATCHED: Kind = Group(&[
    ("received", Int), ("lag", WATCH_LAG), ("ended", Int), ("relisted", Directed(Lower, &Int)),
    ("recovery", LOAD_WATCHED_RECOVERY), ("disconnected", WATCH_LAG), ("away", Old("disconnected")),
]);
const LOAD_COVERAGE: Kind = Group(&[
    ("gateway", Directed(Higher, &Share)), ("webhook", Directed(Higher, &Share)),
    ("informer", Directed(Higher, &Share)), ("delivery", Directed(Higher, &Share)),
    ("complete", Directed(Higher, &Share)),
]);
const LOAD_STORED: Kind = Group(&[
    ("expected", Directed(Neither, &Int)), ("present", Directed(Higher, &Int)),
    ("missing", Counting(Loss, &Int)), ("indeterminatePresent", Int),
    ("failedPresent", Directed(Lower, &Int)),
]);
const LOAD_PREDICTED: Kind = Group(&[
    ("memory", Bytes), ("memoryAfterCrash", Bytes), ("listAfterCrash", Duration),
    ("allowedMemory", Bytes), ("fits", Text), ("recovers", Text),
]);
const LOAD_DELETES: Kind = Group(&[
    ("expected", Directed(Neither, &Int)), ("announced", Directed(Higher, &Int)),
]);
const LOAD_REVIEWS: Kind = Group(&[
    ("own", Int), ("foreign", Int),
]);
const LOAD_WATERFALL_ACKNOWLEDGEMENT_WHOLE: Kind = Group(&[
    ("p50", Duration), ("p99", Duration), ("mean", Duration), ("negative", Int),
]);
const LOAD_WATERFALL_ACKNOWLEDGEMENT: Kind = Group(&[
    ("count", Int), ("whole", LOAD_WATERFALL_ACKNOWLEDGEMENT_WHOLE),
    ("queue", LOAD_WATERFALL_ACKNOWLEDGEMENT_WHOLE),
    ("toGateway", LOAD_WATERFALL_ACKNOWLEDGEMENT_WHOLE),
    ("gateway", LOAD_WATERFALL_ACKNOWLEDGEMENT_WHOLE),
    ("store", LOAD_WATERFALL_ACKNOWLEDGEMENT_WHOLE),
    ("webhookHop", LOAD_WATERFALL_ACKNOWLEDGEMENT_WHOLE),
    ("rules", LOAD_WATERFALL_ACKNOWLEDGEMENT_WHOLE), ("back", LOAD_WATERFALL_ACKNOWLEDGEMENT_WHOLE),
]);
const LOAD_WATERFALL_DELIVERY: Kind = Group(&[
    ("count", Int), ("whole", LOAD_WATERFALL_ACKNOWLEDGEMENT_WHOLE),
    ("queue", LOAD_WATERFALL_ACKNOWLEDGEMENT_WHOLE),
    ("toGateway", LOAD_WATERFALL_ACKNOWLEDGEMENT_WHOLE),
    ("toWebhook", LOAD_WATERFALL_ACKNOWLEDGEMENT_WHOLE),
    ("webhook", LOAD_WATERFALL_ACKNOWLEDGEMENT_WHOLE),
    ("storeAndWatch", LOAD_WATERFALL_ACKNOWLEDGEMENT_WHOLE),
    ("notify", LOAD_WATERFALL_ACKNOWLEDGEMENT_WHOLE),
]);
const LOAD_WATERFALL: Kind = Group(&[
    ("acknowledgement", LOAD_WATERFALL_ACKNOWLEDGEMENT), ("delivery", LOAD_WATERFALL_DELIVERY),
]);
const LOAD_APISERVER: Kind = Group(&[
    ("count", Int), ("coverage", Directed(Higher, &Share)), ("outside", Int),
    ("whole", LOAD_WATERFALL_ACKNOWLEDGEMENT_WHOLE),
    ("entrance", LOAD_WATERFALL_ACKNOWLEDGEMENT_WHOLE),
    ("handler", LOAD_WATERFALL_ACKNOWLEDGEMENT_WHOLE),
    ("webhook", LOAD_WATERFALL_ACKNOWLEDGEMENT_WHOLE),
    ("storage", LOAD_WATERFALL_ACKNOWLEDGEMENT_WHOLE),
    ("etcd", LOAD_WATERFALL_ACKNOWLEDGEMENT_WHOLE),
    ("answer", LOAD_WATERFALL_ACKNOWLEDGEMENT_WHOLE),
    ("other", LOAD_WATERFALL_ACKNOWLEDGEMENT_WHOLE),
]);
const LOAD_COST: Kind = Group(&[
    ("cpu", Counting(CpuTime, &Duration)), ("cpuPerOp", Counting(CpuTime, &Duration)),
    ("cores", Directed(Lower, &Cores)), ("restCores", Directed(Lower, &Cores)),
    ("written", Directed(Lower, &Bytes)), ("bytesPerOp", Directed(Lower, &Bytes)),
]);
const LOAD: Kind = Group(&[
    ("ops", LOAD_OPS), ("failingFor", Duration), ("classes", Open), ("media", LOAD_MEDIA),
    ("rate", LOAD_RATE), ("response", LOAD_RESPONSE), ("service", LOAD_RESPONSE),
    ("kinds", LOAD_KINDS), ("lateness", WATCH_LAG), ("phases", LOAD_PHASES),
    ("delivery", LOAD_DELIVERY), ("watched", LOAD_WATCHED), ("coverage", LOAD_COVERAGE),
    ("stored", LOAD_STORED), ("objectBytes", Directed(Lower, &Bytes)),
    ("predicted", LOAD_PREDICTED), ("deletes", LOAD_DELETES), ("reviews", LOAD_REVIEWS),
    ("waterfall", LOAD_WATERFALL), ("apiserver", LOAD_APISERVER), ("cost", LOAD_COST),
    ("retried", Directed(Lower, &Int)), ("server", SERVER),
]);
const SEARCH_CAPACITY: Kind = Group(&[
    ("passed", Directed(Higher, &Rate)), ("held", Old("passed")),
    ("failed", Directed(Higher, &Rate)), ("broke", Old("failed")), ("probes", Int),
    ("contradictions", Int), ("generatorLimited", Bool), ("complete", Bool),
]);
const SEARCH: Kind = Group(&[
    ("capacity", SEARCH_CAPACITY), ("server", SERVER),
]);
const SUBSCRIBE: Kind = Group(&[
    ("expected", Directed(Neither, &Int)), ("delivered", Directed(Higher, &Int)),
    ("relisted", Directed(Lower, &Int)), ("coalesced", Int), ("cutOff", Directed(Lower, &Int)),
    ("pending", Directed(Lower, &Int)), ("silent", Int), ("lost", Counting(Loss, &Int)),
    ("duplicated", Counting(Duplicates, &Int)), ("watchers", Directed(Neither, &Int)),
    ("openedWatchers", Directed(Higher, &Int)), ("silentWatchers", Directed(Lower, &Int)),
    ("opened", Int), ("reconnects", Directed(Lower, &Int)), ("relists", Directed(Lower, &Int)),
    ("failedLists", Directed(Lower, &Int)), ("timedOutLists", Directed(Lower, &Int)),
    ("expired", Directed(Lower, &Int)), ("bookmarks", Int), ("endedEarly", Directed(Lower, &Int)),
    ("lag", WATCH_LAG), ("unmatched", Int), ("disconnected", WATCH_LAG),
    ("away", Old("disconnected")),
]);
const HISTORY_OPS: Kind = Group(&[
    ("sent", Directed(Neither, &Int)), ("checked", Int), ("rejected", Int), ("unknown", Int),
    ("writes", Int), ("lists", Int), ("events", Int),
]);
const HISTORY_OBJECTS: Kind = Group(&[
    ("checked", Int), ("undecided", Int),
]);
const HISTORY_ANOMALIES: Kind = Group(&[
    ("ignoredFinalizer", Counting(Loss, &Int)), ("ignoredPrecondition", Counting(Loss, &Int)),
    ("repeatedRemoval", Counting(Loss, &Int)), ("wrongRevision", Counting(Loss, &Int)),
    ("lostWrite", Counting(Loss, &Int)), ("deletedObjectReturns", Counting(Loss, &Int)),
    ("tornList", Counting(Loss, &Int)), ("staleRead", Counting(Loss, &Int)),
    ("droppedEvent", Counting(Loss, &Int)), ("wrongEvent", Counting(Loss, &Int)),
    ("phantomWrite", Counting(Loss, &Int)), ("ambiguousRevision", Counting(Loss, &Int)),
    ("revisionWentBack", Counting(Loss, &Int)), ("notLinearizable", Counting(Loss, &Int)),
]);
const HISTORY_AVAILABILITY: Kind = Group(&[
    ("overall", Directed(Higher, &Share)), ("duringFaults", Directed(Higher, &Share)),
]);
const HISTORY_FAULTS: Kind = Group(&[
    ("injected", Int), ("effective", Int), ("unrecovered", Directed(Lower, &Int)),
]);
const HISTORY_RECOVERY: Kind = Group(&[
    ("p50", Duration), ("max", Duration),
]);
const HISTORY: Kind = Group(&[
    ("valid", Counting(LossIfFalse, &Bool)), ("violated", Counting(Loss, &Bool)),
    ("undecided", Bool), ("violations", Counting(Loss, &Int)), ("ops", HISTORY_OPS),
    ("objects", HISTORY_OBJECTS), ("anomalies", HISTORY_ANOMALIES),
    ("availability", HISTORY_AVAILABILITY), ("faults", HISTORY_FAULTS),
    ("recovery", HISTORY_RECOVERY),
]);
const REQUEST_OUTCOMES: Kind = Group(&[
    ("applied", Int), ("conflict", Directed(Lower, &Int)), ("denied", Int), ("invalid", Int),
    ("tooLarge", Int), ("throttled", Directed(Lower, &Int)), ("unavailable", Directed(Lower, &Int)),
    ("indeterminate", Directed(Lower, &Int)),
]);
const REQUEST: Kind = Group(&[
    ("status", Int), ("class", Text), ("took", Duration), ("response", LOAD_RESPONSE_OK),
    ("bytes", Bytes), ("attempts", Directed(Neither, &Int)), ("answered", Int),
    ("gaveUp", Directed(Lower, &Int)), ("outcomes", REQUEST_OUTCOMES), ("found", Bool),
    ("value", Text), ("number", Double), ("count", Int), ("server", SERVER), ("cost", LOAD_COST),
    ("watchers", LOAD_WATCHED_RECOVERY),
]);
const APPLY: Kind = Group(&[
    ("objects", Directed(Neither, &Int)), ("bytes", Bytes), ("took", Duration),
    ("ready", HISTORY_RECOVERY), ("server", SERVER), ("cost", LOAD_COST),
    ("watchers", LOAD_WATCHED_RECOVERY),
]);
const ACCESS_PLANTED: Kind = Group(&[
    ("expected", Directed(Neither, &Int)), ("found", Int),
]);
const ACCESS: Kind = Group(&[
    ("requests", Int), ("allowed", Int), ("denied", Int), ("undecided", Int),
    ("leaks", Directed(Lower, &Int)), ("untried", Directed(Lower, &Int)), ("untriedNames", Text),
    ("readers", Text), ("writers", Text), ("deleters", Text), ("leaking", Directed(Lower, &Int)),
    ("proven", Int), ("proof", Text), ("disclosed", Directed(Lower, &Int)), ("workloads", Int),
    ("existence", Int), ("refused", Int), ("reviews", Int), ("disagreements", Int),
    ("unavailable", Directed(Lower, &Int)), ("planted", ACCESS_PLANTED), ("surplus", Int),
]);
const AUDIT: Kind = Group(&[
    ("cpu", Counting(CpuTime, &Duration)), ("memory", Directed(Lower, &Bytes)), ("requests", Int),
    ("interrupted", Bool), ("perMinute", Directed(Lower, &Double)), ("reads", Int), ("writes", Int),
    ("renewals", Int), ("unchanged", Int), ("most", Text),
    ("changesPerMinute", Directed(Lower, &Double)), ("mostChanged", Text),
    ("conflicts", Directed(Lower, &Int)), ("throttled", Directed(Lower, &Int)), ("denied", Int),
    ("unrestricted", Bool), ("unusedPermissions", Directed(Lower, &Int)), ("unused", Text),
    ("roleWorks", Bool), ("roleLacks", Int), ("untested", Text),
]);
const BOUNDARY_ACCEPTED: Kind = Group(&[
    ("filler", Directed(Higher, &Bytes)), ("body", Directed(Higher, &Bytes)), ("found", Bool),
    ("count", Directed(Higher, &Int)),
]);
const BOUNDARY_REFUSED: Kind = Group(&[
    ("filler", Directed(Higher, &Bytes)), ("body", Directed(Higher, &Bytes)), ("status", Int),
    ("class", Text), ("by", Text), ("says", Text),
]);
const BOUNDARY_LAYERS: Kind = Group(&[
    ("etcd", Directed(Higher, &Bytes)), ("etcdClient", Directed(Higher, &Bytes)),
    ("apiserver", Directed(Higher, &Bytes)), ("validation", Directed(Higher, &Bytes)),
    ("webhook", Directed(Higher, &Bytes)), ("gateway", Directed(Higher, &Bytes)),
    ("nobody", Directed(Higher, &Bytes)), ("other", Directed(Higher, &Bytes)),
]);
const BOUNDARY: Kind = Group(&[
    ("requests", Int), ("accepted", BOUNDARY_ACCEPTED), ("refused", BOUNDARY_REFUSED),
    ("layers", BOUNDARY_LAYERS),
]);
const CONTEND_WITH_LATENCY: Kind = Group(&[
    ("p50", Duration), ("p99", Duration), ("max", Duration),
]);
const CONTEND_WITH_WINDOW: Kind = Group(&[
    ("p50", Duration),
]);
const CONTEND_WITH_MODEL: Kind = Group(&[
    ("conflictRate", Directed(Lower, &Share)), ("difference", Double),
]);
const CONTEND_WITH: Kind = Each(&[
    ("writers", Int), ("acknowledged", Directed(Higher, &Int)), ("givenUp", Directed(Lower, &Int)),
    ("givenUpRate", Directed(Lower, &Share)), ("indeterminate", Directed(Lower, &Int)),
    ("refused", Int), ("attempts", Directed(Neither, &Int)), ("conflicts", Directed(Lower, &Int)),
    ("conflictRate", Directed(Lower, &Share)), ("attemptsPerSuccess", Directed(Lower, &Double)),
    ("goodput", Directed(Higher, &Double)), ("requests", Int),
    ("wastedRequests", Directed(Lower, &Int)), ("bytes", Bytes),
    ("wastedBytes", Directed(Lower, &Bytes)), ("lost", Counting(Loss, &Int)),
    ("lostAtMost", Directed(Lower, &Int)), ("lostRate", Counting(Loss, &Share)),
    ("invented", Counting(Loss, &Int)), ("generations", Int), ("unchanged", Int),
    ("latency", CONTEND_WITH_LATENCY), ("window", CONTEND_WITH_WINDOW),
    ("model", CONTEND_WITH_MODEL),
]);
const CONTEND_CURVE: Kind = Group(&[
    ("exposure", Double), ("largestError", Share),
]);
const CONTEND_MODEL: Kind = Group(&[
    ("largestError", Share),
]);
const CONTEND: Kind = Group(&[
    ("acknowledged", Directed(Higher, &Int)), ("conflicts", Directed(Lower, &Int)),
    ("indeterminate", Directed(Lower, &Int)), ("refused", Int), ("lost", Counting(Loss, &Int)),
    ("invented", Counting(Loss, &Int)), ("with", CONTEND_WITH), ("curve", CONTEND_CURVE),
    ("model", CONTEND_MODEL),
]);
const COPY: Kind = Group(&[
    ("copied", Directed(Neither, &Int)), ("bytes", Bytes), ("took", Duration),
]);
const DISTURB: Kind = Group(&[
    ("writes", Int), ("updated", Bool), ("undisturbedBugs", Directed(Lower, &Int)),
    ("varyingKinds", Int), ("cases", Int), ("failed", Directed(Lower, &Int)),
    ("unrepaired", Directed(Lower, &Int)), ("undecided", Int), ("leftOut", Int),
]);
const ETCD_BEFORE: Kind = Group(&[
    ("size", Directed(Lower, &Bytes)), ("inUse", Directed(Lower, &Bytes)),
]);
const ETCD: Kind = Group(&[
    ("took", Duration), ("before", ETCD_BEFORE), ("after", ETCD_BEFORE), ("revision", Int),
    ("alarms", Int),
]);
const FAULT: Kind = Group(&[
    ("took", Duration),
]);
const SCANFILES_DATA: Kind = Group(&[
    ("found", Int), ("searched", Bytes),
]);
const SCANFILES: Kind = Group(&[
    ("data", SCANFILES_DATA), ("wal", SCANFILES_DATA), ("backup", SCANFILES_DATA),
    ("audit", SCANFILES_DATA), ("logs", SCANFILES_DATA), ("broker", SCANFILES_DATA),
]);
const SQL: Kind = Group(&[
    ("ok", Bool), ("state", Text), ("rows", Int), ("took", Duration), ("value", Text),
    ("number", Double), ("repeated", Directed(Higher, &Int)),
]);
const TRANSFER: Kind = Group(&[
    ("clients", Directed(Neither, &Int)), ("transfers", Directed(Higher, &Int)),
    ("interrupted", Int), ("halfDone", Directed(Lower, &Int)), ("broken", Counting(Loss, &Int)),
    ("vanished", Counting(Loss, &Int)), ("appeared", Counting(Loss, &Int)),
]);
const WAIT: Kind = Group(&[
    ("missing", Counting(LossOrDelay, &Int)),
]);
const OF_PROBE: Kind = Group(&[
    ("ops", LOAD_OPS), ("rate", LOAD_RATE), ("response", LOAD_RESPONSE), ("service", LOAD_RESPONSE),
    ("lateness", WATCH_LAG),
]);
