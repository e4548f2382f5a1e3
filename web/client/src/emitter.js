import {onAbort} from './listen.js';
import {eventOf, report, Target} from './target.js';

export {report};

/**
 * What a listener of `addEventListener` gets: a `CustomEvent`, in runtimes that have them. Only
 * `notificationclick` has a `url`.
 *
 * @template Detail
 * @typedef {{type: string, detail: Detail, target: object, url?: string}} HeraldEvent
 */

/**
 * @template Detail
 * @typedef {((event: Event & HeraldEvent<Detail>) => void)|{handleEvent: (event: Event & HeraldEvent<Detail>) => void}} Listener
 */

/**
 * @param {Set<(detail: any) => void>} listeners
 * @param {Event} event
 */
function callEach(listeners, event) {
  for (const listener of [...listeners]) {
    try {
      listener(/** @type {CustomEvent} */ (event).detail);
    } catch (err) {
      report(err);
    }
  }
}

/**
 * @param {Map<unknown, import('./types.js').Shows|undefined>} filters by listener; one without a filter shows all
 * @param {import('./types.js').Labels} labels
 */
export function anyShows(filters, labels) {
  try {
    return [...filters.values()].some((shows) => !shows || shows(labels));
  } catch (err) {
    report(err);
    return false;
  }
}

/**
 * An `EventTarget` with typed events, and `on` as a shorter way to listen.
 *
 * @template {object} Map_ details by event
 */
export class Emitter extends Target {
  // Those of on() share one listener of the target: Node.js warns about more than ten.
  #listeners = /** @type {Map<string, Set<(detail: any) => void>>} */ (new Map());

  // The listeners that get notifications, and which of them each one shows. undefined: all.
  #consumers = /** @type {Map<unknown, import('./types.js').Shows|undefined>} */ (new Map());
  #filtered = false; // a listener has had a filter, so a page without listeners shows nothing

  /**
   * Adds a listener for an event, such as `notification`. The listener is called with the event's value. Returns a
   * function that removes the listener.
   *
   * The client assumes that a `notification` listener displays every notification, and acknowledging a displayed
   * notification can cancel its email and push notification. If your listener displays only some notifications, pass a
   * `shows` filter so that the email and push notifications for the others are still sent. Your listener is still
   * called for every notification.
   *
   * @template {keyof Map_ & string} K
   * @param {K} type
   * @param {(detail: Map_[K]) => void} listener
   * @param {import('./types.js').Shows} [shows] A function that returns whether your listener displays a notification.
   *   It receives an object with the notification's `id`, `workspace`, `kind`, `about` and `ref`.
   * @returns {() => void}
   */
  on(type, listener, shows) {
    const list = this.#listeners.get(type) ?? new Set();
    if (!this.#listeners.has(type)) super.addEventListener(type, (event) => callEach(list, event));
    this.#listeners.set(type, list);

    const own = (/** @type {Map_[K]} */ detail) => listener(detail);
    list.add(own);
    if (type === 'notification') this.#consumers.set(own, shows);
    if (shows) this.#filtered = true;

    return () => {
      list.delete(own);
      this.#consumers.delete(own);
    };
  }

  /**
   * Returns whether any of your `notification` listeners would display a notification, according to their `shows`
   * filters. It returns `undefined` if there is no such listener and no listener has ever had a filter.
   *
   * @param {import('./types.js').Labels} [labels] An object with the notification's `id`, `workspace`, `kind`, `about`
   *   and `ref`.
   */
  shows(labels) {
    if (!labels || (!this.#filtered && !this.#consumers.size)) return undefined;

    return anyShows(this.#consumers, labels);
  }

  /**
   * @template {keyof Map_ & string} K
   * @overload
   * @param {K} type
   * @param {Listener<Map_[K]>} listener
   * @param {boolean|{once?: boolean, signal?: AbortSignal, capture?: boolean, passive?: boolean}} [options]
   * @returns {void}
   */
  /**
   * @overload
   * @param {string} type
   * @param {Parameters<EventTarget['addEventListener']>[1]} listener
   * @param {Parameters<EventTarget['addEventListener']>[2]} [options]
   * @returns {void}
   */
  /** @param {[any, any, any?]} args */
  addEventListener(...args) {
    const [type, listener, options] = args;
    super.addEventListener(...args);
    if (type !== 'notification' || options?.once || options?.signal?.aborted) return;

    this.#consumers.set(listener, undefined);
    onAbort(options?.signal, () => this.#consumers.delete(listener));
  }

  /**
   * @template {keyof Map_ & string} K
   * @overload
   * @param {K} type
   * @param {Listener<Map_[K]>} listener
   * @param {boolean|{capture?: boolean}} [options]
   * @returns {void}
   */
  /**
   * @overload
   * @param {string} type
   * @param {Parameters<EventTarget['removeEventListener']>[1]} listener
   * @param {Parameters<EventTarget['removeEventListener']>[2]} [options]
   * @returns {void}
   */
  /** @param {[any, any, any?]} args */
  removeEventListener(...args) {
    super.removeEventListener(...args);
    if (args[0] === 'notification') this.#consumers.delete(args[1]);
  }

  /**
   * Calls the listeners. One that throws does not keep the others from the event.
   *
   * @protected
   * @template {keyof Map_ & string} K
   * @param {K} type
   * @param {Map_[K]} detail
   */
  emit(type, detail) { this.dispatchEvent(eventOf(this, type, detail)); }
}
