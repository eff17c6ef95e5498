// The form "Your case": reads the inputs, keeps them in the URL, and shows the decision.
{
  const byId = (id) => document.getElementById(id);
  const form = byId('case-form'), fields = form.elements;
  const { needs, model } = JSON.parse(form.dataset.results);
  const MARKS = { no: ['bad', '✗'], unknown: ['neutral', '?'], remedy: ['remedy', '!'], yes: ['good', '✓'], note: ['neutral', '•'] };
  const BYTES_PER_FIELD = 40;

  const element = (tag, properties, ...children) => {
    const made = Object.assign(document.createElement(tag), properties);
    made.append(...children);
    return made;
  };

  // Only the shape of the sample is kept, so that a shared URL reveals none of its data.
  const readSample = () => {
    byId('sample-error').textContent = fields.structure.value = '';
    if (!byId('sample').value.trim()) return;
    try {
      const [first] = jsyaml.loadAll(byId('sample').value, null, { schema: jsyaml.CORE_SCHEMA }).filter(Boolean);
      const sample = String(first?.kind).endsWith('List') && first.items ? first.items[0] : first;
      if (typeof sample !== 'object') throw new Error('it contains no object');
      const { bytes, fields: count, structure: { maps, managedKeys, managedBytes } } = shapeOf(sample);
      fields.size.value = bytes / 1000;
      fields.fields.value = Math.max(count, 1);
      fields.structure.value = [maps, managedKeys, managedBytes].join('-');
    } catch (error) {
      byId('sample-error').textContent = `Cannot read the sample: ${error.message.split('\n')[0]}. Paste one object as YAML or JSON.`;
    }
  };

  const readInput = () => {
    const number = (name) => Number(fields[name].value), bytes = Math.round(number('size') * 1000);
    const [, maps, managedKeys, managedBytes] = (fields.structure.value.match(/^(\d+)-(\d+)-(\d+)$/) ?? []).map(Number);
    const assumed = Math.ceil(bytes / BYTES_PER_FIELD);
    fields.fields.placeholder = assumed ? `assumed: 1 to ${assumed}` : '';
    return {
      needs: new FormData(form).getAll('need'), managed: fields.managed.checked, shared: fields.shared.checked,
      objects: number('objects'), growth: number('growth'), writes: number('writes'), subscribers: number('subscribers'),
      bytes, fields: number('fields') || assumed, fieldsAssumed: !number('fields'), quota: number('quota') * GIB,
      structure: maps === undefined ? undefined : { maps, managedKeys, managedBytes },
    };
  };

  const show = ({ kind, verdict, points, figures, extrapolated, command }) => {
    byId('result').className = `card ${MARKS[kind][0]}`;
    byId('verdict').textContent = verdict;
    byId('points').replaceChildren(...points.map(({ kind, title, text, run }) => element('li', {},
      element('b', { className: MARKS[kind][0] }, `${MARKS[kind][1]} ${title}.`), ` ${text} `,
      run ? element('a', { href: `${run}/report.html` }, 'Evidence') : '')));
    byId('figures').replaceChildren(...figures.map(([name, value, note]) => element('div', {},
      element('dt', {}, name), element('dd', {}, element('b', {}, value), element('span', {}, note)))));
    for (const [id, text] of [['extrapolated', extrapolated.join(', ')], ['command', command]]) {
      byId(id).textContent = text;
      byId(id).parentElement.hidden = !text;
    }
    byId('no-command').hidden = !figures.length || Boolean(command);
  };

  const update = () => {
    const query = String(new URLSearchParams([...new FormData(form)].filter(([, value]) => value)));
    const invalid = form.querySelector('input:invalid');
    byId('input-error').textContent = invalid ? `${invalid.labels[0].textContent.trim()}: ${invalid.validationMessage}` : '';
    byId('result').hidden = !query || Boolean(invalid);
    if (!invalid) show(decide(needs, model, readInput()));
    return query;
  };

  const saved = new URLSearchParams(location.search);
  for (const field of form.querySelectorAll('input')) {
    if (field.type === 'checkbox') field.checked = saved.getAll(field.name).includes(field.value);
    else field.value = saved.get(field.name) ?? '';
  }
  form.addEventListener('input', ({ target }) => {
    if (target.id === 'sample') readSample();
    if (target === fields.size || target === fields.fields) fields.structure.value = '';
    history.replaceState(null, '', `?${update()}#case`);
  });
  form.hidden = false;
  update();
}
