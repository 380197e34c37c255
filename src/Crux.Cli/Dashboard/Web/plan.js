// Draws the answer of a plan.
import { h } from './dom.js';
import { badge, count, notice, notices, number } from './parts.js';

const actionTones = { start: 'good', replace: 'busy', move: 'warn', stop: 'bad', run: 'good' };

export const isDenied = ({ admission, objections }) => admission?.admitted === false ? 'The horde denies this list.'
  : objections?.some(it => !it.flag) && 'The list needs the change that is named above.';

export const planView = ({ services, admission, settings = [], volumes = [], warnings = [] }) => h('div.plan-view',
  admission?.violations.map(it => notice(`The horde ${it.denied ? 'denies this' : 'warns'}: ${it.text}.`, it.denied ? 'bad' : 'warn')),
  services.map(change),
  settings.length > 0 && h('ul.names.change', settings.map(it => h('li', settingText(it)))),
  volumes.map(it => notice(it.text, it.stops ? 'warn' : 'good')),
  !services.length && h('p.faint', 'No instance would change.'),
  notices(warnings.map(text => text.replace("'crux apply' needs --allow-stop, because this stops", 'This stops'))));

export const settingText = ({ service, kind, key, change, before, after }) =>
  `${service}: ${kind === 'secret' ? kind : 'setting'} ${key} ${change}${after === null ? '' : `: ${before === null ? '' : `${before} → `}${after}`}`;

/** The lines that only one of two texts has. */
export function diff(before, after) {
  const [old, now] = [new Set(before), new Set(after)];
  return h('pre.diff',
    before.filter(line => !now.has(line)).map(line => h('del.bad', `- ${line}`)),
    after.filter(line => !old.has(line)).map(line => h('ins.good', `+ ${line}`)));
}

function change({ name, before, after, totals, steps }) {
  const more = Object.values(totals).reduce((sum, it) => sum + it, 0) - steps.length;
  return h('div.change',
    h('h3.tools', name, Object.entries(totals).map(([action, total]) => badge(`${number(total)} to ${action}`, actionTones[action]))),
    diff(before, after),
    h('ul', steps.map(it => h('li', `${it.action} ${name}.${it.index} ${it.action === 'move' ? `from ${it.from} to ${it.to || 'another node, with its volume'}` : `on ${it.to || it.from}`}${it.after ? `, after ${it.after}` : ''}`)),
      more > 0 && h('li', `and ${count(more, 'more step')}`)));
}
