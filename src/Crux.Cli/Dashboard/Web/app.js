import { alertsPage } from './alerts.js';
import { chosenHorde, signIn } from './api.js';
import { callsPage } from './calls.js';
import { checkConnection, connection, watchConnection } from './connection.js';
import { isAsking, redrawDialog } from './dialog.js';
import { h, patch } from './dom.js';
import { eventsPage } from './events.js';
import { filesPage } from './files.js';
import { flockPage } from './flock.js';
import { ingressPage } from './ingress.js';
import { listPage, listsPage } from './lists.js';
import { Visit } from './live.js';
import { nodePage } from './node.js';
import { badge, choice, clock, notice } from './parts.js';
import { rolloutsPage } from './rollouts.js';
import { servicePage, servicesPage } from './services.js';
import { volumePage, volumesPage } from './volumes.js';

const sections = [
  { path: 'flock', title: 'Flock', page: flockPage, detail: nodePage, icon: 'M2 2h5v5H2zM9 2h5v5H9zM2 9h5v5H2zM9 9h5v5H9z' },
  { path: 'services', title: 'Services', page: servicesPage, detail: servicePage, icon: 'M8 1.5l6 3v7l-6 3-6-3v-7zM2 4.5l6 3 6-3M8 7.5v7' },
  { path: 'rollouts', title: 'Rollouts', page: rolloutsPage, icon: 'M2 14v-4h4V6h4V2h4v12z' },
  { path: 'lists', title: 'Lists', page: listsPage, detail: listPage, icon: 'M2 4h1M6 4h8M2 8h1M6 8h8M2 12h1M6 12h8' },
  { path: 'files', title: 'Files', page: filesPage, icon: 'M3 2h6l4 4v8H3zM9 2v4h4' },
  { path: 'calls', title: 'Calls', page: callsPage, icon: 'M2 5h12l-3-3M14 11H2l3 3' },
  { path: 'events', title: 'Events', page: eventsPage, icon: 'M1 8h3l2-5 4 10 2-5h3' },
  { path: 'ingress', title: 'Ingress', page: ingressPage, icon: 'M9 2h5v12H9M1 8h9M7 5l3 3-3 3' },
  { path: 'volumes', title: 'Volumes', page: volumesPage, detail: volumePage, icon: 'M2 4c0-3 12-3 12 0v8c0 3-12 3-12 0zM2 4c0 3 12 3 12 0' },
  { path: 'alerts', title: 'Alerts', page: alertsPage, icon: 'M2 12h12l-2-3V6a4 4 0 0 0-8 0v3zM6.5 14.5h3' },
];

const shell = new Visit(redraw);
let visit, section, name, isDrawPending;

function redraw() {
  if (isDrawPending) return;
  isDrawPending = true;
  setTimeout(draw);
}

function draw() {
  isDrawPending = false;
  const { status, error } = connection;
  const hordes = shell.watch('hordes', {}, 30000).data;
  const theme = document.documentElement.dataset.theme = localStorage.getItem('theme') ?? 'Auto';
  document.title = `${name || section.title} · ${status?.flockId ?? 'Crux'}`;
  patch(document.getElementById('app'), [
    h('aside',
      h('div.brand', h('img', { src: 'icon.svg', alt: '' }), h('div', h('strong', 'Crux'), h('small', status?.flockId))),
      hordeSwitch(hordes),
      h('nav', { 'aria-label': 'Pages' }, sections.map((it, index) =>
        h('a', { href: `#/${it.path}`, 'aria-current': it === section && 'page', 'aria-keyshortcuts': index + 1 },
          h('svg', { viewBox: '0 0 16 16', 'aria-hidden': 'true' }, h('path', { d: it.icon })), it.title, h('kbd', { 'aria-hidden': 'true' }, index + 1)))),
      choice('Theme', ['Auto', 'Light', 'Dark'], theme, chosen => {
        localStorage.setItem('theme', chosen);
        redraw();
      })),
    h('main', { tabindex: -1 },
      h('header',
        h('h1', name ? [h('a', { href: `#/${section.path}` }, section.title), h('span.faint', ' / '), name] : section.title),
        error ? badge('Not connected', 'bad') : status && badge(`Live through ${status.node.name}`, 'good')),
      h('div.stack', { role: 'alert' }, banner(status, error)),
      h('div.stack', { key: visit, class: error ? 'stale' : '' },
        error?.status !== 401 && visit.draw(() => (name ? section.detail : section.page)(visit, { name, status, horde: hordes?.fixed || chosenHorde() })))),
  ]);
  redrawDialog();
}

function hordeSwitch(hordes) {
  const chosen = hordes?.fixed || chosenHorde();
  const names = [...new Set([...hordes?.fixed ? [] : ['', ...hordes?.names ?? []], chosen])];
  const onchange = event => {
    sessionStorage.setItem('horde', event.target.value);
    history.replaceState(null, '', `#/${section.path}`);
    navigate();
  };
  return names.some(Boolean) && h('select', { 'aria-label': 'Horde', onchange },
    names.map(it => h('option', { key: it, value: it, selected: it === chosen }, it ? `Horde ${it}` : 'Whole flock')));
}

function banner(status, error) {
  if (error) return notice(status && error.status !== 401 ? `${error.message} This page shows the answers of ${clock(connection.heardAt)}.` : error.message, 'bad');
  if (status?.steward === 'rebuilding') return notice('The leader is rebuilding the registry, so this page may be incomplete.');
  return status && status.steward !== 'ready' && notice(`The registry is away, so this page may be incomplete or out of date. See 'crux leader'.`, 'bad');
}

async function navigate() {
  await signIn();
  const [address, query] = location.hash.split('?');
  const [, path, detail = ''] = address.split('/');
  section = sections.find(it => it.path === path) ?? sections[0];
  name = section.detail ? new URLSearchParams(`name=${detail}`).get('name') : '';
  visit?.end();
  document.querySelector('dialog').close();
  const { filter, shown, grep, syntax } = Object.fromEntries(new URLSearchParams(query));
  visit = new Visit(redraw, { filter, shown, grep, syntax });
  shell.refresh();
  checkConnection();
  draw();
}

addEventListener('hashchange', async () => {
  await navigate();
  document.querySelector('main').focus();
  scrollTo(0, 0);
});

document.addEventListener('visibilitychange', () => {
  if (!visit) return;
  checkConnection();
  shell.refresh();
  visit.refresh();
  redraw();
});

addEventListener('keydown', event => {
  if (event.ctrlKey || event.metaKey || event.altKey || isAsking()) return;
  if (event.target.matches('input, textarea, select')) {
    if (event.key === 'Escape') event.target.blur();
  } else if (sections[event.key - 1]) {
    location.hash = `#/${sections[event.key - 1].path}`;
  } else if (event.key === '/') {
    event.preventDefault();
    document.querySelector('input[type=search]')?.focus();
  }
});

await navigate();
watchConnection(isBack => {
  if (isBack) visit.refresh();
  redraw();
});
