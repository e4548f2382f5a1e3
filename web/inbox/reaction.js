import {hit} from './links.js';
import {surprises} from './sight.js';

/** @typedef {import('./feed.js').Drawn} Drawn */

const REACTION = 700; // ms in which a click or a key was still meant for what was there before

/** Knows the rows that have changed, or got the focus, too recently for the user to have meant them. */
export class Reaction {
  #before = /** @type {Map<Drawn, import('./feed.js').Row>} */ (new Map());
  #focused = /** @type {Drawn|undefined} */ (undefined);
  #changedAt = /** @type {WeakMap<Element, number>} */ (new WeakMap());
  #focusMovedAt = -Infinity;

  /** @param {HTMLElement} panel */
  constructor(panel) {
    let onButton = false;

    panel.addEventListener('click', (e) => {
      const repeated = e.detail > 1 && onButton; // it would hit whatever has taken the button's place
      onButton = repeated || Boolean(hit(e, 'button[part]'));
      if (!repeated && !(e.detail && this.#hasChanged(hit(e, 'article[part~="item"]')))) return;

      e.preventDefault();
      e.stopPropagation();
    }, {capture: true});
  }

  /**
   * Call it before a change that the user has not made.
   *
   * @param {Drawn[]} articles
   * @param {Drawn|undefined} focused
   */
  note(articles, focused) {
    this.#before = new Map(articles.map((article) => [article, article.row]));
    this.#focused = focused;
  }

  /** @param {import('./mutable-kinds.js').MutableKinds} catalogue */
  compare(catalogue) {
    const now = performance.now();
    for (const [{node, row}, was] of this.#before) if (surprises(was, row, catalogue)) this.#changedAt.set(node, now);
    if (this.#focused?.node.isConnected === false) this.#focusMovedAt = now;

    this.note([], undefined);
  }

  /** The user has put the focus where it is. */
  navigated() { this.#focusMovedAt = -Infinity; }

  /** @param {Drawn|undefined} focused */
  tooSoonForKey(focused) { return performance.now() - this.#focusMovedAt < REACTION || this.#hasChanged(focused?.node); }

  /** @param {Element|undefined} node */
  #hasChanged(node) { return performance.now() - ((node && this.#changedAt.get(node)) ?? -Infinity) < REACTION; }
}
