import {h, icon} from './dom.js';

const SLIDERS = 'M5 8h7M16 8h3M5 16h3M12 16h7M12 8a2 2 0 1 0 4 0 2 2 0 1 0-4 0M8 16a2 2 0 1 0 4 0 2 2 0 1 0-4 0';
const BACK = 'M14 6l-6 6 6 6';

/** The button that shows `<herald-preferences>` in place of the list, and the one that leads back. */
export class Settings {
  button = h('button', 'settings', {onclick: () => this.show()}, icon(SLIDERS));
  back = h('button', 'back', {onclick: () => {
    this.close();
    this.#draw();
    this.button.focus();
  }}, icon(BACK));
  node = h('div', 'preferences', {tabIndex: -1});
  shown = false;
  /** Its script could not be loaded. */
  failed = false;
  #host;
  #draw;
  #load;

  /**
   * @param {HTMLElement & {herald: unknown}} host
   * @param {() => void} draw draws the inbox at once
   * @param {() => Promise<typeof import('./on-demand.js')>} load
   */
  constructor(host, draw, load) {
    this.#load = load;
    this.#host = host;
    this.#draw = draw;
  }

  async show() {
    this.shown = true;
    this.failed = false;
    this.#draw();
    this.back.focus();
    const panel = await this.#load().then(({preferences}) => preferences(this.#host)).catch(reportError);
    if (!this.shown) return;
    this.failed = !panel;
    if (panel) this.node.replaceChildren(panel);
    this.#draw();
  }

  close() {
    this.shown = this.failed = false;
    this.node.replaceChildren();
  }

  /** @param {(name: string) => string} text */
  draw(text) {
    this.button.title = text('settings');
    this.back.title = text('back');
    this.button.hidden = this.shown || this.#host.getAttribute('settings') === 'off';
    this.back.hidden = this.node.hidden = !this.shown;
  }
}
