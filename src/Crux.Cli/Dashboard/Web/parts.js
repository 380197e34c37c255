// The elements and formats that pages share.
import { h } from './dom.js';

const maxRows = 500;

const tones = new Map(Object.entries({
  good: ['serving', 'healthy', 'done', 'allowed', 'up', 'ok'],
  bad: ['backoff', 'crashing', 'late', 'failed', 'unhealthy', 'down', 'reverted', 'reverting', 'stalled', 'halted', 'denied', 'refused', 'lost'],
  busy: ['starting', 'pending', 'rolling', 'running', 'trial'],
  quiet: ['scheduled', 'stopped', 'exited', 'superseded', 'idle', 'asleep', 'left', 'never'],
}).flatMap(([tone, words]) => words.map(word => [word, tone])));

export const toneOf = word => tones.get(word) ?? 'warn';
export const byName = new Intl.Collator('en', { numeric: true }).compare;
export const number = new Intl.NumberFormat('en').format;
export const count = (amount, noun) => `${number(amount)} ${noun}${amount === 1 ? '' : 's'}`;
export const clock = unixMs => new Date(unixMs).toTimeString().slice(0, 8);
const day = new Intl.DateTimeFormat('en', { month: 'short', day: 'numeric' }).format;
export const dated = at => h('time.faint', { datetime: new Date(at).toISOString() }, `${day(new Date(at))}, ${clock(at)}`);
export const listed = (names, most = 5) => `${names.slice(0, most).join(', ')}${names.length > most ? ` and ${number(names.length - most)} more` : ''}`;
export const sentence = text => text && `${text[0].toUpperCase()}${text.slice(1).replace(/\.$/, '')}.`;

export function size(bytes) {
  const power = Math.min(4, Math.floor(Math.log2(Math.max(1, bytes)) / 10));
  return `${+(bytes / 1024 ** power).toFixed(1)} ${['B', 'KiB', 'MiB', 'GiB', 'TiB'][power]}`;
}

export function duration(ms) {
  const [seconds, unit] = [[86400, 'd'], [3600, 'h'], [60, 'min']].find(([length]) => ms >= length * 1000) ?? [1, 's'];
  return `${Math.floor(Math.max(0, ms) / 1000 / seconds)} ${unit}`;
}

export const ago = unixMs => h('time.faint', { title: String(new Date(unixMs)) }, `${duration(Date.now() - unixMs)} ago`);
export const href = (section, name) => `#/${section}/${encodeURIComponent(name)}`;
export const link = (section, name) => name && h('a', { href: href(section, name) }, name);
export const badge = (word, tone = toneOf(word)) => h('span.badge', { class: tone }, word);

/** Shows the quoted commands in a message as code. */
export const prose = text => text.split(/'((?:crux|fulcrum|systemctl|journalctl) [^']*)'/).map((part, index) => index % 2 ? h('code', part) : part);
export const notice = (text, tone = 'warn') => text && h('p.notice', { class: tone }, prose(text));
export const notices = texts => h('div.stack', [...new Set(texts)].map(text => notice(text)));
export const empty = text => h('p.empty', prose(text));
export const notFound = text => h('div.card', h('p.empty', h('b', 'Not found. '), prose(text)));
export const card = (title, tools, ...body) => h('section.card', h('header', h('h2', title), h('div.tools', tools)), body);
export const stat = (title, value, detail, tone) => h('div.card.stat', h('h2', title), h('strong', value ?? '–'), h('small', { class: tone }, detail));
export const bar = (part, whole, tone = 'busy') => h('span.bar', { class: tone }, h('i', { style: `width: ${whole ? Math.min(100, 100 * part / whole) : 0}%` }));

/** Draws a source's data, below its error and warnings. */
export const loaded = ({ data, error }, draw) =>
  h('div', notice(error?.message, 'bad'), notices(data?.warnings), data ? draw(data) : !error && h('p.empty', { 'aria-busy': 'true' }, 'Loading…'));

export const choice = (label, options, chosen, choose) => h('div.choice', { role: 'group', 'aria-label': label },
  options.map(option => h('button', { 'aria-pressed': String(option === chosen), onclick: () => choose(option) }, option)));

export const filterBox = (visit, label) =>
  h('input', { type: 'search', value: visit.state.filter, placeholder: label, 'aria-label': label, oninput: event => visit.keep({ filter: event.target.value }) });

export const searched = ({ state: { filter = '' } }) => filter.trim().toLowerCase();
export const matches = (visit, ...texts) => !searched(visit) || texts.some(text => text.toLowerCase().includes(searched(visit)));

/** `columns` maps each heading to a function from a row to its cell. On a phone, each row is a block with the headings as labels. */
export function table(rows, columns, whenEmpty, most = maxRows) {
  if (!rows.length) return empty(whenEmpty);
  return h('div.scroll',
    h('table',
      h('thead', h('tr', Object.keys(columns).map(title => h('th', { scope: 'col' }, title)))),
      h('tbody', rows.slice(0, most).map(row =>
        h('tr', Object.entries(columns).map(([title, cell]) => h('td', { 'data-label': title }, h('div', cell(row)))))))),
    rows.length > most && empty(`These are the first ${number(most)} of ${number(rows.length)}.`));
}

/** Why proctor's answer is incomplete, if it is. */
export const placementNotice = overview =>
  notice(overview?.state.unavailable ? `Only one node's instances are known. ${overview.state.unavailable}` : overview?.state.holding);

/** Lets the browser download a text. */
export function save(download, ...parts) {
  const href = URL.createObjectURL(new Blob(parts));
  Object.assign(document.createElement('a'), { download, href }).click();
  URL.revokeObjectURL(href);
}
