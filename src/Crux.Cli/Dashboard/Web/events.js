import { h } from './dom.js';
import { ago, badge, card, choice, count, dated, empty, filterBox, link, loaded, prose, searched, table } from './parts.js';

const pageSize = 500, typingMs = 250;

const kind = event => badge(event.kind, event.trouble ? 'bad' : ['rollout', 'operator'].includes(event.kind) ? 'busy' : 'quiet');

// The nodes search, so a search waits for a pause in the typing.
function settled(visit) {
  const { state } = visit;
  state.search ??= searched(visit);
  if (state.typed !== searched(visit)) {
    state.typed = searched(visit);
    clearTimeout(state.timer);
    state.timer = setTimeout(() => visit.set({ search: state.typed }), typingMs);
  }
  return state.search;
}

export function eventsPage(visit) {
  const { state } = visit;
  const question = { ...settled(visit) && { text: state.search }, ...state.shown && { problems: true } };
  // The times at which the pages up to the shown one end. A page has the events of its last millisecond again, so none is skipped.
  if (state.question !== JSON.stringify(question)) Object.assign(state, { question: JSON.stringify(question), ends: [] });
  const until = state.ends.at(-1);
  const turn = (label, ends) => h('button.button', { onclick: () => visit.set({ ends }) }, label);
  return [
    card('Newest first', [filterBox(visit, 'Find an event'), choice('Show', ['All', 'Problems'], state.shown ? 'Problems' : 'All', chosen => visit.keep({ shown: chosen === 'All' ? '' : 'problems' }))],
      loaded(visit.watch('events', { ...question, limit: pageSize, ...until && { until } }, 3000), ({ events, truncated }) => [
        table(events, {
          Time: it => dated(it.unixMs),
          Kind: kind,
          'What happened': it => prose(it.text),
          Service: it => link('services', it.service),
          'Seen by': it => link('flock', it.node),
        }, state.search || state.shown ? 'No event matches.' : 'Nothing is on record.'),
        (truncated || until) && h('footer.legend', h('span', `Page ${state.ends.length + 1}, ${count(events.length, 'event')}`),
          until && turn('Newer events', state.ends.slice(0, -1)),
          truncated && events.length > 0 && turn('Older events', [...state.ends, Math.min(events.at(-1).unixMs, (until ?? Infinity) - 1)])),
      ])),
  ];
}

export const recentEvents = (visit, query) => card('Recent events', h('a', { href: '#/events' }, 'All events'), loaded(visit.watch('events', query, 5000), ({ events }) =>
  events.length ? h('ul.events', events.map(it => h('li', kind(it), h('span', prose(it.text)), ago(it.unixMs)))) : empty('Nothing is on record.')));
