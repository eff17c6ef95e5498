// Shows a decision on the page.

const byId = (id) => document.getElementById(id);

const MARKS = {
  no: ['bad', '✗'], unlikely: ['bad', '!'], unknown: ['neutral', '?'], memory: ['neutral', '•'],
  tight: ['warning', '!'], probably: ['warning', '≈'], yes: ['good', '✓'],
};

function element(tag, properties, ...children) {
  const made = Object.assign(document.createElement(tag), properties);
  made.append(...children);
  return made;
}

function barItem({ title, kind = 'memory', figures, range, shares, mark }, evidence) {
  const [tone, sign] = MARKS[kind];
  const percent = (share) => `${Math.min(100 * share, 100)}%`;
  const head = element('div', {}, element('b', { className: tone }, `${sign} ${title}`), ' ', element('span', {}, figures));
  const parts = shares?.map((share) => element('i', { style: `width: ${percent(share)}` }));
  const bar = parts ? element('div', { className: `bar ${tone}`, ariaHidden: 'true' }, ...parts, element('u', { style: `left: ${percent(mark)}` })) : '';
  return element('li', {}, head, bar, ' ', element('small', {}, range && `${range} `, tone === 'bad' ? evidence : ''));
}

// `reports` has the link of each run, and `apply` enters the fields of a way.
function show(decision, reports, apply) {
  const { kind, verdict, because, cause = '', run, plan, notes, bars, ways, waysTitle = '', lastResort = '' } = decision;
  const { risks = [], assumptions = [], command = '', differences = [], values = '' } = decision;
  const evidence = (name) => (reports[name] ? element('a', { href: reports[name], className: 'evidence' }, 'Evidence') : '');
  const items = (texts) => texts.map((text) => element('li', {}, text));

  byId('result').className = `card ${MARKS[kind][0]}`;
  byId('verdict').textContent = verdict;
  byId('reason').textContent = `, because ${because}.`;
  byId('cause').replaceChildren(...(kind === 'yes' || kind === 'probably' ? [] : [`${cause} `, evidence(run)]));
  byId('plan').textContent = plan;
  byId('notes').textContent = notes.join(' ');
  byId('bars').replaceChildren(...bars.map((bar) => barItem(bar, bar.run === run ? '' : evidence(bar.run))));
  byId('actions').replaceChildren(...ways.map(({ text, fields }) => (
    element('li', {}, element('span', {}, text), ' ', element('button', { type: 'button', ariaLabel: `Apply: ${text}`, onclick: () => apply(fields) }, 'Apply'))
  )));
  byId('ways-title').textContent = waysTitle;
  byId('ways').hidden = !ways.length;
  byId('last-resort').textContent = lastResort;

  byId('review').hidden = !bars.length;
  byId('risks').replaceChildren(...risks.map(({ title, remedy, run: name }) => element('tr', {}, element('th', { scope: 'row' }, title), element('td', {}, `${remedy} `, evidence(name)))));
  byId('assumptions').replaceChildren(...items(assumptions));
  byId('command').textContent = command;
  // A PDF turns each wrapped line into a line of its own, which a shell must continue.
  byId('printed-command').textContent = command.match(/.{1,90}(?= --set |$)/g)?.join(' \\\n') ?? '';
  byId('differences').textContent = differences.join(' ');
  byId('test').hidden = !command;
  byId('no-command').hidden = Boolean(command);
  byId('values').textContent = values;
  byId('set-up').hidden = !values;
}
