import {anyShows, report} from './emitter.js';

/** @typedef {import('./types.js').Notification} Notification */

/** Shows this tab's toasts. In a group, toast-election.js first decides which tab shows each. */
export class Toaster {
  /** Each with its filter, if it has one. */
  listeners = /** @type {Map<(n: Notification) => void, import('./types.js').Shows|undefined>} */ (new Map());

  /** What no tab had shown when this one left its group. The next group decides. */
  undecided = /** @type {Notification[]} */ ([]);

  #tab;
  #held = /** @type {Notification[]} */ ([]); // while the login is not active

  /** @param {import('./tab.js').Tab} tab */
  constructor(tab) { this.#tab = tab; }

  /**
   * Whether a listener would display a notification.
   *
   * @param {Notification} n
   */
  shows(n) { return anyShows(this.listeners, n); }

  /** @param {Notification} received perhaps seconds ago, so it may have been edited or recalled */
  show(received) {
    if (this.#tab.login.state !== 'active') {
      this.#held.push(received);
      return;
    }

    const n = this.#tab.stream.revisions.apply(received);
    if (!n || n.archived || n.read || this.#tab.viewing.covers(n)) return;

    for (const listener of this.listeners.keys()) {
      try {
        listener(n);
      } catch (err) {
        report(err);
      }
    }
  }

  /** The connection is open again. */
  resume() {
    for (const n of this.#held.splice(0)) this.show(n);
  }

  clear() {
    this.undecided = [];
    this.#held = [];
  }
}
