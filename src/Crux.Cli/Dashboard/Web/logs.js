import { follow } from './api.js';
import { h } from './dom.js';
import { sleep } from './live.js';
import { card, choice, count, dated, empty, notices, save } from './parts.js';

/** How many earlier lines of each instance are asked for, and how many of all are shown. A search begins with the second. */
const depths = [{ tail: 100, shown: 1000 }, { tail: 2000, shown: 2000 }, { tail: 10000, shown: 10000 }];
// The node repeats a warning every two seconds for as long as it tries in vain.
const retryMs = 3000, warningMs = 5000, maxWarnings = 3, allLines = 2 ** 31 - 1;
const colourCodes = /\x1b\[[\d;]*m/g;

let nextKey = 0;

const pathOf = service => `/services/${encodeURIComponent(service)}/logs`;

export function logView(visit, service, { state, instances }) {
  const { grep = '', syntax, frozen, depth = grep ? 1 : 0, saving } = visit.state;
  // While proctor is away or starting, no service is listed, and the stream must go on.
  if (!state.unavailable && !state.holding && !state.unplanned) visit.state.isDeleted = !state.services.length && !instances;
  const { isDeleted = false } = visit.state;
  // A search also covers the instances that were replaced.
  const search = grep ? { all: true, grep: syntax ? grep : `(?i)${grep.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&')}` } : isDeleted && { all: true };
  // A run may begin and end between two looks of the node, so each run of a job gets a new stream.
  const run = state.services[0]?.job?.record?.runs[0];
  // A hidden tab closes its stream, because a browser opens only six connections to one server.
  const wanted = document.hidden ? null : JSON.stringify([search, depth, run?.number, run?.endedUnixMs]);
  if (visit.state.log?.wanted !== wanted) {
    visit.state.log?.end.abort();
    visit.state.log = { wanted, lines: [], warnings: new Map(), end: new AbortController() };
    if (wanted !== null) read(visit, service, search, depths[depth], visit.state.log);
  }
  const { log } = visit.state;
  const lines = frozen ?? log.lines;
  const restart = changes => {
    visit.keep(changes);
    visit.set({ frozen: null, depth: undefined });
  };
  return card('Logs', [
    h('input', { type: 'search', value: grep, placeholder: `${syntax ? 'Pattern' : 'Text'}, then Enter`, 'aria-label': 'Search the logs', onchange: event => restart({ grep: event.target.value }) }),
    choice('Search for', ['Text', 'Regex'], syntax ? 'Regex' : 'Text', chosen => restart({ syntax: chosen === 'Regex' ? 'regex' : '' })),
    choice('New lines', ['Follow', 'Hold'], frozen ? 'Hold' : 'Follow', chosen => visit.set({ frozen: chosen === 'Hold' ? lines : null })),
  ],
  notices([log.error, saving?.error, ...standing(visit, log.warnings, state)]),
  h('div.log', { tabindex: 0, role: 'log', 'aria-live': 'off', 'aria-label': 'Logs' },
    h('div', lines.length ? lines : !log.error && empty(!log.hasBegun ? 'Loading…' : grep ? 'No line matches so far.' : 'No output so far.'))),
  lines.length > 0 && h('footer.legend',
    h('span', log.isCut ? `The last ${count(lines.length, 'line')}. There may be earlier ones.` : count(lines.length, 'line')),
    log.isCut && depth + 1 < depths.length && h('button.button', { onclick: () => visit.set({ depth: depth + 1, frozen: null }) }, 'Load earlier lines'),
    h('button.button', { onclick: () => download(visit, service, search) }, saving && !saving.error ? 'Downloading…' : 'Download all')));
}

/** A warning ends with its cause. */
function standing(visit, warnings, state) {
  const members = warnings.size > 0 && visit.watch('members', {}, 3000).data;
  const isOver = text => {
    const node = text.match(/^(\S+) (can't be reached|is missing)/)?.[1];
    return node ? members?.some(it => it.name === node && !it.unreachable) : text.startsWith("Only this node's") && !state.unavailable;
  };
  return [...warnings].filter(([text, at]) => Date.now() - at < warningMs || !isOver(text)).map(([text]) => text).slice(-maxWarnings);
}

async function read(visit, service, search, { tail, shown }, log) {
  const signal = AbortSignal.any([visit.signal, log.end.signal]);
  while (!signal.aborted) {
    try {
      // Each connection begins with the last lines again.
      let lines = [];
      const perInstance = new Map(), warnings = new Map();
      const began = Date.now();
      for await (const batch of follow(pathOf(service), { follow: true, tail, ...search }, signal)) {
        const fresh = batch.filter(it => !it.warning);
        for (const { warning } of batch) if (warning) warnings.set(warning, Date.now());
        for (const { id, at } of fresh) if (!at || Date.parse(at) <= began) perInstance.set(id, (perInstance.get(id) ?? 0) + 1);
        const isCut = (lines.length > 0 && log.isCut) || lines.length + fresh.length > shown || fresh.some(it => perInstance.get(it.id) >= tail);
        lines = [...lines, ...fresh.slice(-shown).map(line => draw(service, line))].slice(-shown);
        Object.assign(log, { lines, warnings, isCut, hasBegun: true, error: null });
        visit.redraw();
      }
    } catch (error) {
      log.error = error.message;
      visit.redraw();
    }
    await sleep(retryMs);
  }
}

async function download(visit, service, search) {
  if (visit.state.saving && !visit.state.saving.error) return;
  visit.set({ saving: {} });
  try {
    const parts = [];
    for await (const batch of follow(pathOf(service), { tail: allLines, all: true, ...search }, visit.signal)) {
      parts.push(new Blob(batch.map(it => `${it.warning ? `! ${it.warning}` : `${it.at ?? '-'} ${service}.${it.index} ${it.node} | ${it.text}`}\n`)));
    }
    save(`${service}.log`, ...parts);
    visit.set({ saving: null });
  } catch (error) {
    visit.set({ saving: { error: error.message } });
  }
}

const draw = (service, line) => h('div.line', { key: nextKey++ },
  line.at && dated(line.at), h('b', `${service}.${line.index} ${line.node}`), h('span', line.text.replace(colourCodes, '')));
