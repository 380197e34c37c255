import { get, silence } from './api.js';

const periodMs = 2000, retryMs = 5000, longestReadMs = 60000;
// A source waits at least this many times as long as its last answer took, so a large flock is asked less often.
const restFactor = 4, longestRestMs = 30000;

export const sleep = ms => new Promise(resolve => setTimeout(resolve, ms));

// An answer that is on its way may be older than the change, so another follows it.
function outdate(source) {
  source.isOutdated = true;
  source.wake?.();
}

/** One visit to a page: its state, and the sources that stay fresh until it ends. */
export class Visit {
  #sources = new Map();
  #end = new AbortController();
  #used = new Set();
  #kept;

  /** `kept` is the part of the state that the address holds. */
  constructor(redraw, kept = {}) {
    this.#kept = kept;
    this.state = { ...kept };
    this.redraw = redraw;
    this.signal = this.#end.signal;
  }

  /**
   * Returns { data, error }. The source is polled for as long as drawing asks for it. Data stays after an error.
   * It is asked again at once when `cause` changes, which stands for what its answer depends on.
   */
  watch(path, query = {}, everyMs = periodMs, cause) {
    const key = JSON.stringify([path, query]);
    if (!this.#sources.has(key)) {
      this.#sources.set(key, { cause });
      this.#poll(key, path, query, everyMs);
    }
    this.#used.add(key);
    const source = this.#sources.get(key);
    if (cause !== undefined && cause !== source.cause) {
      source.cause = cause;
      outdate(source);
    }
    return source;
  }

  draw(page) {
    this.#used.clear();
    return page();
  }

  set(changes) {
    Object.assign(this.state, changes);
    this.redraw();
  }

  /** Like set(), and the address holds these texts, so that Back and a reload bring them back. */
  keep(changes) {
    Object.assign(this.#kept, changes);
    const query = String(new URLSearchParams(Object.entries(this.#kept).filter(([, value]) => value)));
    history.replaceState(null, '', `${location.hash.split('?')[0]}${query && `?${query}`}`);
    this.set(changes);
  }

  refresh() {
    this.#sources.forEach(outdate);
  }

  end() {
    this.#end.abort();
  }

  async #poll(key, path, query, everyMs) {
    const source = this.#sources.get(key);
    do {
      const began = performance.now();
      source.isOutdated = false;
      if (!document.hidden || !(source.data || source.error)) {
        const signal = AbortSignal.any([this.signal, AbortSignal.timeout(longestReadMs)]);
        const result = await get(path, query, signal).then(data => ({ data, error: null }), error => ({ error }));
        // The banner tells of a connection that hangs.
        if (result.error === silence) source.isOutdated = true; else Object.assign(source, result);
        this.redraw();
      }
      const restMs = source.isOutdated ? 0 : source.error ? Math.min(everyMs, retryMs)
        : Math.max(everyMs, Math.min(longestRestMs, restFactor * (performance.now() - began)));
      await new Promise(resolve => setTimeout(source.wake = resolve, restMs));
    } while (!this.signal.aborted && this.#used.has(key));
    this.#sources.delete(key);
  }
}
