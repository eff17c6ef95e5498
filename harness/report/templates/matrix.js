
'use strict';
const numbers = document.getElementById('numbers'), filters = document.getElementById('filters');
const list = document.getElementById('list'), rows = [...list.children];
const value = (name) => Number(numbers.elements[name].value);
const show = (n) => n.toLocaleString('en', n < 100 ? { maximumSignificantDigits: 3 } : { maximumFractionDigits: 0 });

// The command that tests the reader's numbers together.
function command() {
  return `kab run workload --set objects=${value('objects')} --set size=${value('size')}kB --set writes=${value('writes')}/s --set subscribers=${value('subscribers')}`;
}

// What a finding means at the reader's scale: [rank, class, sentence, the reader's load if it is more than was
// tested]. The least rank comes first.
function place({ of, unit, passed, failed, most }) {
  // Many kB are written as MB, as in the texts of the page.
  const by = unit.startsWith('kB') && Number(most) >= 10000 ? 1000 : 1;
  const yours = of.split(' ').reduce((product, name) => product * value(name), 1) / by;
  const named = by > 1 ? unit.replace('kB', 'MB') : unit, you = `your ${show(yours)} ${named}`;
  const number = (text) => text === undefined ? undefined : Number(text) / by;
  [passed, failed, most] = [number(passed), number(failed), number(most)];
  if (passed !== undefined && yours <= passed) return [5, 'good', `No problem for ${you}: ${show(passed)} had none.`];
  if (failed === undefined) return [3, 'near', `Not tested for ${you}: ${show(most)}, the most tested, had no problem.`, `${show(yours)} ${named}`];
  if (yours >= failed) {
    const beyond = yours > most ? ` More than ${show(most)} was not tested; this assumes that more is not easier.` : '';
    return [0, 'bad', `Beyond the limit: ${you}. The problem was found at ${show(failed)}.${beyond}`];
  }
  if (passed === undefined) return [3, 'near', `The problem was found at ${show(failed)}, and may start lower; you have ${show(yours)} ${named}.`];
  return [1, 'near', `Near the limit: ${you}. ${show(passed)} had no problem, ${show(failed)} had it.`];
}

function meaning(row) {
  const data = row.dataset;
  if (data.tone === 'neutral') return [4, '', ''];
  const remedy = data.tone === 'bad' && data.best === 'good';
  if (data.of) {
    const [rank, tone, text, untested] = place(data);
    return [rank, tone, remedy ? `With the hardened design: ${text}` : text, untested];
  }
  if (data.tone === 'good') return 'risk' in data ? [5, 'good', 'No problem was found.'] : [6, '', ''];
  if ('personal' in data) {
    if (!numbers.elements.personal.checked) return [5, 'good', 'Does not concern you: you store no personal data.'];
    return [2, 'near', 'Concerns you: you store personal data.'];
  }
  if (data.when) return [2, 'near', `Concerns you if ${data.when}.`];
  return [3, '', ''];
}

function update() {
  const found = rows.map((row, severity) => ({ row, severity, meaning: meaning(row) }));
  for (const { row, meaning: [, tone, text] } of found) {
    const line = row.querySelector('.yours');
    if (line) { line.className = `yours ${tone}`; line.textContent = text; }
  }
  found.sort((a, b) => a.meaning[0] - b.meaning[0] || a.severity - b.severity);
  list.append(...found.map(({ row }) => row));
  const count = (wanted) => found.filter(({ meaning: [rank, , text] }) => text && rank === wanted).length;
  const counts = [[0, 'to solve before you start'], [1, 'near the limit'], [2, 'that depend on your design'], [5, 'without a problem'], [3, 'not tested at your scale']];
  const parts = counts.filter(([rank]) => count(rank)).map(([rank, what]) => `${count(rank)} ${what}`);
  const untested = new Set(found.map(({ meaning: [, , , load] }) => load).filter(Boolean));
  document.getElementById('sum').textContent = `For you: ${parts.join(', ')}${untested.size ? ` (${[...untested].join(', ')})` : ''}.`;
  document.getElementById('command').textContent = command();
}

function filter() {
  const { family, system, tone } = Object.fromEntries(new FormData(filters));
  for (const row of rows) {
    const { dataset: of } = row, has = (wanted, there) => !wanted || there.includes(wanted);
    row.hidden = !(has(family, [of.family]) && has(tone, [of.tone]) && has(system, of.systems.split(' ')));
  }
}

filters.hidden = false;
numbers.hidden = !rows.some((row) => 'of' in row.dataset);
if (!numbers.hidden) document.getElementById('findings').textContent = 'Findings, what concerns you first';
numbers.addEventListener('input', update);
filters.addEventListener('input', filter);
for (const form of [numbers, filters]) form.addEventListener('submit', (event) => event.preventDefault());
if (!numbers.hidden) update();
