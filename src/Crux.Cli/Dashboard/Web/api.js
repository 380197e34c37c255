// Every request of the page goes through send().

/** The horde that this tab shows; empty for the whole flock. */
export const chosenHorde = () => sessionStorage.getItem('horde') ?? '';

/** Splits a name of the whole flock's pages, such as shop--web1, into the horde and the name within it. */
export function scoped(fullName) {
  const [, horde = chosenHorde(), name = fullName] = fullName.match(/^([a-z][a-z0-9]*(?:-[a-z0-9]+)*)--(.+)$/) ?? [];
  return { horde, name };
}

export const silence = new Error("The connection hangs: 'crux dashboard' or its node does not answer. Check any tunnel to it.");

let reads = new AbortController();

/** Ends every read that is under way, with the error `silence`. A browser opens six connections to a server, and those that hang would block all later ones. */
export function dropReads() {
  reads.abort(silence);
  reads = new AbortController();
}

const untilDropped = signal => AbortSignal.any([reads.signal, ...signal ? [signal] : []]);

async function send(path, query = {}, { secret = localStorage.getItem('session'), ...options } = {}) {
  const address = `/api/${path}?${new URLSearchParams({ horde: chosenHorde(), ...query })}`;
  const response = await fetch(address, { ...options, headers: { Authorization: `Bearer ${secret}` } }).catch(() => {
    options.signal?.throwIfAborted();
    const doubt = !options.signal && options.method !== 'GET' ? ' If you had confirmed a change, it may have been made.' : '';
    throw new Error(`'crux dashboard' does not answer.${doubt} Check any tunnel to it. If it has ended, start it again and open its new link.`);
  });
  if (response.ok) return response;
  const answer = await response.json().catch(() => null);
  throw Object.assign(new Error(answer?.error.message ?? `The request failed: ${response.statusText}.`), { status: response.status, answer });
}

/** Reads something. A path that starts with a slash is a route of the API; any other names a view. */
export async function get(path, { horde = chosenHorde(), ...values } = {}, signal) {
  const options = { signal: untilDropped(signal) };
  const sent = path.startsWith('/commands/') ? send(`v1${path}`, { horde }, { ...options, method: 'POST', body: JSON.stringify(values) })
    : send(path[0] === '/' ? `v1${path}` : `v1/views/${path}`, { ...values, horde }, options);
  return (await sent).json();
}

/** Asks about one service, list, node or volume, which takes the place of the * in the path. */
export async function call(method, path, fullName, values = {}) {
  const { horde, name } = scoped(fullName);
  const address = `v1${path.replace('*', encodeURIComponent(name))}`;
  const hasBody = method === 'POST' || method === 'PUT';
  const given = Object.fromEntries(Object.entries(values).filter(([, value]) => value !== undefined));
  return (await send(address, { ...!hasBody && given, horde }, { method, body: hasBody ? JSON.stringify(given) : undefined })).json();
}

/** Yields the objects of an answer that has one on each line, as many at a time as have arrived. The first batch is empty. */
export async function* follow(path, query, signal) {
  const reader = (await send(`v1${path}`, query, { signal: untilDropped(signal) })).body.pipeThrough(new TextDecoderStream()).getReader();
  yield [];
  for (let rest = '', read; !(read = await reader.read()).done;) {
    const lines = (rest + read.value).split('\n');
    rest = lines.pop();
    const answers = lines.map(line => JSON.parse(line));
    yield answers.filter(answer => !answer.error);
    if (answers.at(-1)?.error) throw new Error(answers.at(-1).error.message);
  }
}

/** A browser can't give a WebSocket a header, so the session goes in a subprotocol. */
export const connect = (path, query) =>
  new WebSocket(`ws://${location.host}/api/v1${path}?${new URLSearchParams(query)}`, ['crux.v1', `bearer.${localStorage.getItem('session')}`]);

/** Exchanges the link's token for a session, and removes it from the address bar. */
export async function signIn() {
  const secret = location.hash.match(/^#token=(\w+)/)?.[1];
  if (!secret) return;
  history.replaceState(null, '', '#/flock');
  // If the token is used up, this browser may still have its session. If not, the next request says so.
  const response = await send('session', {}, { method: 'POST', secret }).catch(() => null);
  if (response) localStorage.setItem('session', (await response.json()).session);
}
