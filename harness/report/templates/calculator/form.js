// Reads the calculator's inputs, and keeps them in the URL.
{
  const form = byId('case-form'), fields = form.elements;
  const { needs, model, reports } = JSON.parse(form.dataset.results);
  const EXAMPLE = 'objects=5000&size=2&writes=1&subscribers=3&queued=on';
  // A saved link can lack these, and then means zero.
  const ZERO_IF_MISSING = ['writes', 'subscribers'];
  const UNKNOWN = /^(unknown|\?)$/i;
  const LABEL = '[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?';
  const readName = (text, { pattern, help }) => {
    if (!new RegExp(`^${pattern}$`).test(text)) throw new Error(help);
    return [text, text];
  };
  // How to read each field, and what to ask for or to assume while it is empty. `none` has the words that mean the same.
  const NUMBERS = {
    objects: { read: readCount, min: 0, missing: 'the number of objects' },
    size: { read: readBytes, unit: 'kB', missing: 'their size or a sample' },
    writes: { read: readRate, per: 'second', missing: 'the writes per second (0 if there are none)' },
    subscribers: { read: readCount, min: 0, missing: 'the number of clients that watch the objects (0 if there are none)' },
    memory: { read: readBytes, unit: 'GB', maxPlain: 256, none: UNKNOWN },
    growth: { read: readRate, per: 'day' },
    retention: { read: readDays, none: /^(forever|always|unknown|\?)$/i },
    fields: { read: readCount, min: 1, none: UNKNOWN },
    selected: { read: readSelection, empty: { share: 1 }, none: /^(all|unknown|\?)$/i },
    versions: { read: readCount, min: 1, empty: 1 },
    cores: { read: readCores, empty: RULES.machineCores, none: UNKNOWN },
    seats: { read: readCount, min: 1, none: UNKNOWN },
    quota: { read: readBytes, unit: 'GiB', maxPlain: 32, missing: "etcd's quota" },
  };
  // These appear only in the values for the chart, so a wrong one does not hide the answer.
  const NAMES = {
    crd: { read: readName, pattern: `${LABEL}(\\.${LABEL}){2,}`, help: `Write the plural and the group, as in ${EXAMPLE_CRD}.` },
    namespace: { read: readName, pattern: LABEL, help: 'Write the name of a namespace, in lower case.' },
  };
  const nameOfField = (field) => field.labels[0].querySelector('span').textContent;
  const setField = (field, value) => { field[field.type === 'checkbox' ? 'checked' : 'value'] = value; };

  // A measured shape or a sample sets these three fields together.
  const fieldsOfShape = ({ bytes, fields: count, structure: { maps, managedKeys, managedBytes }, annotations }) => (
    { size: `${bytes} B`, fields: String(count), structure: [maps, managedKeys, managedBytes, annotations || []].flat().join('-') }
  );
  const enter = (values) => Object.entries(values).forEach(([name, value]) => setField(fields[name], value));
  const forgetNesting = () => {
    if (fields.structure.value) fields.fields.value = fields.structure.value = '';
    byId('sample-error').textContent = byId('sample-reading').textContent = '';
  };
  // The size of an earlier sample must not pass as that of the next one.
  const forgetShape = () => {
    if (fields.structure.value) fields.size.value = '';
    forgetNesting();
  };

  const readPreset = () => {
    const preset = model.objects.samples[byId('preset').value];
    byId('sample').value = '';
    forgetShape();
    if (preset) enter(fieldsOfShape(preset.shape));
  };

  // Only the shape of the sample is kept, so that a shared URL reveals none of its data.
  const readSample = () => {
    forgetShape();
    if (!byId('sample').value.trim()) return;
    try {
      const sample = readSamples(byId('sample').value);
      enter(fieldsOfShape(sample));
      byId('sample-reading').textContent = sample.reading;
    } catch (error) {
      byId('sample-error').textContent = `Cannot read the sample: ${error.message.split('\n')[0]}. Paste one of your objects as YAML or JSON.`;
    }
  };

  // Shows below the field how it was read.
  const readField = (name, how) => {
    const field = fields[name], text = field.value.trim().replace(how.none ?? /^$/, '');
    let value = how.empty ?? 0, reading = '', error = '';
    try {
      if (text) [value, reading] = how.read(text, how);
    } catch ({ message }) {
      error = message;
    }
    field.setCustomValidity(error);
    field.nextElementSibling.textContent = error || (reading && reading !== text ? `= ${reading}` : '');
    return { name, value, reading, error, missing: text ? undefined : how.missing };
  };

  // `question` is about the first field that could not be read.
  const readInput = () => {
    const [numbers, names] = [NUMBERS, NAMES].map((table) => Object.entries(table).map(([name, how]) => readField(name, how)));
    const values = Object.fromEntries([...numbers, ...names].map(({ name, value }) => [name, value]));
    const missing = numbers.flatMap((number) => number.missing ?? []), wrong = numbers.find(({ error }) => error);
    if (fields.objects.value.trim() && !values.objects && !values.growth) missing.unshift('the new objects per day, because you have none today');
    const [, maps, managedKeys, managedBytes, annotations] = (fields.structure.value.match(/^(\d+)-(\d+)-(\d+)(?:-(\d+))?$/) ?? []).map(Number);
    return {
      ...values, missing, annotations, bytes: values.size,
      question: wrong ? `${nameOfField(fields[wrong.name])}: ${wrong.error}` : '',
      readings: Object.fromEntries(numbers.map(({ name, reading }) => [name, reading])),
      ...Object.fromEntries(['managed', 'shared', 'queued', 'streamed'].map((name) => [name, fields[name].checked])),
      needs: new FormData(form).getAll('need'),
      structure: maps !== undefined && values.fields ? { maps, managedKeys, managedBytes } : undefined,
    };
  };

  // Each fold names the values in it, so that no hidden one decides. The printed page has all of them in one list.
  const showInputs = (input) => {
    const { readings } = input;
    const ticked = (id) => [...byId(id).querySelectorAll('input:checked')].map(nameOfField);
    const preset = model.objects.samples.findIndex(({ shape }) => (
      shape.bytes === input.bytes && shape.fields === input.fields && fieldsOfShape(shape).structure === fields.structure.value
    ));
    byId('preset').value = preset < 0 ? '' : preset;
    const origin = preset < 0 ? 'as in a sample' : `as in “${model.objects.samples[preset].name}”`;
    const summaries = {
      shape: [input.structure ? `nested ${origin}` : 'nested like a typical object', input.fields && counted(input.fields, 'field')],
      growth: [input.growth ? `${readings.growth}, kept ${input.retention ? `for ${readings.retention}` : 'forever'}` : 'no growth'],
      clients: [
        input.streamed ? 'streamed lists' : 'LISTs', input.queued ? 'with the priority level' : 'without the priority level',
        readings.selected && `each watches ${readings.selected}`, input.versions > 1 && `${input.versions} versions`,
      ],
      cluster: [
        fields.provider.value ? fields.provider.selectedOptions[0].dataset.name : input.managed ? 'managed' : 'your own', input.shared && 'shared',
        counted(input.cores, 'core'), input.seats && counted(input.seats, 'seat'), `etcd's quota ${exactSize(input.quota)}`,
      ],
      'other-needs': [ticked('other-needs').join('; ') || 'none'],
    };
    for (const [id, parts] of Object.entries(summaries)) byId(id).querySelector('summary small').textContent = parts.filter(Boolean).join(', ');
    const summary = (id) => byId(id).querySelector('summary small').textContent;
    const printed = {
      Objects: `${readings.objects} of ${readings.size}, ${summary('shape')}; ${summary('growth')}`,
      Load: `writes: ${readings.writes}; watchers: ${readings.subscribers}, ${summary('clients')}`,
      Cluster: `${summary('cluster')}; memory of each API server: ${readings.memory || 'unknown'}`,
      Needs: [...ticked('needs'), ...ticked('other-needs')].join('; ') || 'none of those in the calculator',
    };
    byId('printed-inputs').replaceChildren(...Object.entries(printed).map(([name, text]) => element('div', {}, element('dt', {}, name), element('dd', {}, text))));
    const source = fields.provider.selectedOptions[0].dataset.source;
    byId('provider-source').replaceChildren(source ? element('a', { href: source }, "The provider's documentation") : '');
    byId('read-yours').hidden = !input.managed && Boolean(input.memory);
  };

  const query = () => {
    const isTyped = ([name, value]) => (name in NUMBERS ? value !== fields[name].defaultValue : value);
    const isAsked = ([name]) => ZERO_IF_MISSING.includes(name) && fields.objects.value;
    return new URLSearchParams([...new FormData(form)].filter((entry) => isTyped(entry) || isAsked(entry)));
  };
  const save = () => history.replaceState(null, '', `?${query()}`);

  const update = () => {
    const input = readInput();
    showInputs(input);
    byId('input-error').textContent = input.question;
    byId('result').hidden = Boolean(input.question);
    form.querySelector('input:invalid')?.closest('details')?.setAttribute('open', '');
    if (input.question) byId('review').hidden = true;
    else show(decide(needs, model, input), reports, apply);
  };

  function apply(values) {
    enter(values);
    update();
    save();
    byId('answer').focus();
  }

  const copy = async (button, text) => {
    const label = button.dataset.label ??= button.textContent;
    // A page that is served over plain HTTP has no clipboard.
    button.textContent = await Promise.try(() => navigator.clipboard.writeText(text)).then(() => 'Copied', () => 'Copy it by hand');
    button.onblur = () => { button.textContent = label; };
  };

  byId('preset').append(...model.objects.samples.map(({ name, shape }, value) => element('option', { value }, `${name} (${size(shape.bytes)})`)));
  const given = new URLSearchParams(location.search);
  const isSaved = [...given.keys()].some((name) => form.querySelector(`[name="${CSS.escape(name)}"]`));
  const saved = isSaved ? given : new URLSearchParams(EXAMPLE);
  for (const field of form.querySelectorAll('input')) {
    if (field.type === 'checkbox') field.checked = saved.getAll(field.name).includes(field.value);
    else field.value = saved.get(field.name) ?? (ZERO_IF_MISSING.includes(field.name) && saved.has('objects') ? '0' : field.defaultValue);
  }
  fields.provider.selectedIndex = Math.max([...fields.provider.options].findIndex(({ value }) => value === saved.get('provider')), 0);
  if (fields.provider.value) enter({ managed: true, quota: saved.get('quota') ?? fields.provider.selectedOptions[0].dataset.quota });
  byId('example').hidden = isSaved;

  // The default memory says nothing about a provider's servers.
  let isOwnMemory = saved.has('memory') && fields.memory.value !== '';
  form.addEventListener('input', ({ target }) => {
    if (target === fields.memory) isOwnMemory = true;
    if (target === fields.provider) enter({ quota: target.selectedOptions[0].dataset.quota ?? fields.quota.defaultValue, managed: Boolean(target.value) });
    if (target === fields.quota || target === fields.managed) fields.provider.value = '';
    if ((target === fields.managed || target === fields.provider) && !isOwnMemory) fields.memory.value = fields.managed.checked ? '' : fields.memory.defaultValue;
    if (target.id === 'sample') readSample();
    if (target.id === 'preset') readPreset();
    if (target === fields.size) forgetNesting();
    if (target === fields.fields) fields.structure.value = byId('sample-reading').textContent = '';
    if (target === fields.size || target === fields.fields) byId('sample').value = '';
    byId('example').hidden = true;
    update();
    save();
  });
  byId('copy-link').onclick = ({ target }) => {
    save();
    copy(target, location.href);
  };
  for (const id of ['command', 'values']) byId(`copy-${id}`).onclick = ({ target }) => copy(target, byId(id).textContent);
  byId('print').onclick = () => print();
  form.hidden = false;
  update();
}
