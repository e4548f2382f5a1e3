import {CROSS, h, icon, refill} from './dom.js';
import {guardDoubleClicks} from './double-click.js';
import {Overlay} from './overlay.js';

/**
 * @typedef {import('./content.js').Notification} Notification
 * @typedef {import('./view.js').View} View
 * @typedef {{n: Notification, draw: () => void, restart: () => void, end: () => void}} Toast
 */

const STAYS = 6_000; // ms
const WAITS = 3_600_000; // ms after which a toast that could not be shown is no longer news
const MOST = 3; // shown at once

/** Inboxes that share a client get the same objects, and the first shows them. */
const toasted = /** @type {WeakSet<Notification>} */ (new WeakSet());

/** The toasts that are on the screen. All inboxes show theirs in the same corner, so they take turns. */
let onScreen = /** @type {Toasts|undefined} */ (undefined);

/** @param {Element} node */
function isInView(node) {
  const {top, right, bottom, left} = node.getBoundingClientRect();
  return bottom > 0 && right > 0 && top < innerHeight && left < innerWidth;
}

/** The newest notifications, for some seconds, above everything else on the page. They wait until they can be clicked. */
export class Toasts {
  node = h('div', 'toasts', {popover: 'manual'});
  #view;
  #openViews;
  #shown = 0; // so far
  #open = /** @type {Set<Toast>} */ (new Set());
  #overlay = new Overlay(this.node, () => this.#giveWay(), () => this.#toggled());

  /**
   * @param {View} view
   * @param {Set<View>} openViews the page's open inboxes
   */
  constructor(view, openViews) {
    this.#view = view;
    this.#openViews = openViews;
    guardDoubleClicks(this.node);
  }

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
    this.#overlay.show();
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

  /** Ends the toasts that an open inbox lists in view of the user, and returns whether the others may show. */
  #giveWay() {
    const views = [...this.#openViews];

    for (const {host, binding} of views) {
      if (host.herald?.userId !== this.#view.host.herald?.userId || !isInView(host)) continue;

      this.revise((n) => (binding?.list.snapshot.items.some(({id}) => id === n.id) ? undefined : n));
    }

    return (onScreen ?? this) === this && !views.some((view) => view.shown);
  }

  #toggled() {
    onScreen = this.#overlay.shown ? this : undefined;
    for (const toast of this.#open) toast.restart();
  }

  /** @param {Notification} n */
  #add(n) {
    const {draw, text, opener} = this.#view.items;
    const expiresAt = Date.now() + ((n.expiresAt ?? Infinity) - n.ts || Infinity); // by the browser's clock
    let timer = /** @type {any} */ (0);
    const name = `toast${++this.#shown}`;
    let own = /** @type {HTMLElement|undefined} */ (undefined);
    let figure = /** @type {HTMLElement|undefined} */ (undefined);
    const end = () => {
      node.remove();
      own?.remove();
      clearTimeout(timer);
      this.#open.delete(toast);
    };
    const endSoon = () => setTimeout(end); // a link that has left the page may not open
    const content = h('div', 'content', {onclick: (/** @type {Event} */ e) => {
      if (/** @type {Element} */ (e.target).closest('button')) endSoon(); // a renderer's
    }});
    const close = h('button', 'close', {type: 'button', onclick: end}, icon(CROSS));
    const node = h('div', 'toast', {}, content, close);
    const restart = () => {
      clearTimeout(timer);
      timer = setTimeout(timeUp, Math.min(this.#overlay.shown ? STAYS : WAITS, expiresAt - Date.now()));
    };
    const timeUp = () => {
      if (node.matches(':hover, :focus-within')) timer = setTimeout(timeUp, STAYS);
      else end();
    };
    const toast = {n, end, restart, draw() {
      own?.remove();
      const drawn = draw(toast.n, name);
      own = drawn.own;
      figure?.remove();
      figure = drawn.figure;
      if (figure) node.prepend(figure);
      refill(content, drawn.nodes);
      close.ariaLabel = text('close');
    }};
    opener.attach(node, () => toast.n, endSoon);
    toast.draw();
    this.node.append(node);
    if (this.#open.add(toast).size > MOST) [...this.#open][0].end();
    restart();
  }
}
