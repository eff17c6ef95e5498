// Decides "Your case" from the table of needs and the budgets. reports/how-the-answer-is-decided.md has the rules.

// etcd's limit also counts the metadata.
const MAX_RECORD = 1.5 * 2 ** 20 - 1024;
const SCENARIO_LIMITS = { objects: 1e6, bytes: 2 ** 20, subscribers: 20000 };
// One of `payload.records`.
const RECORD = { bytes: 41, fields: 3 };
// The worst first.
const VERDICTS = {
  no: 'No: use a database.', over: 'No, not on this control plane.', unknown: 'Not known yet.',
  remedy: 'Yes, with these remedies.', yes: 'Yes.',
};
const rank = ({ kind }) => [...Object.keys(VERDICTS), 'note'].indexOf(kind);

function pointOfNeed({ need, support, label, sentence, managed, baseline, run }, input) {
  const point = (kind, text) => ({ kind, title: need, text, run });
  if (support === 'notTested') return point('unknown', `${label}. ${sentence}`);
  if (support === 'no' && baseline === 'no') return point('note', `PostgreSQL fails at this, too. ${sentence}`);
  if (support === 'no') return point('no', sentence);
  if (support === 'yes') return point('yes', sentence);
  if (input.managed && !managed) return point('no', `A managed cluster does not allow the remedy: “${label}”.`);
  return point('remedy', `${label}. ${sentence}`);
}

function pointsOfNeeds(needs, input) {
  const isChosen = ({ id, concerns }) => input.needs.includes(id)
    || (concerns === 'sharedCluster' && input.shared)
    || (id === 'large-records' && input.bytes > MAX_RECORD);
  const pointsOf = (keep) => needs.filter(keep).map((need) => pointOfNeed(need, input));
  const basic = pointsOf(({ concerns, support }) => concerns === 'all' && support !== 'yes');
  const points = [...pointsOf(isChosen), ...basic.filter(({ kind }) => kind !== 'remedy')];
  if (basic.some(({ kind }) => kind === 'remedy')) {
    points.push({ kind: 'remedy', title: 'The recommended design', text: '', link: ['Every application needs its remedies.', '#needs'] });
  }
  return points;
}

// Returns a run of the scenario `budgets`, whose objects have as many records as give them the heap of the estimate,
// or as fit into their size.
// It is empty if the scenario cannot run these numbers.
function command(model, { objects, heapPerObject, etcdObjects }, input, { queued, isShort, keepsSize }) {
  const [plain] = extremes(input.bytes, 1), { map, field } = model.objects.heap;
  const structured = heapPerObject - predict(model, { ...input, ...plain }).heapPerObject;
  const forHeap = Math.max(Math.round(structured / (map + RECORD.fields * field)), 0);
  const records = keepsSize ? Math.min(forHeap, Math.floor(input.bytes / RECORD.bytes)) : forHeap;
  const text = Math.max(input.bytes - records * RECORD.bytes, 1), bytes = text + records * RECORD.bytes;
  const most = SCENARIO_LIMITS;
  if (etcdObjects > input.quota || objects > most.objects || bytes > most.bytes || input.subscribers > most.subscribers) return '';
  // The scenario needs 30 writes to evaluate their response time.
  const minWrites = isShort ? 1 : 0.1;
  const limit = (bytes) => bytes % 2 ** 20 ? `${Math.ceil(bytes / 1e6)}MB` : `${bytes / 2 ** 20}MiB`;
  const sets = [
    `objects=${objects}`, `size=${text}B`, `records=${records}`,
    `writes=${Number(Math.max(input.writes, minWrites).toPrecision(3))}/s`, `watchers=${Math.max(input.subscribers, 1)}`,
    `memory=${limit(input.memory)}`, `quota=${limit(input.shared ? input.quota / 2 : input.quota)}`,
    input.streamed && 'relist=stream', queued && 'noPriorityLevel=false', isShort && 'before=30s',
  ];
  return `kab run budgets --set ${sets.filter(Boolean).join(' --set ')}`;
}

// The first budget with the worst result; if all fit, the fullest.
function decidingBudget(budgets) {
  const fuller = (a, b) => a.kind === 'yes' ? b.shares[1] - a.shares[1] : 0;
  return [...budgets].sort((a, b) => rank(a) - rank(b) || fuller(a, b))[0];
}

// `input.missing` names what the reader has not entered yet.
function decide(needs, model, input) {
  const points = pointsOfNeeds(needs, input), result = { budgets: [], extrapolated: [], command: '' };
  let budget;
  if (input.missing.length) {
    points.unshift({ kind: 'unknown', title: 'Your load', text: `Enter ${new Intl.ListFormat('en').format(input.missing)}.` });
  } else {
    const ends = estimates(model, input), [, high] = ends, recovery = recoveryBudget(ends, input);
    result.budgets = [etcdBudget(ends, input), memoryBudget(ends, input), recovery];
    points.push(...measuredLimits(ends, input, model));
    budget = decidingBudget(result.budgets);
    result.extrapolated = high.extrapolated.map((name) => `${name} (fitted up to ${model.ranges[name].toLocaleString('en')})`);
    const isShort = budget === recovery && result.budgets.slice(0, 2).every(({ kind }) => kind === 'yes');
    result.command = command(model, high, input, { queued: recovery.queued, isShort, keepsSize: budget === result.budgets[0] });
  }
  if (input.managed) points.push({ kind: 'note', title: 'Managed cluster', text: "kab did not test your provider's own limits for size and request rate." });
  points.sort((a, b) => rank(a) - rank(b));
  const [worst] = [budget ?? [], points].flat().sort((a, b) => rank(a) - rank(b));
  const fits = budget && rank(worst) >= rank({ kind: 'remedy' });
  const reason = !fits ? `What decides: ${worst.title}.` : `The fullest budget: ${budget.title}, ${range(amount, budget.shares, (share) => 100 * share)} % full.`;
  const when = input.growth && budget ? ' The numbers are for the objects of two years.' : '';
  return { ...result, points, kind: worst.kind, verdict: VERDICTS[worst.kind], reason: reason + when };
}
