// Every request of the page goes through send().

/** The horde that this tab shows; empty for the whole flock. */
export const chosenHorde = () => sessionStorage.getItem('horde') ?? '';

async function send(path, query = {}, { secret = localStorage.getItem('session'), ...options } = {}) {
  const response = await fetch(`/api/${path}?${new URLSearchParams({ ...query, horde: chosenHorde() })}`, { ...options, headers: { Authorization: `Bearer ${secret}` } }).catch(() => {
    throw new Error("'crux dashboard' does not answer. Start it again, and open its new link.");
  });
  if (response.ok) return response;
  const answer = await response.json().catch(() => ({ error: `The request failed: ${response.statusText}.` }));
  throw Object.assign(new Error(answer.error), { status: response.status });
}

export const get = async (path, query, signal) => (await send(path, query, { signal })).json();

export const post = async (path, query, body) => (await send(path, query, { method: 'POST', body })).json();

/** Yields the objects of an answer that has one on each line. */
export async function* follow(path, query, signal) {
  const reader = (await send(path, query, { signal })).body.pipeThrough(new TextDecoderStream()).getReader();
  for (let rest = '', read; !(read = await reader.read()).done;) {
    const lines = (rest + read.value).split('\n');
    rest = lines.pop();
    for (const answer of lines.map(line => JSON.parse(line))) {
      if (answer.error) throw new Error(answer.error);
      yield answer;
    }
  }
}

/** Exchanges the link's token for a session, and removes it from the address bar. */
export async function signIn() {
  const secret = location.hash.match(/^#token=(\w+)/)?.[1];
  if (!secret) return;
  history.replaceState(null, '', '#/flock');
  // If the token is used up, this browser may still have its session. If not, the next request says so.
  const response = await send('session', {}, { method: 'POST', secret }).catch(() => null);
  if (response) localStorage.setItem('session', (await response.json()).session);
}
