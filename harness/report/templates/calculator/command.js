// The run of the scenario `budgets` that tests a case, and where that run differs from the case.

const SCENARIO_LIMITS = { objects: 1e6, bytes: 2 ** 20, subscribers: 20000, versions: 20 };
// kab starts no API server with less.
const MIN_MEMORY = 512 * 2 ** 20;
// One of `payload.records`, and the scenario's object without text or records.
const RECORD = { bytes: 41, fields: 3 };
const EMPTY_OBJECT = { bytes: 75, fields: 2, structure: { maps: 4, managedKeys: 4, managedBytes: 54 } };
// With more of the quota, etcd is full before the run has created its accounts, and nothing is tested.
const MAX_FILL = 0.8;
// The default of --max-mutating-requests-inflight, which counts towards the seats.
const MUTATING_SEATS = 200;
// A smaller difference in size or memory is not worth a sentence.
const SIMILAR = 0.1;

// The JSON that etcd stores, without the fixed metadata. managedFields repeats each key, which can double it.
const storedBytes = ({ bytes, structure }) => bytes + structure.managedBytes;

function scenarioShape({ text, records }) {
  const { bytes, fields, structure } = EMPTY_OBJECT;
  return {
    bytes: bytes + text + records * RECORD.bytes,
    fields: fields + records * RECORD.fields,
    structure: { ...structure, maps: structure.maps + records },
  };
}

// Returns the text and the records that give an object the stored size and the heap of `estimate`. If the records for
// that heap are larger, `keepsSize` decides.
function similarObject(model, { workload, heapPerObject }, keepsSize) {
  const room = Math.max(Math.round(storedBytes(workload) - storedBytes(EMPTY_OBJECT)), 1);
  const heapOf = (object) => predict(model, { ...workload, ...scenarioShape(object) }).heapPerObject;
  const { byte, field, map } = model.objects.heap, perRecord = map + RECORD.fields * field;
  const fitting = Math.floor((room - 1) / RECORD.bytes);
  let records = Math.max(Math.round((heapPerObject - heapOf({ text: room, records: 0 })) / perRecord), 0);
  if (records > fitting) {
    const withoutText = (heapPerObject - heapOf({ text: 1, records: 0 })) / (perRecord + byte * RECORD.bytes);
    records = keepsSize ? fitting : Math.max(Math.round(withoutText), 0);
  }
  const object = { text: Math.max(room - records * RECORD.bytes, 1), records };
  return { ...object, sizeRatio: storedBytes(scenarioShape(object)) / storedBytes(workload), heapRatio: heapOf(object) / heapPerObject };
}

// Returns nothing if the scenario cannot run these numbers. With `isShort`, only the recovery needs a test.
function testRun(model, estimate, input, { isShort, keepsSize, timesList }) {
  const { objects: planned, writes, subscribers, selected, versions, seats } = estimate.workload, most = SCENARIO_LIMITS;
  const cores = Math.ceil(input.cores);
  const { text, records, sizeRatio, heapRatio } = similarObject(model, estimate, keepsSize);
  const room = roomInEtcd(input), isFull = estimate.etcdObjects > MAX_FILL * room;
  const objects = isFull && keepsSize ? Math.max(Math.floor(MAX_FILL * room / estimate.etcdPerObject), 1) : planned;
  const quota = isFull && !keepsSize ? 2 * room : room, bytes = text + records * RECORD.bytes;
  if (estimate.etcdObjects > room || objects > most.objects || bytes > most.bytes || subscribers > most.subscribers || versions > most.versions) return undefined;
  // The scenario needs 30 writes to evaluate their response time.
  const rate = Number(Math.max(writes + (planned - objects) / ETCD_SECONDS, isShort ? 1 : 0.1).toPrecision(3));
  const shares = Math.min(Math.floor(1 / selected + 1e-6), objects);
  const limit = (bytes) => bytes % 2 ** 20 ? `${Math.ceil(bytes / 1e6)}MB` : `${bytes / 2 ** 20}MiB`;
  // The watchers get far more time than predicted, because a machine can be slow, and a client can wait 30 s before it retries.
  const after = 10 * Math.ceil((4 * estimate.restart.seconds + 60) / 10);
  const sets = [
    `objects=${objects}`, `size=${text}B`, `records=${records}`, `writes=${rate}/s`, `watchers=${Math.max(subscribers, 1)}`,
    `memory=${limit(Math.max(input.memory, MIN_MEMORY))}`, `quota=${limit(quota)}`, shares > 1 && `shares=${shares}`, versions > 1 && `versions=${versions}`,
    cores !== RULES.machineCores && `cores=${cores}`, input.streamed && 'relist=stream', input.queued && 'noPriorityLevel=false', isShort && 'before=30s',
    after < RULES.testedRecoverySeconds && `after=${after}s`,
    seats !== RULES.defaultSeats && `cluster.apiserver.flags.max-requests-inflight=${Math.max(seats - MUTATING_SEATS, 1)}`,
  ];
  const differs = (ratio) => Math.abs(ratio - 1) > SIMILAR;
  const differences = [
    `Its objects consist of a text and small records. These are chosen for the stored size and the memory of ${input.structure ? 'yours' : 'a typical object'}, so its parameter size is smaller than yours.`,
    differs(sizeRatio) && `They have ${amount(100 * sizeRatio)} % of that size, so the result for etcd's size does not apply to yours.`,
    differs(heapRatio) && `They need ${amount(100 * heapRatio)} % of that memory, so the results for memory do not apply to yours.`,
    planned > input.objects && `It stands for the ${amount(planned, 12)} objects that yours will grow to.`,
    objects < planned && `It starts with ${amount(objects, 12)} objects, and old versions take the space of the others, because it cannot start on a full etcd.`,
    quota > room && 'It has twice the quota, because it cannot start on a full etcd.',
    rate > 1.01 * input.writes && `Its rate of writes is ${rate}/s, which is more than you entered.`,
    !subscribers && 'It has one watcher, to see when the recovery ends.',
    differs(1 / shares / selected) && `Each watcher selects ${amount(100 / shares)} % of the objects.`,
    input.shared && quota === room && 'It has half of your quota, because other workloads need the rest.',
    input.memory < MIN_MEMORY && `It has ${exactSize(MIN_MEMORY)} of memory, which is the least that kab allows.`,
    cores !== input.cores && `It has ${counted(cores, 'whole core')}.`,
    isShort && 'It crashes the server after 30 s, so it tests only the recovery.',
    'It has no controller manager, unless you add --set controllerManager=true.',
    timesList && 'It does not time a single LIST.',
  ];
  return { command: `kab run budgets --set ${sets.filter(Boolean).join(' --set ')}`, differences: differences.filter(Boolean) };
}
