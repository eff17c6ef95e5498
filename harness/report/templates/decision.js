// Decides "Your case" from the table of needs and the cost model. docs/front-page.md explains the rules.

const GIB = 2 ** 30, DAY = 86400;
const DEFAULT_QUOTA = 2 * GIB, MAX_QUOTA = 8 * GIB, MAX_RECORD = 1.5 * 2 ** 20;
const PLANNED_DAYS = 730, HISTORY_DAYS = 2;
const TESTED = { cores: 2, memory: 16 * GIB }, LARGE_MACHINE = { cores: 32, memory: 64 * GIB };
const WORKLOAD_LIMITS = { objects: 1e6, bytes: 2 ** 20, subscribers: 20000 };
const VERDICTS = { no: 'No: use a database.', unknown: 'Not known yet.', remedy: 'Yes, with these remedies.', yes: 'Yes.' };

const amount = (number) => number.toLocaleString('en', { maximumSignificantDigits: 3 });

function inUnits(number, units) {
  const [unit, name] = units.find(([unit]) => number >= unit) ?? units.at(-1);
  return `${amount(number / unit)} ${name}`;
}

const size = (bytes) => inUnits(bytes, [[1024 * GIB, 'TiB'], [GIB, 'GiB'], [2 ** 20, 'MiB'], [1024, 'KiB']]);
const duration = (seconds) => inUnits(seconds, [[365 * DAY, 'years'], [DAY, 'days'], [3600, 'hours'], [60, 'minutes']]);

function pointOfNeed({ need, support, label, sentence, managed, baseline, run }, input) {
  const point = (kind, text) => ({ kind, title: need, text, run });
  if (support === 'notTested') return point('unknown', `${label} in this suite.`);
  if (support === 'no' && baseline === 'no') return point('note', `PostgreSQL fails at this, too. ${sentence}`);
  if (support === 'no') return point('no', sentence);
  if (support === 'yes') return point('yes', sentence);
  if (input.managed && !managed) return point('no', `A managed cluster does not allow the remedy: “${label}”.`);
  return point('remedy', `${label}. ${sentence}`);
}

function estimate(model, input, keepsHistory) {
  const now = predict(model, input);
  const planned = predict(model, { ...input, objects: input.objects + input.growth * PLANNED_DAYS });
  const written = input.writes * now.etcdPerObject;
  const versions = keepsHistory ? written * HISTORY_DAYS * DAY : now.etcdVersions;
  const quota = input.quota || DEFAULT_QUOTA, room = input.shared ? quota / 2 : quota;
  const free = room - (now.etcd - now.etcdVersions);
  return {
    now, planned, versions, quota, room, keepsHistory,
    etcd: now.etcd - now.etcdVersions + versions,
    plannedEtcd: planned.etcd - planned.etcdVersions + versions,
    untilFull: free <= 0 ? 0 : versions > free ? free / written : (free - versions) / (input.growth * now.etcdPerObject) * DAY,
  };
}

function etcdPoint({ plannedEtcd, versions, quota, room }, input) {
  const point = (kind, text) => ({
    kind,
    title: input.growth ? 'Size of etcd in two years' : 'Size of etcd',
    text: `You need ${size(plannedEtcd)}, of which ${size(versions)} are old versions. ${text}`,
  });
  if (plannedEtcd <= room / 2) return point('yes', `That fits into ${size(room)}.`);
  if (plannedEtcd <= room) return point('remedy', `That is more than half of ${size(room)}: alert on etcd's size, and limit the write rate.`);
  if (plannedEtcd <= quota) return point('remedy', 'That leaves too little for other workloads: give the application a cluster of its own.');
  if (plannedEtcd > MAX_QUOTA) return point('no', `etcd advises ${size(MAX_QUOTA)} at most.`);
  if (input.managed) return point('no', `You cannot raise the quota of ${size(quota)}. If your provider's quota is higher, enter it.`);
  if (input.shared && plannedEtcd > MAX_QUOTA / 2) return point('remedy', `Give the application a cluster of its own, with an etcd quota of ${size(MAX_QUOTA)}.`);
  return point('remedy', `Raise etcd's quota to ${size(MAX_QUOTA)} (--quota-backend-bytes). Test it first: compacting gigabytes can stall requests.`);
}

function machinePoint({ planned: { cores, resident } }, input) {
  const exceeds = (machine) => cores > machine.cores || resident > machine.memory;
  const point = (kind, text) => ({
    kind,
    title: input.growth ? 'CPU and memory in two years' : 'CPU and memory',
    text: `You need ${amount(cores)} cores, and ${size(resident)} for each API server. ${text}`,
  });
  if (exceeds(LARGE_MACHINE)) return point('no', `That exceeds a machine with ${LARGE_MACHINE.cores} cores and ${size(LARGE_MACHINE.memory)}.`);
  if (exceeds(TESTED)) return point('unknown', `Above ${TESTED.cores} cores or ${size(TESTED.memory)}, test it with the command below.`);
  return point('yes', input.managed ? 'Ask your provider whether its control plane has that.' : '');
}

// Each is [name, value, explanation].
function figures({ now, etcd, versions, quota, untilFull, keepsHistory }, input, model) {
  return [
    ['etcd today', size(etcd), `${amount(100 * etcd / quota)} % of the quota of ${size(quota)}`],
    ['Old versions in it', size(versions), keepsHistory ? 'two days of writes, to keep every event' : 'ten minutes of writes'],
    [
      'Time until etcd is full',
      untilFull === 0 ? 'at once' : Number.isFinite(untilFull) ? duration(untilFull) : 'never',
      input.shared ? 'if other workloads use half of the quota' : 'at these rates',
    ],
    ['Memory of each API server', size(now.resident), `peak RSS with the watch cache; live heap ${size(now.heap)}`],
    ['CPU cores', amount(now.cores), `without reads and webhooks, on ${model.machine}`],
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
  const yours = needs.filter(applies), points = yours.map((need) => pointOfNeed(need, input));
  const result = { points, figures: [], extrapolated: [], command: '' };
  if (input.objects && input.bytes) {
    const keepsHistory = !input.managed && yours.some(({ id, support }) => id === 'every-event' && support === 'withRemedy');
    const load = estimate(model, input, keepsHistory);
    points.push(etcdPoint(load, input), machinePoint(load, input));
    result.figures = figures(load, input, model);
    result.extrapolated = load.planned.extrapolated.map((name) => `${name} (measured up to ${amount(model.ranges[name])})`);
    result.command = command(load, input);
  } else {
    points.push({ kind: 'unknown', title: 'Your load', text: 'Enter the number of objects, and their size or a sample.' });
  }
  if (input.managed) points.push({ kind: 'note', title: 'Managed cluster', text: "kab did not test your provider's own limits for size and request rate." });
  const order = [...Object.keys(VERDICTS), 'note'];
  points.sort((a, b) => order.indexOf(a.kind) - order.indexOf(b.kind));
  return { ...result, kind: points[0].kind, verdict: VERDICTS[points[0].kind] };
}
