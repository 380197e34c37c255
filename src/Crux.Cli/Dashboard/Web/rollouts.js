import { accessOf, button, steer } from './actions.js';
import { h } from './dom.js';
import { ago, badge, bar, card, duration, empty, link, loaded, notice, number, placementNotice, sentence, table } from './parts.js';

const rungs = [
  ['Held', 'the node has the files'], ['Started', 'the process runs'], ['Serving', 'it passes its check'],
  ['Preferred', 'clients choose it'], ['Old drained', 'the old one gets no calls'], ['Old gone', 'the old one has exited'],
];
const maxCards = 20;

export const isActive = ({ job, rollout }) => !job && (['rolling', 'reverting'].includes(rollout?.summary.phase) || rollout?.state === 'unconfirmed');

const versions = ({ from, to }) => from && from !== to ? `${from} → ${to}` : to;

export const versionOf = service => service.rollout?.summary.phase === 'rolling' ? versions(service.rollout.summary) : service.instance;

export function rolloutsPage(visit) {
  const overview = visit.watch('overview', {}, 1000);
  return [
    placementNotice(overview.data),
    loaded(overview, ({ state }) => {
      const all = state.services.filter(it => it.rollout).sort((a, b) => b.rollout.summary.startedUnixMs - a.rollout.summary.startedUnixMs);
      const active = all.filter(isActive).slice(0, maxCards);
      return !state.unavailable && h('div.stack',
        active.length ? active.map(it => rolloutCard(visit, it)) : h('div.card', empty("No rollout is under way. Start one with 'crux update NAME'.")),
        card('Last rollout of each service', null, rolloutTable(visit, all)));
    }),
  ];
}

export function rolloutCard(visit, service) {
  const { summary, state, instances, waitsFor, unknownNodes } = service.rollout;
  const isSteerable = summary.phase === 'rolling' && summary.from;
  return h('div', { key: service.name }, card([link('services', service.name), h('span.faint', versions(summary)), badge(state)],
    isSteerable && [['paused', 'halted'].includes(state) ? 'Resume' : 'Pause', 'Promote', 'Revert'].map(title => control(visit, service, title)),
    h('ol.ladder', service.rollout.rungs.map((reached, index) =>
      h('li', h('h3', rungs[index][0]), h('strong', number(reached), h('small', ` of ${number(instances)}`)),
        bar(reached, instances, reached >= instances ? 'good' : 'busy'), h('small', rungs[index][1])))),
    notice(sentence(summary.reason), 'bad'),
    unknownNodes.length > 0 && notice(`These nodes can't be asked, and may still run the old version: ${unknownNodes.join(', ')}.`),
    notice(waitsFor && `Now: ${waitsFor}`, 'busy')));
}

export function rolloutTable(visit, services) {
  // The last rollouts can be reverted after they are done.
  return table(services, {
    Service: it => link('services', it.name),
    Version: it => versions(it.rollout.summary),
    State: it => [badge(it.rollout.state), h('small.reason', it.rollout.summary.reason)],
    Cause: it => it.rollout.summary.cause,
    Began: it => ago(it.rollout.summary.startedUnixMs),
    Took: ({ rollout: { summary } }) => summary.endedUnixMs ? duration(summary.endedUnixMs - summary.startedUnixMs) : '–',
    Action: it => !it.isPast && it.rollout.summary.phase === 'done' && it.rollout.summary.from ? control(visit, it, 'Revert') : '–',
  }, 'There has been no rollout.');
}

const control = (visit, service, verb) => button(visit, accessOf(visit), verb, steer(service, verb));
