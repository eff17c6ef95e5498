// Searches for the changes with which a load fits.

// The whole numbers with at most two significant digits, which are as exact as the model.
const ROUND_NUMBERS = [0, 1, 2, 3, 4, 5, 6, 7].flatMap((zeros) =>
  Array.from({ length: 99 }, (_, index) => index + 1).filter((digits) => !zeros || digits >= 10).map((digits) => digits * 10 ** zeros));
const MEMORY_SIZES = [2, 3, 4, 6, 8, 12, 16, 24, 32, 48, 64].map((gigabytes) => gigabytes * 1e9);
const DEFAULT_QUOTA = 2 * GIB;
// With less than this share of its objects, watchers or writes, it is another application.
const MIN_KEPT = 0.1;
const MAX_WAYS = 3;
// Without the memory, the priority level is worth an offer if it saves a fifth of it.
const MAX_MEMORY_KEPT = 0.8;

// Returns the largest round number below `limit` that `fits`, or 0. It bisects, because a smaller number never gets a worse answer.
function largestBelow(limit, fits) {
  const numbers = ROUND_NUMBERS.filter((number) => number < limit);
  if (!numbers.length || !fits(numbers[0])) return 0;
  let low = 0, high = numbers.length;
  while (high - low > 1) {
    const middle = (low + high) >> 1;
    if (fits(numbers[middle])) low = middle;
    else high = middle;
  }
  return numbers[low];
}

// New objects still count as writes.
const withFixedObjects = (input, objects) => ({ ...input, objects, growth: 0, writes: Math.max(input.writes, input.growth / DAY) });

// Returns the most objects whose answer is `kind` or better.
function mostObjects(model, input, kind) {
  return largestBelow(Infinity, (objects) => byKind(gradeLoad(model, withFixedObjects(input, objects)).worst, { kind }) >= 0);
}

// For each input that a way can change: what to do, and the value of its field.
const CHANGES = {
  queued: () => ["install the priority level of kab's Helm chart", true],
  streamed: () => ['let all watchers use streamed lists', true],
  memory: (bytes) => [`give each API server ${size(bytes)}`, size(bytes)],
  cores: (cores) => [`give each API server ${counted(cores, 'core')}`, cores],
  quota: () => ["raise etcd's quota to 2 GiB", '2 GiB'],
  shared: () => ['give the application a cluster of its own', false],
  objects: (count) => [`keep at most ${counted(count, 'object')}`, count],
  retention: (days) => [`delete each object after ${counted(days, 'day')}`, days],
  subscribers: (count) => [`use at most ${counted(count, 'watcher')}`, count],
  writes: (rate) => [`write at most ${counted(rate, 'time')} per second`, rate],
};

function describeWay(changes) {
  const parts = Object.entries(changes).map(([name, value]) => [name, ...CHANGES[name](value)]);
  const text = listOf(parts.map(([, words]) => words));
  return { text: `${text[0].toUpperCase()}${text.slice(1)}.`, fields: Object.fromEntries(parts.map(([name, , value]) => [name, value])) };
}

// Returns up to three changes that each get a plain "Yes", the least painful first.
function waysOut(model, input, load) {
  const gradeWith = (changes) => gradeLoad(model, { ...input, ...changes });
  const fits = (changes) => gradeWith(changes).worst.kind === 'yes';
  const level = input.queued ? {} : { queued: true };
  if (load.worst.kind === 'yes') {
    const saves = !input.memory && neededMemory(gradeWith(level).ends.typical) <= MAX_MEMORY_KEPT * neededMemory(load.ends.typical);
    return saves && fits(level) ? [describeWay(level)] : [];
  }

  // A provider chooses the servers and the quota.
  const sizes = input.managed || !input.memory ? [] : MEMORY_SIZES.filter((memory) => memory > input.memory);
  const servers = input.managed ? {} : {
    ...(input.cores < RULES.machineCores && { cores: RULES.machineCores }), ...(input.quota < DEFAULT_QUOTA && { quota: DEFAULT_QUOTA }),
  };
  const withEnoughMemory = (changes) => [changes, ...sizes.map((memory) => ({ ...changes, memory }))].find(fits);
  const withFewer = (name, now, changes) => {
    const most = largestBelow(now, (value) => fits({ ...changes, [name]: value }));
    return most && most >= MIN_KEPT * now ? { ...changes, [name]: most } : undefined;
  };
  const withFewerObjects = (changes) => {
    if (!input.growth) return withFewer('objects', input.objects, changes);
    const most = mostObjects(model, { ...input, ...changes }, 'yes');
    const retention = Math.min(largestBelow(most / input.growth + 1e-9, () => true), input.retention || Infinity);
    if (!retention || most < MIN_KEPT * input.objects) return undefined;
    return { ...changes, ...(most < input.objects && { objects: most }), ...(retention !== input.retention && { retention }) };
  };
  // Drops each change that the others make unnecessary. Streamed lists keep the level, because clients can fall back to a LIST,
  // so the level comes last.
  const levelLast = (a, b) => (a === 'queued') - (b === 'queued');
  const withoutSpare = (changes) => Object.keys(changes).toSorted(levelLast).reduce((kept, name) => {
    const { [name]: _, ...others } = kept;
    return fits(others) && !(name === 'queued' && kept.streamed) ? others : kept;
  }, changes);

  const base = fits(level) ? {} : level, largest = sizes.length ? { memory: sizes.at(-1) } : {};
  const searches = [
    () => level,
    () => withEnoughMemory({ ...base, ...servers }),
    () => !input.streamed && withEnoughMemory({ ...level, ...servers, streamed: true }),
    () => input.shared && withEnoughMemory({ ...base, ...servers, shared: false }),
    () => withFewerObjects(base) ?? withFewerObjects({}),
    () => withFewer('subscribers', input.subscribers, base),
    () => withFewer('writes', input.writes, base),
    () => {
      const { memory: _, ...fewer } = withFewerObjects({ ...level, ...servers, ...largest }) ?? {};
      return withEnoughMemory(fewer);
    },
  ];
  const ways = new Map();
  for (const search of searches) {
    const changes = ways.size < MAX_WAYS && search();
    if (!changes || !fits(changes)) continue;
    const way = describeWay(withoutSpare(changes));
    ways.set(way.text, way);
  }
  return [...ways.values()];
}
