import { accessOf, actionBar, button, drain, release, undrain } from './actions.js';
import { h } from './dom.js';
import { recentEvents } from './events.js';
import { nodeMap } from './map.js';
import { badge, byName, card, count, duration, link, loaded, notice, number, placementNotice, prose, size, stat, table } from './parts.js';
import { conditionOf, instanceTable, servicesOf } from './services.js';
import { lossCard } from './volumes.js';

const keeperAwayMs = 3000, maxServiceWarnings = 20, maxNamedTroubles = 200, maxSurveyedNodes = 500;
const onHold = 'Proctor is on hold.';

export function flockPage(visit, { status, horde }) {
  const members = visit.watch('members', {}, 3000);
  const { data: overview, error } = visit.watch('overview');
  const services = overview && !overview.state.unavailable ? servicesOf(overview) : null;
  const troubled = services?.filter(service => ['down', 'degraded', 'stalled', 'failed'].includes(conditionOf(service))) ?? [];
  const lost = horde ? [] : visit.watch('lost', {}, 3000).data;
  const absent = [status?.membersUnreachable && `${number(status.membersUnreachable)} unreachable`, lost?.length && `${number(lost.length)} lost in the last hour`].filter(Boolean);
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
        status?.leaderName && (status.leaderFenced ? `term ${status.token.term}, for ${duration(status.leaderFor.seconds * 1000)}` : 'provisional'))),
    status && warnings(visit, status, troubled, overview?.state.troubles ?? [], !!overview?.state.hold),
    nodeMap(visit, members, lost, overview, status?.leaderName),
    h('div.columns', members.data?.length <= maxSurveyedNodes && recentEvents(visit, { limit: 5 }), !horde && keepers(visit)),
    services && lossCard(visit),
  ];
}

function holdNotice(visit, hold, horde) {
  const access = accessOf(visit, { horde, needsFlock: true });
  return h('div.notice.warn.stack', h('p', h('b', `${onHold} `), prose(hold.reason)), actionBar(access, button(visit, access, 'Release the hold', release())));
}

function warnings(visit, status, troubled, troubles, isHoldShown) {
  // The doctor probes other nodes, so it is asked only while something is wrong.
  const findings = status.warnings.length ? visit.watch('doctor', {}, 30000).data?.findings.filter(it => it.trouble) ?? [] : [];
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
  return [text.slice(0, start), link(kind.startsWith('disk') ? 'flock' : 'services', subject), prose(`${text.slice(start + subject.length)} ${advice}`)];
}

function keepers(visit) {
  return card('Keepers of group info', null, loaded(visit.watch('keepers', {}, 5000), store => [
    !store.warnings.length && notice(store.problem, 'bad'),
    table(store.keepers.toSorted((a, b) => byName(a.keeper.name, b.keeper.name)), {
      Node: it => link('flock', it.keeper.name),
      Role: it => it.leads ? 'Raft leader' : it.keeper.learner ? 'learner' : 'voter',
      State: it => badge(store.problem ? 'unknown' : it.lost ? 'lost' : it.silentMs > keeperAwayMs ? 'away' : 'up'),
    }, store.etcd ? `etcd holds group info, at ${store.etcd}.` : 'No keeper is known.'),
  ]));
}

export function nodePage(visit, { name, horde }) {
  const members = visit.watch('members', {}, 5000).data;
  const member = members?.find(it => it.name === name);
  const overview = visit.watch('overview', { node: name });
  const usage = member && visit.watch('usage', { node: name }).data;
  const load = usage?.nodes[0];
  const access = accessOf(visit, { horde, needsFlock: true });
  const isDrained = overview.data?.state.drains.some(it => it.node === name);
  return [
    members && (member?.unreachable ?? true) && notice(`${name} is ${member ? 'unreachable' : 'not a member'}. See 'crux doctor'.`, 'bad'),
    placementNotice(overview.data),
    isDrained && notice(`${name} is drained: it takes no new instance.`, 'busy'),
    overview.data && (member || isDrained) && actionBar(access, isDrained ? button(visit, access, 'Undrain', undrain(name)) : button(visit, access, 'Drain', drain(name))),
    h('div.stats',
      stat('Rack', member && (member.rack || 'None'), member?.address),
      stat('CPU', load && `${Math.round(100 * load.cpu / load.cores)}%`, load && `of ${count(load.cores, 'core')}`),
      stat('Memory', load && size(load.memoryBytes), load && `of ${size(load.memoryTotalBytes)}`),
      stat('Version', member?.version, 'of fulcrum')),
    instanceTable(overview, usage, accessOf(visit)),
    member && recentEvents(visit, { node: name, limit: 20 }),
  ];
}
