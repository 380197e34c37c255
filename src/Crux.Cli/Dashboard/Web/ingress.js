import { h } from './dom.js';
import { badge, card, empty, filterBox, link, loaded, matches, notice, number, table } from './parts.js';

const maxRoutes = 500;
const tones = { serving: 'good', draining: 'warn', starting: 'warn' };

export function ingressPage(visit) {
  const source = visit.watch('ingress', {}, 3000);
  const { overview, troubles = [] } = source.data ?? {};
  const routes = overview?.routes.filter(it => matches(visit, it.host + it.path, it.service)) ?? [];
  return [
    troubles.map(text => notice(text)),
    card('Routes, since the nodes started', filterBox(visit, 'Find a route or service'), loaded(source, () => routes.length
      ? [routeTable(routes.slice(0, maxRoutes)), routes.length > maxRoutes && empty(`${maxRoutes} of ${routes.length} routes; search for the others.`)]
      : empty(visit.state.filter ? 'No route matches.' : "No route is served. That takes a 'route' line and an 'ingress' statement."))),
    overview?.nodes.length > 0 && card('Ingress nodes', null, table(overview.nodes, {
      Node: it => link('flock', it.name),
      Address: it => it.address,
      Ports: it => it.httpPort ? `${it.httpPort}, ${it.httpsPort}` : '',
      State: it => badge(it.state, tones[it.state] ?? 'bad'),
    })),
    overview?.addresses?.length > 0 && card('Shared addresses', null, table(overview.addresses, {
      Address: it => it.address,
      'Held by': it => badge(it.holders.join(', ') || 'none', it.holders.length === 1 ? 'good' : 'bad'),
      Standby: it => it.standbys.join(', '),
    })),
  ];
}

function routeTable(routes) {
  return table(routes, {
    Route: it => it.tcpPort ? it.host : `${it.tls ? 'https' : 'http'}://${it.host}${it.path}`,
    Service: it => link('services', it.service),
    Serving: it => it.redirect ? `redirects to ${it.redirect}` : it.serving ? h('span', { title: it.instances.join(', ') }, number(it.serving)) : badge('none', 'bad'),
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
