// A list as an application: what it runs, where it is reached, its data, its revisions and its text.
import { accessOf, applyList, button, deleteList, rollBack } from './actions.js';
import { scoped } from './api.js';
import { h } from './dom.js';
import { Draft } from './draft.js';
import { editor, showPlan } from './editor.js';
import { routeCard } from './ingress.js';
import { badge, card, dated, link, listed, loaded, notice, placementNotice, prose, save, sentence, table } from './parts.js';
import { diff, settingText } from './plan.js';
import { isTroubled, serviceTable, servicesOf } from './services.js';
import { isUsedBy, volumeTable } from './volumes.js';

export function listsPage(visit) {
  const overview = visit.watch('overview', {}, 5000).data;
  const services = Map.groupBy(overview ? servicesOf(overview) : [], it => it.list);
  return card('Applied lists', null, loaded(visit.watch('lists', {}, 5000), lists => table(lists, {
    List: it => link('lists', it.name),
    State: it => stateOf(services.get(it.name)),
    Revision: it => it.revision,
    'Signed by': it => it.signer,
    Runs: it => [it.instances.join(', '), notice(sentence(it.problem), 'bad')],
  }, "No list is applied. See 'crux apply --help'.")));
}

function stateOf(services) {
  const troubled = services?.filter(isTroubled).map(it => it.name);
  return !services ? '–' : troubled.length ? [badge('in trouble', 'bad'), h('small.reason', listed(troubled))] : badge('no trouble', 'good');
}

export function listPage(visit, { name, status }) {
  const access = accessOf(visit);
  const source = visit.watch('lists', { list: name }, 5000);
  // A draft belongs to one flock. It is shown also while the list can't be read.
  if (!status) return loaded({});
  const draft = visit.state.draft ??= new Draft(visit, status.flockId, name);
  const list = draft.applied = source.data?.[0];
  return loaded({ ...source, data: source.data ?? (source.error && draft.isEdited ? [] : undefined) }, () => h('div.stack',
    !list && source.data && !draft.isEdited && notice(`No list '${name}' is applied. You can write it here.`),
    notice(sentence(list?.problem), 'bad'),
    h('div.stack', list && application(visit, name, access)),
    list && historyCard(visit, list, access),
    source.data && draft.conflictWith(list),
    h('div.actions', { role: 'group', 'aria-label': 'Actions' },
      h('button.button.plan', { onclick: () => showPlan(draft) }, 'Plan'),
      button(visit, access, 'Apply', applyList(name, draft)),
      h('button.button', { onclick: () => save(`${scoped(name).name}.khan`, draft.text) }, 'Download'),
      list && button(visit, access, 'Delete', deleteList(name)),
      h('small', prose(access?.refusal ?? ''))),
    editor(name, draft)));
}

function application(visit, name, access) {
  const overview = visit.watch('overview');
  const services = overview.data ? servicesOf(overview.data).filter(it => it.list === name) : [];
  const volumes = visit.watch('volumes', {}, 10000).data?.volumes.filter(it => it.list === name || services.some(service => isUsedBy(it, service.name))) ?? [];
  return [
    placementNotice(overview.data),
    card('Services', null, loaded(overview, ({ state }) => serviceTable(visit, services, state.unavailable ? 'They are not known now.' : 'It runs no service.', { withList: false }))),
    routeCard(visit, new Set(services.map(it => it.name))),
    volumes.length > 0 && card('Volumes', null, volumeTable(visit, access, volumes)),
  ];
}

function historyCard(visit, list, access) {
  const { horde, name } = scoped(list.name);
  const source = visit.watch(`/lists/${encodeURIComponent(name)}/history`, { horde }, 15000, JSON.stringify([list.revision, list.instances]));
  return card('History', null, loaded(source, ({ revisions }) => table(revisions.toReversed(), {
    Revision: it => h('span.inline', h('b', it.number), it.current && badge('current', 'good'), it.failed && badge('failed')),
    When: it => it.at ? dated(it.at) : '–',
    By: it => it.signer,
    Cause: it => it.rollbackTo ? `rollback to ${it.rollbackTo}` : it.cause,
    Changes: changesOf,
    Action: it => it.current || it.cause === 'scale' ? '–' : button(visit, access, 'Rollback', rollBack(list.name, it.number)),
  }, 'No revision is kept.')));
}

function changesOf({ changes, settings, images }) {
  const summary = [...changes.map(it => `${it.service} ${it.change}`), ...settings.map(it => `${it.key} ${it.change}`)];
  return h('details', h('summary', listed(summary) || 'None on record'),
    changes.map(it => [h('h3', it.service), diff(it.before, it.after)]),
    h('ul.names', settings.map(it => h('li', settingText(it))), images.map(it => h('li', `${it.services.join(', ')}: ${it.image}, ${it.id.replace(/^sha256:/, '').slice(0, 12)}`))));
}
