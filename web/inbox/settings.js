import {h, icon} from './dom.js';

const SLIDERS = 'M5 8h7M16 8h3M5 16h3M12 16h7M12 8a2 2 0 1 0 4 0 2 2 0 1 0-4 0M8 16a2 2 0 1 0 4 0 2 2 0 1 0-4 0';
const BACK = 'M14 6l-6 6 6 6';

/** The button that shows `<herald-preferences>` in place of the list, and the one that leads back. */
export class Settings {
  button = h('button', 'settings', {onclick: () => this.show()}, icon(SLIDERS));
  back = h('button', 'back', {onclick: () => {
    this.close();
    this.#view.draw();
    this.button.focus();
  }}, icon(BACK));
  node = h('div', 'preferences', {tabIndex: -1});
  shown = false;
  /** Its script could not be loaded. */
  failed = false;
  #view;

  /** @param {import('./view.js').View} view */
  constructor(view) { this.#view = view; }

  async show() {
    this.shown = true;
    this.failed = false;
    this.#view.draw();
    this.back.focus();
    await this.#load();
  }

  async #load() {
    const view = this.#view;
    const panel = await view.onDemand().then(({preferences}) => preferences(view.host)).catch(reportError);
    if (!this.shown) return;

    this.failed = !panel;
    if (panel) this.node.replaceChildren(panel);
    else view.retry(() => this.failed && this.#load());
    view.draw();
  }

  close() {
    this.shown = this.failed = false;
    this.node.replaceChildren();
  }

  /** @param {(name: string) => string} text */
  draw(text) {
    this.button.title = text('settings');
    this.back.title = text('back');
    this.button.hidden = this.shown || this.#view.host.getAttribute('settings') === 'off';
    this.back.hidden = this.node.hidden = !this.shown;
  }
}
