// The text of a list with its line numbers, beside what applying it would change.
import { problem } from './dialog.js';
import { h } from './dom.js';
import { card, empty, notice } from './parts.js';
import { planView } from './plan.js';

const minLines = 12;

export async function showPlan(draft) {
  await draft.plan().catch(() => {});
  // On a narrow screen the result is below the text. The timer follows the one that draws it.
  setTimeout(() => document.getElementById('plan')?.scrollIntoView({ block: 'nearest' }));
}

export function editor(name, draft) {
  const { text, planned, applied } = draft;
  const errors = planned?.error?.answer?.errors ?? [];
  const lines = Math.max(minLines, text.split('\n').length + 1);
  return h('div.columns.even',
    card([`${name}.khan`, h('span.faint', draft.isEdited ? 'edited, not applied' : applied ? 'as applied' : 'not applied')],
      draft.isEdited && h('button.button', { onclick: () => confirm('Discard your changes?') && draft.discard() }, 'Discard'),
      notice(draft.isUnsaved && "This browser has no room to keep your text. Download it before you leave."),
      h('div.editor', h('div',
        h('pre.gutter', { 'aria-hidden': 'true' }, Array.from({ length: lines }, (_, index) => index + 1).join('\n')),
        h('textarea', {
          value: text, rows: lines, spellcheck: 'false', wrap: 'off', 'aria-label': 'Text of the list', 'aria-invalid': String(errors.length > 0),
          oninput: event => draft.text = event.target.value,
          onkeydown: event => {
            if (event.key === 'Enter' && (event.ctrlKey || event.metaKey)) showPlan(draft);
          },
        }),
        errors.map(it => h('mark.bad', { 'data-line': it.line, style: `--line-number: ${it.line}` }))))),
    card('What would change', null, h('div', { id: 'plan', role: 'status' },
      !planned ? empty('Edit the list, then choose Plan or press Ctrl+Enter. Planning changes nothing.')
        : errors.length ? h('div.stack', errors.map(errorAt))
        : planned.error ? problem(planned.error) : planned.data ? planView(planned.data) : empty('Planning…'))));
}

const errorAt = ({ line, column, message, suggestion }) =>
  h('p.notice.bad', h('button.button', { onclick: () => goTo(line, column) }, `Line ${line}`), ` ${message} ${suggestion}`);

function goTo(line, column) {
  const area = document.querySelector('textarea');
  const start = area.value.split('\n').slice(0, line - 1).reduce((sum, it) => sum + it.length + 1, column - 1);
  area.setSelectionRange(start, start);
  area.focus({ preventScroll: true });
  document.querySelector(`mark[data-line="${line}"]`).scrollIntoView({ block: 'center' });
}
