// Nodes that are gone. The flock drops them within seconds, and no page may then just show less.

const sameDepartureMs = 10000;

/** Those that fell silent in the last hour. A horde's operator can't see them. */
export const lostNodes = (visit, horde) => horde ? [] : visit.watch('lost', {}, 3000).data ?? [];

/** Those, and the others that proctor expects back: they were shut down, or lost longer ago. */
export function goneNodes(lost, members, overview) {
  const known = new Set([...lost, ...members ?? []].map(it => it.name));
  const absent = members ? overview?.state.absent.filter(it => !known.has(it.node)) ?? [] : [];
  return [...lost.map(it => ({ ...it, gone: 'lost' })), ...absent.map(it => ({ name: it.node, rack: '', address: '', gone: 'absent' }))];
}

/** The last changes of each version on each node, as 'crux health' lists them. */
export const places = (visit, query) => visit.watch('/commands/health', { by: 'place', ...query }, 10000);

/** Whether a node that left the flock at about that time said goodbye. */
export const wasShutDown = (visit, node, unixMs) => visit.watch('events', { text: 'said goodbye', limit: 500 }, 10000).data?.events
  .some(it => it.kind === 'member' && it.text.startsWith(`${node} at `) && Math.abs(it.unixMs - unixMs) < sameDepartureMs);

export const isLoss = change => change.reason === 'its node has left the flock';
