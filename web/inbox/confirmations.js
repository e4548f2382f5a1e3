// A request that fails in the browser may still reach the gateway, before its timeout or long after it. Only the
// gateway's frames tell that.

/** The notifications that have a mark, according to the frames that were followed. */
export class Confirmations {
  #herald;
  #mark;
  #byId = /** @type {Map<number, boolean>} */ (new Map());
  #readUpTo = 0;

  /**
   * @param {import('herald-client').Herald} herald
   * @param {import('./change.js').Mark} mark
   */
  constructor(herald, mark) {
    this.#herald = herald;
    this.#mark = mark;
  }

  /** @param {number} id */
  has(id) { return this.#byId.get(id) ?? id <= this.#readUpTo; }

  /**
   * Follows the frames, and returns a function that stops that.
   *
   * @param {() => void} [changed]
   */
  follow(changed) {
    const mark = this.#mark;

    const offs = [
      this.#herald.on('frame', ({type, id, read, archived}) => {
        if (type === 'state') this.#byId.set(id, mark.read === undefined ? archived === mark.archived : read === mark.read);
        changed?.();
      }),
      this.#herald.on('read', ({upTo}) => {
        if (mark.read) this.#readUpTo = upTo;
        changed?.();
      }),
    ];

    return () => { for (const off of offs) off(); };
  }
}

/**
 * Resolves when a condition holds.
 *
 * @param {() => boolean} condition
 * @param {(check: () => void) => () => void} follow calls `check` after each change, and returns a function that stops that
 * @returns {Promise<void>}
 */
export function until(condition, follow) {
  return new Promise((resolve) => {
    const check = () => {
      if (!condition()) return;

      stop();
      resolve();
    };

    const stop = follow(check);
    check();
  });
}
