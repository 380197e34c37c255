// The one way in which the dashboard changes something: it shows the plan, asks, and then sends what was shown.
import { connection } from './connection.js';
import { h, patch } from './dom.js';
import { notice, notices, prose } from './parts.js';

const typingMs = 250;

/** The options that override a refusal, by their keys in the API. */
const overrides = {
  allowStop: { flag: '--allow-stop', label: 'Stop instances without a replacement' },
  switchVolumes: { flag: '--switch-volumes', label: 'Start on other data' },
  removeOrphans: { flag: '--remove-orphans', label: 'Stop the services that the list no longer has' },
  pull: { flag: '--pull', label: 'Take the newer image' },
  olderImage: { flag: '--older-image', label: 'Start the older image on storage that the newer one has had' },
  oldSecrets: { flag: '--old-secrets', label: 'Bring back the secrets that were replaced' },
  reopen: { flag: '--reopen', label: 'Open what was guarded or closed since' },
  overwrite: { label: 'Undo that change' },
};

export const isAsking = () => document.querySelector('dialog').open;
export const redrawDialog = () => isAsking() && document.querySelector('dialog').shownFor.draw();

/**
 * Opens the dialog for an action:
 *   title, verb, isHarmful; values: what its fields start with
 *   fields(values, set): inputs; a change plans again
 *   plan(values): what would happen; show(plan, values): draws that; obstacle(plan): why it can't be done, if so
 *   basis(plan): what the operator agrees to. It is planned again before it is sent, and refused if this differs.
 *     An action without one sends its plan's id, which the node checks.
 *   run(values, plan): does it; done(answer, values, plan): the sentence afterwards
 */
export function ask(visit, access, action) {
  const dialog = document.querySelector('dialog');
  const state = { values: { ...action.values }, guards: new Map(), draw };
  let timer;

  async function makePlan() {
    const plan = state.plan = {};
    draw();
    Object.assign(plan, await action.plan(state.values).then(data => ({ data }), error => ({ error })));
    if (plan !== state.plan) return;
    if (plan.data?.needsAllowStop) state.guards.set('allowStop', true);
    if (plan.data?.conflict) state.guards.set('overwrite', true);
    for (const { flag } of plan.data?.objections ?? []) if (flag) noteGuards({ message: flag });
    noteGuards(plan.error);
    draw();
  }

  // The commands name the option that would let them go on. It is offered, and never chosen for the operator.
  function noteGuards(error) {
    for (const [name, { flag }] of Object.entries(overrides)) if (flag && error?.message.includes(flag)) state.guards.set(name, true);
    const doubt = error?.message.match(/--believe (\w+)/)?.[1];
    if (doubt) state.guards.set('believe', doubt);
  }

  function set(changes) {
    Object.assign(state.values, changes);
    state.plan = {};
    state.error = null;
    // The next plan offers again what it needs, so that a tick never outlasts its reason.
    for (const name of Object.keys(changes).length ? Object.keys(overrides) : []) {
      state.guards.delete(name);
      delete state.values[name];
    }
    clearTimeout(timer);
    timer = setTimeout(makePlan, typingMs);
    draw();
  }

  const isReady = () => state.plan?.data && !state.isSending && !state.answer && !connection.error && !action.obstacle?.(state.plan.data)
    && Object.keys(overrides).every(name => !state.guards.has(name) || state.values[name]);

  async function send() {
    const { values, plan: { data } } = state;
    const basisOf = plan => JSON.stringify(action.basis(plan));
    if (action.basis && basisOf(await action.plan(values)) !== basisOf(data)) {
      throw new Error('The flock has changed since this plan, so nothing was done. This is the new plan.');
    }
    return action.run(values, data);
  }

  async function submit(event) {
    event.preventDefault();
    if (!isReady()) return;
    Object.assign(state, { isSending: true, error: null });
    draw();
    Object.assign(state, await send().then(answer => ({ answer }), error => ({ error })), { isSending: false });
    visit.refresh();
    if (state.answer) return draw();
    // The flock may have changed, so the next attempt is confirmed on a new plan.
    state.guards.delete('overwrite');
    delete state.values.overwrite;
    noteGuards(state.error);
    await makePlan();
  }

  function guard([name, value]) {
    const onchange = ({ target: { checked } }) => {
      state.values[name] = checked ? value : undefined;
      if (name === 'believe') set({}); else draw();
    };
    return h('label.check', h('input', { type: 'checkbox', name, checked: state.values[name] === value, onchange }),
      overrides[name]?.label ?? 'I have checked this, and the node is right');
  }

  function question() {
    const { data, error } = state.plan ?? {};
    return [
      action.fields?.(state.values, set),
      h('div.stack', { role: 'alert' }, connection.error && notice(`Not connected.${state.isSending ? ' The change may or may not have been made.' : ''}`, 'bad'),
        state.error && problem(state.error), error && error.message !== state.error?.message && problem(error)),
      h('div.stack', { role: 'status' }, data ? [action.show(data, state.values), notice(action.obstacle?.(data), 'bad')] : !error && h('p.faint', 'Planning…')),
      h('div.stack', [...state.guards].map(guard)),
    ];
  }

  // Closing would hide how a change that is on its way ends. Without a connection it may never end.
  const mustStay = () => state.isSending && !connection.error;

  function draw() {
    if (dialog.shownFor !== state) return;
    const hadAnswer = state.hasShownAnswer;
    state.hasShownAnswer = !!state.answer;
    const close = h('button.button', { type: 'button', onclick: () => mustStay() || dialog.close() }, state.answer || access.refusal ? 'Close' : 'Cancel');
    patch(dialog, [h('form', { onsubmit: submit },
      h('h2', { id: 'dialog-title' }, action.title),
      h('div.body.stack', { key: state.answer ? 'done' : 'asking' }, access.refusal ? notice(access.refusal) : !state.answer ? question()
        : h('div.stack', { role: 'status' }, notice(action.done(state.answer, state.values, state.plan.data), 'good'), notices(state.answer.warnings))),
      h('footer',
        h('small', !state.answer && !access.refusal && signature(access)),
        close,
        !state.answer && !access.refusal && h('button.button', { class: action.isHarmful ? 'harmful' : 'primary', 'aria-disabled': String(!isReady()) },
          state.isSending ? 'Working…' : action.verb)))]);
    if (state.answer && !hadAnswer) dialog.querySelector('footer button').focus();
  }

  dialog.shownFor = state;
  dialog.replaceChildren();
  dialog.oncancel = event => { if (mustStay()) event.preventDefault(); };
  if (access.refusal) draw(); else makePlan();
  dialog.showModal();
  (dialog.querySelector('input') ?? dialog.querySelector('footer button')).focus();
}

const signature = access => prose(`Signed as ${access.operator}, and listed in 'crux audit'.`);

/** An error, with the places in a list that it is about. */
export function problem({ message, answer }) {
  const places = answer?.errors?.map(it => `${it.file}:${it.line}:${it.column}: ${it.message} ${it.suggestion}`) ?? [];
  return places.length ? h('pre.notice.bad', [...places, message].join('\n\n')) : notice(message, 'bad');
}
