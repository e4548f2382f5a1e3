const RETRY = 250; // ms between attempts to show a blocked overlay

/**
 * A popover that shows only while the user can click it. Behind a modal dialog or a fullscreen element, a browser draws
 * a popover on top of everything, but passes clicks through it. No event tells of that, and the dialog may be in a
 * closed shadow root, so this tests before each frame whether a click would hit.
 */
export class Overlay {
  #node;
  #wanted;
  #changed;
  #shown = false;
  #watching = false;

  /**
   * @param {HTMLElement} node a manual popover; the overlay ends when it is empty or has left the page
   * @param {() => boolean} [wanted] false while it should wait for another reason
   * @param {() => void} [changed] is called when it has appeared or disappeared
   */
  constructor(node, wanted = () => true, changed = () => {}) {
    this.#node = node;
    this.#wanted = wanted;
    this.#changed = changed;
  }

  get shown() { return this.#shown; }

  /** Shows the popover now, or as soon as it can be clicked. */
  show() {
    this.#update();
    if (!this.#watching) this.#watch();
  }

  get #ended() { return !this.#node.isConnected || !this.#node.firstChild; }

  #watch() {
    this.#watching = !this.#ended;
    if (!this.#watching) return;

    const next = () => {
      this.#update();
      this.#watch();
    };

    if (this.#shown) requestAnimationFrame(next);
    else setTimeout(next, RETRY);
  }

  #update() {
    const node = this.#node;
    const shown = this.#wanted() && !this.#ended && this.#tryToShow();
    if (!shown && node.isConnected) node.togglePopover(false);
    if (shown === this.#shown) return;

    this.#shown = shown;
    this.#changed();
  }

  /** Opens the popover, and returns whether it takes clicks. */
  #tryToShow() {
    const node = this.#node;
    node.togglePopover(true);

    const {x, y, width, height} = node.getBoundingClientRect();
    const root = /** @type {ShadowRoot} */ (node.getRootNode());

    return root.elementsFromPoint(x + width / 2, y + height / 2).some((hit) => node.contains(hit));
  }
}
