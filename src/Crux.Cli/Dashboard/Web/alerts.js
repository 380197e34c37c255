// What is wrong now, what was sent, and to whom. A receiver is added with 'crux alert add', so that no URL passes through a browser.
import { accessOf, button } from './actions.js';
import { call } from './api.js';
import { h } from './dom.js';
import { ago, badge, card, count, empty, link, loaded, prose, table } from './parts.js';

const periodMs = 5000;

const problemCell = it => [prose(it.text), it.advice && h('small.reason', prose(it.advice))];
const severity = it => badge(it.kind, it.critical ? 'bad' : 'warn');

export function alertsPage(visit, { horde }) {
  const wrong = card('Wrong now', null, loaded(visit.watch('/check', {}, periodMs), ({ problems, furtherProblems }) => [
    table(problems, { Kind: severity, Service: it => link('services', it.service), Problem: problemCell }, 'Nothing is wrong.'),
    furtherProblems > 0 && empty(`The table leaves out ${count(furtherProblems, 'problem')}.`),
  ]));
  // Receivers belong to the whole flock.
  if (horde) return wrong;
  const [access, listing] = [accessOf(visit), visit.watch('/alerts', {}, periodMs)];
  return [
    wrong,
    card('Receivers', null, loaded(listing, ({ receivers }) => receiverTable(visit, access, receivers))),
    listing.data?.receivers.length > 0 && card('Alerts of the last day', null, alertTable(listing.data)),
  ];
}

const alertTable = ({ alerts, furtherAlerts }) => [
  table(alerts, {
    Began: it => ago(Date.parse(it.since)),
    Ended: it => it.ended ? ago(Date.parse(it.ended)) : badge('open', it.problem.critical ? 'bad' : 'warn'),
    Kind: it => it.problem.kind,
    Problem: it => prose(it.problem.text),
  }, 'There was none.'),
  furtherAlerts > 0 && empty(`The table leaves out ${count(furtherAlerts, 'alert')}.`),
];

const receiverTable = (visit, access, receivers) => table(receivers, {
  Name: it => it.name,
  Type: it => it.type,
  Gets: it => [it.horde && `horde ${it.horde}`, it.lists.length && `list ${it.lists.join(', ')}`, it.kinds.length && `kind ${it.kinds.join(', ')}`]
    .filter(Boolean).join('; ') || 'all',
  'Last delivered': it => it.lastDelivered ? ago(Date.parse(it.lastDelivered)) : '–',
  State: it => it.mutedUntil ? badge(`muted until ${new Date(it.mutedUntil).toLocaleString()}`, 'warn')
    : it.failure ? [badge('failing', 'bad'), h('small.reason', it.failure)] : it.lastDelivered ? badge('ok') : badge('untested', 'quiet'),
  Actions: it => h('span.inline',
    button(visit, access, 'Test', test(it)),
    it.mutedUntil ? button(visit, access, 'Unmute', unmute(it)) : button(visit, access, 'Mute', mute(it)),
    button(visit, access, 'Remove', remove(it))),
}, "Nobody gets alerts. Run 'crux alert add NAME URL'.");

const simple = (verb, name, effect) => ({ title: `${verb} ${name}`, verb, plan: async () => ({}), show: () => h('p', prose(effect)) });

const test = ({ name }) => ({
  ...simple('Test', name, `The leader sends ${name} one message now.`),
  run: () => call('POST', '/alerts/*/test', name),
  done: () => `${name} has taken the test.`,
});

const mute = ({ name }) => ({
  ...simple('Mute', name, `${name} gets nothing for that time. What is still wrong afterwards is sent then.`),
  values: { for: '2h' },
  fields: (values, set) => h('label.field', 'For', h('input', { value: values.for, oninput: event => set({ for: event.target.value }) })),
  run: values => call('POST', '/alerts/*/mute', name, { for: values.for }),
  done: answer => answer.mutedUntil ? `${name} is muted until ${new Date(answer.mutedUntil).toLocaleString()}.` : `${name} is not muted.`,
});

const unmute = ({ name }) => ({
  ...simple('Unmute', name, `${name} gets alerts again, beginning with those that are open.`),
  run: () => call('POST', '/alerts/*/mute', name, { for: '0s' }),
  done: () => `${name} is not muted.`,
});

const remove = ({ name }) => ({
  ...simple('Remove', name, `${name} gets no further message, and its URL is deleted.`),
  isHarmful: true,
  run: () => call('DELETE', '/alerts/*', name),
  done: () => `Removed ${name}.`,
});
