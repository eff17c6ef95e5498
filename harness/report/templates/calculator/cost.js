// The cost model in a browser. harness/verdict/src/cost computes the same, and explains the constants.

const ETCD_SECONDS = 600;

function shapeOf(object) {
  const isMap = (value) => value !== null && typeof value === "object" && !Array.isArray(value);
  const size = (text) => new TextEncoder().encode(text).length;
  let data = object;
  if (isMap(object) && "apiVersion" in object) {
    const { apiVersion, kind, metadata, ...rest } = object;
    data = rest;
    for (const key of ["labels", "annotations", "ownerReferences", "finalizers"]) {
      if (isMap(metadata) && key in metadata) data[key] = metadata[key];
    }
  }
  const fieldSets = [object?.metadata?.managedFields].flat().map((entry) => entry?.fieldsV1).filter(isMap);
  const structure = { maps: fieldSets.length, managedKeys: 0, managedBytes: 0 };
  let fields = 0;
  const count = (value, managed) => {
    if (Array.isArray(value)) {
      value.forEach((item) => count(item, false));
    } else if (isMap(value)) {
      structure.maps += managed ? 2 : 1;
      for (const [key, inner] of Object.entries(value)) {
        if (managed) {
          structure.managedKeys += 1;
          structure.managedBytes += size(key) + 8;
        }
        count(inner, managed);
      }
    } else {
      fields += 1;
    }
  };
  const countManaged = (fieldSet) => {
    for (const [key, inner] of Object.entries(fieldSet).filter(([, inner]) => isMap(inner))) {
      if (key !== "." && key !== "f:metadata") {
        structure.managedKeys += 1;
        structure.managedBytes += size(key) + 6;
        if (Object.keys(inner).length) structure.maps += 1;
      }
      countManaged(inner);
    }
  };
  count(data, !fieldSets.length);
  fieldSets.forEach(countManaged);
  const json = JSON.stringify(data);
  const escaped = (json.match(/[&><]/g) ?? []).length;
  return { bytes: size(json) + 5 * escaped, fields, structure };
}

// The shapes at the 10th percentile, the median and the 90th percentile of real objects with this size.
function realShapes(bytes) {
  const MANAGED_KEY_BYTES = 19;
  const interpolate = (count) => {
    const index = NESTINGS.findIndex((row) => row.bytes >= bytes);
    const above = NESTINGS.at(index), below = NESTINGS[index - 1];
    if (!below) return count(above) * bytes / above.bytes;
    return count(below) + (bytes - below.bytes) / (above.bytes - below.bytes) * (count(above) - count(below));
  };
  return [(row) => row.light, () => 1, (row) => row.heavy].map((factor) => {
    const [fields, maps, managedKeys] = ['fields', 'maps', 'managedKeys'].map((name) => interpolate((row) => factor(row) * row[name]));
    return { bytes, fields, structure: { maps, managedKeys, managedBytes: managedKeys * MANAGED_KEY_BYTES } };
  });
}

const GZIP_CPU = 20e-9;

const idleCores = (cores, busy) => cores - Math.min(busy, RULES.testedCores * cores / RULES.machineCores);

const SHARES = 246;
const queuedLists = (seats) => Math.ceil(seats / SHARES);

const XEON = { objects: 1, sending: 1 }, EPYC = { objects: 0.65, sending: 0.3 };

function restartOf(workload, basis) {
  const { seconds, listSeconds } = restartOn(EPYC, workload, basis);
  return { ...restartOn(XEON, workload, basis), faster: { seconds, listSeconds } };
}

function restartOn(machine, workload, { heap, listed, loaded, busyCores }) {
  const MAX_LISTS = 50, MAX_UNCOUNTED_LISTS = 400, COPIES_PER_LIST = 1.1, COPIES_PER_RUNNING_LIST = 2, STREAMED_COPIES = 0.6, COPIES_PER_STREAM = 0.025;
  const START_SECONDS = 3, LOAD_CPU = 180e-6, LISTS_PER_LOAD = 2, STREAM_CPU_PER_OBJECT = 150e-6, STREAM_CPU_PER_BYTE = 70e-9, SKIP_CPU = 0.5e-6;
  const { objects, bytes, subscribers, streamed, queued, selected: share = 1, versions: caches = 1, cores = RULES.machineCores, seats = RULES.defaultSeats } = workload;
  const wholeWatchers = subscribers * share;
  const gradually = (watchers, limit) => watchers * limit / (watchers + limit);
  const unqueued = share * gradually(subscribers, Math.min(MAX_LISTS / share, MAX_UNCOUNTED_LISTS) * seats / RULES.defaultSeats);
  const running = queued ? Math.min(unqueued, gradually(Math.min(wholeWatchers, queuedLists(seats) + 1), MAX_LISTS)) : unqueued;
  const copies = Math.min(COPIES_PER_LIST * wholeWatchers, COPIES_PER_RUNNING_LIST * running) * objects * (heap - bytes);
  const lists = streamed ? Math.min(copies, (STREAMED_COPIES + COPIES_PER_STREAM * (queued ? running : wholeWatchers)) * objects * heap) : copies;
  const loadCpu = caches * objects * machine.objects * (LOAD_CPU + LISTS_PER_LOAD * listed);
  const loadSeconds = START_SECONDS + loadCpu / idleCores(Math.min(cores, RULES.machineCores), busyCores);
  const perObject = machine.objects * listed + machine.sending * (streamed ? STREAM_CPU_PER_OBJECT + STREAM_CPU_PER_BYTE * bytes : GZIP_CPU * bytes);
  const oneList = objects * (share * perObject + (1 - share) * SKIP_CPU);
  const atOnce = Math.max(running / share, 1), listCores = Math.min(idleCores(cores, busyCores), atOnce);
  return {
    memory: loaded + lists,
    lists,
    cpu: loadCpu + subscribers * oneList,
    seconds: loadSeconds + subscribers * oneList / listCores,
    loadSeconds,
    listSeconds: !streamed && subscribers > 0 ? atOnce * oneList / listCores : 0,
  };
}

function predict(model, workload) {
  const PAGE = 4096, PAGE_HEADER = 16, PAGE_FILL = 0.9, MIN_ENTRIES = 2, ENTRY_OVERHEAD = 110;
  const CACHE_SECONDS = 75, MIN_CACHED = 100, MAX_CACHED = 102400, MAX_COMPARED = 10000;
  const WRITE_HEAP = 15000, OBJECT_OVERHEAD = 4200, FILTER_CPU = 6e-6;
  const { objects, bytes, fields, writes, subscribers, selected = 1, versions: caches = 1 } = workload;
  const wholeWatchers = subscribers * selected;
  const { maps, managedKeys, managedBytes } =
    workload.structure ?? { maps: 4, managedKeys: fields, managedBytes: fields * 18 };
  const { objects: stored, requests, ranges } = model;
  const cost = (unit) => unit.base + unit.byte * bytes + unit.field * fields;

  const entry = stored.metadata + (bytes + managedBytes) + ENTRY_OVERHEAD;
  const entries = Math.max(Math.floor((PAGE * PAGE_FILL - PAGE_HEADER) / entry), MIN_ENTRIES);
  const etcdPerObject = stored.pageFactor * (Math.ceil((PAGE_HEADER + entries * entry) / PAGE) * PAGE / entries);
  const inEtcd = writes * ETCD_SECONDS;

  let inCache = writes > 0 ? MIN_CACHED : 0;
  while (inCache < Math.min(writes * CACHE_SECONDS, MAX_CACHED)) inCache *= 2;
  const per = stored.heap;
  const heapPerObject = per.object + per.byte * bytes + per.field * fields + per.map * maps + per.managedKey * managedKeys;
  const heap = stored.empty.heap + caches * (objects + inCache) * heapPerObject + subscribers * cost(requests.watcher);
  const compared = Math.min(objects, MAX_COMPARED) * heapPerObject;
  const listed = cost(requests.listed);
  const perWrite = cost(requests.write) + (caches - 1) * listed + wholeWatchers * cost(requests.event) + (subscribers - wholeWatchers) * FILTER_CPU;
  const busyCores = requests.idleCores + writes * perWrite;
  const loaded = stored.residentBase + stored.residentPerHeap * (heap + caches * inCache * WRITE_HEAP) + caches * objects * OBJECT_OVERHEAD;

  return {
    etcdPerObject,
    etcdObjects: objects * etcdPerObject,
    etcdVersions: inEtcd * etcdPerObject,
    etcd: stored.empty.etcd + (objects + inEtcd) * etcdPerObject,
    heap,
    heapPerObject,
    resident: loaded + stored.residentPerHeap * compared,
    restart: restartOf(workload, { heap: heapPerObject, listed, loaded, busyCores }),
    singleListSeconds: objects * (listed + GZIP_CPU * bytes),
    cores: busyCores,
    extrapolated: ["objects", "bytes", "fields", "writes", "subscribers"].filter((name) => workload[name] > ranges[name]),
  };
}
