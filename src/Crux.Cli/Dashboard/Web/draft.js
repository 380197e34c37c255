// The operator's text of one list. The browser keeps it until it is applied or discarded.
import { call, chosenHorde } from './api.js';
import { h } from './dom.js';
import { diff } from './plan.js';

export class Draft {
  #visit;
  #name;
  #key;
  /** { text, base }, where base is the applied list from which the text was edited, or null. Null while nothing is edited. */
  #edit;
  /** The applied list, as last heard. */
  applied;
  /** Of the present text: {}, { data } or { error }. */
  planned;
  isUnsaved = false;

  constructor(visit, flockId, name) {
    this.#visit = visit;
    this.#name = name;
    this.#key = JSON.stringify(['draft', flockId, chosenHorde(), name]);
    this.#edit = JSON.parse(localStorage.getItem(this.#key));
    addEventListener('beforeunload', event => this.isUnsaved && event.preventDefault(), { signal: visit.signal });
  }

  get isEdited() {
    return !!this.#edit;
  }

  get text() {
    return this.#edit?.text ?? this.applied?.source ?? '';
  }

  set text(text) {
    const base = this.#edit ? this.#edit.base : this.applied ?? null;
    this.#store(text === base?.source ? null : { text, base });
  }

  discard() {
    this.#store(null);
  }

  async plan() {
    const planned = this.planned = {};
    this.#visit.redraw();
    try {
      return planned.data = await call('POST', '/lists/*/plan', this.#name, { source: this.text });
    } catch (error) {
      throw planned.error = error;
    } finally {
      this.#visit.redraw();
    }
  }

  /** Says what others have changed since the editing began; false if nothing. */
  conflictWith(now) {
    if (!this.#edit) return false;
    const { base } = this.#edit;
    const say = (change, effect, ...details) => h('div.notice.bad.conflict', h('p', `${change} since you began to edit it. Applying your text ${effect}.`), details);
    if (!now) return !!base && say('This list was deleted', 'brings it back');
    if (now.revision !== base?.revision) {
      return say(`${now.signer} has applied this list`, 'undoes that', diff(base?.source.split('\n') ?? [], now.source.split('\n')));
    }
    const updated = now.instances.filter(it => !base.instances.includes(it));
    return updated.length > 0 && say(`This list was updated to ${updated.join(', ')}`, 'may undo that, as the plan shows');
  }

  #store(edit) {
    this.#edit = edit;
    this.planned = null;
    try {
      if (edit) localStorage.setItem(this.#key, JSON.stringify(edit)); else localStorage.removeItem(this.#key);
      this.isUnsaved = false;
    } catch {
      this.isUnsaved = true;
    }
    this.#visit.redraw();
  }
}
