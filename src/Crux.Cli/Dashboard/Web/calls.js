import { h } from './dom.js';
import { ago, badge, byName, card, count, empty, filterBox, link, loaded, matches, number, table, toneOf } from './parts.js';

const maxEdges = 30, width = 900, boxWidth = 200, rowHeight = 56, maxLabel = 24;
const meanings = { allowed: 'a rule allows it', passed: 'no rule, and not strict', refused: 'no rule allows it', denied: 'a rule denies it' };
const legend = { good: 'Allowed by a rule', warn: 'Passed without a rule', bad: 'Denied or refused' };

export function callsPage(visit) {
  const source = visit.watch('calls', {}, 3000);
  const calls = source.data?.calls.filter(it => matches(visit, it.caller, it.target, it.method, it.outcome)) ?? [];
  return [
    card('Who calls whom', filterBox(visit, 'Find a name or outcome'), loaded(source, () =>
      calls.length ? graph(calls) : empty(visit.state.filter ? 'No call matches.' : 'No call was reported. Services report the calls that reach them over mutual TLS.'))),
    calls.length > 0 && card('By method, since the nodes started', null, table(calls, {
      From: it => it.caller,
      To: it => link('services', it.target),
      Method: it => it.method,
      Outcome: it => h('span.inline', badge(it.outcome), h('span.faint', meanings[it.outcome])),
      Calls: it => number(it.count),
      Last: it => ago(it.lastUnixMs),
    }), empty(`${source.data.truncated ? "There are more; see 'crux calls NAME'. " : ''}'crux trust why FROM TO METHOD' names the deciding rule.`)),
  ];
}

function graph(calls) {
  const all = [...Map.groupBy(calls, it => `${it.caller} ${it.target} ${toneOf(it.outcome)}`).values()]
    .map(same => ({ ...same[0], tone: toneOf(same[0].outcome), count: same.reduce((sum, it) => sum + it.count, 0) }));
  const edges = all.slice(0, maxEdges).sort((a, b) => byName(a.caller, b.caller) || byName(a.target, b.target));
  const [callers, targets] = ['caller', 'target'].map(key => [...new Set(edges.map(it => it[key]))].sort(byName));
  const height = rowHeight * Math.max(callers.length, targets.length);
  const y = (names, name) => height * (names.indexOf(name) + 0.5) / names.length;
  const boxes = (names, x) => names.map(name => h('g', h('title', name),
    h('rect', { x, y: y(names, name) - 20, width: boxWidth - 2, height: 40, rx: 8 }),
    h('text', { x: x + boxWidth / 2, y: y(names, name) + 5 }, name.length > maxLabel ? `${name.slice(0, maxLabel)}…` : name)));
  const arrow = edge => {
    // The arrows of one box are spread over its side, in the order of their other ends.
    const shift = key => {
      const same = edges.filter(it => it[key] === edge[key]);
      return 32 * ((same.indexOf(edge) + 0.5) / same.length - 0.5);
    };
    const [from, to, end] = [y(callers, edge.caller) + shift('caller'), y(targets, edge.target) + shift('target'), width - boxWidth - 9];
    return h('g', { class: edge.tone }, h('title', `${edge.caller} to ${edge.target}: ${count(edge.count, 'call')} ${edge.outcome}`),
      h('path.edge', { d: `M${boxWidth} ${from}C${width / 2} ${from} ${width / 2} ${to} ${end} ${to}`, 'stroke-width': 1 + Math.log10(edge.count + 1) / 2 }),
      h('path.head', { d: `M${end} ${to - 5}l9 5-9 5z` }));
  };
  return [
    h('svg.graph', { viewBox: `0 0 ${width} ${height}`, role: 'img', 'aria-label': 'Callers and services; the table below has the same data' },
      edges.map(arrow), boxes(callers, 1), boxes(targets, width - boxWidth + 1)),
    h('footer.legend', Object.entries(legend).map(([tone, title]) => h('span', h('i', { class: tone }), title)),
      all.length > maxEdges && h('span', `${maxEdges} of ${all.length} arrows; search for the others`)),
  ];
}
