// A terminal in one instance, in a tab of its own. The address names only the instance: nothing runs until the operator has confirmed a command.
import { connect, get } from './api.js';
import { connection, watchConnection } from './connection.js';
import { h, patch } from './dom.js';
import { badge, notice, prose } from './parts.js';
import { FitAddon } from './vendor/addon-fit.mjs';
import { Terminal } from './vendor/xterm.mjs';

const { horde = '', name = '', node = '', id = '', version = '' } = Object.fromEntries(new URLSearchParams(location.hash.slice(1)));
const screen = document.getElementById('screen');
const terminal = new Terminal({ fontSize: 13, fontFamily: 'ui-monospace, Menlo, Consolas, "DejaVu Sans Mono", monospace', theme: { background: '#0e1118' } });
const fit = new FitAddon();
const state = { command: 'sh' };
let socket;

function draw() {
  const { access, ended } = state;
  patch(document.getElementById('question'), h('div',
    h('header', h('h1', `Terminal in ${name}`, h('span.faint', ` ${version && `(${version}) `}on ${node}${horde && `, horde ${horde}`}`)),
      socket && (connection.error ? badge('Not connected', 'bad') : badge('Connected', 'good'))),
    h('div', { role: 'alert' }, notice(access?.refusal), ended && notice(ended.error ?? `The command ended with exit code ${ended.exitCode}.`, ended.exitCode === 0 ? 'good' : 'bad')),
    !socket && access && !access.refusal && h('form.actions', { onsubmit: start },
      h('label.field', 'Command', h('input', { value: state.command, required: true, spellcheck: 'false', oninput: event => state.command = event.target.value })),
      h('button.button.primary', 'Connect'),
      h('small', prose(`It runs inside the instance, as its user. It is signed${access.operator && ` as ${access.operator}`}, and 'crux audit' lists it, but not what you type.`))),
  ).children);
  if (!socket) document.querySelector('input')?.focus();
}

function start(event) {
  event.preventDefault();
  screen.hidden = false;
  if (!terminal.element) terminal.open(screen.firstChild);
  terminal.reset();
  fit.fit();
  const words = [...state.command.matchAll(/"([^"]*)"|'([^']*)'|\S+/g)].map(([word, double, single]) => ['command', double ?? single ?? word]);
  const query = [...Object.entries({ horde, node, id, rows: terminal.rows, columns: terminal.cols }).filter(([, value]) => value), ...words];
  state.ended = null;
  socket = Object.assign(connect(`/services/${encodeURIComponent(name)}/terminal`, query), {
    binaryType: 'arraybuffer',
    onopen: sendSize,
    onmessage: ({ data }) => typeof data === 'string' ? state.ended = JSON.parse(data) : terminal.write(new Uint8Array(data)),
    onclose() {
      state.ended ??= { error: "The connection ended. Check that 'crux dashboard' runs, and that fewer than 8 logs and terminals are open." };
      socket = null;
      draw();
    },
  });
  draw();
  terminal.focus();
}

const send = data => socket?.readyState === WebSocket.OPEN && socket.send(data);
const sendSize = () => send(JSON.stringify({ rows: terminal.rows, columns: terminal.cols }));

terminal.loadAddon(fit);
terminal.onData(keys => send(new TextEncoder().encode(keys)));
terminal.onBinary(bytes => send(Uint8Array.from(bytes, character => character.charCodeAt(0))));
terminal.onResize(sendSize);
new ResizeObserver(() => terminal.element && fit.fit()).observe(screen);
// Ctrl+W deletes a word in a shell, and closes the tab here.
addEventListener('beforeunload', event => socket && event.preventDefault());

document.title = `${name} · Terminal · Crux`;
document.documentElement.dataset.theme = localStorage.getItem('theme') ?? 'Auto';
state.access = await get('access', { horde }).catch(error => ({ refusal: error.message }));
draw();
watchConnection(() => socket && draw(), { horde });
