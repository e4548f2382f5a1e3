import {h, icon} from './dom.js';

const LENS = 'M5 11a6 6 0 1 0 12 0 6 6 0 1 0-12 0M15.5 15.5L20 20';
const DEBOUNCE = 250; // ms
const LONGEST = 85; // UTF-16 units, which never exceed the gateway's 256 bytes

/** The search field. */
export class Search {
  input = h('input', 'search-input', {
    maxLength: LONGEST, type: 'search',
    oninput: () => this.#submitIn(DEBOUNCE),
    onkeydown: (/** @type {KeyboardEvent} */ e) => this.#press(e),
  });
  node = h('label', 'search', {hidden: true}, icon(LENS), this.input);
  #search;
  #timer = /** @type {ReturnType<typeof setTimeout>|undefined} */ (undefined);
  #anyUnread;
  #changed;
  #unlisted = {key: '', unread: false, busy: false}; // whether a result beyond the listed ones is unread

  /**
   * @param {(q: string) => void} search
   * @param {() => Promise<boolean|undefined>} anyUnread asks the gateway whether any result is unread
   * @param {() => void} changed is called after its response
   */
  constructor(search, anyUnread, changed) {
    this.#search = search;
    this.#anyUnread = anyUnread;
    this.#changed = changed;
  }

  /**
   * @param {boolean} hidden
   * @param {string} label
   */
  draw(hidden, label) {
    this.node.hidden = hidden;
    this.input.ariaLabel = this.input.placeholder = label;
  }

  /**
   * Whether a result beyond the listed ones is unread. The gateway does not count results, so it is asked whenever
   * the query or the total changes.
   *
   * @param {number} total of unread notifications
   * @param {unknown} query the words and the list's scope
   */
  hasUnlisted(total, query) {
    const unlisted = this.#unlisted;
    const key = JSON.stringify([total, query]);

    if (total && key !== unlisted.key && !unlisted.busy) {
      unlisted.busy = true;
      this.#anyUnread().catch(() => true).then((unread = false) => {
        this.#unlisted = {key, unread, busy: false};
        this.#changed();
      });
    }

    return total && unlisted.unread;
  }

  clear() {
    this.input.value = '';
    this.#submitIn(0);
  }

  /** @param {number} delay ms */
  #submitIn(delay) {
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => this.#search(this.input.value), delay);
  }

  /** @param {KeyboardEvent} e */
  #press(e) {
    // Outside the shadow tree the target is not an input, so the page would run its shortcuts.
    const isCommand = e.metaKey || (e.ctrlKey && !e.altKey); // Windows reports AltGr as Ctrl and Alt
    if (!isCommand && e.key !== 'Tab' && e.key !== 'Escape') e.stopPropagation();
    if (e.isComposing) return;

    if (e.key === 'Enter') this.#submitIn(0);
    if (e.key === 'Escape' && this.input.value) {
      e.preventDefault(); // the panel stays open
      this.clear();
    }
  }
}
