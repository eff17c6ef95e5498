// Reads typed numbers as people write them. Where a text has two meanings, it asks instead of guessing.

const GIB = 2 ** 30, DAY = 86400;
const PREFIXES = { '': 1, k: 1e3, m: 1e6, g: 1e9, t: 1e12, ki: 2 ** 10, mi: 2 ** 20, gi: GIB, ti: 2 ** 40 };
const PERIODS = { s: 1, sec: 1, second: 1, m: 60, min: 60, minute: 60, h: 3600, hour: 3600, d: DAY, day: DAY };
const LONG_PERIODS = { w: 7 * DAY, week: 7 * DAY, mo: 30 * DAY, month: 30 * DAY, y: 365 * DAY, year: 365 * DAY };

// Creating a format takes far longer than using it.
const NUMBER_FORMATS = {}, LIST_FORMAT = new Intl.ListFormat('en');

function amount(number, digits = 2) {
  NUMBER_FORMATS[digits] ??= new Intl.NumberFormat('en', { maximumSignificantDigits: digits });
  return NUMBER_FORMATS[digits].format(number);
}

const listOf = (items) => LIST_FORMAT.format(items);

function inUnits(number, units, digits) {
  const [unit, name] = units.find(([unit]) => number >= unit) ?? units.at(-1);
  return `${amount(number / unit, digits)} ${name}`;
}

const size = (bytes, digits) => inUnits(bytes, [[1e12, 'TB'], [1e9, 'GB'], [1e6, 'MB'], [1e3, 'kB'], [1, 'bytes']], digits);
// A limit that the reader has entered keeps its digits.
const exactSize = (bytes) => (bytes % GIB ? size(bytes, 3) : `${bytes / GIB} GiB`);
const counted = (count, noun) => `${amount(count, 12)} ${noun}${count === 1 ? '' : 's'}`;

// Returns the number at the start of `text`, and the rest in lower case. In a count, "8.000" cannot mean 8.
function splitNumber(text, isCount) {
  // Old links have sizes such as 1.234, but "1.500 B" and "1.500/h" can hardly mean one and a half.
  const hasSmallUnit = /\d\s*(b|bytes?|(\/|per)\s*[mhd]\w*)\s*$/i.test(text);
  const [, typed, rest] = text.trim().toLowerCase().match(/^([.,]?\d(?:[\d.,]|[\s'’_]\d{3}(?!\d))*(?:e[+-]?\d+)?)\s*(.*)$/s) ?? [];
  if (typed === undefined) throw new Error(/^\s*[-−]\s*\d/.test(text) ? 'Write a number that is not negative.' : 'Start with a number.');
  let digits = typed.replace(/[\s'’_]/g, '');
  const [, mark, more] = digits.match(/^[1-9]\d{0,2}([.,])\d{3}((?:\1\d{3})*)$/) ?? [];
  if (more || (mark && isCount && !/^[km]/.test(rest))) digits = digits.replaceAll(mark, '');
  else if (mark === ',' || (mark && hasSmallUnit)) throw new Error(`Do you mean ${digits.replace(mark, '')} or ${Number(digits.replace(',', '.'))}? Write one of these.`);
  const number = Number(digits.replace(',', '.'));
  if (!Number.isFinite(number)) throw new Error('Write the number with at most one decimal point.');
  if (number > 1e15) throw new Error('Write a smaller number.');
  return [number, rest];
}

// Each of the following functions returns the value and how it has read it, or throws a question.
function readCount(text, { min }) {
  const [number, rest] = splitNumber(text, true);
  if (!/^[km]?$/.test(rest)) throw new Error('Write a number such as 8000 or 8k.');
  const value = Number((number * PREFIXES[rest]).toPrecision(12));
  if (!Number.isInteger(value) || /\d{4}[.,]\d{3}\s*$|[.,]\d{4,}\s*$/.test(text) || value < min) throw new Error(`Write a whole number from ${min}.`);
  return [value, amount(value, 12)];
}

// As in a pod's resources, 500m is half a core.
function readCores(text) {
  const [number, rest] = splitNumber(text, false);
  const value = rest === 'm' ? number / 1000 : number;
  if (!/^(m|cores?|v?cpus?)?$/.test(rest) || value < 0.1 || value > 1024) throw new Error('Write from 0.1 to 1024 cores, such as 2 or 500m.');
  return [value, amount(value, 4)];
}

function readRate(text, { per }) {
  const [number, rest] = splitNumber(text, per === 'day');
  const [, prefix, period = per] = rest.match(/^([km]?)\s*(?:(?:\/|per)\s*([a-z]+))?$/) ?? [];
  // Beside a rate per second, "5m" could mean minutes or thousandths.
  const periods = { ...PERIODS, ...LONG_PERIODS };
  if (prefix === undefined || (prefix === 'm' && per !== 'day') || !Object.hasOwn(periods, period)) throw new Error('Write a rate such as 5, 0.5 or 30/min.');
  const value = number * PREFIXES[prefix] * periods[per] / periods[period];
  return [value, `${amount(value, 4)} per ${per}`];
}

// A number without a unit is in `unit`, unless it is above `maxPlain`.
function readBytes(text, { unit, maxPlain = Infinity }) {
  const [number, rest] = splitNumber(text, false);
  if (!rest && number > maxPlain) throw new Error(`Add the unit, as in ${number} ${number > 1e6 ? 'B' : 'MB'}.`);
  const [, prefix] = (rest || unit.toLowerCase()).match(/^((?:[kmgt]i?)?)(?:b|bytes?)?$/) ?? [];
  if (prefix === undefined) throw new Error('Write a size such as 600 B, 2 kB or 4 GiB.');
  if (!prefix && !Number.isInteger(number)) throw new Error('Write a whole number of bytes.');
  const value = Math.round(number * PREFIXES[prefix]);
  if (value < 1) throw new Error('Write a size of at least 1 byte.');
  return [value, size(value, 4)];
}

function readDays(text) {
  const [, thousands, others] = text.match(/^([1-9]\d{0,2})\.(\d{3})(?![\d.])/) ?? [];
  if (thousands) throw new Error(`Do you mean ${thousands}${others} or ${Number(`${thousands}.${others.slice(0, 2)}`)}? Write one of these.`);
  const [number, rest] = splitNumber(text, false);
  const unit = rest.length > 2 ? rest.replace(/s$/, '') : rest || 'day';
  // "6m" could mean minutes or months.
  const seconds = { ...PERIODS, m: undefined, ...LONG_PERIODS }[unit];
  if (typeof seconds !== 'number' || !number) throw new Error('Write a time such as 12 h, 7 days or 6 months.');
  const days = number * seconds / DAY;
  return [days, `${amount(days, 4)} ${days === 1 ? 'day' : 'days'}`];
}

// Its value is { count } or { share }.
function readSelection(text) {
  const help = 'Write a number of objects, or a share such as 10 %.';
  const [number, rest] = splitNumber(text, false);
  const [, divisor] = rest.match(/^\/\s*(\d+)$/) ?? [];
  if (rest === '%' || divisor) {
    const share = number / Number(divisor ?? 100);
    if (!(share > 0 && share <= 1)) throw new Error(help);
    return [{ share }, `${amount(100 * share, 4)} % of the objects`];
  }
  try {
    const [count, reading] = readCount(text.replace(/\s*objects?$/i, ''), { min: 1 });
    return [{ count }, `${reading} of the objects`];
  } catch {
    throw new Error(help);
  }
}
