/** The user's place in the list. It goes by rows, because rows come and go while the panel is closed. */
export class Position {
  #scroller;
  #list;
  #saved = /** @type {{row: HTMLElement, top: number}[]} */ ([]);

  /**
   * @param {HTMLElement} panel whose first child is its header
   * @param {HTMLElement} scroller
   * @param {HTMLElement} list
   */
  constructor(panel, scroller, list) {
    this.#scroller = scroller;
    this.#list = list;

    // The keyboard enters the list at the first row in view. Tab has already scrolled to the top when focusin fires.
    let beforeTab = 0; // scrollTop

    panel.addEventListener('keydown', (e) => {
      const inHeader = e.composedPath().includes(panel.children[0]);
      beforeTab = e.key === 'Tab' && inHeader ? scroller.scrollTop : 0;
      if ((e.target !== panel && /** @type {Element} */ (e.target).role !== 'tab') || (e.key !== 'ArrowDown' && e.key !== 'PageDown')) return;

      e.preventDefault();
      this.enter();
    });

    panel.addEventListener('focusin', ({target}) => {
      const top = beforeTab;
      beforeTab = 0;
      if (!top || target !== list.firstChild) return;

      scroller.scrollTop = top;
      this.enter();
    });
  }

  enter() { this.#rows()[0]?.row.focus(); }

  save() { this.#saved = this.#scroller.scrollTop ? this.#rows() : []; }

  /** Puts the first saved row that is still listed where it was. The panel must be visible. */
  restore() {
    const kept = this.#saved.splice(0).find(({row}) => row.isConnected);
    if (kept) this.#scroller.scrollTop += this.#topOf(kept.row) - kept.top;
  }

  reset() {
    this.#saved = [];
    this.#scroller.scrollTop = 0;
  }

  /** The rows in view and below. */
  #rows() {
    const rows = /** @type {HTMLElement[]} */ ([...this.#list.children]);
    return rows.map((row) => ({row, top: this.#topOf(row)})).filter(({row, top}) => top + row.offsetHeight > 1);
  }

  /** @param {HTMLElement} row */
  #topOf(row) { return row.getBoundingClientRect().top - this.#scroller.getBoundingClientRect().top; }
}
