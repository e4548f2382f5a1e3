import {retryLater} from './retry.js';

const BATCH = 20; // things in one request; their names must fit into its URL

/**
 * @typedef {{about: string, workspace?: string}} Thing
 *
 * @typedef {object} MuteState Each change makes a new object, so React can compare them.
 * @property {boolean|undefined} muted undefined until the gateway has said so
 * @property {boolean} saving
 * @property {''|'load'|'save'} failed
 * @property {(Error & {status?: number})|undefined} error why it failed
 */

/** @type {MuteState} */
export const unknownMute = {muted: undefined, saving: false, failed: '', error: undefined};

/** @param {Thing} thing */
export const keyOf = ({about, workspace}) => JSON.stringify([about, workspace || '']);

const byClient = /** @type {WeakMap<object, Mutes>} */ (new WeakMap());

/** Whether the things on a page are muted, kept up to date. Those that appear together cost one request. */
export class Mutes {
  listeners = /** @type {Set<() => void>} */ (new Set());

  #herald;
  #states = /** @type {Map<string, MuteState>} */ (new Map()); // replaced when the user may have changed
  #requested = /** @type {Set<string>} */ (new Set()); // the keys of things that need no request
  #queue = /** @type {Thing[]} */ ([]);

  /** @param {import('herald-client').Herald} herald */
  static of(herald) {
    const mutes = byClient.get(herald) ?? new Mutes(herald);
    byClient.set(herald, mutes);
    return mutes;
  }

  /** @param {import('herald-client').Herald} herald */
  constructor(herald) {
    this.#herald = herald;

    herald.on('open', () => {
      this.#requested.clear(); // frames are not replayed
      this.#notify();
    });
    herald.on('clear', () => {
      this.#states = new Map();
      this.#queue = [];
      this.#notify();
    });
    herald.on('frame', ({type, about, workspace, muted}) => {
      if (type === 'mute') this.#change({about, workspace}, {muted, failed: '', error: undefined});
    });
  }

  /**
   * Calls a function after each change, and returns a function that stops that.
   *
   * @param {() => void} listener
   */
  follow(listener) {
    this.listeners.add(listener);
    return () => { this.listeners.delete(listener); };
  }

  /** @param {Thing} thing */
  get(thing) { return this.#states.get(keyOf(thing)) ?? unknownMute; }

  /**
   * Fetches a thing's state, unless it is current. Call it again after each change.
   *
   * @param {Thing} thing
   */
  watch(thing) {
    const key = keyOf(thing);
    if (!this.#herald.userId || this.#requested.has(key)) return;

    this.#requested.add(key);
    if (this.#queue.push(thing) === 1) queueMicrotask(() => this.#flush());
  }

  /**
   * Mutes or unmutes a thing, and resolves to whether that was saved.
   *
   * @param {Thing} thing
   * @param {boolean} muted
   */
  async set(thing, muted) {
    const states = this.#states;
    const before = this.get(thing).muted;
    this.#change(thing, {saving: true, failed: '', error: undefined});

    const outcome = await this.#herald[muted ? 'mute' : 'unmute'](thing.about, {workspace: thing.workspace})
      .then(() => /** @type {Partial<MuteState>} */ ({muted}), (error) => /** @type {Partial<MuteState>} */ ({failed: 'save', error}));
    if (states !== this.#states) return !outcome.failed;

    const confirmed = this.get(thing).muted === muted && before === !muted; // by a frame, even if the response was lost
    this.#change(thing, {...(!confirmed && outcome), saving: false});

    return confirmed || !outcome.failed;
  }

  #flush() {
    while (this.#queue.length) {
      const [{workspace}] = this.#queue;
      const batch = this.#queue.filter((thing) => thing.workspace === workspace).slice(0, BATCH);
      this.#queue = this.#queue.filter((thing) => !batch.includes(thing));
      this.#fetch(batch, workspace);
    }
  }

  /**
   * @param {Thing[]} things
   * @param {string} [workspace] that of all of them
   */
  async #fetch(things, workspace) {
    const states = this.#states;
    const before = things.map((thing) => this.get(thing));

    try {
      const {mutes} = await this.#herald.mutes({about: things.map(({about}) => about), workspace});
      if (states !== this.#states) return;

      things.forEach((thing, i) => {
        const state = this.get(thing);
        const overtaken = state !== before[i] && state.muted !== undefined; // by a frame or a change
        const muted = mutes.some(({about}) => about === thing.about);
        if (!overtaken) this.#change(thing, {muted, ...(state.failed === 'load' && {failed: '', error: undefined})});
      });
    } catch (error) {
      if (states !== this.#states) return;

      retryLater(this.#herald, () => this.#outdate(things), error);
      for (const thing of things) {
        if (!this.get(thing).failed) this.#change(thing, {failed: 'load', error: /** @type {Error} */ (error)});
      }
    }
  }

  /** @param {Thing[]} things are fetched again if they are still watched */
  #outdate(things) {
    for (const thing of things) this.#requested.delete(keyOf(thing));
    this.#notify();
  }

  /**
   * @param {Thing} thing
   * @param {Partial<MuteState>} fields
   */
  #change(thing, fields) {
    this.#states.set(keyOf(thing), {...this.get(thing), ...fields});
    this.#notify();
  }

  #notify() {
    for (const listener of this.listeners) listener();
  }
}
