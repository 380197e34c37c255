import { h } from './dom.js';
import { ago, badge, card, choice, clock, empty, filterBox, link, loaded, matches, prose, table } from './parts.js';

const day = new Intl.DateTimeFormat('en', { month: 'short', day: 'numeric' });

const kind = event => badge(event.kind, event.trouble ? 'bad' : ['rollout', 'operator'].includes(event.kind) ? 'busy' : 'quiet');

export function eventsPage(visit) {
  const { shown = 'All' } = visit.state;
  return card('Newest first', [filterBox(visit, 'Find an event'), choice('Show', ['All', 'Problems'], shown, chosen => visit.set({ shown: chosen }))],
    loaded(visit.watch('events', {}, 3000), ({ events, truncated }) => [
      table(events.filter(it => (shown === 'All' || it.trouble) && matches(visit, it.text, it.kind, it.node)), {
        Time: it => h('time.faint', `${day.format(it.unixMs)}, ${clock(it.unixMs)}`),
        Kind: kind,
        'What happened': it => prose(it.text),
        Service: it => link('services', it.service),
        'Seen by': it => link('flock', it.node),
      }, 'No event matches.'),
      truncated && empty("For older events, use 'crux events NAME --limit 2000'."),
    ]));
}

export const recentEvents = (visit, query) => card('Recent events', h('a', { href: '#/events' }, 'All events'), loaded(visit.watch('events', query, 5000), ({ events }) =>
  events.length ? h('ul.events', events.map(it => h('li', kind(it), h('span', prose(it.text)), ago(it.unixMs)))) : empty('Nothing is on record.')));
