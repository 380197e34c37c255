import { get } from './api.js';

const periodMs = 2000;
// A source waits at least this many times as long as its last answer took, so a large flock is asked less often.
const restFactor = 4, longestRestMs = 30000;

export const sleep = ms => new Promise(resolve => setTimeout(resolve, ms));

/** One visit to a page: its state, and the sources that stay fresh until it ends. */
export class Visit {
  #sources = new Map();
  #end = new AbortController();
  #used = new Set();
  state = {};

  constructor(redraw) {
    this.redraw = redraw;
    this.signal = this.#end.signal;
  }

  /** Returns { data, error }. The source is polled for as long as drawing asks for it. Data stays after an error. */
  watch(path, query = {}, everyMs = periodMs) {
    const key = JSON.stringify([path, query]);
    if (!this.#sources.has(key)) {
      this.#sources.set(key, {});
      this.#poll(key, path, query, everyMs);
    }
    this.#used.add(key);
    return this.#sources.get(key);
  }

  draw(page) {
    this.#used.clear();
    return page();
  }

  set(changes) {
    Object.assign(this.state, changes);
    this.redraw();
  }

  refresh() {
    for (const source of this.#sources.values()) source.wake?.();
  }

  end() {
    this.#end.abort();
  }

  async #poll(key, path, query, everyMs) {
    const source = this.#sources.get(key);
    do {
      const began = performance.now();
      if (!document.hidden || !(source.data || source.error)) {
        Object.assign(source, await get(path, query, this.signal).then(data => ({ data, error: null }), error => ({ error })));
        this.redraw();
      }
      const restMs = source.error ? everyMs : Math.max(everyMs, Math.min(longestRestMs, restFactor * (performance.now() - began)));
      await new Promise(resolve => setTimeout(source.wake = resolve, restMs));
    } while (!this.signal.aborted && this.#used.has(key));
    this.#sources.delete(key);
  }
}
