import {now} from './clock.js';
import {HttpWatches} from './live-http.js';
import {backoff} from './live-machine.js';

const MAX_WATCHES = 50; // the gateway's limit for a connection
const ANSWER_TIME = 5_000; // ms after which a `watch` without an answer is repeated, with backoff
const PROMPT = 1_000; // ms; while a slower answer waited, an update may have come and expired

/**
 * A watcher's need for a resource. The gateway is asked once for each new `id`, so that the watcher begins with the
 * current state and a checked grant.
 *
 * @typedef {{id: number, about: string, workspace?: string, slow?: boolean}} Wish
 */

/**
 * What the watchers of a resource are told.
 *
 * @typedef {object} Report
 * @property {string} about
 * @property {string} [workspace]
 * @property {any} [frame] a `live` frame
 * @property {number[]} [answers] the IDs of the wishes that this report answers
 * @property {boolean} [repeated] the frame only confirms the state that this connection already had
 * @property {import('./types.js').Viewers} [viewers]
 * @property {string} [error] why the resource cannot be watched
 */

/**
 * @typedef {object} Watch
 * @property {string} about
 * @property {string} [workspace]
 * @property {number[]} answered the IDs of the wishes that have got their answer
 * @property {number[]} [asked] the IDs for which an answer is under way
 * @property {number} askedAt now() of the first attempt
 * @property {number} attempts to get that answer
 * @property {number} retryAt now()
 * @property {number} [seq] of the last frame
 * @property {boolean} [denied] the gateway has ended the watch
 * @property {number} [digest] of the viewers, on polls
 */

/** @param {{about: string, workspace?: string}} resource */
const keyOf = ({about, workspace}) => JSON.stringify([about, workspace || '']);

/** The resources that one open connection watches. A new connection gets a new object. */
export class Watches {
  /** Aborts when the connection ends. */
  signal;

  #tab;
  #publish;
  #changed;
  #http; // undefined on a WebSocket
  #watches = /** @type {Map<string, Watch>} */ (new Map()); // by keyOf
  #excess = /** @type {number[]} */ ([]); // the IDs of the wishes that wait for a free place

  /**
   * @param {import('./tab.js').Tab} tab
   * @param {(report: Report) => void} publish
   * @param {() => void} changed asks for a call of `set`
   */
  constructor(tab, publish, changed) {
    const {connection} = tab;
    this.signal = connection.run.signal;
    this.#tab = tab;
    this.#publish = publish;
    this.#changed = changed;
    this.#http = connection.socket ? undefined : new HttpWatches(tab, () => this.#entries(), changed);
  }

  /** Whether the gateway has yet to learn of a change. */
  get busy() { return this.dueAt < Infinity; }

  /** The now() at which `set` should be called again. */
  get dueAt() { return this.#http?.dueAt ?? Infinity; }

  /** @param {Wish[]} wishes of all tabs */
  set(wishes) {
    const wanted = new Set(wishes.map(keyOf));
    for (const [key, watch] of this.#watches) {
      if (wanted.has(key)) continue;

      this.#watches.delete(key);
      this.#send('unwatch', watch);
    }

    this.#admit(wishes);

    for (const [key, watch] of this.#watches) {
      this.#ask(watch, wishes.filter((wish) => keyOf(wish) === key).map(({id}) => id));
    }

    this.#http?.advance();
  }

  /** @param {any} frame a `live` or `viewers` frame */
  take(frame) {
    const watch = this.#watches.get(keyOf(frame));
    if (!watch || this.signal.aborted || this.#http?.holdBack(frame)) return;

    const {about, workspace} = watch;
    if (frame.type === 'viewers') {
      watch.digest = frame.digest;
      if (frame.count && !frame.digest) this.#http?.showLife(); // a poll's frame has a digest
      this.#publish({about, workspace, viewers: {count: frame.count, users: frame.users ?? []}});
      return;
    }

    const answers = frame.denied || frame.expiresIn !== undefined ? watch.asked : undefined;
    const repeated = answers && frame.seq === watch.seq && now() < watch.askedAt + PROMPT;
    watch.seq = frame.seq;
    watch.denied = frame.denied;

    if (answers) {
      watch.answered = answers;
      watch.asked = undefined;
      watch.attempts = 0;
      watch.digest = undefined; // the viewers follow each answer, if the grant still has them
      this.#changed(); // more wishes may have come meanwhile
    }

    this.#publish({about, workspace, frame, answers, repeated});
  }

  /**
   * Adds a watch for each new resource, as far as there is room.
   *
   * @param {Wish[]} wishes
   */
  #admit(wishes) {
    const told = this.#excess;
    this.#excess = [];

    for (const wish of wishes) {
      const {id, about, workspace} = wish;
      if (this.#watches.has(keyOf(wish))) continue;

      if (this.#watches.size < MAX_WATCHES) {
        this.#watches.set(keyOf(wish), {about, workspace, answered: [], askedAt: 0, attempts: 0, retryAt: 0});
        continue;
      }

      this.#excess.push(id);
      if (!told.includes(id)) this.#publish({about, workspace, answers: [id], error: `a connection can watch at most ${MAX_WATCHES} resources`});
    }
  }

  /**
   * Asks the gateway for a resource's state if a wish needs it. Only one request is under way at a time, so that it is
   * clear which wishes an answer is for.
   *
   * @param {Watch} watch
   * @param {number[]} ids of its wishes
   */
  #ask(watch, ids) {
    watch.answered = watch.answered.filter((id) => ids.includes(id));
    if (watch.answered.length === ids.length || (watch.asked && now() < watch.retryAt)) return;

    // The answer to the first attempt may still come, and says nothing about wishes that are newer.
    if (!watch.asked) watch.askedAt = now();
    watch.asked ??= ids;
    watch.denied = false;
    watch.retryAt = now() + ANSWER_TIME + backoff(watch.attempts++);
    this.#send('watch', watch);
  }

  /**
   * A `watch` has no `seq`, because a new watcher needs the message even if the others have it.
   *
   * @param {'watch'|'unwatch'} type
   * @param {Watch} watch
   */
  #send(type, {about, workspace}) {
    if (this.#http) this.#http.outdated = true;
    else this.#tab.connection.send({type, about, workspace});
  }

  /** Returns what an event stream or a poll is to watch. */
  #entries() {
    return [...this.#watches.values()].filter(({denied}) => !denied).map(({about, workspace, asked, seq, digest}) =>
      (asked ? {about, workspace} : {about, workspace, seq, answered: true, viewers: digest}));
  }
}
