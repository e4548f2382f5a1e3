import {onAbort} from './listen.js';

/**
 * Makes an error of the app's code visible without ending ours.
 *
 * @param {unknown} err
 */
export function report(err) { setTimeout(() => { throw err; }); }

/** Stands in for `EventTarget` in runtimes without it, such as React Native. */
class PlainTarget {
  #listeners = /** @type {Record<string, Map<any, boolean|undefined>>} */ (Object.create(null)); // by type: listener → once

  /**
   * @param {string} type
   * @param {any} listener
   * @param {{once?: boolean, signal?: AbortSignal}} [options]
   */
  addEventListener(type, listener, options) {
    const list = this.#listeners[type] ??= new Map();
    if (!listener || options?.signal?.aborted || list.has(listener)) return;
    onAbort(options?.signal, () => list.delete(listener));
    list.set(listener, options?.once);
  }

  /**
   * @param {string} type
   * @param {unknown} listener
   */
  removeEventListener(type, listener) { this.#listeners[type]?.delete(listener); }

  /** @param {{type: string}} event */
  dispatchEvent(event) {
    for (const [listener, once] of [...this.#listeners[event.type] ?? []]) {
      if (once) this.removeEventListener(event.type, listener);
      try {
        if (typeof listener === 'function') listener.call(this, event);
        else listener.handleEvent(event);
      } catch (err) {
        report(err);
      }
    }
    return true;
  }
}

const native = typeof EventTarget === 'function' && typeof CustomEvent === 'function';

/** @type {new () => EventTarget} */
export const Target = native ? EventTarget : /** @type {any} */ (PlainTarget);

/**
 * An event that a `Target` can dispatch.
 *
 * @param {EventTarget} target
 * @param {string} type
 * @param {unknown} detail
 * @returns {Event}
 */
export const eventOf = (target, type, detail) => (native ? new CustomEvent(type, {detail}) : /** @type {any} */ ({type, detail, target}));
