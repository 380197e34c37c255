// The graph of a service's last hour: charts on one time axis.
import { h } from './dom.js';
import { isLoss, places, wasShutDown } from './lost.js';
import { card, choice, clock, loaded, size } from './parts.js';

const width = 1000, height = 100, periodMs = 5000, maxListedMarks = 4;
// In a service with more instances, one lost node does not show in the graph.
const maxTraced = 200;
const spans = { '1 hour': 3600000, '10 minutes': 600000 };
const markKinds = { rollout: ['busy', 'Rollout'], revert: ['warn', 'Reverted'], crash: ['bad', 'Crash'], lost: ['quiet', 'Node lost'], shutdown: ['quiet', 'Node shut down'] };

const rate = value => `${+value.toPrecision(3)}/s`;
const minute = unixMs => clock(unixMs).slice(0, 5);

// `least` keeps noise from filling a chart.
const charts = [
  { title: 'CPU', tone: 'busy', least: 0.1, of: point => point.cpu, format: cores => `${+cores.toFixed(3)} cores` },
  { title: 'Memory', tone: 'busy', least: 2 ** 20, of: point => point.memoryBytes, format: size },
  { title: 'Requests', tone: 'good', least: 1, of: (point, seconds) => point.requests / seconds, format: rate, isCounted: true },
  { title: 'Errors', tone: 'bad', least: 0.1, of: (point, seconds) => point.errors / seconds, format: rate, isCounted: true },
];

const countChart = { title: 'Instances', tone: 'busy', least: 1, of: point => point.instances, format: String, isWide: true };

/** `load` is set for a service whose count follows its load. */
export function historyCard(visit, service, instances, load) {
  const { span = '1 hour' } = visit.state;
  const losses = instances > maxTraced ? [] : places(visit, { selector: service, since: '1h' }).data?.lines.flatMap(({ node, changes }) => changes.filter(isLoss).map(({ at }) => {
    const [kind, how] = wasShutDown(visit, node, Date.parse(at)) ? ['shutdown', 'shut down'] : ['lost', 'lost'];
    return { unixMs: Date.parse(at), sinceUnixMs: Date.parse(changes[0].at), kind, text: `${node} was ${how}, and its earlier readings may be missing.` };
  })) ?? [];
  return card('History', choice('Time shown', Object.keys(spans), span, chosen => visit.set({ span: chosen, pointed: null })),
    loaded(visit.watch('history', { service }, periodMs), history => draw(visit, { ...history, marks: [...history.marks, ...losses] }, spans[span], load ? [countChart, ...charts] : charts)));
}

function draw(visit, { untilUnixMs, stepMs, points: all, marks: allMarks }, spanMs, shownCharts) {
  const since = untilUnixMs - spanMs;
  const points = all.filter(it => it.unixMs > since);
  const marks = allMarks.filter(it => it.unixMs > since);
  const x = unixMs => (Math.min(1, Math.max(0, (unixMs - since) / spanMs)) * width).toFixed(1);
  const stepOf = unixMs => Math.ceil(unixMs / stepMs) * stepMs;
  const { pointed } = visit.state;
  // Without the pointer, the figures are those of now, and not of the last reading before a gap.
  const shown = pointed ? points.find(it => it.unixMs === pointed) : points.findLast(it => it.unixMs > untilUnixMs - 2 * stepMs);
  const point = unixMs => visit.set({ pointed: unixMs && Math.min(stepOf(untilUnixMs), Math.max(stepOf(since), unixMs)) });
  const onpointermove = ({ clientX, currentTarget }) => {
    const box = currentTarget.getBoundingClientRect();
    point(stepOf(since + spanMs * (clientX - box.left) / box.width));
  };
  const onkeydown = event => {
    const steps = { ArrowLeft: -1, ArrowRight: 1, PageUp: -20, PageDown: 20 }[event.key];
    if (!steps) return;
    event.preventDefault();
    point(pointed ? pointed + steps * stepMs : points.at(-1)?.unixMs ?? stepOf(untilUnixMs));
  };
  const hasRequests = all.some(it => it.requests > 0);
  // Steps without a reading, and the time before a node was lost: it had its readings in memory.
  const gaps = [
    ...marks.filter(it => it.sinceUnixMs).map(it => [it.sinceUnixMs, it.unixMs]),
    ...all.map((it, index) => [it.unixMs, (all[index + 1]?.unixMs ?? untilUnixMs - stepMs) - stepMs]).filter(([from, to]) => to > from && to > since),
  ];
  const listed = pointed ? marks.filter(it => Math.abs(it.unixMs - pointed + stepMs / 2) <= Math.max(stepMs, spanMs / 120)) : [];

  function chart({ title, tone, least, of, format, isCounted, isWide }) {
    const valueOf = it => isCounted && !hasRequests ? null : of(it, stepMs / 1000);
    const known = points.map(it => [it.unixMs, valueOf(it)]).filter(([, value]) => value !== null);
    const peak = Math.max(0, ...known.map(([, value]) => value));
    const y = value => (height - 1 - (height - 8) * value / Math.max(least, peak)).toFixed(1);
    const runs = runsOf(known, stepMs).map(run => [[run[0][0] - stepMs, run[0][1]], ...run].map(([unixMs, value]) => [x(unixMs), y(value)]));
    const now = shown ? valueOf(shown) : null;
    return h('figure.chart', { class: isWide ? `${tone} wide` : tone },
      h('figcaption', h('h3', title), h('strong', now === null ? '–' : format(now)), h('small', known.length > 0 && `peak ${format(peak)}`)),
      h('div.plot', { onpointermove, onpointerleave: () => point(null) },
        h('svg', { viewBox: `0 0 ${width} ${height}`, preserveAspectRatio: 'none', 'aria-hidden': 'true' },
          h('path.gap', { d: gaps.map(([from, to]) => `M${x(from)},0H${x(to)}V${height}H${x(from)}Z`).join('') }),
          h('path.area', { d: runs.map(run => `M${run[0][0]},${height}L${run.join('L')}V${height}Z`).join('') }),
          h('path.curve', { d: runs.map(run => `M${run.join('L')}`).join('') }),
          Object.entries(markKinds).map(([kind, [tone]]) =>
            h('path.mark', { class: `${tone} ${kind}`, d: marks.filter(it => it.kind === kind).map(it => `M${x(it.unixMs)},0V${kind === 'crash' ? 16 : height}`).join('') })),
          h('path.cursor', { d: pointed ? `M${x(pointed)},0V${height}` : '' })),
        !known.length && h('small', isCounted ? 'None through a route or the C# library' : 'No reading yet')),
      h('div.axis', [0, 0.5, 1].map(part => h('small', minute(since + part * spanMs)))));
  }

  return [
    h('div.charts', { tabindex: 0, role: 'group', 'aria-label': 'History. The left and right arrow keys move through time.', onkeydown, onblur: () => point(null) }, shownCharts.map(chart)),
    h('div.legend',
      Object.entries(markKinds).map(([kind, [tone, title]]) => h('span', { class: tone }, h('i'), title, h('b', marks.filter(it => it.kind === kind).length))),
      gaps.length > 0 && h('span', h('i.gap'), 'Readings may be missing'),
      h('span.reading', { role: 'status' }, pointed && `${clock(pointed)}: ${shown ? `${shown.instances} running` : 'no reading'}. `,
        listed.slice(0, maxListedMarks).map(it => `${it.text} `))),
  ];
}

/** Splits the points where a step is missing, so that no line crosses a gap. */
function runsOf(points, stepMs) {
  const runs = [];
  for (const [index, point] of points.entries()) {
    if (index === 0 || point[0] - points[index - 1][0] > stepMs) runs.push([]);
    runs.at(-1).push(point);
  }
  return runs;
}
