import { accessOf, actionBar, button, release } from './actions.js';
import { h } from './dom.js';
import { recentEvents } from './events.js';
import { addressStat, sharedAddresses } from './ingress.js';
import { goneNodes, lostNodes } from './lost.js';
import { nodeMap } from './map.js';
import { badge, byName, card, count, duration, href, link, loaded, matches, notice, number, placementNotice, prose, searched, stat, table } from './parts.js';
import { conditionOf, isTroubled, servicesOf } from './services.js';
import { lossCard } from './volumes.js';

const keeperAwayMs = 3000, maxServiceWarnings = 20, maxNamedTroubles = 200, maxSurveyedNodes = 500, maxFound = 12;
const onHold = 'The scheduler is on hold.';

export function flockPage(visit, { status, horde }) {
  const members = visit.watch('members', {}, 3000);
  const { data: overview, error } = visit.watch('overview');
  const services = overview && !overview.state.unavailable ? servicesOf(overview) : null;
  const troubled = services?.filter(isTroubled) ?? [];
  const gone = goneNodes(lostNodes(visit, horde), members.data, overview);
  const { lost, absent: away } = Object.groupBy(gone, it => it.gone);
  const absent = [
    status?.membersUnreachable && `${number(status.membersUnreachable)} unreachable`,
    lost && `${number(lost.length)} lost in the last hour`,
    away && `${number(away.length)} absent`,
  ].filter(Boolean);
  const failing = overview?.nodes.reduce((sum, node) => sum + node.troubled, 0);
  return [
    notice(error?.message, 'bad') || placementNotice(overview),
    overview?.state.hold && holdNotice(visit, overview.state.hold, horde),
    h('div.stats',
      stat('Nodes', status && number(status.membersAlive + status.membersUnreachable),
        ...absent.length ? [absent.join(', '), 'bad'] : [status && 'all reachable']),
      stat('Services', services && number(services.length), ...troubled.length ? [`${number(troubled.length)} in trouble`, 'warn'] : [services && 'none in trouble']),
      stat('Instances', services && number(overview.instances), ...failing ? [`${number(failing)} failing`, 'warn'] : [services && `${number(overview.serving)} serving`]),
      stat('Leader', status && (link('flock', status.leaderName) || 'None'),
        status?.leaderName && (status.leaderFenced ? `term ${status.token.term}, for ${duration(status.leaderFor.seconds * 1000)}` : 'provisional')),
      sharedAddresses(visit).map(addressStat)),
    status && warnings(visit, status, troubled, overview?.state.troubles ?? [], !!overview?.state.hold),
    nodeMap(visit, members, gone, overview, status?.leaderName, foundServices(visit, services ?? [])),
    h('div.columns', members.data?.length <= maxSurveyedNodes && recentEvents(visit, { limit: 5 }), !horde && keepers(visit)),
    services && lossCard(visit, JSON.stringify([status?.membersAlive, services.length, overview.state.drains.length, overview.state.troubles.length])),
  ];
}

function foundServices(visit, services) {
  const found = searched(visit) ? services.filter(it => matches(visit, it.name, it.list, conditionOf(it))) : [];
  return found.length > 0 && h('div.found', h('h3', 'Services'),
    found.slice(0, maxFound).map(it => h('span.inline', h('a', { href: href('services', it.name) }, it.name), badge(conditionOf(it)))),
    found.length > maxFound && h('a', { href: `#/services?${new URLSearchParams({ filter: visit.state.filter })}` }, `All ${number(found.length)}`));
}

function holdNotice(visit, hold, horde) {
  const access = accessOf(visit, { horde, needsFlock: true });
  return h('div.notice.warn.stack', h('p', h('b', `${onHold} `), prose(hold.reason)), actionBar(access, button(visit, access, 'Release the hold', release())));
}

function warnings(visit, status, troubled, troubles, isHoldShown) {
  // The doctor probes other nodes, so it is asked only while something is wrong.
  // Digits are left out of the cause, because a warning may count seconds.
  const findings = status.warnings.length ? visit.watch('doctor', {}, 30000, status.warnings.join().replace(/\d+ /g, '')).data?.findings.filter(it => it.trouble) ?? [] : [];
  // Proctor has no reason for a service that is only starting.
  const unexplained = troubled.filter(service => !troubles.some(it => it.subject === service.name));
  const further = [...troubles.slice(maxServiceWarnings).map(it => it.subject), ...unexplained.slice(maxServiceWarnings).map(it => it.name)];
  const isNew = text => !(isHoldShown && text.startsWith(onHold));
  const items = [
    ...status.warnings.filter(text => isNew(text) && !findings.some(it => text.startsWith(it.what))).map(prose),
    ...findings.filter(it => isNew(it.what) && !troubles.some(trouble => trouble.kind === it.code)).map(it => prose(`${it.what} ${it.remedy}`)),
    ...troubles.slice(0, maxServiceWarnings).map(troubleItem),
    ...unexplained.slice(0, maxServiceWarnings).map(it => [
      link('services', it.name), it.job ? ' has failed. ' : ` has ${it.ready} of ${count(it.wanted, 'instance')} ready. `,
      prose(it.unplaced ? `No node can take ${it.unplaced}: add nodes, or relax the rules that 'crux why ${it.name}' shows.` : `See 'crux why ${it.name}' and 'crux logs ${it.name}'.`),
    ]),
    ...further.length ? [`Also in trouble: ${further.slice(0, maxNamedTroubles).join(', ')}${further.length > maxNamedTroubles ? ' and more' : ''}.`] : [],
  ];
  return items.length > 0 && h('ul.notice.warn', { 'aria-label': 'Warnings' }, items.map(item => h('li', item)));
}

function troubleItem({ kind, subject, text, advice }) {
  if (!subject) return prose(`${text} ${advice}`);
  const start = text.indexOf(subject);
  if (start < 0) return prose(`${text} ${advice}`);
  // The subject of a trouble with copies is a folder, such as db1.0.
  const section = /^(disk|node)-/.test(kind) ? 'flock' : /\.\d+$/.test(subject) ? 'volumes' : 'services';
  return [text.slice(0, start), link(section, subject), prose(`${text.slice(start + subject.length)} ${advice}`)];
}

function keepers(visit) {
  return card('Store nodes', null, loaded(visit.watch('keepers', {}, 5000), store => [
    !store.warnings.length && notice(store.problem, 'bad'),
    table(store.keepers.toSorted((a, b) => byName(a.keeper.name, b.keeper.name)), {
      Node: it => link('flock', it.keeper.name),
      Role: it => it.leads ? 'Raft leader' : it.keeper.learner ? 'learner' : 'voter',
      State: it => badge(store.problem ? 'unknown' : it.lost ? 'lost' : it.silentMs > keeperAwayMs ? 'away' : 'up'),
    }, store.etcd ? `etcd holds the store, at ${store.etcd}.` : 'No store node is known.'),
  ]));
}
