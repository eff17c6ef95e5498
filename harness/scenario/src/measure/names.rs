//! Generated from the fields of the measurements; do not edit. See `kab_evidence::measure`.
//! To regenerate: `just regenerate`.

use super::Kind::{self, *};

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
    ("cpu", Duration), ("cpuPerOk", Duration), ("cores", Cores), ("residentPeak", Bytes),
    ("openFilesPeak", Int), ("written", Bytes), ("heapPeak", Bytes), ("goroutinesPeak", Int),
]);
const SERVER_MEMORY: Kind = Group(&[
    ("limit", Bytes), ("peak", Bytes), ("kills", Int), ("killsBeforeFault", Int),
]);
const SERVER_APF_WAIT_P50: Kind = Group(&[
    ("above", Duration), ("atMost", Duration),
]);
const SERVER_APF_WAIT: Kind = Group(&[
    ("count", Samples), ("mean", Duration), ("p50", SERVER_APF_WAIT_P50),
    ("p99", SERVER_APF_WAIT_P50),
]);
const SERVER_APF: Kind = Group(&[
    ("dispatched", Int), ("rejected", Int), ("queuePeak", Int), ("seatsPeak", Int),
    ("wait", SERVER_APF_WAIT),
]);
const SERVER_REQUESTS: Kind = Group(&[
    ("total", Int), ("tooMany", Int), ("serverErrors", Int), ("writes", SERVER_APF_WAIT),
]);
const SERVER_WEBHOOK: Kind = Group(&[
    ("duration", SERVER_APF_WAIT), ("rejected", Int), ("failedOpen", Int),
]);
const SERVER_LISTS: Kind = Group(&[
    ("read", Int), ("returned", Int),
]);
const SERVER_WATCH: Kind = Group(&[
    ("openPeak", Int), ("terminated", Int), ("eventsSent", Int), ("eventsReceived", Int),
    ("initializations", Int), ("capacityChanges", Int),
]);
const SERVER_DB: Kind = Group(&[
    ("size", Bytes), ("growth", Bytes), ("inUse", Bytes), ("inUseGrowth", Bytes),
    ("quotaUsed", Share),
]);
const SERVER_SCRAPES: Kind = Group(&[
    ("apiserver", Int), ("etcd", Int), ("failed", Int), ("cpu", Duration),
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
    ("received", Int), ("inverted", Int), ("longest", Duration),
]);
const WATCH: Kind = Group(&[
    ("expected", Int), ("delivered", Int), ("relisted", Int), ("coalesced", Int), ("cutOff", Int),
    ("pending", Int), ("silent", Int), ("lost", Int), ("duplicated", Int), ("watchers", Int),
    ("openedWatchers", Int), ("silentWatchers", Int), ("opened", Int), ("reconnects", Int),
    ("relists", Int), ("failedLists", Int), ("expired", Int), ("bookmarks", Int),
    ("endedEarly", Int), ("lag", WATCH_LAG), ("disconnected", WATCH_LAG),
    ("away", Old("disconnected")), ("across", WATCH_ACROSS), ("violations", Int),
    ("coverage", Share), ("ordered", Bool), ("unique", Bool), ("atomic", Bool), ("reliable", Bool),
    ("resumable", Bool), ("bookmarkable", Bool),
]);
const DIED: Kind = Group(&[
    ("gateway", Int), ("webhook", Int), ("informer", Int), ("operator", Int), ("relay", Int),
    ("consumer", Int), ("apiserver", Int),
]);
const NOTIFICATIONS: Kind = Group(&[
    ("received", Int), ("nameless", Int),
]);
const LOAD_OPS: Kind = Group(&[
    ("scheduled", Int), ("sent", Int), ("ok", Int), ("unchanged", Int), ("failed", Int),
    ("indeterminate", Int), ("dropped", Int), ("missed", Old("dropped")),
]);
const LOAD_MEDIA: Kind = Group(&[
    ("json", Int), ("cbor", Int), ("protobuf", Int), ("other", Int),
]);
const LOAD_RATE: Kind = Group(&[
    ("intended", Rate), ("achieved", Rate),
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
    ("sent", Int), ("ok", Int), ("unchanged", Int), ("failed", Int), ("indeterminate", Int),
    ("dropped", Int), ("missed", Old("dropped")),
]);
const LOAD_KINDS_CREATE: Kind = Group(&[
    ("ops", LOAD_KINDS_CREATE_OPS), ("response", LOAD_RESPONSE), ("service", LOAD_RESPONSE),
]);
const LOAD_KINDS: Kind = Group(&[
    ("create", LOAD_KINDS_CREATE), ("get", LOAD_KINDS_CREATE), ("list", LOAD_KINDS_CREATE),
    ("update", LOAD_KINDS_CREATE), ("patch", LOAD_KINDS_CREATE), ("delete", LOAD_KINDS_CREATE),
]);
const LOAD_PHASES: Kind = Each(&[
    ("expected", Int), ("lost", Int), ("lag", LOAD_RESPONSE_OK),
]);
const LOAD_DELIVERY: Kind = Group(&[
    ("subscribers", Int), ("acknowledged", Int), ("expected", Int), ("delivered", Int),
    ("lost", Int), ("duplicated", Int), ("unacknowledged", Int), ("lag", LOAD_RESPONSE_OK),
]);
const LOAD_WATCHED_RECOVERY: Kind = Group(&[
    ("behind", Int), ("took", Duration),
]);
const LOAD_WATCHED: Kind = Group(&[
    ("received", Int), ("lag", WATCH_LAG), ("ended", Int), ("relisted", Int),
    ("recovery", LOAD_WATCHED_RECOVERY), ("disconnected", WATCH_LAG), ("away", Old("disconnected")),
]);
const LOAD_COVERAGE: Kind = Group(&[
    ("gateway", Share), ("webhook", Share), ("informer", Share), ("delivery", Share),
    ("complete", Share),
]);
const LOAD_STORED: Kind = Group(&[
    ("expected", Int), ("present", Int), ("missing", Int), ("indeterminatePresent", Int),
    ("failedPresent", Int),
]);
const LOAD_DELETES: Kind = Group(&[
    ("expected", Int), ("announced", Int),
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
    ("count", Int), ("coverage", Share), ("outside", Int),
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
    ("cpu", Duration), ("cpuPerOp", Duration), ("cores", Cores), ("restCores", Cores),
    ("written", Bytes), ("bytesPerOp", Bytes),
]);
const LOAD: Kind = Group(&[
    ("ops", LOAD_OPS), ("failingFor", Duration), ("classes", Open), ("media", LOAD_MEDIA),
    ("rate", LOAD_RATE), ("response", LOAD_RESPONSE), ("service", LOAD_RESPONSE),
    ("kinds", LOAD_KINDS), ("lateness", WATCH_LAG), ("phases", LOAD_PHASES),
    ("delivery", LOAD_DELIVERY), ("watched", LOAD_WATCHED), ("coverage", LOAD_COVERAGE),
    ("stored", LOAD_STORED), ("deletes", LOAD_DELETES), ("reviews", LOAD_REVIEWS),
    ("waterfall", LOAD_WATERFALL), ("apiserver", LOAD_APISERVER), ("cost", LOAD_COST),
    ("retried", Int), ("server", SERVER),
]);
const SEARCH_CAPACITY: Kind = Group(&[
    ("passed", Rate), ("held", Old("passed")), ("failed", Rate), ("broke", Old("failed")),
    ("probes", Int), ("contradictions", Int), ("generatorLimited", Bool), ("complete", Bool),
]);
const SEARCH: Kind = Group(&[
    ("capacity", SEARCH_CAPACITY), ("server", SERVER),
]);
const SUBSCRIBE: Kind = Group(&[
    ("expected", Int), ("delivered", Int), ("relisted", Int), ("coalesced", Int), ("cutOff", Int),
    ("pending", Int), ("silent", Int), ("lost", Int), ("duplicated", Int), ("watchers", Int),
    ("openedWatchers", Int), ("silentWatchers", Int), ("opened", Int), ("reconnects", Int),
    ("relists", Int), ("failedLists", Int), ("expired", Int), ("bookmarks", Int),
    ("endedEarly", Int), ("lag", WATCH_LAG), ("disconnected", WATCH_LAG),
    ("away", Old("disconnected")),
]);
const HISTORY_OPS: Kind = Group(&[
    ("sent", Int), ("checked", Int), ("rejected", Int), ("unknown", Int), ("writes", Int),
    ("lists", Int), ("events", Int),
]);
const HISTORY_OBJECTS: Kind = Group(&[
    ("checked", Int), ("undecided", Int),
]);
const HISTORY_ANOMALIES: Kind = Group(&[
    ("ignoredFinalizer", Int), ("ignoredPrecondition", Int), ("repeatedRemoval", Int),
    ("wrongRevision", Int), ("lostWrite", Int), ("deletedObjectReturns", Int), ("tornList", Int),
    ("staleRead", Int), ("droppedEvent", Int), ("wrongEvent", Int), ("phantomWrite", Int),
    ("ambiguousRevision", Int), ("revisionWentBack", Int), ("notLinearizable", Int),
]);
const HISTORY_AVAILABILITY: Kind = Group(&[
    ("overall", Share), ("duringFaults", Share),
]);
const HISTORY_FAULTS: Kind = Group(&[
    ("injected", Int), ("effective", Int), ("unrecovered", Int),
]);
const HISTORY_RECOVERY: Kind = Group(&[
    ("p50", Duration), ("max", Duration),
]);
const HISTORY: Kind = Group(&[
    ("valid", Bool), ("violated", Bool), ("undecided", Bool), ("violations", Int),
    ("ops", HISTORY_OPS), ("objects", HISTORY_OBJECTS), ("anomalies", HISTORY_ANOMALIES),
    ("availability", HISTORY_AVAILABILITY), ("faults", HISTORY_FAULTS),
    ("recovery", HISTORY_RECOVERY),
]);
const REQUEST_OUTCOMES: Kind = Group(&[
    ("applied", Int), ("conflict", Int), ("denied", Int), ("invalid", Int), ("tooLarge", Int),
    ("throttled", Int), ("unavailable", Int), ("indeterminate", Int),
]);
const REQUEST: Kind = Group(&[
    ("status", Int), ("class", Text), ("took", Duration), ("response", LOAD_RESPONSE_OK),
    ("bytes", Bytes), ("attempts", Int), ("answered", Int), ("outcomes", REQUEST_OUTCOMES),
    ("found", Bool), ("value", Text), ("number", Double), ("count", Int), ("server", SERVER),
    ("cost", LOAD_COST), ("watchers", LOAD_WATCHED_RECOVERY),
]);
const APPLY: Kind = Group(&[
    ("objects", Int), ("bytes", Bytes), ("took", Duration), ("ready", HISTORY_RECOVERY),
    ("server", SERVER), ("cost", LOAD_COST), ("watchers", LOAD_WATCHED_RECOVERY),
]);
const ACCESS_PLANTED: Kind = Group(&[
    ("expected", Int), ("found", Int),
]);
const ACCESS: Kind = Group(&[
    ("requests", Int), ("allowed", Int), ("denied", Int), ("undecided", Int), ("leaks", Int),
    ("leaking", Int), ("proven", Int), ("proof", Text), ("disclosed", Int), ("workloads", Int),
    ("existence", Int), ("refused", Int), ("reviews", Int), ("disagreements", Int),
    ("unavailable", Int), ("planted", ACCESS_PLANTED), ("surplus", Int),
]);
const AUDIT: Kind = Group(&[
    ("cpu", Duration), ("memory", Bytes), ("requests", Int), ("perMinute", Double), ("reads", Int),
    ("writes", Int), ("renewals", Int), ("unchanged", Int), ("most", Text),
    ("changesPerMinute", Double), ("mostChanged", Text), ("conflicts", Int), ("throttled", Int),
    ("denied", Int), ("unrestricted", Bool), ("unusedPermissions", Int), ("unused", Text),
    ("roleWorks", Bool), ("roleLacks", Int), ("untested", Text),
]);
const BOUNDARY_ACCEPTED: Kind = Group(&[
    ("filler", Bytes), ("body", Bytes), ("found", Bool), ("count", Int),
]);
const BOUNDARY_REFUSED: Kind = Group(&[
    ("filler", Bytes), ("body", Bytes), ("status", Int), ("class", Text), ("by", Text),
    ("says", Text),
]);
const BOUNDARY_LAYERS: Kind = Group(&[
    ("etcd", Bytes), ("etcdClient", Bytes), ("apiserver", Bytes), ("validation", Bytes),
    ("webhook", Bytes), ("gateway", Bytes), ("nobody", Bytes), ("other", Bytes),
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
    ("conflictRate", Share), ("difference", Double),
]);
const CONTEND_WITH: Kind = Each(&[
    ("writers", Int), ("acknowledged", Int), ("givenUp", Int), ("givenUpRate", Share),
    ("indeterminate", Int), ("refused", Int), ("attempts", Int), ("conflicts", Int),
    ("conflictRate", Share), ("attemptsPerSuccess", Double), ("goodput", Double), ("requests", Int),
    ("wastedRequests", Int), ("bytes", Bytes), ("wastedBytes", Bytes), ("lost", Int),
    ("lostAtMost", Int), ("lostRate", Share), ("invented", Int), ("generations", Int),
    ("unchanged", Int), ("latency", CONTEND_WITH_LATENCY), ("window", CONTEND_WITH_WINDOW),
    ("model", CONTEND_WITH_MODEL),
]);
const CONTEND_CURVE: Kind = Group(&[
    ("exposure", Double), ("largestError", Share),
]);
const CONTEND_MODEL: Kind = Group(&[
    ("largestError", Share),
]);
const CONTEND: Kind = Group(&[
    ("acknowledged", Int), ("conflicts", Int), ("indeterminate", Int), ("refused", Int),
    ("lost", Int), ("invented", Int), ("with", CONTEND_WITH), ("curve", CONTEND_CURVE),
    ("model", CONTEND_MODEL),
]);
const COPY: Kind = Group(&[
    ("copied", Int), ("bytes", Bytes), ("took", Duration),
]);
const DISTURB: Kind = Group(&[
    ("writes", Int), ("updated", Bool), ("undisturbedBugs", Int), ("varyingKinds", Int),
    ("cases", Int), ("failed", Int), ("unrepaired", Int), ("undecided", Int), ("leftOut", Int),
]);
const ETCD_BEFORE: Kind = Group(&[
    ("size", Bytes), ("inUse", Bytes),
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
    ("number", Double), ("repeated", Int),
]);
const TRANSFER: Kind = Group(&[
    ("clients", Int), ("transfers", Int), ("interrupted", Int), ("halfDone", Int), ("broken", Int),
    ("vanished", Int), ("appeared", Int),
]);
const WAIT: Kind = Group(&[
    ("missing", Int),
]);
const OF_PROBE: Kind = Group(&[
    ("ops", LOAD_OPS), ("rate", LOAD_RATE), ("response", LOAD_RESPONSE), ("service", LOAD_RESPONSE),
    ("lateness", WATCH_LAG),
]);
