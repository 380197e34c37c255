// The nodes by rack: tiles in a small flock, and squares in a large one.
import { h } from './dom.js';
import { bar, byName, card, choice, count, empty, filterBox, href, loaded, matches, number } from './parts.js';

const maxTiles = 60, maxLargeSquares = 3000;
const healthLegend = { good: 'Healthy', quiet: 'No known instances', busy: 'Draining or drained', warn: 'Failing instances', bad: 'Unreachable, lost or absent' };
const loadLegend = { load0: 'Under 25%', load1: '25–50%', load2: '50–75%', load3: '75–90%', bad: 'Over 90%', quiet: 'No answer' };

export function nodeMap(visit, members, gone, overview, leader, found) {
  const { colour = 'Health', filter } = visit.state;
  // A large flock is surveyed only on request.
  const usage = colour !== 'Health' || members.data?.length <= maxTiles ? visit.watch('usage', { limit: 0 }, 3000) : {};
  const inputs = [members.data, gone.map(it => it.name + it.gone).join(), overview, usage.data, leader, colour, filter];
  if (members.data && inputs.some((input, index) => input !== visit.state.map?.inputs[index])) {
    const all = [...members.data, ...gone.map(it => ({ ...it, unreachable: true }))];
    const nodes = describe(all, overview, usage.data, colour).filter(node => matches(visit, node.name, node.rack, node.address, node.health, node.text));
    visit.state.map = { inputs, drawn: [racks(nodes, leader), legend(nodes, colour)] };
  }
  return card('Nodes by rack', [filterBox(visit, 'Find a node or service'), choice('Colour by', ['Health', 'CPU', 'Memory'], colour, chosen => visit.set({ colour: chosen }))],
    found, loaded({ data: members.data, error: members.error ?? usage.error }, () => visit.state.map.drawn));
}

const drainText = ({ hasLeft, left }) => !hasLeft ? 'draining' : left ? `draining, ${left} left` : 'drained';

function describe(members, overview, usage, colour) {
  const index = list => new Map(list?.map(it => [it.name, it]));
  const [tallies, loads] = [overview?.nodes, usage?.nodes].map(index);
  const drains = new Map(overview?.state.drains.map(it => [it.node, it]));
  return members.map(member => {
    const { instances = 0, troubled = 0 } = tallies.get(member.name) ?? {};
    const load = loads.get(member.name);
    const shares = { CPU: load && load.cpu / load.cores, Memory: load && load.memoryBytes / load.memoryTotalBytes };
    const health = member.unreachable ? 'bad' : troubled ? 'warn' : drains.has(member.name) ? 'busy' : instances ? 'good' : 'quiet';
    const tone = colour === 'Health' ? health : !load ? 'quiet' : shares[colour] > 0.9 ? 'bad' : `load${Math.floor(shares[colour] * 4)}`;
    const isKnown = instances || (overview && !overview.state.unavailable);
    const text = member.unreachable ? member.gone ?? 'unreachable'
      : troubled ? `${troubled} of ${instances} failing` : health === 'busy' ? drainText(drains.get(member.name)) : isKnown ? count(instances, 'instance') : 'reachable';
    return { ...member, shares, tone, text, health: healthLegend[health] };
  }).sort((a, b) => (a.rack === b.rack ? 0 : byName(a.rack, b.rack)) || byName(a.name, b.name));
}

function racks(nodes, leader) {
  if (!nodes.length) return empty('No node matches.');
  const isSmall = nodes.length <= maxTiles;
  const draw = node => {
    const props = { href: href('flock', node.name), class: node.tone, tabindex: node === nodes[0] ? 0 : -1 };
    if (!isSmall) return h('a.node', { ...props, title: `${node.name}: ${node.text}` });
    return h('a.node', props, h('strong', node.name, node.name === leader && h('em', 'leader')), h('small', node.text),
      h('span.meters', Object.entries(node.shares).map(([name, share]) => [h('small', name), bar(share ?? 0, 1)])));
  };
  return h('div.map', { class: isSmall ? 'tiles' : nodes.length <= maxLargeSquares ? 'squares' : 'squares dense', onkeydown: moveFocus }, [...Map.groupBy(nodes, node => node.rack)].map(([rack, inside]) =>
    h('div.rack', { class: inside.length > 120 ? 'wide' : '' }, h('h3', rack || 'No rack'), h('div', inside.map(draw)))));
}

function legend(nodes, colour) {
  const counts = Map.groupBy(nodes, node => node.tone);
  return h('footer.legend', Object.entries(colour === 'Health' ? healthLegend : loadLegend).map(([tone, title]) =>
    h('span', h('i', { class: tone }), title, h('b', number(counts.get(tone)?.length ?? 0)))));
}

// The map is one tab stop. Left and right go through the nodes, up and down through the racks.
function moveFocus(event) {
  const rack = event.target.closest('.rack');
  const [previous, next] = [rack?.previousSibling?.lastChild, rack?.nextSibling?.lastChild];
  const target = {
    ArrowLeft: event.target.previousSibling ?? previous?.lastChild,
    ArrowRight: event.target.nextSibling ?? next?.firstChild,
    ArrowUp: previous?.firstChild,
    ArrowDown: next?.firstChild,
  }[event.key];
  if (!rack || !target || event.altKey) return;
  event.preventDefault();
  target.focus();
}
