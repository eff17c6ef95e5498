// The three budgets of "Your case", and the limits that kab has measured. `RULES` comes from harness/verdict/src/cost/rules.rs,
// and reports/how-the-answer-is-decided.md explains them.

// The share of the fitted CPU time that a write can cost at high rates. docs/costs.md has the measurement.
const BUSY_WRITE_SHARE = 1 / 3;

// The model leaves out reads, guards, the quota and the controller manager. A test holds these sentences to the published runs.
const MEASURED_CORES = 'Expect more: where this model predicts up to 0.51 cores, the recommended design used 1.39 on a Xeon at 2.0 GHz, with reads, guards, a quota and the controller manager.';
const MEASURED_RECOVERY = 'It can take twice as long: where this model predicts up to 41 s, the recommended design needed 89 s.';

// Today's objects may be those of a busy week, so a short retention does not lower their number.
function plannedObjects({ objects, growth, retention }) {
  const ifAllAreKept = objects + growth * RULES.plannedDays;
  return Math.ceil(retention ? Math.max(objects, Math.min(growth * retention, ifAllAreKept)) : ifAllAreKept);
}

// The lowest and the highest estimate that the input allows, each for the planned objects and for those of today.
function estimates(model, input) {
  const { bytes, fields, structure, subscribers } = input, objects = plannedObjects(input);
  const [cheap] = structure ? [] : extremes(bytes, input.fieldsAssumed ? 1 : fields);
  const [, expensive] = structure ? [] : extremes(bytes, fields);
  const writes = Math.max(input.writes, input.growth / DAY);
  const selected = Math.min(input.selected.share ?? input.selected.count / objects, 1);
  const share = Math.min(Math.max(model.ranges.writes / writes, BUSY_WRITE_SHARE), 1);
  const write = Object.fromEntries(Object.entries(model.requests.write).map(([unit, cost]) => [unit, cost * share]));
  const estimate = (costs, shape) => {
    const workload = { objects, bytes, fields, structure, writes, subscribers, selected, versions: input.versions, ...shape };
    return { ...predict(costs, workload), workload, today: predict(costs, { ...workload, objects: input.objects }) };
  };
  return [estimate({ ...model, requests: { ...model.requests, write } }, cheap), estimate(model, expensive)];
}

// Formats what `of` returns for both estimates.
function range(format, ends, of) {
  const [low, high] = ends.map((end) => format(of(end)));
  return low === high ? low : `${low} to ${high}`;
}

// `rule` returns { kind, advice, run } for one estimate. A range fits only if its upper end does, and is refused only
// if its lower end is.
function agreed(rule, [low, high], input) {
  const lower = rule(low), upper = rule(high);
  if (upper.kind === lower.kind || ['yes', 'remedy'].includes(upper.kind)) return upper;
  if (lower.kind === 'over') return lower;
  const next = input.structure ? '' : ' Paste a sample object to narrow it.';
  return { ...upper, kind: 'unknown', advice: `The answer differs within this range.${next} At its upper end: ${upper.advice}` };
}

const TOO_CLOSE = 'That is too close to the limit for a prediction, so test it.';

const roomInEtcd = ({ quota, shared }) => (shared ? RULES.applicationShare * quota : quota);

function etcdBudget(ends, input) {
  const { quota } = input, room = roomInEtcd(input);
  const rule = ({ etcd }) => {
    if (etcd > RULES.maxQuota) return { kind: 'no', advice: 'etcd advises 8 GiB at most.' };
    const full = (advice) => ({ kind: 'over', advice, run: 'etcd-quota-brownout' });
    if (etcd > quota && input.managed) return full("You cannot raise the quota. If your provider's quota is higher, enter it.");
    if (etcd > quota) return full("Store less, or raise etcd's quota (--quota-backend-bytes) and enter it.");
    if (etcd > room) return full('That leaves too little for other workloads, so the application needs a cluster of its own.');
    if (etcd > RULES.testedEtcd) {
      return { kind: 'unknown', advice: 'With 800 MB of large objects, a compaction stalled requests for seconds, although 500,000 objects of 1 kB passed. Use a database, or test it first.', run: 'threshold-bytes' };
    }
    return etcd > RULES.etcdShare * room ? { kind: 'unknown', advice: TOO_CLOSE } : { kind: 'yes', advice: '' };
  };
  const limit = Math.min(room, RULES.testedEtcd);
  const whose = room > RULES.testedEtcd ? 'the most that passed our tests' : input.shared ? 'half of your quota' : 'your quota';
  const days = ({ today }) => Math.max(limit - today.etcd, 0) / (input.growth * today.etcdPerObject);
  const [low, high] = ends;
  const when = input.growth && days(high) > 0 && high.etcd > limit
    ? ` You reach it in ${range(duration, [high, low], (end) => days(end) * DAY)}.` : '';
  return {
    ...agreed(rule, ends, input),
    title: 'Size of etcd',
    mark: RULES.etcdShare * room / limit,
    shares: ends.map(({ etcd }) => etcd / limit),
    text: `You need ${range(size, ends, (end) => end.etcd)}, including ${range(size, ends, (end) => end.etcdVersions)} of old versions. The limit is ${size(limit)}, which is ${whose}.${when}`,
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
  const rule = ({ resident }) => {
    if (resident > input.memory) {
      return { kind: 'over', advice: `The API server would be killed again and again. Store fewer objects or fields, write less often, or give it ${size(enoughMemory(resident))}.`, run: 'memory-crash-loop' };
    }
    return resident > RULES.memoryShare * input.memory ? { kind: 'unknown', advice: TOO_CLOSE } : { kind: 'yes', advice: '' };
  };
  const needed = `You need ${range(size, ends, (end) => end.resident)} in each API server`;
  return {
    ...agreed(rule, ends, input),
    title: 'Memory of the API server',
    mark: RULES.memoryShare,
    shares: ends.map(({ resident }) => resident / input.memory),
    text: input.memoryAssumed ? `${needed} between restarts. The bars assume ${size(input.memory)}.` : `${needed}, and have ${size(input.memory)}.`,
  };
}

const withLists = ({ resident, restart }, queued) => resident + (queued ? restart.queuedLists : restart.lists);
// Beyond the tested load, the point about CPU cores answers.
const recoverySeconds = ({ restart, cores }) => restart.cpu / (RULES.machineCores - Math.min(cores, RULES.testedCores));

// The memory with which the budgets for memory and for the recovery fit. Streamed lists can fall back to LISTs.
function neededMemory(estimate, { streamed }, queued) {
  const storm = withLists(estimate, queued);
  return streamed ? Math.max(enoughMemory(estimate.resident), roundedUp(storm)) : enoughMemory(storm);
}

function recoveryText(ends, input, queued) {
  const memory = (withLevel) => range(size, ends, (end) => withLists(end, withLevel));
  const needs = input.streamed ? `The bar assumes that streamed lists add no memory, although they added 30 to 45 % in our largest tests. If the clients fall back to a LIST, this watch storm needs up to ${memory(queued)}.`
    : memory(true) === memory(false) ? `This watch storm needs ${memory(queued)}.`
    : queued ? `With the priority level, this watch storm needs ${memory(true)}; without it, ${memory(false)}.`
    : `This watch storm needs ${memory(false)}, or ${memory(true)} with the priority level.`;
  const inSeconds = (value) => (value < 2 * RULES.recoverySeconds ? `${Math.ceil(value)} s` : duration(value));
  const time = `It uses ${range(duration, ends, (end) => end.restart.cpu)} of CPU time, so we predict ${range(inSeconds, ends, recoverySeconds)} on two cores. ${MEASURED_RECOVERY} Above a prediction of ${RULES.recoverySeconds} s, some of our runs did not end.`;
  const { selected, objects } = ends[1].workload;
  const own = `${amount(Math.ceil(selected * objects - 1e-6), 12)} of ${amount(objects, 12)}`;
  const gets = selected < 1 ? `Each watcher gets only its share of the objects again: ${own}.` : 'Each watcher gets all objects again.';
  const counted = range(size, ends, ({ resident, restart }) => resident + restart.countedLists);
  const canBeLess = !queued && !input.streamed && counted !== memory(false);
  const less = canBeLess ? ` If the server loads its cache within 3 s, it runs fewer LISTs at a time, and needs only ${counted}.` : '';
  return input.subscribers ? `${gets} ${needs}${less} ${time}` : `Without watchers, the API server only loads the objects again. ${time}`;
}

function recoveryBudget(ends, input) {
  const peak = (end, queued) => input.streamed ? end.resident : withLists(end, queued);
  const [low, high] = ends, safe = RULES.memoryShare * input.memory, run = 'watch-storm';
  const levelSuffices = !input.queued && peak(high, false) > safe && peak(high, true) <= safe;
  const isRemedy = levelSuffices && peak(low, false) <= RULES.precautionShare * input.memory, queued = input.queued || isRemedy;
  const install = 'Install the priority level of the recommended design, and tick its box under “More inputs”.';
  const rule = (end) => {
    if (end.resident > input.memory) return { kind: 'over', advice: 'The memory is too small even without a restart.' };
    if (peak(end, queued) > input.memory) {
      const remedy = levelSuffices ? install
        : `Use fewer watchers or streamed lists, or the priority level and ${size(enoughMemory(peak(end, true)))} of memory.`;
      return { kind: 'over', advice: `The storm would kill the API server. ${remedy}`, run };
    }
    const isTested = input.subscribers <= RULES.streamedWatchers && withLists(end, false) <= RULES.streamedListsPerMemory * input.memory;
    const fallbackKills = input.streamed && withLists(end, queued) > input.memory;
    if (fallbackKills && !isTested) {
      const remedy = queued ? 'Give it more memory, or test it.' : install;
      return { kind: 'unknown', advice: `Clients that have just connected can fall back to a LIST, and these LISTs would kill the API server. ${remedy}`, run };
    }
    if (recoverySeconds(end) > RULES.recoverySeconds) {
      const advice = input.subscribers ? 'Watchers can stay behind for many minutes. Let each watch only its share, or test it with more cores.'
        : 'The API server can need minutes to load the objects. Store fewer, or test it with more cores.';
      return { kind: 'unknown', advice, run };
    }
    if (peak(end, queued) > safe) return { kind: 'unknown', advice: levelSuffices ? install : TOO_CLOSE, run };
    if (isRemedy) return { kind: 'remedy', advice: 'You need the priority level of the recommended design, and the bar assumes it.', run };
    if (fallbackKills) return { kind: 'yes', advice: 'One run with a similar load passed, but the priority level and more memory are safer.', run };
    return { kind: 'yes', advice: '' };
  };
  return {
    ...agreed(rule, ends, input),
    title: 'Recovery after a restart',
    queued,
    mark: RULES.memoryShare,
    shares: ends.map((end) => Math.max(peak(end, queued) / input.memory, RULES.memoryShare * recoverySeconds(end) / RULES.recoverySeconds)),
    text: recoveryText(ends, input, queued),
  };
}

// Returns a point for the CPU cores, and one for a LIST that is too slow.
function measuredLimits(ends, input, model) {
  const [, high] = ends;
  const withoutWatchers = predict(model, { ...high.workload, subscribers: 0 }).cores;
  const rule = ({ cores }) => {
    if (cores > RULES.maxCores) return { kind: 'no', advice: `That exceeds a machine with ${RULES.maxCores} cores.` };
    if (cores <= RULES.publishedCores) return { kind: 'yes', advice: '' };
    const run = withoutWatchers > cores / 2 ? 'threshold-writes' : 'threshold-watchers';
    return { kind: 'unknown', advice: 'That is more than our largest published load, so test it.', run };
  };
  const text = `The writes and their events use ${range(amount, ends, (end) => end.cores)} cores, on ${model.machine}. ${MEASURED_CORES}`;
  const points = [{ ...agreed(rule, ends, input), title: 'CPU', text }];
  if (high.listSeconds > RULES.listSeconds) {
    points.push({
      kind: 'unknown', title: 'One LIST of all objects', isList: true, run: 'threshold-list-many-fields',
      text: `It takes ${range(duration, ends, (end) => end.listSeconds)}.`, advice: `Our tests allowed ${RULES.listSeconds} s. Keep fewer objects, or make sure that each client reads them in pages.`,
    });
  }
  return points;
}
