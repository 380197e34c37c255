// What each button of the dashboard will do, and the request that does it. See ask() for the keys.
import { call, get, scoped } from './api.js';
import { ask } from './dialog.js';
import { h } from './dom.js';
import { count, notice, notices, number, prose, size } from './parts.js';
import { isDenied, planView } from './plan.js';

const maxNamed = 12, accessPeriodMs = 15000;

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
  const href = `terminal.html#${new URLSearchParams({ horde, name, node: instance.node })}`;
  return access && !access.refusal && instance.status.pid ? h('a', { href, target: '_blank', 'aria-label': `Terminal in ${name}` }, 'Terminal')
    : h('span.faint', { title: access?.refusal || 'It has no process.' }, 'Terminal');
}

export const restart = name => ({
  title: `Restart ${name}`, verb: 'Restart',
  plan: () => Promise.all([get('overview', { service: name }), get('volumes')]),
  show: ([overview, { volumes }]) => [
    text(`Replaces ${count(overview.instances, 'instance')}, a quarter at a time:`), instanceNames(overview),
    volumes.some(it => it.id.startsWith(`${name}.`)) && notice('An instance with a volume stops before its replacement starts, so it is interrupted.'),
  ],
  run: () => call('POST', '/services/*/restart', name),
  done: () => `Restarting ${name}.`,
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
  show: ({ state: { services: [job] } }) => [
    text(job.job.record?.runs[0] && !job.job.record.runs[0].endedUnixMs ? 'Runs this job again after its present run:' : 'Runs this job now:'), h('pre.quoted', job.statement)],
  run: () => call('POST', '/jobs/*/run', name),
  done: () => `Starting a run of ${name}.`,
});

export const snapshot = (owner, volumes) => ({
  title: `Take a snapshot of ${owner}`, verb: 'Take the snapshot',
  plan: () => call('POST', '/commands/backup/status', owner),
  show: status => [
    text(`Copies these volumes to ${status.repository || 'the backup target'}. The instance is frozen for the last pass.`),
    names(volumes.map(it => `${it.id} on ${it.node}${it.bytes === null ? '' : `, ${size(it.bytes)}`}`)),
  ],
  obstacle: status => status.repository === null && "The flock has no backup target. Set one with 'crux backup target set'.",
  run: () => call('POST', '/volumes/*/snapshots', owner),
  done: ({ snapshots: [it] }) => `Snapshot ${it.id.slice(0, 8)} has ${size(it.bytes)}. The instance was frozen for ${number(it.frozenMs)} ms.`,
});

export const drain = node => ({
  title: `Drain ${node}`, verb: 'Drain', isHarmful: true, values: { moveVolumes: false },
  async plan() {
    const [overview, { volumes }, loss] = await Promise.all([
      get('overview', { node }), get('volumes'), call('POST', '/commands/whatif/drain', '', { node })]);
    const switching = loss.takeovers.flatMap(it => it.volumes);
    const used = volumes.filter(it => it.node === node && !switching.includes(it.id) && ['in-use', 'moving'].includes(it.state));
    // An instance with a volume of one copy stays, unless the operator lets the drain move that.
    const services = loss.services.filter(it => !used.some(({ id }) => id.startsWith(`${it.name}.`))).map(it => ({ ...it, before: [], after: [] }));
    return { overview, services, volumes: used, takeovers: loss.takeovers };
  },
  show: ({ overview, services, volumes, takeovers }, values) => [
    text(`Places nothing new on ${node}, which has ${count(overview.instances, 'instance')}. Those without a volume leave it:`),
    planView({ services: services.filter(it => it.steps.length) }),
    notices(services.filter(it => it.unplaced).map(it => `No other node can take ${count(it.unplaced, 'instance')} of ${it.name}, so the drain can't finish yet.`)),
    notices(takeovers.map(it => `${it.volumes.join(', ')} will switch over to the copy on ${it.to}, with one short stop.`)),
    volumes.length > 0 && notice(`These volumes ${values.moveVolumes ? 'move, and each instance stops for its last pass' : 'stay, and so do their instances, unless they run on each node of a set'}: ${volumes.map(it => it.id).join(', ')}.`),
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

const releaseOf = hold => JSON.stringify([hold.held, hold.since, hold.release]);

export const release = () => ({
  title: 'Release the hold', verb: 'Release', isHarmful: true,
  plan: () => get('/hold'),
  show: hold => hold.held && [
    text(hold.reason),
    hold.absent.length > 0 && text(`Absent: ${hold.absent.slice(0, maxNamed).map(it => it.name).join(', ')}${hold.absent.length > maxNamed ? ' and more' : ''}.`),
    planView({ services: hold.release }),
    hold.release.some(it => it.totals.run) && notice("A job would run. If it has already succeeded, use 'crux hold release --done JOB'."),
  ],
  obstacle: hold => !hold.held && 'Proctor is not on hold.',
  async run(values, shown) {
    if (releaseOf(await get('/hold')) !== releaseOf(shown)) throw new Error('What a release would do has changed, so nothing was released. This is the new plan.');
    return call('POST', '/hold/release', '');
  },
  done: () => 'Released the hold.',
});

/** `base` is the revision from which the text was edited. */
export const applyList = (name, source, base, applied) => ({
  title: `Apply the list ${name}`, verb: 'Apply',
  async plan() {
    const [plan, [now]] = await Promise.all([call('POST', '/lists/*/plan', name, { source }), get('lists', { list: name })]);
    return { ...plan, overwritten: now && now.revision !== base && now };
  },
  show: plan => [
    plan.overwritten && notice(`${plan.overwritten.signer} has applied this list since you began to edit it. Applying your text undoes that.`, 'bad'),
    planView(plan),
    notice('The applied list will differ from its file. Download it to keep your changes.', 'busy'),
  ],
  obstacle: isDenied,
  async run(values, plan) {
    const answer = await call('PUT', '/lists/*', name, { ...values, source, ifPlan: plan.planId });
    applied();
    return answer;
  },
  done: answer => answer.changed ? `Applied the list ${name}.` : `The list ${name} is unchanged.`,
});

export const deleteList = name => ({
  title: `Delete the list ${name}`, verb: 'Delete', isHarmful: true,
  plan: async () => (await call('GET', '/lists/*', name)).lists[0],
  show: list => [text('Stops every instance of these services. Their volumes and what was published stay.'), names(list.instances)],
  run: ({ allowStop }, list) => call('DELETE', '/lists/*', name, { allowStop, ifRevision: list.revision }),
  done: () => `Deleted the list ${name}.`,
});

const steering = {
  Pause: () => 'Starts no further wave. A failure still reverts the rollout.',
  Resume: () => 'Goes on with the next wave.',
  Promote: () => 'Ends the trial of this wave now, and starts the next.',
  Revert: ({ from, to, number }) => from === to ? `Puts back what ran before rollout ${number}.` : `Replaces the instances of ${to} with ${from}.`,
};

export const steer = ({ name, rollout: { summary } }, verb) => ({
  title: `${verb} the rollout of ${name}`, verb, isHarmful: verb === 'Revert',
  plan: async () => (await get('overview', { service: name })).state.services[0]?.rollout?.summary ?? {},
  show: () => text(steering[verb](summary)),
  obstacle: now => now.number !== summary.number && 'Another rollout has begun since. Close this, and look at it first.',
  async run() {
    const now = await this.plan();
    if (this.obstacle(now)) throw new Error('Nothing was changed.');
    return call('POST', `/rollouts/*/${verb.toLowerCase()}`, name);
  },
  done: () => `Asked to ${verb.toLowerCase()} the rollout of ${name}.`,
});
