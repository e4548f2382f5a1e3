import {now} from './clock.js';
import {HttpWatches} from './live-http.js';
import {byteLength, LIMITS, MAX_NAMES, OLD_LIMITS, Pacer} from './live-limits.js';
import {backoff} from './live-machine.js';

const ANSWER_TIME = 5_000; // ms after which a `watch` without an answer is repeated, with backoff
const PROMPT = 1_000; // ms; while a slower answer waited, an update may have come and expired
const PACING_PAUSE = 250; // ms after which frames that had to wait get another try

/**
 * A watcher's need for a resource. The gateway is asked once for each new `id`, so that the watcher begins with the
 * current state and a checked grant.
 *
 * @typedef {object} Wish
 * @property {number} id
 * @property {string} about
 * @property {string} [workspace]
 * @property {boolean} [slow] the watcher goes on while its tab is hidden
 * @property {number} [seq] what the watcher had when its tab last sent its wishes
 * @property {boolean} [unbroken] the watcher has had an answer and takes every frame, so its `seq` may have moved on
 */

/**
 * What the watchers of a resource are told.
 *
 * @typedef {object} Report
 * @property {string} about
 * @property {string} [workspace]
 * @property {any} [frame] a `live` frame
 * @property {number[]} [answers] the IDs of the wishes that this report answers
 * @property {boolean} [repeated] the frame confirms or continues the state that this connection already had
 * @property {import('./types.js').Viewers} [viewers]
 * @property {string} [error] why the resource cannot be watched
 */

/**
 * @typedef {object} Watch
 * @property {string} about
 * @property {string} [workspace]
 * @property {number} bytes of its names as JSON
 * @property {number[]} answered the IDs of the wishes that have got their answer
 * @property {number[]} [asked] the IDs for which an answer is under way
 * @property {boolean} [resumes] that question names `seq`, so the answer has only what follows
 * @property {number} [askedAt] now() of the first attempt; undefined until the gateway has been told of this watch
 * @property {number} attempts to get that answer
 * @property {number} retryAt now()
 * @property {number} [seq] of the last frame, also in the middle of a reset; before the first frame, the one that was named
 * @property {boolean} [denied] the gateway has ended the watch
 * @property {number} [digest] of the viewers, on polls
 */

/** No name has a line break. @param {{about: string, workspace?: string}} resource */
const keyOf = ({about, workspace}) => `${about}\n${workspace || ''}`;

/**
 * Returns the wishes by keyOf. React Native may lack Map.groupBy.
 *
 * @param {Wish[]} wishes
 */
function byResource(wishes) {
  const groups = /** @type {Map<string, Wish[]>} */ (new Map());

  for (const wish of wishes) {
    const key = keyOf(wish);
    if (!groups.has(key)) groups.set(key, []);
    groups.get(key)?.push(wish);
  }

  return groups;
}

/**
 * Returns the `seq` that all of a resource's watchers have, if there is one. Without it, the gateway sends the whole list,
 * in which each watcher looks for its own.
 *
 * @param {Watch} watch
 * @param {Wish[]} wishes
 */
function commonSeq({seq, answered}, wishes) {
  const candidate = seq ?? wishes[0].seq;
  const isCurrent = (/** @type {Wish} */ {id, unbroken}) => seq && (unbroken || answered.includes(id));

  return wishes.every((wish) => wish.seq === candidate || isCurrent(wish)) ? candidate : undefined;
}

/** The resources that one open connection watches. A new connection gets a new object. */
export class Watches {
  /** Aborts when the connection ends. */
  signal;

  #tab;
  #publish;
  #changed;
  #http; // undefined on a WebSocket
  #watches = /** @type {Map<string, Watch>} */ (new Map()); // by keyOf
  #nameBytes = 0; // the sum of their `bytes`
  #excess = /** @type {Set<number>} */ (new Set()); // the IDs of the wishes that wait for a free place
  #hasLists; // the gateway has appends, and the limits that came with them

  // On a WebSocket.
  #pacer = new Pacer();
  #unwatched = /** @type {Watch[]} */ ([]); // their `unwatch` has yet to be sent
  #pausedUntil = Infinity; // now() at which the next frame gets another try; Infinity if no frame is waiting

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
    this.#hasLists = tab.stream.hello?.features?.includes('live.append');
    this.#http = connection.socket ? undefined : new HttpWatches(tab, () => this.#entries(), changed);
  }

  /** Whether the gateway has yet to learn of a change. */
  get busy() { return this.dueAt < Infinity; }

  /** The now() at which `set` should be called again. */
  get dueAt() { return this.#http?.dueAt ?? this.#pausedUntil; }

  /** @param {Wish[]} wishes of all tabs */
  set(wishes) {
    const wanted = byResource(wishes);
    this.#pausedUntil = Infinity;

    for (const [key, watch] of this.#watches) {
      if (wanted.has(key)) continue;

      this.#watches.delete(key);
      this.#nameBytes -= watch.bytes;
      if (watch.askedAt !== undefined) this.#unwatched.push(watch);
    }

    // These go first, or the gateway would count too many watches, or end a new watch of the same resource.
    while (this.#unwatched.length && this.#send('unwatch', this.#unwatched[0])) this.#unwatched.shift();

    this.#admit(wanted);
    for (const [key, watch] of this.#watches) this.#ask(watch, wanted.get(key) ?? []);

    this.#http?.advance();
  }

  /** @param {any} frame a `live` or `viewers` frame */
  take(frame) {
    const watch = this.#watches.get(keyOf(frame));
    if (watch?.askedAt === undefined || this.signal.aborted || this.#http?.holdBack(frame)) return;

    const {about, workspace} = watch;
    if (frame.type === 'viewers') {
      watch.digest = frame.digest;
      if (frame.count && !frame.digest) this.#http?.showLife(); // a poll's frame has a digest
      this.#publish({about, workspace, viewers: {count: frame.count, users: frame.users ?? []}});
      return;
    }

    const answers = frame.denied || frame.expiresIn !== undefined ? watch.asked : undefined;
    const repeated = answers && (frame.reset ? frame.prev : frame.seq) === watch.seq && now() < watch.askedAt + PROMPT;

    // An equal `prev` tells a watcher with another `seq` that it must ask again.
    const onlyConfirms = answers && watch.resumes && frame.seq && !frame.append && frame.message === undefined;
    if (onlyConfirms) frame.prev = frame.seq;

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
   * @param {Map<string, Wish[]>} wanted
   */
  #admit(wanted) {
    const told = this.#excess;
    this.#excess = new Set();

    for (const [key, wishes] of wanted) {
      if (this.#watches.has(key)) continue;

      const [{about, workspace}] = wishes;
      const bytes = byteLength(JSON.stringify(about) + (JSON.stringify(workspace) ?? ''));
      const error = this.#obstacle(about, bytes);

      if (!error) {
        this.#watches.set(key, {about, workspace, bytes, answered: [], attempts: 0, retryAt: 0});
        this.#nameBytes += bytes;
        continue;
      }

      for (const {id} of wishes) {
        this.#excess.add(id);
        if (!told.has(id)) this.#publish({about, workspace, answers: [id], error});
      }
    }
  }

  /**
   * Returns why this connection cannot watch a further resource, if it cannot.
   *
   * @param {string} about
   * @param {number} bytes of the resource's names as JSON
   */
  #obstacle(about, bytes) {
    const {resources, aboutBytes} = this.#hasLists ? LIMITS : OLD_LIMITS;

    if (byteLength(about) > aboutBytes) return `about must be at most ${aboutBytes} bytes until the gateway is updated`;
    if (this.#watches.size >= resources) return `a connection can watch at most ${resources} resources`;
    if (this.#nameBytes + bytes > MAX_NAMES) return 'the names that a connection watches can have at most 32 KiB';

    return undefined;
  }

  /**
   * Asks the gateway for a resource's state if a wish needs it. Only one request is under way at a time, so that it is
   * clear which wishes an answer is for.
   *
   * @param {Watch} watch
   * @param {Wish[]} wishes for its resource
   */
  #ask(watch, wishes) {
    const ids = new Set(wishes.map(({id}) => id));
    watch.answered = watch.answered.filter((id) => ids.has(id));
    if (watch.answered.length === ids.size || (watch.asked && now() < watch.retryAt)) return;

    const seq = (this.#hasLists && commonSeq(watch, wishes)) || undefined;
    if (!this.#send('watch', watch, seq)) return;

    // The answer to the first attempt may still come, and says nothing about wishes that are newer.
    if (!watch.asked) watch.askedAt = now();
    watch.asked ??= [...ids];
    watch.resumes = Boolean(seq);
    watch.seq ??= seq;
    watch.denied = false;
    watch.retryAt = now() + ANSWER_TIME + backoff(watch.attempts++);
  }

  /**
   * Returns false if the frame must wait. No later frame then overtakes it.
   *
   * @param {'watch'|'unwatch'} type
   * @param {Watch} watch
   * @param {number} [seq]
   */
  #send(type, {about, workspace}, seq) {
    if (this.#http) {
      this.#http.outdated = true;
      return true;
    }

    const frame = {type, about, workspace, seq};
    const admitted = this.#pausedUntil === Infinity && this.#pacer.admits(frame);

    if (admitted) this.#tab.connection.send(frame);
    else this.#pausedUntil = now() + PACING_PAUSE;

    return admitted;
  }

  /** Returns what an event stream or a poll is to watch. */
  #entries() {
    return [...this.#watches.values()].filter(({denied}) => !denied).map(({about, workspace, asked, resumes, seq, digest}) =>
      (asked ? {about, workspace, seq: resumes ? seq : undefined} : {about, workspace, seq, answered: true, viewers: digest}));
  }
}
