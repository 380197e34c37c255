// What each button of the dashboard will do, and the request that does it. See ask() for the keys.
import { call, get, scoped } from './api.js';
import { ask } from './dialog.js';
import { h } from './dom.js';
import { count, notice, notices, number, prose, sentence, size } from './parts.js';
import { isDenied, planView } from './plan.js';

const maxNamed = 12, maxStaying = 50, accessPeriodMs = 15000;

const text = words => h('p', prose(words));
const names = all => h('ul.names', all.slice(0, maxNamed).map(name => h('li', name)), all.length > maxNamed && h('li', `and ${number(all.length - maxNamed)} more`));
const instanceNames = ({ state, instances }) => names(Object.assign(state.instances.map(it => `${it.name}.${it.status.index} on ${it.node}`), { length: instances }));

/** Who may act, and why not. Null until the node has said. */
export function accessOf(visit, { horde, needsFlock } = {}) {
  const { data, error } = visit.watch('access', {}, accessPeriodMs);
  if (!data) return error && { refusal: error.message };
  if (needsFlock && horde) return { ...data, refusal: `This concerns the whole flock, and this page shows the horde ${horde}.` };
  return data;
}

/** A button that is off stays in the order of the Tab key, and says why it is off. */
export const button = (visit, access, label, action) => h('button.button', {
  class: action.isHarmful ? 'warning' : '', title: access?.refusal || undefined, 'aria-haspopup': 'dialog', 'aria-disabled': String(!access || !!access.refusal),
  onclick: () => access && ask(visit, access, action),
}, label);

export const actionBar = (access, ...buttons) => h('div.actions', { role: 'group', 'aria-label': 'Actions' }, buttons, h('small', prose(access?.refusal ?? '')));

export function terminalLink(access, instance) {
  const { horde, name } = scoped(`${instance.name}.${instance.status.index}`);
  const href = `terminal.html#${new URLSearchParams({ horde, name, node: instance.node, id: instance.status.id, version: instance.status.instance })}`;
  return access && !access.refusal && instance.status.pid ? h('a', { href, target: '_blank', 'aria-label': `Terminal in ${name}` }, 'Terminal')
    : h('span.faint', { title: access?.refusal || 'It has no process.' }, 'Terminal');
}

const delaysRestart = ([overview]) => !!overview.state.services[0]?.rollout?.delaysRestart;

export const restart = name => ({
  title: `Restart ${name}`, verb: 'Restart',
  plan: () => Promise.all([get('overview', { service: name }), get('volumes', { service: name })]),
  basis: plan => [delaysRestart(plan), plan[0].state.services[0]?.instance, plan[0].state.services[0]?.wanted],
  show(plan) {
    const [overview, { volumes }] = plan;
    if (delaysRestart(plan)) {
      const { waitsFor } = overview.state.services[0].rollout;
      return notice(`The restart would wait: the old instances of ${name} keep running until its update replaces them, or is reverted.${waitsFor && ` Now: ${waitsFor}.`}`);
    }
    return [
      text(`Replaces ${count(overview.instances, 'instance')}, a quarter at a time:`), instanceNames(overview),
      volumes.length > 0 && notice('An instance with a volume stops before its replacement starts, so it is interrupted.'),
    ];
  },
  run: () => call('POST', '/services/*/restart', name),
  done: (answer, values, plan) => delaysRestart(plan) ? `The restart of ${name} waits for its update.` : `Restarting ${name}.`,
});

const scaling = ({ name, list }) => ({
  plan: async ({ count, believe }) => {
    if (!/^\d+$/.test(count)) throw new Error('Write a whole number of instances.');
    return call('POST', '/services/*/scale', name, { count, believe, dryRun: true });
  },
  show: plan => [planView(plan), notice(`The applied list ${list} will differ from its file. Change the file too, or applying it sets the count back.`)],
  obstacle: isDenied,
  run: (values, plan) => call('POST', '/services/*/scale', name, { ...values, ifPlan: plan.planId }),
});

export const scale = service => ({
  ...scaling(service), title: `Scale ${service.name}`, verb: 'Scale', values: { count: String(service.wanted) },
  fields: (values, set) => h('label.field', 'Instances',
    h('input', { type: 'number', min: 0, value: values.count, onfocus: event => event.target.select(), oninput: event => set({ count: event.target.value }) })),
  done: (answer, values) => `${service.name} is set to ${count(+values.count, 'instance')}.`,
});

export const stop = service => ({
  ...scaling(service), title: `Stop ${service.name}`, verb: 'Stop', isHarmful: true, values: { count: '0' },
  fields: () => text('Sets its count to 0. Its volumes stay, and Scale starts it again.'),
  done: () => `Stopping ${service.name}.`,
});

export const runJob = name => ({
  title: `Run ${name}`, verb: 'Run',
  plan: () => get('overview', { service: name }),
  basis: ({ state: { services: [job] } }) => [job.statement, job.instance, job.job.record?.runs[0]?.number],
  show: ({ state: { services: [job] } }) => [
    text(job.job.record?.runs[0] && !job.job.record.runs[0].endedUnixMs ? 'Runs this job again after its present run:' : 'Runs this job now:'), h('pre.quoted', job.statement)],
  run: () => call('POST', '/jobs/*/run', name),
  done: () => `Starting a run of ${name}.`,
});

export const snapshot = (owner, volumes) => ({
  title: `Take a snapshot of ${owner}`, verb: 'Take the snapshot',
  plan: () => call('POST', '/commands/backup/status', owner),
  basis: status => status.repository,
  show: status => [
    text(`Copies these volumes to ${status.repository || 'the backup target'}. The instance is frozen for the last pass.`),
    names(volumes.map(it => `${it.id} on ${it.node}${it.bytes === null ? '' : `, ${size(it.bytes)}`}`)),
  ],
  obstacle: status => status.repository === null && "The flock has no backup target. Set one with 'crux backup target set'.",
  run: () => call('POST', '/volumes/*/snapshots', owner),
  done: ({ snapshots: [it] }) => `Snapshot ${it.id.slice(0, 8)} has ${size(it.bytes)}. The instance was frozen for ${number(it.frozenMs)} ms.`,
});

export const stayingList = staying => h('ul.names', staying.slice(0, maxStaying).map(it => h('li', h('b', `${it.name}.${it.index}`), `: ${it.reason}`)),
  staying.length > maxStaying && h('li', `and ${number(staying.length - maxStaying)} more`));

export const isStuck = plan => plan.staying.some(it => it.cause !== 'job');

export const drain = node => ({
  title: `Drain ${node}`, verb: 'Drain', isHarmful: true, values: { moveVolumes: false },
  async plan({ moveVolumes }) {
    const [plan, ingress] = await Promise.all([get('/commands/whatif/drain', { node, moveVolumes }), get('ingress')]);
    return { ...plan, addresses: ingress.overview.addresses.filter(it => it.holders.includes(node)) };
  },
  basis: ({ services, staying, takeovers }) => [services.map(it => [it.name, it.totals]), staying, takeovers],
  show: plan => [
    text(`Places nothing new on ${node}.`),
    planView({ services: plan.services }),
    notices(plan.takeovers.map(it => `${it.volumes.join(', ')} will switch over to the copy on ${it.to}, with one short stop.`)),
    notices(plan.addresses.map(it => it.standbys.length ? `The address ${it.address} moves to another ingress node.` : `No other ingress node can take the address ${it.address}.`)),
    plan.services.some(it => it.steps.some(step => step.action === 'move' && !step.to)) && notice('An instance whose volume moves is stopped for the last pass of the copy.'),
    plan.staying.length > 0 && h('div.notice.warn', h('p', isStuck(plan) ? "These keep running, so the drain can't finish:" : 'The drain waits for these:'), stayingList(plan.staying)),
  ],
  fields: (values, set) => h('label.check',
    h('input', { type: 'checkbox', checked: values.moveVolumes, onchange: event => set({ moveVolumes: event.target.checked }) }), 'Also move its volumes'),
  run: ({ moveVolumes }) => call('POST', '/nodes/*/drain', node, { moveVolumes }),
  done: () => `${node} is draining.`,
});

export const undrain = node => ({
  title: `Undrain ${node}`, verb: 'Undrain',
  plan: async () => ({}),
  show: () => text(`Lets ${node} take instances again. Those that have moved stay where they are, until 'crux rebalance'.`),
  run: () => call('POST', '/nodes/*/undrain', node),
  done: () => `${node} takes instances again.`,
});

export const release = () => ({
  title: 'Release the hold', verb: 'Release', isHarmful: true,
  plan: () => get('/hold'),
  basis: hold => [hold.held, hold.since, hold.release],
  show: hold => hold.held && [
    text(hold.reason),
    hold.absent.length > 0 && text(`Absent: ${hold.absent.slice(0, maxNamed).map(it => it.name).join(', ')}${hold.absent.length > maxNamed ? ' and more' : ''}.`),
    planView({ services: hold.release }),
    hold.release.some(it => it.totals.run) && notice("A job would run. If it has already succeeded, use 'crux hold release --done JOB'."),
  ],
  obstacle: hold => !hold.held && 'The scheduler is not on hold.',
  run: () => call('POST', '/hold/release', ''),
  done: () => 'Released the hold.',
});

/** `draft` is a Draft of that list. */
export const applyList = (name, draft) => ({
  title: `Apply the list ${name}`, verb: 'Apply',
  async plan() {
    const source = draft.text;
    const plan = await draft.plan();
    // After the plan, whose id then covers each later change.
    const [now] = await get('lists', { list: name });
    return { ...plan, source, conflict: draft.conflictWith(now) };
  },
  show: plan => [
    plan.conflict,
    planView(plan),
    notice('The applied list will differ from its file. Download it to keep your changes.', 'busy'),
  ],
  obstacle: isDenied,
  async run({ overwrite, ...values }, { source, planId }) {
    const answer = await call('PUT', '/lists/*', name, { ...values, source, ifPlan: planId });
    draft.discard();
    return answer;
  },
  done: answer => answer.changed ? `Applied the list ${name}.` : `The list ${name} is unchanged.`,
});

export const rollBack = (name, to) => ({
  title: `Roll ${name} back to revision ${to}`, verb: 'Roll back', isHarmful: true, values: { keepSecrets: false },
  async plan({ keepSecrets, believe }) {
    // Before the plan, so that a change between the two is refused.
    const [list] = await get('lists', { list: name });
    return { ...await call('POST', '/lists/*/rollback', name, { to, keepSecrets, believe, dryRun: true }), ifRevision: list?.revision };
  },
  show: planView,
  fields: (values, set) => h('label.check',
    h('input', { type: 'checkbox', checked: values.keepSecrets, onchange: event => set({ keepSecrets: event.target.checked }) }), 'Keep the present secrets'),
  basis: ({ services, settings }) => [services.map(it => [it.name, it.before, it.after]), settings],
  obstacle: isDenied,
  run: (values, { ifRevision }) => call('POST', '/lists/*/rollback', name, { ...values, to, ifRevision }),
  done: answer => answer.changed ? `Rolling ${name} back to revision ${to}.` : `${name} is as in revision ${to} already.`,
});

export const deleteList = name => ({
  title: `Delete the list ${name}`, verb: 'Delete', isHarmful: true,
  plan: async () => (await call('GET', '/lists/*', name)).lists[0],
  show: list => [text('Stops every instance of these services. Their volumes and what was published stay.'), names(list.instances)],
  run: ({ allowStop }, list) => call('DELETE', '/lists/*', name, { allowStop, ifRevision: list.revision }),
  done: () => `Deleted the list ${name}.`,
});

const steering = {
  Pause: () => 'Starts no further wave. A failure still reverts or halts the rollout.',
  Resume: () => 'Goes on with the next wave.',
  Promote: () => 'Ends the trial of this wave now, and starts the next.',
  Revert: ({ from, to, number }) => from === to ? `Puts back what ran before rollout ${number}.` : `Replaces the instances of ${to} with ${from}.`,
};

// The id of a state is "ROLLOUT.WAVE.PHASE". The node checks it too.
function changeSince(shown, now, verb) {
  if (now?.summary.number !== shown.summary.number) return 'Another rollout has begun since. Close this, and look at it first.';
  return verb === 'Promote' && now.stateId !== shown.stateId && 'This is no longer the wave that you looked at. Close this, and look at the rollout again.';
}

export const steer = ({ name, rollout }, verb) => ({
  title: `${verb} the rollout of ${name}`, verb, isHarmful: verb === 'Revert',
  plan: async () => ({ now: (await get('overview', { service: name })).state.services[0]?.rollout }),
  show: ({ now }) => !changeSince(rollout, now, verb) && [text(steering[verb](rollout.summary)), now.waitsFor && text(sentence(`Now: ${now.waitsFor}`))],
  obstacle: ({ now }) => changeSince(rollout, now, verb),
  run: ({ olderImage, oldSecrets }) => call('POST', `/rollouts/*/${verb.toLowerCase()}`, name, { olderImage, oldSecrets, ifState: rollout.stateId || undefined }),
  done: () => `Asked to ${verb.toLowerCase()} the rollout of ${name}.`,
});
