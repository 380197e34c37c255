import { accessOf, actionBar, button, drain, isStuck, stayingList, undrain } from './actions.js';
import { h } from './dom.js';
import { recentEvents } from './events.js';
import { addressStat, sharedAddresses } from './ingress.js';
import { goneNodes, lostNodes, places } from './lost.js';
import { badge, card, count, dated, link, loaded, notFound, notice, placementNotice, prose, sentence, size, stat, table } from './parts.js';
import { instanceTable } from './services.js';
import { volumeTable } from './volumes.js';

export function nodePage(visit, { name, horde, status }) {
  const members = visit.watch('members', {}, 5000, status && status.membersAlive).data;
  const member = members?.find(it => it.name === name);
  const overview = visit.watch('overview', { node: name });
  const gone = !member && goneNodes(lostNodes(visit, horde), members, overview.data).find(it => it.name === name);
  const hasDrain = overview.data?.state.drains.some(it => it.node === name);
  const { unavailable, instances } = overview.data?.state ?? {};
  if (members && instances?.length === 0 && !unavailable && !member && !gone && !hasDrain) return notFound(`No node is called ${name}. See 'crux members'.`);

  const usage = member && visit.watch('usage', { node: name }).data;
  const load = usage?.nodes[0];
  const access = accessOf(visit, { horde, needsFlock: true });
  const addresses = sharedAddresses(visit).filter(it => it.holders.includes(name));
  const volumes = visit.watch('volumes', {}, 10000).data?.volumes.filter(it => it.node === name || it.copies?.nodes.some(copy => copy.node === name)) ?? [];
  return [
    member?.unreachable && notice(`${name} is unreachable. See 'crux doctor ${name}'.`, 'bad'),
    gone && notice(`${name} is ${gone.gone === 'lost' ? 'lost: it fell silent' : 'absent: it was shut down, or lost'}. If it is gone for good, run 'crux node forget ${name}'.`, 'bad'),
    placementNotice(overview.data),
    hasDrain && drainNotice(visit, name, overview.data, addresses, horde),
    overview.data && (member || hasDrain) && actionBar(access, hasDrain && button(visit, access, 'Undrain', undrain(name)),
      member && (!hasDrain || overview.data.instances > 0) && button(visit, access, 'Drain', drain(name))),
    !gone && h('div.stats',
      stat('Rack', member && (member.rack || 'None'), member?.address),
      stat('CPU', load && `${Math.round(100 * load.cpu / load.cores)}%`, load && `of ${count(load.cores, 'core')}`),
      stat('Memory', load && size(load.memoryBytes), load && `of ${size(load.memoryTotalBytes)}`),
      stat('Version', member?.version, 'of fulcrum'),
      addresses.map(addressStat)),
    gone ? formerCard(visit, name) : instanceTable(overview, usage, accessOf(visit)),
    volumes.length > 0 && card('Volumes', null, volumeTable(visit, accessOf(visit), volumes)),
    member && recentEvents(visit, { node: name, limit: 20 }),
  ];
}

/** Says "drained" only when 'crux node drain --wait' would end with 0. */
function drainNotice(visit, node, overview, addresses, horde) {
  const cause = overview.instances;
  const { data, error } = visit.watch('drain', { node }, 2000, cause);
  const say = (tone, words, ...details) => h('div.notice.drain', { class: tone }, h('p', prose(words)), details);
  if (error || !data || data.state === 'none') return say('busy', `${node} takes no new instance. ${error?.message ?? ''}`);
  if (data.state === 'unknown') return say('warn', `${node} has a drain. ${data.problem}`);
  if (data.state === 'draining') {
    // While a volume moves, its instance does not stay.
    const isMoving = visit.watch('volumes', {}, 10000, data.progress).data?.volumes.some(it => it.state === 'moving' && it.node === node) ?? false;
    const plan = !horde && visit.watch('/commands/whatif/drain', { node, moveVolumes: isMoving }, 10000, cause).data;
    const isListed = plan?.staying?.length > 0;
    return say(data.problem || (plan && isStuck(plan)) ? 'warn' : 'busy', `${node} is draining. ${sentence(data.progress)} Don't switch it off yet. ${data.problem}`,
      isListed && [h('p', 'It waits for:'), stayingList(plan.staying)]);
  }
  if (addresses.length) return say('warn', `${node} is draining. It still holds the address ${addresses[0].address}. See 'crux ingress'.`);
  const check = !horde && visit.watch('/commands/node/safe-to-stop', { node }, 5000);
  const verdict = !check?.data || check.error ? check?.error?.message ?? '' : check.data.safe ? 'It can be switched off.' : `Don't switch it off yet. ${check.data.reasons.join(' ')}`;
  return say(check?.data?.safe && !check.error ? 'good' : 'warn', `${node} is drained: no instance of a list is left on it. ${verdict}`);
}

function formerCard(visit, node) {
  const endOf = line => line.changes.findLastIndex(it => it.state === 'up');
  return card('What it ran in the last day', null, loaded(places(visit, { node, since: '24h' }), ({ lines }) => table(lines, {
    Version: it => it.name,
    Service: it => link('services', it.name.slice(0, it.name.lastIndexOf('_'))),
    Until: it => it.changes[endOf(it) + 1] ? dated(it.changes[endOf(it) + 1].at) : '–',
    Now: it => [badge(it.state), h('small.reason', it.reason)],
  }, 'Nothing is on record.')));
}
