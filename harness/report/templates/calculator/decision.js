// Decides a case from its needs and its load. docs/costs.md has the rules.

// etcd's limit also counts the metadata.
const METADATA_BYTES = 1024, MAX_RECORD = RULES.maxObject - METADATA_BYTES;
const VERDICTS = {
  no: 'No', unlikely: 'Probably not', unknown: 'Not known yet', tight: 'It fits without a margin', probably: 'Probably yes', yes: 'Yes',
};

// The advice if no way out exists.
const USE_A_DATABASE = 'We advise a database, because no setting gets a “Yes” for even a tenth of this load.';
const TEST_IT = 'No setting gets a “Yes” for even a tenth of this load. Test it with the command below, or use a database.';
const LAST_RESORTS = { no: USE_A_DATABASE, unlikely: USE_A_DATABASE, unknown: TEST_IT, tight: TEST_IT };

function chosenNeeds(needs, input) {
  return needs.filter(({ id, concerns }) => input.needs.includes(id)
    || concerns === 'all'
    || (concerns === 'sharedCluster' && input.shared)
    || (id === 'large-records' && input.bytes > MAX_RECORD));
}

// Returns nothing if the need is met, even with a remedy. No change of the load helps against an objection.
function objectionOf({ need, support, label, result, sentence, managed, baseline, run, advice }, input) {
  const objection = (kind, verdict, because, cause, plan) => ({ kind, verdict, describe: () => ({ because, cause, plan, run }) });
  const database = 'Keep the data with this need in a database.';
  if (support === 'notTested' && !advice?.remains) {
    return objection('unknown', VERDICTS.unknown, `we have no result for your need “${need}”`, result, 'Test this need on your own servers.');
  }
  if (support === 'no' && baseline === 'no') {
    return objection('no', VERDICTS.no, `custom resources do not meet your need “${need}”`, `${sentence} PostgreSQL fails at this, too.`, 'Solve this need in your application, because a database alone does not.');
  }
  if (support === 'no') return objection('no', 'No: use a database', `custom resources do not meet your need “${need}”`, sentence, database);
  if (support === 'withRemedy' && input.managed && !managed) {
    return objection('no', 'No: use a database', `a managed cluster cannot meet your need “${need}”`, `It does not allow the remedy: “${label}”.`, database);
  }
  return undefined;
}

// Above the limit itself, the need for large records answers.
function limitsOfSize({ bytes, structure, annotations }) {
  const stored = bytes + (structure?.managedBytes ?? 0) + METADATA_BYTES, run = 'object-size-ceiling', limits = [];
  if (stored >= RULES.largeObject) {
    const describe = () => ({
      because: `one object has ${Math.floor(100 * stored / RULES.maxObject)} % of etcd's limit of 1.5 MiB`, run,
      cause: 'Each write that takes it above the limit fails.', plan: 'Limit lists that grow, or keep large data elsewhere and store a link.',
    });
    limits.push({ kind: stored > RULES.fullObject ? 'no' : 'tight', describe });
  }
  if (annotations >= RULES.largeAnnotations) {
    const describe = () => ({
      because: `the annotations of one object have ${Math.floor(100 * annotations / RULES.maxAnnotations)} % of the API server's limit of 256 KiB`, run,
      plan: 'Use kubectl apply --server-side, and remove the large annotation.',
    });
    limits.push({ kind: 'tight', describe });
  }
  return limits;
}

// The number to plan with gets a plain "Yes", and so holds for nine of ten real objects if their size is only typed.
function planOf(model, input, { ends: { typical, heavy } }) {
  const most = mostObjects(model, input, 'yes');
  if (!most) {
    const likely = mostObjects(model, input, 'probably');
    if (likely) return `Plan with at most ${counted(likely, 'object')}, and paste a sample to be sure.`;
    const change = mostObjects(model, { ...input, memory: 0 }, 'probably') ? 'more memory' : 'a lighter load';
    return `Plan with ${change}, because this case gets no “Yes” with any number of objects.`;
  }
  if (input.memory) return `Plan with at most ${counted(most, 'object')}.`;
  if (most < typical.workload.objects) {
    const needed = neededMemory(estimates(model, withFixedObjects(input, most)).heavy);
    return `Plan with at most ${counted(most, 'object')}, and ${size(needed)} for each API server. More memory allows no more objects.`;
  }
  return `Plan with ${size(neededMemory(heavy))}${input.structure ? '' : ' until you have pasted a sample, because deeply nested objects need that much'}.`;
}

function notesOf(input, { ends: { typical } }, remedied) {
  const { objects, seats } = typical.workload;
  return [
    !input.structure && `The figures are for a typical object of ${size(input.bytes)}, but the plan also holds for nine of ten real ones. Paste one of yours to get its own figures.`,
    input.growth && `The figures count ${counted(objects, 'object')}${input.retention ? '' : ', which you have in two years unless you delete old ones'}.`,
    input.queued && "The answer assumes the priority level of kab's Helm chart, which queues the watchers' LISTs.",
    input.streamed && !input.queued && "Clients can fall back from streamed lists to LISTs, so also install the priority level of kab's Helm chart.",
    remedied.length && `You also need a remedy for ${listOf(remedied.map(({ short }) => short))}; the risks below name it.`,
    input.managed && !input.seats && `A managed API server can run more LISTs at a time, so the figures assume ${amount(seats, 4)} seats instead of ${RULES.defaultSeats}.`,
  ].filter(Boolean);
}

// Without the memory, a load that passes all other budgets gets the memory that it needs.
function memoryAnswer({ ends: { typical }, worst }, input) {
  const peak = Math.max(typical.resident, typical.restart.memory), needed = neededMemory(typical);
  const when = peak > typical.resident ? 'after a crash' : 'even without a crash';
  const isFallback = needed > roundedUp(peak / RULES.memoryShare);
  return {
    kind: 'memory', verdict: `Each API server needs ${size(needed)}${input.structure ? '' : ' for typical objects'}`,
    because: isFallback ? 'clients can fall back from streamed lists to LISTs' : `it uses ${size(peak)} ${when}, and a third must stay free`,
    cause: worst.kind === 'tight' ? `Even then, the case has no margin, because ${worst.describe().because}.` : '',
    run: 'watch-storm',
  };
}

// `input.missing` names what the reader has not entered yet.
function decide(needs, model, input) {
  const chosen = chosenNeeds(needs, input);
  const objections = [...chosen.flatMap((need) => objectionOf(need, input) ?? []), ...limitsOfSize(input)];
  const load = input.missing.length ? undefined : gradeLoad(model, input);
  const missing = { kind: 'unknown', verdict: 'No answer yet', describe: () => ({ because: 'some of your numbers are missing', plan: `Enter ${listOf(input.missing)}.` }) };
  const worst = worstOf(load ? [...objections, load.worst] : [missing, ...objections]);
  const answer = { kind: worst.kind, verdict: worst.verdict ?? VERDICTS[worst.kind], ...worst.describe() };
  if (!load) return { ...answer, notes: [], bars: [], ways: [] };

  const passes = byKind(worst, { kind: 'tight' }) >= 0;
  const met = chosen.filter((need) => !objectionOf(need, input));
  const ways = objections.some(({ kind }) => kind === 'no') ? [] : waysOut(model, input, load);
  const run = testRun(model, load.ends.typical, { ...input, memory: input.memory || neededMemory(load.ends.typical) }, {
    isShort: ['crash', 'time'].includes(load.worst.id) || (!input.memory && load.worst.kind === 'yes'),
    keepsSize: load.worst.id === 'etcd' && (Boolean(input.memory) || load.worst.kind !== 'yes'),
    timesList: load.worst.id === 'list',
  });
  return {
    ...answer, ...(passes && !input.memory && memoryAnswer({ ...load, worst }, input)), ...run, ways,
    plan: answer.plan ?? planOf(model, input, load),
    waysTitle: !input.memory ? 'Each of these fits, if the memory is enough' : objections.length ? 'Each of these lets the load fit' : 'Each of these gets a “Yes”',
    lastResort: ways.length || answer.plan ? '' : LAST_RESORTS[worst.kind] ?? '',
    notes: notesOf(input, load, met.filter(({ concerns, support }) => concerns !== 'all' && support !== 'yes')),
    bars: load.budgets.map(({ title, kind, describe }) => ({ title, kind, ...describe() })),
    risks: risksOf(met, input, load),
    assumptions: assumptionsOf(model, input, load),
    values: byKind(worst, { kind: 'probably' }) >= 0 ? chartValues(model, input, load) : '',
  };
}
