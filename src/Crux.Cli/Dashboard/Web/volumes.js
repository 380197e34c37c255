import { accessOf, button, snapshot } from './actions.js';
import { h } from './dom.js';
import { badge, bar, byName, card, count, empty, filterBox, link, loaded, matches, notice, prose, size, table } from './parts.js';

const copyTones = { current: 'good', syncing: 'busy', pending: 'busy', failed: 'bad', away: 'bad' };
const fullShare = 0.9;

const folderOf = volume => volume.id.slice(0, volume.id.lastIndexOf('.'));

export function volumesPage(visit) {
  const access = accessOf(visit);
  return card('Volumes and writable mounts', filterBox(visit, 'Find a volume or node'), loaded(visit.watch('volumes', {}, 3000), ({ volumes }) =>
    volumeTable(visit, access, volumes.filter(it => matches(visit, it.id, it.node, ...it.copies?.nodes.map(copy => copy.node) ?? [])),
      visit.state.filter ? 'No volume matches.' : 'There is no volume.')));
}

export function volumeTable(visit, access, volumes, whenEmpty) {
  const waiting = new Map(volumes.filter(it => it.copies?.waitsFor).map(it => [folderOf(it), it.copies.waitsFor]));
  return [
    h('div.stack', [...waiting].map(([folder, waitsFor]) => notice(`${folder} waits for ${waitsFor.replace(/\.$/, '')}.`))),
    table(volumes.toSorted((a, b) => byName(a.id, b.id)), {
      Volume: it => it.id,
      Node: it => it.copies ? it.copies.nodes.map(copy => copyLine(copy, it.copies)) : link('flock', it.node),
      State: it => it.state,
      Size: it => it.copies ? use(it.copies) : it.bytes === null ? '–' : size(it.bytes),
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

/** The answer of 'crux whatif any'. */
export const lossCard = visit => card('If one node is lost', null, loaded(visit.watch('losses', {}, 60000), ({ losses, more }) => [
  table(losses.flatMap(loss => loss.down.map(part => ({ node: loss.node, ...part }))), {
    Node: it => link('flock', it.node),
    'Takes down': it => ['service', 'job'].includes(it.kind) ? link('services', it.name) : it.name,
    Because: it => prose(it.reason),
  }, 'No single loss takes anything down.'),
  more > 0 && empty(`The table leaves out ${count(more, 'node')}.`),
]));
