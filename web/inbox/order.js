import {Arrivals} from './arrivals.js';
import {Change} from './change.js';
import {languageOf} from './language.js';
import {MutableKinds} from './mutable-kinds.js';
import {Pointer} from './pointer.js';
import {Reaction} from './reaction.js';
import {Stack} from './stack.js';
import stackCSS from './stack.css';

/** @typedef {import('./feed.js').Row} Row */

const stackStyle = new CSSStyleSheet();
stackStyle.replaceSync(stackCSS);

/** Decides which rows the list shows and in which order, and holds them still while the user is aiming at one. */
export class RowOrder {
  stack = new Stack();
  arrivals = new Arrivals();
  pointer;
  reaction;

  #owner;
  #reopensScrolled = false; // until the panel has restored its position

  /**
   * @param {import('./triage.js').Owner} owner
   * @param {HTMLElement} scroller
   */
  constructor(owner, scroller) {
    this.#owner = owner;

    scroller.addEventListener('scroll', () => this.arrivals.count && !this.pointer.scrolled && owner.drawSoon());
    this.reaction = new Reaction(owner.node);
    this.pointer = new Pointer(owner.node, scroller, owner.drawSoon);
  }

  /**
   * The rows to draw. Call it before anything in the panel changes.
   *
   * @param {Row[]} single a row for each item
   * @param {import('herald-client').Herald|undefined} herald
   * @param {{cause?: 'user'|'arrivals', opening: boolean}} draw `cause` is set if the user has asked for it
   */
  rows(single, herald, {cause, opening}) {
    const {host, drawnRows} = this.#owner;
    const focused = drawnRows().find((drawn) => drawn.node.matches(':focus-within'));
    const free = cause === 'arrivals' || opening;
    const held = {pointed: !free && this.pointer.resting, scrolled: this.#reopensScrolled || (!free && this.pointer.scrolled)};

    if (this.#reopensScrolled) requestAnimationFrame(() => { this.#reopensScrolled = false; });
    if (!cause) this.reaction.note(drawnRows(), focused);
    if (free || !single.length) this.pointer.release();
    if (!cause && (held.pointed || held.scrolled)) this.pointer.measure();

    const {row, node} = focused ?? {};
    const stays = (/** @type {Row['key']} */ key) => held.pointed || held.scrolled || (!free && key === (row?.parent ?? row?.key));
    const admitted = this.arrivals.admit(single.filter((one) => !Change.moves(herald, one)), held);
    if (!herald || !host.hasAttribute('stack')) return this.stack.sort(admitted, stays);

    // Only now, because each rule slows a long list down.
    const {adoptedStyleSheets} = /** @type {ShadowRoot} */ (host.shadowRoot);
    if (!adoptedStyleSheets.includes(stackStyle)) adoptedStyleSheets.push(stackStyle);

    const busy = row?.parent ?? (node?.querySelector('slot:focus-within') && row?.key);
    const pinned = drawnRows().find((drawn) => drawn.row.key === busy)?.row.n.id;

    return this.stack.rows(admitted, {catalogue: MutableKinds.of(herald), lang: languageOf(host), stays, pinned});
  }

  /** The list now shows another tab or search, from the top. */
  restart() {
    this.stack.collapse();
    this.arrivals = new Arrivals();
  }

  /** The user has left the list. If it is scrolled, it will reopen at the same rows. */
  leave() {
    this.#reopensScrolled = this.pointer.scrolled;
    if (!this.#reopensScrolled) this.arrivals = new Arrivals();
  }
}
