import { post } from './api.js';
import { h } from './dom.js';
import { badge, card, count, empty, link, loaded, notice, notices, number, sentence, table } from './parts.js';

const actionTones = { start: 'good', replace: 'busy', move: 'warn', stop: 'bad' };

export const listsPage = visit => card('Applied lists', null, loaded(visit.watch('lists', {}, 5000), lists => table(lists, {
  List: it => link('lists', it.name),
  Revision: it => it.revision,
  'Signed by': it => it.signer,
  Runs: it => [it.instances.join(', '), notice(sentence(it.problem), 'bad')],
}, "No list is applied. See 'crux apply --help'.")));

export function listPage(visit, { name }) {
  return loaded(visit.watch('lists', { list: name }, 5000), ([list]) => {
    const { draft = list?.source ?? '', plan } = visit.state;
    const preview = async () => {
      const pending = {};
      visit.set({ plan: pending });
      Object.assign(pending, await post('plan', { list: name }, visit.state.draft ?? draft).then(data => ({ data }), error => ({ error })));
      visit.redraw();
    };
    return h('div.columns.even',
      card([`${name}.khan`, h('span.faint', !list ? 'not applied' : draft === list.source ? `revision ${list.revision}` : 'edited')],
        [h('button.button', { onclick: () => save(`${name}.khan`, draft) }, 'Download'), h('button.button.plan', { onclick: preview }, 'Plan')],
        h('textarea', {
          value: draft, spellcheck: 'false', wrap: 'off', 'aria-label': 'Text of the list',
          oninput: event => visit.set({ draft: event.target.value, plan: null }),
          onkeydown: event => {
            if (event.key === 'Enter' && (event.ctrlKey || event.metaKey)) preview();
          },
        })),
      card('What would change', null, h('div', { role: 'status' },
        !plan ? empty('Edit the list, then choose Plan or press Ctrl+Enter. Planning changes nothing.')
          : plan.error ? h('pre.notice.bad', plan.error.message)
            : loaded(plan, ({ services, admission }) => [
              admission?.violations.map(it => notice(`The horde ${it.denied ? 'denies this' : 'warns'}: ${it.text}.`, it.denied ? 'bad' : 'warn')),
              services.map(change),
              empty(services.length ? `To carry this out, download the list and run 'crux apply ${name}.khan'.` : 'Nothing would change.')]))));
  });
}

function change({ name, before, after, totals, steps, wanted, unplaced, rules }) {
  const more = Object.values(totals).reduce((sum, it) => sum + it, 0) - steps.length;
  const removing = rules.filter(it => it.removed).map(it => `${it.rule} (${count(it.removed, 'node')})`).join('; ');
  return h('div.change',
    h('h3.inline', name, Object.entries(totals).map(([action, total]) => badge(`${number(total)} to ${action}`, actionTones[action]))),
    h('pre.diff',
      before.filter(line => !after.includes(line)).map(line => h('del.bad', `- ${line}`)),
      after.filter(line => !before.includes(line)).map(line => h('ins.good', `+ ${line}`))),
    notices([unplaced > 0 && `No node can take ${unplaced} of ${count(wanted, 'instance')}: ${removing}.`]),
    h('ul', steps.map(it => h('li', `${it.action} ${name}.${it.index} ${it.action === 'move' ? `from ${it.from} to ${it.to}` : `on ${it.to || it.from}`}`)),
      more > 0 && h('li', `and ${number(more)} more`)));
}

function save(download, text) {
  const href = URL.createObjectURL(new Blob([text]));
  Object.assign(document.createElement('a'), { download, href }).click();
  URL.revokeObjectURL(href);
}
