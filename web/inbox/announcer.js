import {now} from '../client/src/clock.js';
import {textOf} from './content.js';
import {h} from './dom.js';
import {selects} from './filter.js';

// Limit: A long backlog is not all shown as toasts. Only the newest 100 are certain to be. The list has them all.

/** @typedef {import('./content.js').Notification} Notification */

const PAUSE = 1_000; // ms between toasts, announcements and sounds in a burst

/** The page's open inboxes, which toasts must not cover. */
export const openViews = /** @type {Set<import('./view.js').View>} */ (new Set());

/** Tells the user what has arrived: by a toast, a sound, and a sentence for screen readers. */
export class Announcer {
  node = h('p', 'said', {role: 'status'});
  toasts = /** @type {import('./toasts.js').Toasts|undefined} */ (undefined); // made for the first one

  #view;
  #timer = /** @type {any} */ (0);
  #announcedAt = 0; // now()
  #arrived = /** @type {Notification[]} */ ([]); // since then

  /** @param {import('./view.js').View} view */
  constructor(view) { this.#view = view; }

  /** @param {Notification} n */
  add(n) {
    const {host, presenter} = this.#view;
    if (!selects({workspace: host.workspace}, n)) return;

    // An ephemeral notification without a text is data for the page's own code.
    if (!n.id && 'json' in presenter.contentOf(n)) return;

    this.#arrived.push(n);
    this.#timer ||= setTimeout(() => this.#announce(), Math.max(0, this.#announcedAt + PAUSE - now()));
  }

  /** @param {(n: Notification) => Notification|undefined} revise returns a notification as it is now, or undefined to drop it */
  revise(revise) {
    this.#arrived = this.#arrived.flatMap((n) => revise(n) ?? []);
    this.toasts?.revise(revise);
  }

  clear() {
    this.revise(() => undefined);
    this.node.textContent = '';
    clearTimeout(this.#timer);
    this.#timer = 0;
  }

  /** Of a burst, it tells the newest. */
  async #announce() {
    const view = this.#view;
    const {host, presenter} = view;
    const sound = host.getAttribute('sound');
    const noToasts = () => host.open || host.getAttribute('toasts') === 'off';

    // First, because a notification may be recalled while this loads.
    const loaded = sound === null && noToasts() ? undefined : await view.onDemand().catch(reportError);
    const arrived = this.#arrived.splice(0);
    this.#timer = 0;
    if (!arrived.length) return;

    this.#announcedAt = now();
    const newest = textOf(presenter.contentOf(arrived[arrived.length - 1]));
    this.node.textContent = arrived.length > 1 ? view.bell.ariaLabel : presenter.text('arrived', newest);
    if (!loaded) return;

    if (sound !== null) loaded.play(sound);
    if (noToasts()) return;

    if (!this.toasts) {
      this.toasts = new loaded.Toasts(view, openViews);
      this.node.after(this.toasts.node);
    }
    this.toasts.show(arrived);
  }
}
