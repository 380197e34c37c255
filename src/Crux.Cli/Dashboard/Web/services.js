import { accessOf, actionBar, button, restart, runJob, scale, stop, terminalLink } from './actions.js';
import { h } from './dom.js';
import { recentEvents } from './events.js';
import { historyCard } from './history.js';
import { logView } from './logs.js';
import { badge, bar, byName, card, empty, filterBox, href, link, loaded, matches, notFound, notice, notices, number, placementNotice, sentence, size, stat, table, toneOf } from './parts.js';
import { isActive, rolloutCard, rolloutTable, versionOf } from './rollouts.js';
import { snapshotCard, volumeTable } from './volumes.js';

const signs = { '=': 'good', '~': 'busy', x: 'bad', '/': 'warn', '?': 'warn', '-': 'quiet' };

/** `ready` becomes the count of 'crux status': the instances that serve, also those of an old version. An older leader sends only tallies. */
export function servicesOf(overview) {
  const serving = new Map(Object.entries(overview.servingByService));
  return overview.state.services.map(it => ({ ...it, ready: it.hasServing ? it.serving : Math.max(it.ready, Math.min(it.wanted, serving.get(it.name) ?? 0)) }));
}

export const isTroubled = service => ['down', 'crashing', 'degraded', 'stalled', 'halted', 'failed'].includes(conditionOf(service));

/** The one word for a service's state, on every page. */
export function conditionOf(service) {
  if (service.isUnknown) return 'unknown';
  if (service.job) {
    const run = service.job.record?.runs[0];
    return service.job.problem || run?.failure ? 'failed' : run && !run.endedUnixMs ? 'running' : service.job.nextUnixMs ? 'scheduled' : run ? 'done' : 'pending';
  }
  if (service.load?.asleep) return 'asleep';
  if (service.crashing) return 'crashing';
  if (service.ready && isActive(service) && service.rollout.summary.from) return service.rollout.state;
  return !service.wanted ? 'idle' : service.ready >= service.wanted ? 'healthy' : service.ready ? 'degraded' : 'down';
}

const percent = line => typeof line?.available === 'number' ? `${Math.floor(line.available * 10000) / 100}%` : '–';
const timeline = line => h('span.timeline', { 'aria-hidden': 'true' }, [...line?.timeline ?? ' '.repeat(48)].map(sign => h('i', { class: signs[sign] })));

export function servicesPage(visit) {
  const overview = visit.watch('overview');
  return [
    placementNotice(overview.data),
    card('Placed and registered', filterBox(visit, 'Find a service or state'), loaded(overview, ({ state }) => {
      const placed = new Set(state.services.map(it => it.name));
      const others = visit.watch('health', {}, 5000).data?.filter(line => !placed.has(line.name)).map(line => registered(line, state)) ?? [];
      return serviceTable(visit, [...servicesOf(overview.data), ...others].filter(it => matches(visit, it.name, it.list, conditionOf(it))),
        visit.state.filter ? 'No service matches.' : "No service is known. Start one with 'crux run PATH --as NAME'.");
    })),
  ];
}

/** A service that only the registry knows. Without a leader, that is only its last record. */
const registered = (line, state) => ({ name: line.name, list: '', ready: line.up, wanted: line.expected, isUnknown: Boolean(state?.unavailable) });

export function serviceTable(visit, services, whenEmpty, { withList = true } = {}) {
  const { data, error } = visit.watch('health', {}, 5000);
  const health = new Map(error ? [] : data?.map(line => [line.name, line]));
  return table(services.toSorted((a, b) => byName(a.name, b.name)), {
    Service: it => link('services', it.name),
    State: it => badge(conditionOf(it)),
    Ready: it => it.isUnknown ? '–' : it.job ? h('span.faint', 'a job') : h('span.inline', bar(it.ready, it.wanted, toneOf(conditionOf(it))), `${number(it.ready)} of ${number(it.wanted)}`),
    Version: it => versionOf(it) ?? '–',
    ...withList && { List: it => link('lists', it.list) || '–' },
    'Availability, last hour': it => h('span.inline', timeline(health.get(it.name)), percent(health.get(it.name))),
  }, whenEmpty);
}

export function servicePage(visit, { name, status }) {
  const overview = visit.watch('overview', { service: name });
  const usage = visit.watch('usage', { service: name, limit: 2000 }, 3000).data;
  const record = visit.watch('health', { service: name }, 5000);
  const health = record.error ? undefined : record.data?.[0];
  const service = overview.data && servicesOf(overview.data)[0];
  const { unavailable, holding, unplanned } = overview.data?.state ?? {};
  // The registry refuses a name that no service can have.
  const isUnrecorded = record.error ? record.error.status === 400 : record.data?.length === 0;
  if (overview.data?.instances === 0 && !service && !unavailable && !holding && !unplanned && isUnrecorded) {
    // Logs are kept for longer than that.
    const logs = logView(visit, name, overview.data);
    return [notFound(`No list runs a service '${name}', and none has registered in the last hour. See 'crux lists'.`), visit.state.log.lines.length > 0 && logs];
  }
  const shown = service ?? (health && registered(health, overview.data?.state));
  const total = key => usage.instances.reduce((sum, it) => sum + it[key], 0);
  const scope = usage?.truncated ? 'of the 2,000 busiest instances' : 'of all instances';
  const access = accessOf(visit);
  return [
    placementNotice(overview.data),
    service && actionBar(access, service.job ? button(visit, access, 'Run now', runJob(name))
      : [button(visit, access, 'Restart', restart(name)), button(visit, access, 'Scale', scale(service)), button(visit, access, 'Stop', stop(service))]),
    h('div.stats',
      service?.job ? stat('Job', conditionOf(service), service.job.problem || service.job.record?.runs[0]?.failure || service.job.record?.schedule)
        : stat('State', shown && conditionOf(shown), service && link('lists', service.list)),
      !service?.job && stat('Ready', shown && (shown.isUnknown ? '–' : `${number(shown.ready)} of ${number(shown.wanted)}`), service ? versionOf(service) : status?.steward === 'absent' && 'when the registry was last heard'),
      stat('Availability, last hour', percent(health), timeline(health)),
      stat('CPU', usage && `${total('cpu').toFixed(2)} cores`, scope),
      stat('Memory', usage && size(total('memoryBytes')), scope)),
    h('div.stack', service?.crashing && service.healing.map(text => notice(text))),
    service && isActive(service) && rolloutCard(visit, service),
    service && historyCard(visit, name, overview.data.instances, service.load),
    instanceTable(overview, usage, access),
    service && volumeCard(visit, name, access),
    overview.data && logView(visit, name, overview.data),
    h('div.columns', recentEvents(visit, { service: name, limit: 6 }), service && why(service, overview.data.state.nodes)),
    service?.rollout && card('Rollouts', null, rolloutTable(visit,
      [service, ...service.rollout.history.map(summary => ({ name, isPast: true, rollout: { summary, state: summary.phase } }))])),
  ];
}

export function instanceTable(overview, usage, access) {
  const uses = new Map(usage?.instances.map(it => [it.id, it]));
  const use = (instance, key, limitKey, format) => {
    const found = uses.get(instance.status.id);
    return found ? h('span.inline', format(found[key]), found[limitKey] > 0 && h('span.faint', `of ${format(found[limitKey])}`)) : '–';
  };
  return card('Instances', null, loaded(overview, ({ state, instances }) => [
    table(state.instances, {
      Name: it => h('a', { href: href('services', it.name) }, `${it.name}.${it.status.index}`),
      State: it => [badge(it.state === 'serving' && it.stage === 'trial' ? 'trial' : it.state), h('small.reason', it.status.reason)],
      Version: it => it.status.instance,
      Node: it => link('flock', it.node),
      Cores: it => use(it, 'cpu', 'cpuLimit', cores => cores.toFixed(2)),
      Memory: it => use(it, 'memoryBytes', 'memoryLimitBytes', size),
      Address: it => it.status.address || '–',
      Ports: it => Object.entries(it.status.ports).map(([name, port]) => `${name} ${port}`).join(', ') || '–',
      Restarts: it => it.status.restarts,
      Open: it => terminalLink(access, it),
    }, state.unavailable || state.holding ? 'The instances are not known now.' : 'Crux runs no instance here.'),
    instances > state.instances.length && empty(`These are ${state.instances.length} of ${number(instances)}, failing ones first. 'crux ps --instances' lists all.`),
  ]));
}

function volumeCard(visit, name, access) {
  const volumes = visit.watch('volumes', { service: name }, 10000).data?.volumes ?? [];
  return volumes.length > 0 && h('div.stack', card('Volumes', null, volumeTable(visit, access, volumes)), snapshotCard(visit, volumes));
}

function why(service, nodes) {
  let left = nodes;
  const rules = [{ rule: 'all nodes', left }, ...service.rules.map(it => ({ ...it, left: left -= it.removed }))];
  return card('Why these nodes', link('lists', service.list),
    h('pre', service.statement),
    notices([
      service.unplaced > 0 && `No node can take ${service.unplaced} of its instances.`,
      service.waitsFor && sentence(`it waits for ${service.waitsFor}`),
      service.refusal && `A node refused it: ${service.refusal}`,
      service.refusedChange && sentence(`its last change was refused: ${service.refusedChange}`),
    ]),
    table(rules, { Rule: it => it.rule, Removed: it => it.removed, Left: it => h('span.inline', bar(it.left, nodes), number(it.left)) }));
}
