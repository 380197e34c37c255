import { h } from './dom.js';
import { badge, card, empty, filterBox, link, listed, loaded, matches, notice, number, stat, table } from './parts.js';

const maxRoutes = 500;
const tones = { serving: 'good', draining: 'warn', starting: 'warn' };

export function ingressPage(visit) {
  const source = visit.watch('ingress', {}, 3000);
  const { overview, troubles = [] } = source.data ?? {};
  const routes = overview?.routes.filter(it => matches(visit, it.host + it.path, it.service)) ?? [];
  return [
    h('div.stack', troubles.map(text => notice(text))),
    overview?.addresses.length > 0 && card('Shared addresses', null, table(overview.addresses, {
      Address: it => it.address,
      'Held by': it => it.holders.length === 1 ? link('flock', it.holders[0]) : badge(it.holders.join(', ') || 'none', 'bad'),
      Standby: it => it.standbys.length ? it.standbys.join(', ') : badge('none', 'warn'),
    })),
    card('Routes, since the nodes started', filterBox(visit, 'Find a route or service'), overview && uncounted(overview), loaded(source, () => routes.length
      ? [routeTable(routes.slice(0, maxRoutes)), routes.length > maxRoutes && empty(`${maxRoutes} of ${routes.length} routes; search for the others.`)]
      : empty(visit.state.filter ? 'No route matches.' : "No route is served. That takes a 'route' line and an 'ingress' statement."))),
    overview?.nodes.length > 0 && card('Ingress nodes', null, table(overview.nodes, {
      Node: it => link('flock', it.name),
      Address: it => it.address,
      Ports: it => it.httpPort ? `${it.httpPort}, ${it.httpsPort}` : '',
      State: it => badge(it.state, tones[it.state] ?? 'bad'),
    })),
  ];
}

function uncounted({ nodes }) {
  const silent = nodes.filter(it => ['lost', 'unknown'].includes(it.state)).map(it => it.name);
  return silent.length > 0 && notice(`The counts leave out what ${listed(silent)} has served.`);
}

/** The routes to some services; nothing if they have none. */
export function routeCard(visit, services) {
  const overview = visit.watch('ingress', {}, 5000).data?.overview;
  const routes = overview?.routes.filter(it => services.has(it.service)) ?? [];
  return routes.length > 0 && card('Routes', overview.addresses.length > 0 && h('span.faint', `on ${listed(overview.addresses.map(it => it.address))}`),
    uncounted(overview), routeTable(routes));
}

export const sharedAddresses = visit => visit.watch('ingress', {}, 5000).data?.overview.addresses ?? [];

export const addressStat = ({ address, holders, standbys }) => stat('Shared address', address,
  ...holders.length !== 1 ? [`held by ${holders.join(' and ') || 'no node'}`, 'bad']
    : standbys.length ? [`held by ${holders[0]}; standby ${listed(standbys)}`] : [`held by ${holders[0]}, with no standby`, 'warn']);

function routeTable(routes) {
  return table(routes, {
    Route: it => it.tcpPort ? it.host : `${it.tls ? 'https' : 'http'}://${it.host}${it.path}`,
    Service: it => link('services', it.service),
    Serving: it => it.redirect ? `redirects to ${it.redirect}` : it.serving ? h('span', { title: it.instances.join(', ') }, number(it.serving)) : it.asleep ? badge('asleep') : badge('none', 'bad'),
    Options: it => it.options?.join(', ') ?? '',
    Certificate: it => certificate(it.certificate),
    Requests: it => number(it.requests),
    '5xx': it => number(it.errors),
    Median: it => it.medianMs ? `< ${number(it.medianMs)} ms` : '',
    '99%': it => it.p99Ms ? `< ${number(it.p99Ms)} ms` : '',
  });
}

function certificate(it) {
  if (!it) return '';
  return h('span.inline', it.expires ? `until ${it.expires.slice(0, 10)}` : "the flock's own",
    it.problem ? badge('the order fails', 'bad') : it.ordering && badge('ordering', 'warn'));
}
