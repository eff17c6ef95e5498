// Decides "Your case" from the table of needs and the cost model. docs/results.md explains the rules.

const GIB = 2 ** 30, DAY = 86400;
const DEFAULT_QUOTA = 2 * GIB, MAX_QUOTA = 8 * GIB, MAX_RECORD = 1.5 * 2 ** 20, STALLING_SIZE = 0.5e9;
const PLANNED_DAYS = 730;
// The share of the fitted CPU time that a write can cost at high rates. docs/costs.md has the measurement.
const BUSY_WRITE_SHARE = 1 / 3;
const TESTED = { cores: 2, memory: 16 * GIB }, LARGE_MACHINE = { cores: 32, memory: 64 * GIB };
const WORKLOAD_LIMITS = { objects: 1e6, bytes: 2 ** 20, subscribers: 20000 };
const VERDICTS = { no: 'No: use a database.', unknown: 'Not known yet.', remedy: 'Yes, with these remedies.', yes: 'Yes.' };

const amount = (number) => number.toLocaleString('en', { maximumSignificantDigits: 2 });

function inUnits(number, units) {
  const [unit, name] = units.find(([unit]) => number >= unit) ?? units.at(-1);
  return `${amount(number / unit)} ${name}`;
}

const size = (bytes) => inUnits(bytes, [[1024 * GIB, 'TiB'], [GIB, 'GiB'], [2 ** 20, 'MiB'], [1024, 'KiB']]);
const duration = (seconds) => inUnits(seconds, [[365 * DAY, 'years'], [DAY, 'days'], [3600, 'hours'], [60, 'minutes']]);
const range = (format, low, high) => [...new Set([format(low), format(high)])].join(' to ');

function pointOfNeed({ need, support, label, sentence, managed, baseline, run }, input) {
  const point = (kind, text) => ({ kind, title: need, text, run });
  if (support === 'notTested') return point('unknown', `${label}. ${sentence}`);
  if (support === 'no' && baseline === 'no') return point('note', `PostgreSQL fails at this, too. ${sentence}`);
  if (support === 'no') return point('no', sentence);
  if (support === 'yes') return point('yes', sentence);
  if (input.managed && !managed) return point('no', `A managed cluster does not allow the remedy: “${label}”.`);
  return point('remedy', `${label}. ${sentence}`);
}

function estimate(model, input) {
  const now = predict(model, input);
  const planned = predict(model, { ...input, objects: input.objects + input.growth * PLANNED_DAYS });
  const versions = now.etcdVersions;
  const quota = input.quota || DEFAULT_QUOTA, room = input.shared ? quota / 2 : quota;
  const free = room - (now.etcd - versions);
  return {
    now, planned, versions, quota, room,
    untilFull: free <= 0 ? 0 : versions > free ? free / (input.writes * now.etcdPerObject) : (free - versions) / (input.growth * now.etcdPerObject) * DAY,
  };
}

// The lowest and the highest estimate that the input allows.
function estimates(model, input) {
  const [cheap] = input.structure ? [] : extremes(input.bytes, input.fieldsAssumed ? 1 : input.fields);
  const [, expensive] = input.structure ? [] : extremes(input.bytes, input.fields);
  const share = input.writes > model.ranges.writes ? BUSY_WRITE_SHARE : 1;
  const write = Object.fromEntries(Object.entries(model.requests.write).map(([unit, cost]) => [unit, cost * share]));
  return [
    estimate({ ...model, requests: { ...model.requests, write } }, { ...input, ...cheap }),
    estimate(model, { ...input, ...expensive }),
  ];
}

// `rule` returns [kind, advice] for one estimate. A range decides only if both of its ends agree.
function agreed(rule, [low, high], input) {
  const [lowKind] = rule(low, input), [kind, advice] = rule(high, input);
  if (kind === lowKind) return [kind, advice];
  const next = input.structure ? 'Measure your load to find out.' : 'Paste a sample object to narrow it.';
  return ['unknown', `The answer differs within this range. ${next} At the upper end: ${advice}`];
}

function etcdRule({ planned: { etcd }, quota, room }, input) {
  if (etcd <= room / 2) return ['yes', `That fits into ${size(room)}.`];
  if (etcd <= room) return ['remedy', `That is more than half of ${size(room)}: alert on etcd's size, and limit the write rate.`];
  if (etcd <= quota) return ['remedy', 'That leaves too little for other workloads: give the application a cluster of its own.'];
  if (etcd > MAX_QUOTA) return ['no', `etcd advises ${size(MAX_QUOTA)} at most.`];
  if (input.managed) return ['no', `You cannot raise the quota of ${size(quota)}. If your provider's quota is higher, enter it.`];
  if (input.shared && etcd > MAX_QUOTA / 2) return ['remedy', `Give the application a cluster of its own, with an etcd quota of ${size(MAX_QUOTA)}.`];
  return ['remedy', `Raise etcd's quota to ${size(MAX_QUOTA)} (--quota-backend-bytes).`];
}

function etcdPoint([low, high], input) {
  const [kind, advice] = agreed(etcdRule, [low, high], input);
  const stalls = kind !== 'no' && high.planned.etcd > STALLING_SIZE ? ' Test it first: at this size, a compaction can stall requests for seconds.' : '';
  return {
    kind,
    title: input.growth ? 'Size of etcd in two years' : 'Size of etcd',
    text: `You need ${range(size, low.planned.etcd, high.planned.etcd)}, of which ${range(size, low.versions, high.versions)} are old versions. ${advice}${stalls}`,
  };
}

function machineRule({ planned: { cores, resident } }, input) {
  const exceeds = (machine) => cores > machine.cores || resident > machine.memory;
  if (exceeds(LARGE_MACHINE)) return ['no', `That exceeds a machine with ${LARGE_MACHINE.cores} cores and ${size(LARGE_MACHINE.memory)}.`];
  if (exceeds(TESTED)) return ['unknown', `Above ${TESTED.cores} cores or ${size(TESTED.memory)}, test it with the command below.`];
  return ['yes', input.managed ? 'Ask your provider whether its control plane has that.' : ''];
}

function machinePoint([low, high], input) {
  const [kind, advice] = agreed(machineRule, [low, high], input);
  return {
    kind,
    title: input.growth ? 'CPU and memory in two years' : 'CPU and memory',
    text: `You need ${range(amount, low.planned.cores, high.planned.cores)} cores, and ${range(size, low.planned.resident, high.planned.resident)} for each API server. ${advice}`,
  };
}

// Each is [name, value, explanation].
function figures([low, high], input, model) {
  const both = (format, name) => range(format, low.now[name], high.now[name]);
  const time = (seconds) => seconds === 0 ? 'at once' : Number.isFinite(seconds) ? duration(seconds) : 'never';
  return [
    ['etcd today', both(size, 'etcd'), `${both((etcd) => amount(100 * etcd / low.quota), 'etcd')} % of the quota of ${size(low.quota)}`],
    ['Old versions in it', both(size, 'etcdVersions'), 'ten minutes of writes'],
    [
      'Time until etcd is full',
      range(time, high.untilFull, low.untilFull),
      input.shared ? 'if other workloads use half of the quota' : 'at these rates',
    ],
    ['Memory of each API server', both(size, 'resident'), `peak RSS with the watch cache; live heap ${both(size, 'heap')}`],
    ['CPU cores', both(amount, 'cores'), `without reads and webhooks, on ${model.machine}`],
  ];
}

// Empty if the scenario `workload` cannot run these numbers.
function command({ now, quota }, input) {
  const needed = now.etcd > quota ? Math.max(quota, MAX_QUOTA) : quota;
  if (now.etcdObjects > needed || Object.entries(WORKLOAD_LIMITS).some(([name, most]) => input[name] > most)) return '';
  const sets = [
    `objects=${input.objects}`, `size=${input.bytes}B`,
    `writes=${Math.max(1, Math.ceil(input.writes))}/s`, `subscribers=${input.subscribers}`,
  ];
  if (needed !== DEFAULT_QUOTA) sets.push(`cluster.etcd.quota=${Math.ceil(needed / 2 ** 20)}MiB`);
  return `kab run workload --set ${sets.join(' --set ')}`;
}

function decide(needs, model, input) {
  const applies = ({ id, concerns, support }) => input.needs.includes(id)
    || (concerns === 'all' && support !== 'yes')
    || (concerns === 'sharedCluster' && input.shared)
    || (id === 'large-records' && input.bytes > MAX_RECORD);
  const points = needs.filter(applies).map((need) => pointOfNeed(need, input));
  const result = { points, figures: [], extrapolated: [], command: '' };
  if (input.objects && input.bytes) {
    const ends = estimates(model, input), [low, high] = ends;
    points.push(etcdPoint(ends, input), machinePoint(ends, input));
    result.figures = figures(ends, input, model);
    result.extrapolated = high.planned.extrapolated.map((name) => `${name} (measured up to ${model.ranges[name].toLocaleString('en')})`);
    result.command = command(low, input);
  } else {
    points.push({ kind: 'unknown', title: 'Your load', text: 'Enter the number of objects, and their size or a sample.' });
  }
  if (points.some(({ kind }) => kind === 'remedy')) points.push({ kind: 'note', title: 'Remedies', text: 'The recommended design combines them: docs/design.md has its files and its rules for clients.' });
  if (input.managed) points.push({ kind: 'note', title: 'Managed cluster', text: "kab did not test your provider's own limits for size and request rate." });
  const order = [...Object.keys(VERDICTS), 'note'];
  points.sort((a, b) => order.indexOf(a.kind) - order.indexOf(b.kind));
  return { ...result, kind: points[0].kind, verdict: VERDICTS[points[0].kind] };
}
