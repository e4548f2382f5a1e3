import {CROSS, h, icon, refill} from './dom.js';

/**
 * @typedef {import('./content.js').Notification} Notification
 * @typedef {{n: Notification, draw: () => void, end: () => void}} Toast
 */

const STAYS = 6_000; // ms
const MOST = 3; // shown at once

/** Inboxes that share a client get the same objects, and the first shows them. */
const toasted = /** @type {WeakSet<Notification>} */ (new WeakSet());

/** The newest notifications, for some seconds, above everything else on the page. */
export class Toasts {
  node = h('div', 'toasts', {popover: 'manual'});
  #owner;
  #shown = 0; // so far
  #open = /** @type {Set<Toast>} */ (new Set());

  /**
   * @param {object} owner
   * @param {(n: Notification, name: string) => ReturnType<typeof import('./content.js').put>} owner.draw `name` is that of a slot
   * @param {(name: string) => string} owner.text
   * @param {import('./opener.js').Opener} owner.opener
   */
  constructor(owner) { this.#owner = owner; }

  /**
   * Shows what has arrived: of a burst the newest, and none that another of it has replaced.
   *
   * @param {Notification[]} arrived
   */
  show(arrived) {
    const replaced = (/** @type {Notification} */ n, /** @type {number} */ i) => {
      const next = n.collapseKey && arrived.slice(i + 1).find((later) => later.collapseKey === n.collapseKey && later.workspace === n.workspace);

      return next && next.group?.count !== 1; // a group's first event replaces nothing
    };
    const due = arrived.filter((n, i) => !replaced(n, i) && !toasted.has(n));

    for (const n of arrived) toasted.add(n);
    for (const n of due.slice(-MOST)) this.#add(n);
  }

  /**
   * Draws the toasts again whose notification has changed.
   *
   * @param {(n: Notification) => Notification|undefined} revise undefined ends the toast
   */
  revise(revise) {
    for (const toast of [...this.#open]) {
      const n = revise(toast.n);
      if (!n) toast.end();
      else if (n !== toast.n) Object.assign(toast, {n}).draw();
    }
  }

  /** Removes all toasts. */
  clear() { this.revise(() => undefined); }

  /** @param {Notification} n */
  #add(n) {
    const {draw, text, opener} = this.#owner;
    const name = `toast${++this.#shown}`;
    let own = /** @type {HTMLElement|undefined} */ (undefined);
    let figure = /** @type {HTMLElement|undefined} */ (undefined);
    const end = () => {
      node.remove();
      own?.remove();
      if (this.#open.delete(toast) && !this.#open.size) this.node.hidePopover();
    };
    const endSoon = () => setTimeout(end); // a link that has left the page may not open
    const content = h('div', 'content', {onclick: (/** @type {Event} */ e) => {
      if (/** @type {Element} */ (e.target).closest('button')) endSoon(); // a renderer's
    }});
    const close = h('button', 'close', {type: 'button', onclick: end}, icon(CROSS));
    const node = h('div', 'toast', {}, content, close);
    const toast = {n, end, draw() {
      own?.remove();
      const drawn = draw(toast.n, name);
      own = drawn.own;
      figure?.remove();
      figure = drawn.figure;
      if (figure) node.prepend(figure);
      refill(content, drawn.nodes);
      close.ariaLabel = text('close');
    }};
    const wait = (ms = STAYS) => setTimeout(() => (node.matches(':hover, :focus-within') ? wait() : end()), ms);
    opener.attach(node, () => toast.n, endSoon);
    toast.draw();
    this.node.append(node);
    if (!this.#open.size) this.node.showPopover();
    if (this.#open.add(toast).size > MOST) [...this.#open][0].end();
    wait(Math.min(STAYS, (n.expiresAt ?? Infinity) - n.ts) || STAYS);
  }
}
