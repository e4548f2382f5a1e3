import {now} from './clock.js';

const RECENT = 30_000; // ms; a slow page load

/** What the user has read or marked, until the gateway has confirmed it. */
export class Marks {
  #upTo = 0; // the highest read(); 0: none
  #changedAt = 0; // now()
  #byId = /** @type {Map<number, {read?: boolean, archived?: boolean}>} */ (new Map());

  /**
   * Returns the frame that reads up to an id.
   *
   * @param {number} upTo
   */
  read(upTo) {
    this.#changedAt = now();
    this.#upTo = Math.max(this.#upTo, upTo);
    for (const [id, as] of this.#byId) if (id <= upTo && as.read === false) as.read = true;
    return {type: 'read', upTo};
  }

  /**
   * Returns the frame that marks one notification.
   *
   * @param {number} id
   * @param {{read?: boolean, archived?: boolean}} as
   */
  mark(id, {read, archived}) {
    const as = {...this.#byId.get(id), ...(read !== undefined && {read}), ...(archived !== undefined && {archived})};
    this.#byId.set(id, as);
    this.#changedAt = now();
    return {type: 'state', id, ...as};
  }

  /**
   * Returns the frames for a new connection.
   *
   * @param {number} read its read position
   */
  pending(read) {
    const marks = [...this.#byId].map(([id, as]) => ({type: 'state', id, ...as}));
    return this.#upTo > read ? [{type: 'read', upTo: this.#upTo}, ...marks] : marks;
  }

  /**
   * Returns the frames for a page that is being left. Long after the last mark, the cookie may be another user's.
   *
   * @param {number} read the gateway's read position
   */
  recent(read) { return now() - this.#changedAt < RECENT ? this.pending(read) : []; }

  /**
   * Adds newer marks to the response to an older one, so that no list shows the old state in between.
   *
   * @param {any} frame a `state` frame
   */
  marked(frame) {
    const marked = {...frame, ...this.#byId.get(frame.id)};
    if (marked.read === frame.read && marked.archived === frame.archived) this.#byId.delete(frame.id);
    return marked;
  }

  /** @param {number} upTo of a `read` frame, which is also the response to a mark that changes nothing */
  confirmed(upTo) {
    if (upTo >= this.#upTo) this.#upTo = 0;
    this.#byId.clear();
  }
}
