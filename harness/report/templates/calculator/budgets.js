// Grades a load against each budget. `RULES` comes from harness/verdict/src/cost/rules.rs, and docs/costs.md explains them.
// A search grades hundreds of loads, so each budget builds its texts only in `describe`.

// The worst first.
const KINDS = ['no', 'unlikely', 'unknown', 'tight', 'probably', 'yes'];
const byKind = (a, b) => KINDS.indexOf(a.kind) - KINDS.indexOf(b.kind);
const worstOf = (graded) => graded.toSorted(byKind)[0];

// The share of the fitted CPU time that a write can cost at high rates. reports/budgets.md has the measurement.
const BUSY_WRITE_SHARE = 1 / 3;

// Today's objects may be those of a busy week, so a short retention does not lower their number.
function plannedObjects({ objects, growth, retention }) {
  return Math.ceil(retention ? Math.max(objects, growth * retention) : objects + growth * RULES.plannedDays);
}

// A typed count of fields scales the nesting of real objects. Their range stays, because the count says little about the maps.
function shapesOf({ bytes, fields, structure }) {
  if (structure) return Array(3).fill({ bytes, fields, structure });
  const shapes = realShapes(bytes);
  if (!fields) return shapes;
  const factor = fields / shapes[1].fields;
  return shapes.map(({ structure: { maps, managedKeys, managedBytes } }) => (
    { bytes, fields, structure: { maps: factor * maps, managedKeys: factor * managedKeys, managedBytes: factor * managedBytes } }
  ));
}

// Predicts for a light, a typical and a heavy object. With a sample, the three differ only in the CPU time of a write.
function estimates(model, input) {
  const { subscribers, versions, cores, streamed, queued } = input, objects = plannedObjects(input);
  const writes = Math.max(input.writes, input.growth / DAY);
  const selected = Math.min(input.selected.share ?? input.selected.count / objects, 1);
  const seats = input.seats || (input.managed ? RULES.managedSeats : RULES.defaultSeats);
  const share = Math.min(Math.max(model.ranges.writes / writes, BUSY_WRITE_SHARE), 1);
  const write = Object.fromEntries(Object.entries(model.requests.write).map(([unit, cost]) => [unit, cost * share]));
  const [light, typical, heavy] = shapesOf(input).map((shape, index) => {
    const costs = index ? model : { ...model, requests: { ...model.requests, write } };
    const workload = { objects, writes, subscribers, selected, versions, cores, seats, streamed, queued, ...shape };
    return { ...predict(costs, workload), workload, predictWith: (changes) => predict(costs, { ...workload, ...changes }) };
  });
  return { light, typical, heavy };
}

// A "Yes" needs the heavy object within the margin, and a "No" even the `lowest` estimate above the limit.
function grade({ lowest, typical, heavy }, safe, limit) {
  if (heavy <= safe) return 'yes';
  if (typical <= safe) return 'probably';
  if (typical <= limit) return 'tight';
  return lowest <= limit ? 'unlikely' : 'no';
}

const inBytes = ({ light, typical, heavy }, of) => ({ lowest: of(light) / RULES.modelError, light: of(light), typical: of(typical), heavy: of(heavy) });

// Ends the sentence of the answer. `needs` says what a typical object needs, and `heavy` is the figure of a heavy one.
function reasonFor(kind, needs, limit, heavy) {
  if (kind === 'probably') return `${needs}, which is well below ${limit}, but ${heavy} if your objects are deeply nested`;
  if (kind === 'tight') return `${needs}, which is within ${limit}, but leaves little room for an error`;
  return `${needs}, which is ${kind === 'yes' ? 'well below' : 'more than'} ${limit}`;
}

function barOf(bytes, safe, limit) {
  const [light, heavy] = [bytes.light, bytes.heavy].map((value) => size(value));
  return {
    figures: `${size(bytes.typical)} of ${exactSize(limit)}`,
    range: light === heavy ? '' : `Most real objects of this size need ${light} to ${heavy}.`,
    shares: [bytes.typical / limit, bytes.heavy / limit],
    mark: safe / limit,
  };
}

const roomInEtcd = ({ quota, shared }) => (shared ? RULES.applicationShare * quota : quota);

function etcdBudget(ends, input) {
  const bytes = inBytes(ends, (end) => end.etcd), room = Math.min(roomInEtcd(input), RULES.maxQuota);
  const safe = Math.min(RULES.etcdShare * room, RULES.testedEtcd);
  const isUntested = bytes.typical > RULES.testedEtcd && bytes.typical <= room;
  const kind = isUntested ? 'unknown' : grade(bytes, safe, room);
  const describe = () => {
    const { etcd, etcdVersions } = ends.typical, needs = `etcd needs ${size(etcd)}`;
    const limit = room === RULES.maxQuota && input.quota > room ? 'the 8 GiB that it advises at most' : input.shared ? `the ${exactSize(room)} that are your half of its quota` : `its quota of ${exactSize(room)}`;
    return {
      ...barOf(bytes, safe, room), range: isUntested ? `Not all of our tests passed above ${size(RULES.testedEtcd)}.` : '',
      because: isUntested ? `${needs}, and some of our tests failed above ${size(RULES.testedEtcd)}` : reasonFor(kind, needs, limit, size(bytes.heavy)),
      cause: isUntested ? 'With 800 MB of large objects, a compaction stalled requests for seconds, although 500,000 objects of 1 kB passed.'
        : etcdVersions > etcd / 2 ? "Old versions are etcd's largest cost: each write keeps a copy of its object for up to 10 minutes." : '',
      run: isUntested ? 'threshold-bytes' : 'etcd-quota-brownout',
    };
  };
  return { id: 'etcd', title: 'Size of etcd', kind, fill: bytes.heavy / safe, describe };
}

// Without the reader's memory, it has no `kind`, and only says what is needed.
function memoryBudget(bytes, { memory }, when) {
  const safe = RULES.memoryShare * memory, kind = memory ? grade(bytes, safe, memory) : undefined;
  const describe = () => {
    const needs = `the API server needs ${size(bytes.typical)} ${when}`, bar = barOf(bytes, safe, memory);
    if (!memory) return { figures: size(bytes.typical), range: bar.range };
    return { ...bar, because: reasonFor(kind, needs, `its ${exactSize(memory)}`, size(bytes.heavy)) };
  };
  return { kind, fill: bytes.heavy / safe, describe };
}

function restBudget(ends, input) {
  const budget = memoryBudget(inBytes(ends, (end) => end.resident), input, 'even without a crash');
  const cause = 'It keeps all objects decoded, which makes them many times as large as their JSON.';
  return { ...budget, id: 'rest', title: 'Memory of the API server', describe: () => ({ ...budget.describe(), range: '', cause, run: 'memory-crash-loop' }) };
}

// Streamed lists can fall back to LISTs, so this counts for them, too.
const withLists = (estimate, queued = estimate.workload.queued) => estimate.predictWith({ queued, streamed: false }).restart.memory;

// The least memory with which that fallback is no risk: either it fits, or the case is within the one that passed.
function memoryForFallback(estimate) {
  const { streamed, subscribers } = estimate.workload;
  if (!streamed) return 0;
  if (subscribers > RULES.streamedWatchers) return withLists(estimate);
  return Math.min(withLists(estimate), withLists(estimate, false) / RULES.streamedListsPerMemory);
}

function stormCause({ workload: { objects, selected, seats } }, { subscribers, streamed, queued }) {
  if (!subscribers) return 'Without watchers, it only loads the objects again.';
  const own = selected < 1 ? `its ${counted(Math.ceil(selected * objects - 1e-6), 'object')}` : 'all objects';
  const copies = streamed ? 'Streamed lists need little memory, but much CPU time.'
    : `Each running LIST has a copy of its own${queued ? `, and the priority level runs up to ${queuedLists(seats)} at a time` : ''}.`;
  return `After a crash, each watcher loads ${own} again. ${copies}`;
}

function crashBudget(ends, input) {
  const { typical, heavy } = ends;
  const budget = memoryBudget(inBytes(ends, (end) => end.restart.memory), input, 'after a crash');
  const fallback = memoryForFallback(typical) > input.memory ? 'tight' : memoryForFallback(heavy) > input.memory ? 'probably' : 'yes';
  const fallbackDecides = budget.kind && byKind({ kind: fallback }, budget) < 0;
  const describe = () => ({
    ...budget.describe(), cause: stormCause(typical, input), run: 'watch-storm',
    ...(fallbackDecides && { because: `clients can fall back from streamed lists to LISTs, which need up to ${size(withLists(fallback === 'tight' ? typical : heavy))}` }),
  });
  return { ...budget, id: 'crash', title: 'Memory after a crash', kind: fallbackDecides ? fallback : budget.kind, describe };
}

function timeRange(faster, slower) {
  const [low, high] = [faster, slower].map((seconds) => amount(Math.ceil(seconds)));
  return low === high ? `${high} s` : `${low} to ${high} s`;
}

// The typical and the heavy time are those of the slower machine, and the lowest is that of the faster one.
function timeBudget(ends, input) {
  const { restart } = ends.typical;
  const times = (name) => ({ lowest: ends.light.restart.faster[name], typical: restart[name], heavy: ends.heavy.restart[name] });
  const [all, list] = [
    { name: 'seconds', safe: RULES.recoverySeconds, limit: RULES.testedRecoverySeconds },
    { name: 'listSeconds', safe: RULES.listSeconds, limit: RULES.listTimeout },
  ].map((part) => ({ ...part, kind: grade(times(part.name), part.safe, part.limit), fill: times(part.name).heavy / part.safe }));
  // A recovery has no timeout.
  if (restart.seconds > all.limit) all.kind = 'unknown';
  const deciding = worstOf([all, list].toSorted((a, b) => b.fill - a.fill)), { name, kind, safe, limit, fill } = deciding;
  const describe = () => {
    const shown = (of) => timeRange(restart.faster[of], restart[of]), { typical, heavy } = times(name);
    const [takes, allowed] = deciding === list ? [`each LIST takes ${shown(name)} after a crash`, `its timeout of ${limit} s`]
      : [`the recovery from a crash takes ${shown(name)}`, `the ${limit} s that our tests allow`];
    const other = deciding === list ? `All watchers are current after ${shown(all.name)}.` : restart.listSeconds ? `Each LIST takes ${shown(list.name)}.` : '';
    const because = kind === 'unknown' ? `${takes} or more: above ${limit} s, our recoveries took up to twice the prediction, or did not end`
      : kind === 'unlikely' ? `${takes}, and the API server ends it after ${limit} s` : reasonFor(kind, takes, allowed, `up to ${amount(Math.ceil(heavy))} s`);
    return {
      title: deciding === list ? 'Time of one LIST after a crash' : 'Time to recover', figures: `${shown(name)} of ${limit} s`,
      range: other, shares: [typical / limit, heavy / limit], mark: safe / limit, because, run: 'watch-storm',
      cause: `${stormCause(ends.typical, input)} The two times are those of our faster and our slower machine.`,
    };
  };
  return { id: 'time', kind, fill, describe };
}

// No higher load was tested, so further cores do not raise this limit.
function cpuLimit({ light, typical, heavy }, input) {
  const tested = RULES.publishedCores * Math.min(input.cores / RULES.machineCores, 1);
  let kind = grade({ typical: typical.cores, heavy: heavy.cores }, tested, Infinity);
  if (kind === 'tight' || input.cores < 1) kind = light.cores > RULES.maxCores ? 'no' : 'unknown';
  const describe = () => {
    const uses = `the writes and their events use ${amount(typical.cores)} cores`;
    const because = kind === 'no' ? `${uses}, which exceeds a machine with ${RULES.maxCores}`
      : input.cores < 1 ? 'we have tested no API server with less than one core'
      : kind === 'probably' ? `${uses}, but deeply nested objects need more than our largest published load`
      : typical.cores <= RULES.publishedCores ? `${uses}, which is a large part of a single core` : `${uses}, which is more than in our largest published load`;
    return { because, plan: input.cores < 1 ? 'Plan with at least one core, or better two.' : undefined, run: typical.predictWith({ subscribers: 0 }).cores > typical.cores / 2 ? 'threshold-writes' : 'threshold-watchers' };
  };
  return { id: 'cpu', kind, fill: input.cores < 1 ? Infinity : heavy.cores / tested, describe };
}

// A client that is no watcher can send it, too. Pages avoid it, so it never rules a case out.
function singleListLimit({ typical, heavy }) {
  const kind = grade({ typical: typical.singleListSeconds, heavy: heavy.singleListSeconds }, RULES.listSeconds, Infinity);
  const describe = () => ({
    because: `one LIST of all objects can take ${amount((kind === 'tight' ? typical : heavy).singleListSeconds)} s, even on an idle server`,
    cause: `Kubernetes' own objective is ${RULES.listSeconds} s, so each client must read the objects in pages.`, run: 'threshold-list-many-fields',
  });
  return { id: 'list', kind, describe };
}

// Rounds up to the two digits that `size` shows.
function roundedUp(bytes) {
  const unit = 10 ** (Math.floor(Math.log10(bytes)) - 1);
  return Math.ceil(bytes / unit) * unit;
}

// The memory that leaves the margin, also after a crash. The recovery can still be too slow.
const neededMemory = (estimate) => roundedUp(Math.max(Math.max(estimate.resident, estimate.restart.memory) / RULES.memoryShare, memoryForFallback(estimate)));

// `worst` is the budget or limit that decides. Among equal budgets it is the fullest, unless the server fails even without a crash.
function gradeLoad(model, input) {
  const ends = estimates(model, input);
  const budgets = [etcdBudget, restBudget, crashBudget, timeBudget].map((budget) => budget(ends, input));
  const limits = [cpuLimit(ends, input), singleListLimit(ends)], graded = budgets.filter(({ kind }) => kind);
  const isOver = graded.some(({ kind }) => ['no', 'unlikely'].includes(kind));
  // The CPU has no bar, so it explains only an answer that it causes.
  const candidates = limits[0].kind === 'unknown' ? [...graded, limits[0]] : graded;
  return { ends, budgets, worst: worstOf([...(isOver ? graded : candidates.toSorted((a, b) => b.fill - a.fill)), ...limits]) };
}
