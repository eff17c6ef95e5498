// Reads the objects that were pasted into the calculator.

// These often come with the objects of an application, but say nothing about their size.
const NO_SAMPLES = { CustomResourceDefinition: 'a CRD', Namespace: 'a Namespace', Status: 'an error message' };
const BUILT_IN = /^(v1|(apiextensions|meta)\.k8s\.io\/.*)$/;
const MESSAGE_KEYS = /^(warning|fatal|message|reason|code|status|details?)$/i, ERROR_KEYS = /^(errors?|err|msg)$/i;

// Returns the documents of `text`, with the items of each list in its place.
function pastedDocuments(text) {
  const itemsOf = (value) => {
    if (Array.isArray(value)) return value.flatMap(itemsOf);
    // The event of a watch.
    if (value?.type && value.object?.kind && !value.kind) return [value.object];
    // Go writes an empty list as null.
    const { apiVersion, kind, metadata, items, ...data } = Object(value);
    const isList = String(kind).endsWith('List') && (Array.isArray(items) || (!items && !Object.keys(data).length));
    return isList ? (items ?? []).flatMap(itemsOf) : [value];
  };
  const TEMPLATE = 'it is a template; run helm template first';
  let documents;
  try {
    documents = jsyaml.loadAll(text, null, { schema: jsyaml.CORE_SCHEMA });
  } catch (error) {
    throw /\{\{-?\s*[.$\w]/.test(text) ? new Error(TEMPLATE) : error;
  }
  // YAML reads an unquoted {{ .Values.name }} as a map whose key is a map. A quoted one can be real data, as in an alert.
  if (JSON.stringify(documents).includes('{"[object Object]":null}')) throw new Error(TEMPLATE);
  return documents.flatMap(itemsOf).filter((value) => value !== null);
}

// Says what `value` is if it is no sample. Most error messages are valid YAML.
function whyNoSample(value, isJson) {
  if (typeof value !== 'object') return 'plain text';
  if (Object.hasOwn(NO_SAMPLES, value.kind) && BUILT_IN.test(value.apiVersion ?? 'v1')) return NO_SAMPLES[value.kind];
  if (!shapeOf(value).fields) return 'an object without data';
  if ('apiVersion' in value) return '';
  if ('openAPIV3Schema' in value || value.schema?.openAPIV3Schema || (value.spec ?? value).names?.plural) return 'a part of a CRD';
  const keys = Object.keys(value), isFlat = Object.values(value).every((inner) => typeof inner !== 'object');
  const hasContent = (inner) => (typeof inner === 'string' ? inner !== '' : Object.keys(inner ?? {}).length > 0);
  const isMessage = keys.some((key) => ERROR_KEYS.test(key) && hasContent(value[key])) || (isFlat && keys.every((key) => MESSAGE_KEYS.test(key) || ERROR_KEYS.test(key)));
  const isProse = !isJson && (keys.some((key) => /\s/.test(key)) || (isFlat && keys.length === 1));
  return isMessage || isProse ? 'a message' : '';
}

function nameOf({ kind, metadata }) {
  const name = metadata?.name ?? metadata?.generateName;
  return `the ${typeof kind === 'string' ? kind : 'object'}${name ? ` “${name}”` : ''}`;
}

// Returns a shape that is at least as costly as each object in `text`, and sentences that say what was read.
function readSamples(text) {
  const isJson = /^\s*[[{]/.test(text);
  const found = pastedDocuments(text).map((value) => ({ value, why: whyNoSample(value, isJson) }));
  const skipped = listOf(new Set(found.map(({ why }) => why).filter(Boolean)));
  const samples = found.filter(({ why }) => !why).map(({ value }) => {
    // The limit counts keys and values, without the quotes and escapes of JSON.
    const annotations = new TextEncoder().encode(Object.entries(value.metadata?.annotations ?? {}).flat().join('')).length;
    if (annotations > RULES.maxAnnotations) throw new Error("its annotations exceed Kubernetes' limit of 256 KiB");
    const { bytes, fields, structure } = shapeOf(value);
    return { name: nameOf(value), annotations, counts: { bytes, fields, ...structure } };
  });
  if (!samples.length) throw new Error(skipped ? `it has only ${skipped}` : 'it contains no object');

  const withMost = (count) => samples.reduce((most, one) => (one.counts[count] > most.counts[count] ? one : most));
  const largest = withMost('bytes'), names = Object.keys(largest.counts);
  const { bytes, fields, ...structure } = Object.fromEntries(names.map((count) => [count, withMost(count).counts[count]]));
  const exceeded = names.find((count) => withMost(count).counts[count] > largest.counts[count]);
  const sentences = [
    `Read ${largest.name}, with ${size(bytes)} of data.`,
    samples.length > 1 && `It is the largest of ${amount(samples.length, 12)} objects.`,
    exceeded && `The fields of ${withMost(exceeded).name} cost more, so the numbers cover both.`,
    skipped && `Skipped ${skipped}.`,
  ];
  const annotations = samples.reduce((most, sample) => Math.max(most, sample.annotations), 0);
  return { bytes, fields, structure, annotations, reading: sentences.filter(Boolean).join(' ') };
}
