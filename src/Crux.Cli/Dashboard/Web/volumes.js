import { accessOf, button, snapshot } from './actions.js';
import { scoped } from './api.js';
import { h } from './dom.js';
import { ago, badge, bar, byName, card, count, dated, empty, filterBox, link, loaded, matches, notFound, notice, number, prose, size, stat, table } from './parts.js';

const copyTones = { current: 'good', syncing: 'busy', pending: 'busy', failed: 'bad', away: 'bad' };
const fullShare = 0.9;

const folderOf = volume => volume.id.slice(0, volume.id.lastIndexOf('.'));

export const isUsedBy = (volume, service) => volume.users.length ? volume.users.includes(service) : volume.id.startsWith(`${service}.`);

const backups = visit => visit.watch('/commands/backup/status', {}, 10000);

export function volumesPage(visit) {
  const access = accessOf(visit);
  return [
    backupNotice(visit),
    card('Volumes and writable mounts', filterBox(visit, 'Find a volume or node'), loaded(visit.watch('volumes', {}, 3000), ({ volumes }) =>
      volumeTable(visit, access, volumes.filter(it => matches(visit, it.id, it.node, ...it.copies?.nodes.map(copy => copy.node) ?? [])),
        visit.state.filter ? 'No volume matches.' : 'There is no volume.'))),
  ];
}

function backupNotice(visit) {
  const { data, error } = backups(visit);
  return notice(error ? `The backups are not known. ${error.message}` : data?.repository === null && "The flock has no backup target. Set one with 'crux backup target set'.");
}

/** `name` is a volume, or its folder. */
export function volumePage(visit, { name }) {
  return loaded(visit.watch('volumes', {}, 3000), ({ volumes: all }) => {
    const volumes = all.filter(it => it.id === name || folderOf(it) === name);
    if (!volumes.length) return notFound(`There is no volume ${name}. See 'crux volume ls'.`);
    const { copies, users, list } = volumes.find(it => it.copies) ?? volumes[0];
    const part = backups(visit).data?.parts.find(it => it.subject === folderOf(volumes[0]));
    return h('div.stack',
      backupNotice(visit),
      h('div.stats',
        stat('Copies', !copies ? 'One' : copies.redundant ? 'Two' : 'Not redundant', ...copies?.redundant ? ['either node may be lost']
          : [copies?.aloneSince ? ['one current copy since ', dated(copies.aloneSince)] : copies ? 'a loss of its node would stop it' : 'it is unavailable while its node is down', 'warn']),
        stat('Last backup', part?.newest ? ago(Date.parse(part.newest.time)) : part && 'None', part?.schedule && `scheduled at ${part.schedule}`),
        stat('Used by', (users.length ? users : list ? [] : [name.split('.')[0]]).map(it => [link('services', it), ' ']), link('lists', list))),
      card('Where it is', null, volumeTable(visit, accessOf(visit), volumes)),
      snapshotCard(visit, volumes));
  });
}

/** Listing snapshots reads the repository, so it is done when the state of the backups has changed, and otherwise seldom. */
export function snapshotCard(visit, volumes) {
  const status = backups(visit).data;
  if (!status?.repository) return false;
  const folders = new Set(volumes.map(folderOf));
  const cause = JSON.stringify(status.parts.filter(it => folders.has(it.subject)).map(it => [it.snapshots, it.newest?.id]));
  const [only] = folders;
  const query = folders.size === 1 && scoped(only).name === only ? { volume: volumes[0].id } : {};
  return card('Snapshots', h('span.faint.wrap', status.repository), loaded(visit.watch('/commands/volume/snapshots', query, 120000, cause), ({ snapshots }) =>
    table(snapshots.filter(it => folders.has(it.subject)).reverse(), {
      Snapshot: it => h('code', it.id.slice(0, 8)),
      Of: it => it.subject,
      Taken: it => dated(it.time),
      Node: it => it.node,
      Size: it => [size(it.bytes), it.missingFiles > 0 && h('small.reason.bad', `${number(it.missingFiles)} files are missing`)],
      Cause: it => it.manual ? 'an operator' : 'the schedule',
    }, 'There is no snapshot yet.')));
}

function backupCell(part) {
  if (!part) return h('span.faint', 'none');
  return [
    h('span.inline', badge(part.running ? 'running' : part.state), part.newest && ago(Date.parse(part.newest.time))),
    h('small.reason', part.problem || part.note || (part.snapshots > 0 && count(part.snapshots, 'snapshot'))),
  ];
}

export function volumeTable(visit, access, volumes, whenEmpty) {
  const waiting = new Map(volumes.filter(it => it.copies?.waitsFor).map(it => [folderOf(it), it.copies.waitsFor]));
  const { data: status, error } = volumes.length ? backups(visit) : {};
  const parts = new Map(status?.parts.map(it => [it.subject, it]));
  return [
    h('div.stack', [...waiting].map(([folder, waitsFor]) => notice(`${folder} waits for ${waitsFor.replace(/\.$/, '')}.`))),
    table(volumes.toSorted((a, b) => byName(a.id, b.id)), {
      Volume: it => link('volumes', it.id),
      Node: it => it.copies ? it.copies.nodes.map(copy => copyLine(copy, it.copies)) : link('flock', it.node),
      State: it => it.state,
      Size: it => it.copies ? use(it.copies) : it.bytes === null ? '–' : size(it.bytes),
      Backup: it => status && !error ? backupCell(it.state === 'orphaned' || it.state === 'moved' ? null : parts.get(folderOf(it))) : '–',
      Action: it => button(visit, access, 'Snapshot', snapshot(folderOf(it), volumes.filter(other => folderOf(other) === folderOf(it)))),
    }, whenEmpty),
  ];
}

const copyLine = ({ node, role, state, behindBytes }, { sizeBytes }) => h('div', h('span.inline',
  link('flock', node), h('span.faint', role), badge(state, copyTones[state] ?? 'warn'),
  state === 'syncing' && [bar(sizeBytes - behindBytes, sizeBytes), `${size(behindBytes)} left`]));

function use({ usedBytes, freeBytes, sizeBytes }) {
  if (usedBytes === null) return `– of ${size(sizeBytes)}`;
  const whole = usedBytes + freeBytes;
  return h('span.inline', bar(usedBytes, whole, usedBytes >= fullShare * whole ? 'bad' : 'good'), `${size(usedBytes)} of ${size(sizeBytes)}`);
}

/** The answer of 'crux whatif any'. It is costly, so it is asked seldom unless `cause` changes. */
export const lossCard = (visit, cause) => card('If one node is lost', null, loaded(visit.watch('losses', {}, 60000, cause), ({ down, losses, more }) => [
  table([...down, ...losses.flatMap(loss => loss.down.map(part => ({ node: loss.node, ...part })))], {
    Node: it => it.node ? link('flock', it.node) : 'down even now',
    'Takes down': it => ['service', 'job'].includes(it.kind) ? link('services', it.name) : it.name,
    Because: it => prose(it.reason),
  }, 'No single loss takes anything down.'),
  more > 0 && empty(`The table leaves out ${count(more, 'node')}.`),
]));
