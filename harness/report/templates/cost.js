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
  const structure = { maps: 0, managedKeys: 0, managedBytes: 0 };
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
  count(data, true);
  const json = JSON.stringify(data);
  const escaped = (json.match(/[&><]/g) ?? []).length;
  return { bytes: size(json) + 5 * escaped, fields, structure };
}

// The cheapest and the most expensive usual nesting of an object of which only size and fields are known.
function extremes(bytes, fields) {
  const MIN_NAMED_MAP_BYTES = 12;
  return [0, Math.min(fields, bytes / MIN_NAMED_MAP_BYTES)].map((namedMaps) => {
    const managedKeys = 2 + 2 * namedMaps;
    return { bytes, fields, structure: { maps: 4 + 2 * namedMaps, managedKeys, managedBytes: managedKeys * 18 } };
  });
}

function predict(model, workload) {
  const PAGE = 4096, PAGE_HEADER = 16, PAGE_FILL = 0.9, MIN_ENTRIES = 2, ENTRY_OVERHEAD = 110;
  const CACHE_SECONDS = 75, MIN_CACHED = 100, MAX_CACHED = 102400, MAX_COMPARED = 10000;
  const WRITE_HEAP = 15000, MAX_LISTS = 50, MAX_UNCOUNTED_LISTS = 400, MAX_QUEUED_LISTS = 4, COPIES_PER_LIST = 2, CACHE_FILL_LISTS = 8, FURTHER_CACHE_LISTS = 2;
  const RELIST_CPU = { object: 70e-6, byte: 20e-9 }, FILTER_CPU = 6e-6, SKIP_CPU = 0.5e-6;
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
  const memory = (share, watchers, limit) => COPIES_PER_LIST * share * objects * (heapPerObject - bytes) * watchers * limit / (watchers + limit);
  const lists = memory(selected, subscribers, Math.min(MAX_LISTS / selected, MAX_UNCOUNTED_LISTS));
  const listed = cost(requests.listed);
  const sent = (wholeWatchers + CACHE_FILL_LISTS + (caches - 1) * FURTHER_CACHE_LISTS) * (listed + RELIST_CPU.object + RELIST_CPU.byte * bytes);
  const perWrite = cost(requests.write) + (caches - 1) * listed + wholeWatchers * cost(requests.event) + (subscribers - wholeWatchers) * FILTER_CPU;

  return {
    etcdPerObject,
    etcdObjects: objects * etcdPerObject,
    etcdVersions: inEtcd * etcdPerObject,
    etcd: stored.empty.etcd + (objects + inEtcd) * etcdPerObject,
    heap,
    heapPerObject,
    resident: stored.residentBase + stored.residentPerHeap * (heap + caches * inCache * WRITE_HEAP + compared),
    restart: {
      cpu: objects * (sent + (subscribers - wholeWatchers) * SKIP_CPU),
      lists,
      countedLists: memory(selected, subscribers, MAX_LISTS),
      queuedLists: Math.min(memory(1, Math.min(wholeWatchers, MAX_QUEUED_LISTS), MAX_LISTS), lists),
    },
    listSeconds: objects * listed,
    cores: requests.idleCores + writes * perWrite,
    extrapolated: ["objects", "bytes", "fields", "writes", "subscribers"].filter((name) => workload[name] > ranges[name]),
  };
}
