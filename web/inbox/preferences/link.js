import {Herald} from 'herald-client';
import {clientOptions} from '../token.js';

/**
 * The client of an element: the one that the page shares, or its own for `src`, `token-url` and `options`.
 */
export class Link {
  #element;
  #changed;
  #own = /** @type {{herald: Herald, identity: string}|undefined} */ (undefined);
  #used = /** @type {Herald|undefined} */ (undefined);

  shared = /** @type {Herald|null|undefined} */ (undefined); // null: the page will set one
  options = /** @type {import('herald-client').Options} */ ({});

  /**
   * @param {import('../token.js').Host} element
   * @param {(herald: Herald|undefined) => void} changed
   */
  constructor(element, changed) {
    this.#element = element;
    this.#changed = changed;
  }

  get herald() { return this.shared === undefined ? this.#own?.herald : this.shared; }

  /** @param {import('herald-client').Options} options */
  setOptions(options) {
    const {token} = this.options;
    this.options = options;
    this.follow();

    // A new function may return another user's token. An app that sets `user` says so itself.
    if (token !== options.token && !options.user) this.#own?.herald.checkToken();
  }

  /** Catches up in a microtask, so that a script can set several properties, or move the element. */
  follow() { queueMicrotask(() => this.#catchUp()); }

  #catchUp() {
    const {options} = this;
    const {isConnected} = this.#element;
    const [src, tokens] = ['src', 'token-url'].map((name) => this.#element.getAttribute(name));
    const identity = JSON.stringify([src, tokens, typeof options.token === 'function' || options.token, {user: options.user}]);
    const owns = isConnected && !this.shared && this.shared !== null && options.user !== null;
    if (this.#own && !(owns && this.#own.identity === identity)) {
      if (options.user === null) this.#own.herald.logout();
      this.#own.herald.close();
      this.#own = undefined;
    }
    if (owns) this.#own ??= {identity, herald: new Herald(src ?? '/ws', clientOptions(this.#element))};
    const used = (isConnected && this.herald) || undefined;
    if (used !== this.#used) this.#changed(this.#used = used);
  }
}
