import {hit} from './links.js';

/** @param {Element} node */
const topOf = (node) => node.getBoundingClientRect().top;

/** Keeps rows where they are on the screen, so that a click hits what the user aimed at. */
export class Pointer {
  /** Whether it is in the panel, below the tabs. */
  resting;

  #scroller;
  #list;
  #y = 0;
  #measured = /** @type {{node: HTMLElement, top: number, bottom: number}[]} */ ([]);
  #moved = /** @type {Set<HTMLElement>} */ (new Set()); // by a margin

  /**
   * @param {HTMLElement} panel
   * @param {HTMLElement} scroller whose first child is the list
   * @param {() => void} left is called when it stops resting
   */
  constructor(panel, scroller, left) {
    this.#scroller = scroller;
    this.#list = /** @type {HTMLElement} */ (scroller.firstChild);
    this.resting = scroller.matches(':hover');

    const follow = (/** @type {PointerEvent} */ e) => {
      const resting = e.type !== 'pointerleave' && !hit(e, '[part~="header"], [part~="bulk"], .edge')?.part.contains('header');
      if (this.resting && !resting) left();

      this.resting = resting;
      this.#y = e.clientY;
    };

    for (const type of /** @type {const} */ (['pointerover', 'pointermove', 'pointerleave'])) panel.addEventListener(type, follow);
    for (const type of ['wheel', 'keydown']) panel.addEventListener(type, () => this.release(), {passive: true});
  }

  get scrolled() { return this.#scroller.scrollTop > 0; }

  /** Notes where the rows in view are. Call it before a change that the user has not made. */
  measure() {
    const view = this.#scroller.getBoundingClientRect();

    for (const node of /** @type {HTMLElement[]} */ ([...this.#list.children])) {
      const {top, bottom} = node.getBoundingClientRect();
      if (top >= view.bottom) break;

      // The last row above the view must not slide into a gap either.
      if (bottom <= view.top) this.#measured = [];
      if (bottom > view.top || this.resting) this.#measured.push({node, top, bottom});
    }
  }

  /** Puts the measured rows back. Under the pointer, a row that has gone leaves a gap. */
  settle() {
    const rows = this.#measured.splice(0).filter(({node}) => node.isConnected);
    if (!this.resting) this.release();
    if (!rows.length) return;

    this.#scroller.scrollTop += topOf(rows[0].node) - rows[0].top;
    if (!this.resting) return;

    for (const {node, top} of rows) this.#move(node, top - topOf(node), 0);

    // A row above may have grown.
    const pointed = rows.find(({bottom}) => bottom > this.#y);
    if (!pointed) return;

    this.#scroller.scrollTop += topOf(pointed.node) - pointed.top;
    this.#move(this.#list, pointed.top - topOf(pointed.node), -Infinity);
  }

  /** Closes the gaps. */
  release() {
    for (const {style} of this.#moved) style.marginTop = '';
    this.#moved.clear();
  }

  /**
   * @param {HTMLElement} node
   * @param {number} down px
   * @param {number} least px of its margin
   */
  #move(node, down, least) {
    if (Math.abs(down) < 1 || (down < least && !this.#moved.has(node))) return;

    node.style.marginTop = `${Math.max(least, parseFloat(getComputedStyle(node).marginTop) + down)}px`;
    this.#moved.add(node);
  }
}
