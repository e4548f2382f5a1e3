import {now} from './clock.js';
import {isTemporary} from './failure.js';

const RECENT = 30_000; // ms; a slow page load
const KEPT = 7 * 24 * 3600_000; // ms in the storage
const CONFIRM_TIME = 10_000; // ms after which a mark that an open connection has not confirmed is posted

/** @typedef {import('./outbox.js').Frame} Frame a `read`, `seen` or `state` frame */

/**
 * A newer frame replaces an older one with the same key.
 *
 * @param {Frame} frame
 * @returns {number|string}
 */
const keyOf = (frame) => frame.id ?? frame.type;

/**
 * Sends what the user has read, seen or marked, and keeps it until the gateway has confirmed it. The browser's storage
 * has a copy, which the user's tabs share. So the next connection sends it again, also if it is another page's.
 */
export class Marks {
  #tab;
  #pending = /** @type {Map<number|string, Frame>} */ (new Map()); // by keyOf
  #changedAt = 0; // now()
  #timer = /** @type {any} */ (0);

  /** @param {import('./tab.js').Tab} tab */
  constructor(tab) { this.#tab = tab; }

  /**
   * Moves the read position or the seen position.
   *
   * @param {'read'|'seen'} type
   * @param {number} upTo
   */
  advance(type, upTo) {
    const {highestId, readUpTo, counter} = this.#tab.stream;

    for (const frame of this.#pending.values()) {
      if (type === 'read' && frame.id <= upTo && frame.read === false) this.#keep({...frame, read: true});
    }

    // An ID is a time, so the kept position covers no later notification. Nothing confirms one that doesn't move.
    const kept = Math.min(upTo, Math.max(highestId, Date.now()));
    if (type === 'read' ? kept > readUpTo : counter.unseen) this.#keep({type, upTo: Math.max(kept, this.#pending.get(type)?.upTo ?? 0)});

    this.#tab.send({type, upTo});
  }

  /**
   * @param {number} id
   * @param {{read?: boolean, archived?: boolean}} as
   */
  mark(id, {read, archived}) {
    const frame = {type: 'state', id, ...this.#pending.get(id), ...(read !== undefined && {read}), ...(archived !== undefined && {archived})};

    this.#keep(frame);
    this.#tab.send(frame);
  }

  /**
   * Sends what earlier connections and pages may have lost.
   *
   * @param {import('./types.js').Hello} hello
   */
  resend({read, unseen}) {
    for (const [frame] of this.#stored) this.#pending.set(keyOf(frame), frame);
    this.#drop(({type, upTo}) => (type === 'read' && upTo <= read) || (type === 'seen' && !unseen));

    for (const frame of this.#ordered) {
      this.#keep(frame);
      this.#tab.send(frame);
    }
  }

  /**
   * The click that leaves a page often marks a notification. Unlike the connection, these requests outlive the page.
   * Long after the last mark, the cookie may be another user's.
   *
   * @param {boolean} wasOnline
   */
  leave(wasOnline) {
    if (now() - this.#changedAt >= RECENT) return;

    for (const frame of this.#ordered) {
      // The page won't see the response. Only a reload may repeat the mark, or it could undo a choice on another device.
      if (wasOnline) this.#store(frame, 2 * RECENT);
      this.#post(frame);
    }
  }

  /**
   * Takes a `state` frame, and returns it with the newer marks, so that no list shows the old state in between.
   *
   * @param {Frame} frame
   */
  marked(frame) {
    const marked = {...frame, ...this.#pending.get(frame.id)};
    this.#drop(({id, read = frame.read, archived = frame.archived}) => id === frame.id && read === frame.read && archived === frame.archived);

    return marked;
  }

  /**
   * @param {'read'|'seen'} type of the gateway's frame
   * @param {number} position
   * @param {boolean} [unchanged] it is the response to a mark that changes nothing, and does not say to which
   */
  confirmed(type, position, unchanged) {
    const atEnd = position >= this.#tab.stream.highestId; // the gateway moves no position beyond the newest notification

    this.#drop((frame) => {
      if (frame.type !== 'state') return frame.type === type && (frame.upTo <= position || atEnd);

      // The gateway may store a read mark by moving the position.
      return unchanged || (type === 'read' && frame.id <= position && frame.read && frame.archived === undefined);
    });
  }

  clear() { this.#drop(() => true); }

  /** Starts or stops the wait for the confirmations. Call it when the connection's state has changed. */
  plan() {
    const {env, status} = this.#tab;

    env.clearTimeout(this.#timer);
    if (this.#pending.size && status.state === 'open') this.#timer = env.setTimeout(() => this.#postAll(), CONFIRM_TIME);
  }

  /** The positions come first, because a read position would undo a later mark as unread. */
  get #ordered() { return [...this.#pending.values()].sort((a, b) => (a.id ?? 0) - (b.id ?? 0)); }

  /** The connection may have lost a frame, or the gateway may have failed to store it. Only a request has a response that says so. */
  async #postAll() {
    for (const frame of this.#ordered) {
      const current = this.#pending.get(keyOf(frame)) === frame;
      if (current && !await this.#post(frame)) break;
    }

    this.plan();
  }

  /**
   * Resolves to false if the frame has to be sent again.
   *
   * @param {Frame} frame
   */
  async #post(frame) {
    const {type, ...body} = frame;
    const done = await this.#tab.api.ask(`inbox/${type}`, {}, body).then(() => true, (error) => !isTemporary(error));
    if (done) this.#drop((other) => JSON.stringify(other) === JSON.stringify(frame));

    return done;
  }

  /** @param {Frame} frame */
  #keep(frame) {
    this.#pending.set(keyOf(frame), frame);
    this.#changedAt = now();
    this.#store(frame, KEPT);
    this.plan();
  }

  /**
   * Adds a frame to what this or another tab has stored under its key.
   *
   * @param {Frame} frame
   * @param {number} lifetime in ms
   */
  #store(frame, lifetime) {
    const stored = this.#stored;
    const same = stored.find(([other]) => keyOf(other) === keyOf(frame));
    const merged = same?.[0].upTo > frame.upTo ? same?.[0] : {...same?.[0], ...frame};

    this.#note(JSON.stringify([...stored.filter((other) => other !== same), [merged, Date.now() + lifetime]]));
  }

  /** @param {(frame: Frame) => boolean} isDone */
  #drop(isDone) {
    for (const [key, frame] of this.#pending) {
      if (isDone(frame)) this.#pending.delete(key);
    }

    const stored = this.#stored;
    const left = stored.filter(([frame]) => !isDone(frame));
    if (left.length < stored.length) this.#note(JSON.stringify(left));
    if (!this.#pending.size) this.plan();
  }

  /** @returns {[frame: Frame, expiresAt: number][]} */
  get #stored() {
    try {
      return [...JSON.parse(this.#note() || '[]')].filter(([, expiresAt]) => expiresAt > Date.now());
    } catch {
      return [];
    }
  }

  /**
   * Reads or writes the copy in the storage. After a logout, nothing there may name the user.
   *
   * @param {string} [value]
   */
  #note(value) {
    const {store, login} = this.#tab;

    return login.user && login.state !== 'ended' ? store?.note(`marks ${login.user}`, value) : undefined;
  }
}
