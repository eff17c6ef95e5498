// The three budgets of "Your case", and the limits that kab has measured. `RULES` comes from harness/verdict/src/cost/rules.rs,
// and docs/costs.md explains them.

// The share of the fitted CPU time that a write can cost at high rates. docs/costs.md has the measurement.
const BUSY_WRITE_SHARE = 1 / 3;

// The model leaves out reads, guards, the quota and the controller manager. A test holds these sentences to the published runs.
const MEASURED_CORES = 'Expect more: where this model predicts up to 0.51 cores, the recommended design used 1.26 on an AMD EPYC, with reads, guards, a quota and the controller manager.';
const MEASURED_RECOVERY = 'Under a high load, it can take longer: where this model predicts up to 63 s, the recommended design needed 42 s, but 89 s on another machine.';

// Today's objects may be those of a busy week, so a short retention does not lower their number.
function plannedObjects({ objects, growth, retention }) {
  const ifAllAreKept = objects + growth * RULES.plannedDays;
  return Math.ceil(retention ? Math.max(objects, Math.min(growth * retention, ifAllAreKept)) : ifAllAreKept);
}

// The lowest and the highest estimate that the input allows, each for the planned objects and for those of today.
function estimates(model, input) {
  const { bytes, fields, structure, subscribers, versions, cores, streamed, queued } = input, objects = plannedObjects(input);
  const [cheap] = structure ? [] : extremes(bytes, input.fieldsAssumed ? 1 : fields);
  const [, expensive] = structure ? [] : extremes(bytes, fields);
  const writes = Math.max(input.writes, input.growth / DAY);
  const selected = Math.min(input.selected.share ?? input.selected.count / objects, 1);
  const share = Math.min(Math.max(model.ranges.writes / writes, BUSY_WRITE_SHARE), 1);
  const write = Object.fromEntries(Object.entries(model.requests.write).map(([unit, cost]) => [unit, cost * share]));
  const estimate = (costs, shape) => {
    const workload = { objects, bytes, fields, structure, writes, subscribers, selected, versions, cores, streamed, queued, ...shape };
    const today = predict(costs, { ...workload, objects: input.objects });
    return { ...predict(costs, workload), workload, today, restartWith: (changes) => predict(costs, { ...workload, ...changes }).restart };
  };
  return [estimate({ ...model, requests: { ...model.requests, write } }, cheap), estimate(model, expensive)];
}

// Formats what `of` returns for both estimates.
function range(format, ends, of) {
  const [low, high] = ends.map((end) => format(of(end)));
  return low === high ? low : `${low} to ${high}`;
}

// `rule` returns { kind, because, advice, run } for one estimate; `because` ends the sentence of the answer. A range fits only
// if its upper end does, and is rejected only if its lower end is. With `isKnownShape`, only the cost of a write can differ.
function agreed(rule, [low, high], isKnownShape) {
  const lower = rule(low), upper = rule(high);
  if (upper.kind === lower.kind || ['yes', 'remedy'].includes(upper.kind)) return upper;
  if (lower.kind === 'over') return lower;
  if (isKnownShape) return { ...upper, kind: 'unknown', because: 'it depends on the CPU time of a write, which we have not fitted at your rate' };
  const advice = `Paste a sample object to narrow the range. At its upper end: ${upper.advice}`;
  return { ...upper, kind: 'unknown', because: 'it depends on how the fields of your objects are nested', advice };
}

const FITS = { kind: 'yes', advice: '' };
const tooClose = (fact) => ({ kind: 'unknown', because: `${fact}, which is too close to the limit for a prediction`, advice: 'Test it, or leave more room.' });

const roomInEtcd = ({ quota, shared }) => (shared ? RULES.applicationShare * quota : quota);

function etcdBudget(ends, input) {
  const { quota } = input, room = roomInEtcd(input);
  const need = range(size, ends, (end) => end.etcd), needs = `etcd needs ${need}`;
  const rule = ({ etcd }) => {
    if (etcd > RULES.maxQuota) return { kind: 'no', because: needs, advice: 'Store less, or use a database, because etcd advises 8 GiB at most.' };
    const full = (advice) => ({ kind: 'over', because: `${needs}, which is more than your ${size(room)}`, advice, run: 'etcd-quota-brownout' });
    if (etcd > quota && input.managed) return full("You cannot raise the quota. If your provider's quota is higher, enter it.");
    if (etcd > quota) return full("Store less, or raise etcd's quota (--quota-backend-bytes) and enter it.");
    if (etcd > room) return full('That leaves too little for other workloads, so the application needs a cluster of its own.');
    if (etcd > RULES.testedEtcd) {
      return {
        kind: 'unknown', because: `${needs}, and some of our tests failed above ${size(RULES.testedEtcd)}`, run: 'threshold-bytes',
        advice: 'With 800 MB of large objects, a compaction stalled requests for seconds, although 500,000 objects of 1 kB passed. Use a database, or test it first.',
      };
    }
    return etcd > RULES.etcdShare * room ? tooClose(`${needs} of your ${size(room)}`) : FITS;
  };
  const limit = Math.min(room, RULES.testedEtcd);
  const whose = room > RULES.testedEtcd ? 'the most that passed our tests' : input.shared ? 'half of your quota' : 'your quota';
  const days = ({ today }) => Math.max(limit - today.etcd, 0) / (input.growth * today.etcdPerObject);
  const [low, high] = ends;
  const when = input.growth && days(high) > 0 && high.etcd > limit
    ? ` You reach it in ${range(duration, [high, low], (end) => days(end) * DAY)}.` : '';
  return {
    ...agreed(rule, ends, input.structure),
    title: 'Size of etcd',
    figures: `${need} of ${size(limit)}`,
    fits: `${needs} of the ${size(limit)} that it can use`,
    mark: RULES.etcdShare * room / limit,
    shares: ends.map(({ etcd }) => etcd / limit),
    text: `You need ${need}, including ${range(size, ends, (end) => end.etcdVersions)} of old versions. The limit is ${size(limit)}, which is ${whose}.${when}`,
    cause: high.etcdVersions > high.etcd / 2 && "etcd's old versions are its largest cost: each write keeps a copy of its object for up to 10 minutes.",
  };
}

// Rounds up to the two digits that `size` shows, so that the memory that the form advises is enough.
function roundedUp(bytes) {
  const unit = 10 ** (Math.floor(Math.log10(bytes)) - 1);
  return Math.ceil(bytes / unit) * unit;
}

const enoughMemory = (peak) => roundedUp(peak / RULES.memoryShare);

function memoryBudget(ends, input) {
  const need = range(size, ends, (end) => end.resident), figures = `${need} of ${size(input.memory)}`;
  const rule = ({ resident }) => {
    if (resident > input.memory) {
      return {
        kind: 'over', because: `the API server needs ${need} even without a crash, which is more than its ${size(input.memory)}`, run: 'memory-crash-loop',
        advice: `The API server would be killed again and again. Store fewer objects or fields, write less often, or give it ${size(enoughMemory(resident))}.`,
      };
    }
    return resident > RULES.memoryShare * input.memory ? tooClose(`the API server needs ${figures}`) : FITS;
  };
  const needed = `You need ${need} in each API server`;
  return {
    ...agreed(rule, ends, input.structure),
    title: 'Memory of the API server',
    figures,
    fits: `the API server needs ${figures}`,
    mark: RULES.memoryShare,
    shares: ends.map(({ resident }) => resident / input.memory),
    text: input.memoryAssumed ? `${needed} between restarts. The bars assume ${size(input.memory)}.` : `${needed}, and have ${size(input.memory)}.`,
  };
}

// Streamed lists can fall back to LISTs, so this counts for them, too.
const withLists = (estimate, queued) => estimate.restartWith({ queued, streamed: false }).memory;

// The memory that is enough between restarts and in a recovery. The recovery can still be too slow.
function neededMemory(estimate, queued) {
  const peak = Math.max(estimate.resident, estimate.restartWith({ queued }).memory);
  return Math.max(enoughMemory(peak), roundedUp(withLists(estimate, queued)));
}

const inSeconds = (seconds) => (seconds < 2 * RULES.recoverySeconds ? `${Math.ceil(seconds)} s` : duration(seconds));

const restartFigures = (ends, queued) => (format, name) => range(format, ends, (end) => end.restartWith({ queued })[name]);

function recoveryText(ends, input, queued) {
  const shown = restartFigures(ends, queued);
  const memory = (withLevel) => range(size, ends, (end) => withLists(end, withLevel));
  const loads = `The API server needs ${shown(inSeconds, 'loadSeconds')} to start and to load the objects.`;
  if (!input.subscribers) return `Without watchers, the API server only loads the objects again. ${loads}`;
  const needs = input.streamed ? `Streamed lists need ${shown(size, 'memory')}. If the clients fall back to a LIST, this watch storm needs up to ${memory(queued)}.`
    : memory(true) === memory(false) ? `This watch storm needs ${memory(queued)}.`
    : queued ? `With the priority level, this watch storm needs ${memory(true)}; without it, ${memory(false)}.`
    : `This watch storm needs ${memory(false)}, or ${memory(true)} with the priority level.`;
  const { selected, objects } = ends[1].workload;
  const own = `${amount(Math.ceil(selected * objects - 1e-6), 12)} of ${amount(objects, 12)}`;
  const gets = selected < 1 ? `Each watcher gets only its share of the objects again: ${own}.` : 'Each watcher gets all objects again.';
  const counted = range(size, ends, ({ restart }) => restart.memory - restart.lists + restart.countedLists);
  const canBeLess = !queued && !input.streamed && counted !== memory(false);
  const less = canBeLess ? ` If the server loads its cache within 3 s, it runs fewer LISTs at a time, and needs only ${counted}.` : '';
  const list = input.streamed ? '' : ` Each LIST then takes ${shown(inSeconds, 'listSeconds')}; we allow ${RULES.listSeconds} s, because the server ends it after ${RULES.listTimeout} s.`;
  const time = `All watchers are current after ${shown(inSeconds, 'seconds')}; we allow ${RULES.recoverySeconds} s, because longer recoveries did not always end.`;
  return `${gets} ${needs}${less} ${loads}${list} ${time} ${MEASURED_RECOVERY}`;
}

function recoveryBudget(ends, input) {
  const peak = (end, queued) => end.restartWith({ queued }).memory;
  const [low, high] = ends, safe = RULES.memoryShare * input.memory, run = 'watch-storm';
  const listTime = (end, queued) => end.restartWith({ queued }).listSeconds;
  const isSafe = (queued) => peak(high, queued) <= safe && listTime(high, queued) <= RULES.listSeconds;
  const levelSuffices = !input.queued && !isSafe(false) && isSafe(true);
  const isPrecaution = peak(low, false) <= RULES.precautionShare * input.memory && listTime(low, false) <= RULES.precautionShare * RULES.listTimeout;
  const fallbackKills = (end, queued) => input.streamed && withLists(end, queued) > input.memory;
  const isTested = (end) => input.subscribers <= RULES.streamedWatchers && withLists(end, false) <= RULES.streamedListsPerMemory * input.memory;
  const fallbackIsRisk = (end, queued) => fallbackKills(end, queued) && !isTested(end);
  const isRemedy = levelSuffices && isPrecaution && !fallbackIsRisk(high, false), queued = input.queued || isRemedy;
  const install = 'Install the priority level of the recommended design, and tick its box under “More inputs”.';
  const shown = restartFigures(ends, queued);
  const need = shown(size, 'memory'), needs = `the API server needs ${need} of ${size(input.memory)} after a crash`;
  const rule = (end) => {
    const { memory, lists, seconds, listSeconds } = end.restartWith({ queued });
    if (memory > input.memory) {
      const because = `the API server needs ${need} after a crash, which is more than its ${size(input.memory)}`;
      if (memory - lists > input.memory) return { kind: 'over', because, advice: 'Store fewer objects, or add memory, because it is too small even without watchers.' };
      const remedy = levelSuffices ? install
        : `Use fewer watchers${input.streamed ? '' : ' or streamed lists'}, or the priority level and ${size(enoughMemory(peak(end, true)))} of memory.`;
      return { kind: 'over', because, advice: `The storm would kill the API server. ${remedy}`, run };
    }
    const eachList = `each LIST takes ${shown(inSeconds, 'listSeconds')} after a crash`;
    const forLists = levelSuffices ? install : 'Use streamed lists, which have no timeout, or let each watcher select only its share of the objects.';
    if (listSeconds > RULES.listTimeout) return { kind: 'over', because: `${eachList}, and the API server ends it after ${RULES.listTimeout} s`, advice: forLists, run };
    if (fallbackIsRisk(end, queued)) {
      const because = 'clients that have just connected can fall back to a LIST, and these LISTs would kill the API server';
      return { kind: 'unknown', because, advice: queued ? 'Give the API server more memory, or test it.' : install, run };
    }
    if (seconds > RULES.recoverySeconds) {
      const because = `the recovery from a crash takes ${shown(inSeconds, 'seconds')}, and such long ones did not always end`;
      const advice = input.subscribers ? 'Use fewer watchers, or let each select only its share of the objects.' : 'Store fewer objects, or serve fewer versions.';
      const coresHelp = end.restartWith({ queued, cores: 2 * input.cores }).seconds <= RULES.recoverySeconds;
      return { kind: 'unknown', because, advice: coresHelp ? `${advice} By our model, ${2 * input.cores} cores would also be enough.` : advice, run };
    }
    if (listSeconds > RULES.listSeconds) return { kind: 'unknown', because: `${eachList}, which is more than half of the API server's timeout`, advice: forLists, run };
    if (memory > safe) return { ...tooClose(needs), ...(levelSuffices && { advice: install }), run };
    if (isRemedy) return { kind: 'remedy', advice: 'You need the priority level of the recommended design, and the bar assumes it.', run };
    if (fallbackKills(end, queued)) return { kind: 'yes', advice: 'Consider the priority level and more memory, because clients can fall back to LISTs, which would not fit. They did not in a run with a similar load.', run };
    return FITS;
  };
  // The times are scaled so that their limits lie on the mark of the memory.
  const share = ({ memory, seconds, listSeconds }) =>
    Math.max(memory / input.memory, RULES.memoryShare * Math.max(seconds / RULES.recoverySeconds, listSeconds / RULES.listSeconds));
  return {
    ...agreed(rule, ends, input.structure),
    title: 'Recovery after a restart',
    figures: `${need} of ${size(input.memory)}, in ${shown(inSeconds, 'seconds')}`,
    fits: `${needs}, and recovers in ${shown(inSeconds, 'seconds')}`,
    queued,
    mark: RULES.memoryShare,
    shares: ends.map((end) => share(end.restartWith({ queued }))),
    text: recoveryText(ends, input, queued),
  };
}

// Returns a point for the CPU cores, and one for a LIST that is too slow.
function measuredLimits(ends, input, model) {
  const [, high] = ends;
  const withoutWatchers = predict(model, { ...high.workload, subscribers: 0 }).cores;
  // No higher load was tested, so further cores do not raise this limit.
  const tested = RULES.publishedCores * Math.min(input.cores / RULES.machineCores, 1);
  const uses = `the writes and their events use ${range(amount, ends, (end) => end.cores)} cores`;
  const rule = ({ cores }) => {
    if (cores > RULES.maxCores) return { kind: 'no', because: uses, advice: `Use a database, because that exceeds a machine with ${RULES.maxCores} cores.` };
    if (cores <= tested) return FITS;
    const run = withoutWatchers > cores / 2 ? 'threshold-writes' : 'threshold-watchers';
    if (cores <= RULES.publishedCores) return { kind: 'unknown', because: `${uses}, which is a large part of a single core`, advice: 'Give the API server a second core, or test it.', run };
    return { kind: 'unknown', because: `${uses}, which is more than in our largest published load`, advice: 'Test it, write less often, or use fewer watchers.', run };
  };
  const text = `On ${model.machine}, ${uses}. ${MEASURED_CORES}`;
  const points = [{ ...agreed(rule, ends, input.structure || high.workload.writes > model.ranges.writes), title: 'CPU', text }];
  if (high.singleListSeconds > RULES.listSeconds) {
    const time = range(inSeconds, ends, (end) => end.singleListSeconds);
    points.push({
      kind: 'unknown', title: 'One LIST of all objects', isList: true, run: 'threshold-list-many-fields',
      because: `one LIST of all objects takes ${time}, even on an idle server`,
      text: `It takes ${time}, and Kubernetes' own objective is ${RULES.listSeconds} s.`, advice: 'Keep fewer objects, or make sure that each client reads them in pages.',
    });
  }
  return points;
}
