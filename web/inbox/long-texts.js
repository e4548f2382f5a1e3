import {say} from './dom.js';

const SLACK = 6; // px by which tall glyphs may exceed their line

/** Selects a message's title and text. */
export const TEXTS = '[part~="item-title"], [part~="item-text"]';

/** Shows a row's "Show more" button where its text is cut off. */
export class LongTexts {
  #owner;
  #observed = /** @type {Set<Element>} */ (new Set());

  // In the next frame: a button that appears may resize what is observed, which browsers report as an error.
  #sizes = new ResizeObserver((changed) => requestAnimationFrame(() => this.#offerMore(changed.map(({target}) => target))));

  /** @param {import('./triage.js').Owner} owner */
  constructor(owner) { this.#owner = owner; }

  /** Call it after the rows are drawn. */
  observe() {
    const texts = new Set(this.#owner.node.querySelectorAll(TEXTS));

    for (const text of this.#observed) if (!texts.has(text)) this.#sizes.unobserve(text);
    for (const text of texts) if (!this.#observed.has(text)) this.#sizes.observe(text);

    this.#observed = texts;
  }

  /**
   * All are measured first, so that the page is laid out once.
   *
   * @param {Element[]} texts
   */
  #offerMore(texts) {
    const byContent = new Map(this.#owner.drawnRows().map((drawn) => [drawn.content, drawn]));
    const measured = texts.flatMap((text) => {
      const drawn = byContent.get(/** @type {HTMLElement} */ (text.parentElement));
      // In a closed panel nothing has a height, and rows must keep theirs for when it opens.
      if (!drawn || !text.clientHeight || drawn.more.ariaExpanded === 'true') return [];
      return {more: drawn.more, cut: [...drawn.content.querySelectorAll(TEXTS)].some((e) => e.scrollHeight > e.clientHeight + SLACK)};
    });

    for (const {more, cut} of measured) {
      more.hidden = !cut;
      say(more, cut ? this.#owner.text('more') : '');
    }
  }
}
