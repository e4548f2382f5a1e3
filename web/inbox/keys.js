import {CROSS, h, icon, say} from './dom.js';
import {hit} from './links.js';

// The keys that work everywhere in a feed, such as the arrows and Enter, are in feed.js and links.js.

/** The keys as the user reads them, and the name of the text that says what they do. */
const LISTED = /** @type {[string[], string][]} */ ([
  [['↓', '↑', 'J', 'K'], 'key-move'], [['Tab'], 'key-leave'], [['O', '↵'], 'key-open'], [['X'], 'key-expand'], [['U'], 'key-read'],
  [['E'], 'archive'], [['M'], 'mute'], [['Z'], 'undo'], [['?'], 'keys'],
]);

const FIELDS = 'input:not([type="checkbox"]), select, textarea, [contenteditable]';

/**
 * The shortcut that a key press stands for; '' if it is a field's, the page's or the browser's.
 *
 * @param {KeyboardEvent} e
 */
export function shortcutOf(e) {
  // The nodes in slots are the page's, except a renderer's links.
  const foreign = hit(e, 'slot') && !(hit(e, 'a') && hit(e, 'article[part~="item"]'));
  if (foreign || hit(e, FIELDS) || e.defaultPrevented || e.isComposing) return '';

  // Windows reports AltGr as Ctrl and Alt.
  if ((e.key === '?' || e.key === '؟') && e.ctrlKey === e.altKey && !e.metaKey) return '?';
  if (e.altKey || e.shiftKey || e.getModifierState('AltGraph')) return '';

  // On a keyboard without Latin letters, the key's place decides.
  const otherScript = /^(?!\p{Script=Latin}|µ)[\p{L}\p{M}]{1,2}$/u.test(e.key);
  const key = (otherScript ? e.code.replace('Key', '') : e.key).toLowerCase();

  return (e.ctrlKey || e.metaKey) && key !== 'z' ? '' : key;
}

/** The list of the keys, and the button that shows it. */
export class KeyList {
  #label = h('span', '');
  button = h('button', 'keys-button', {ariaKeyShortcuts: '?', onclick: () => this.toggle()}, h('kbd', 'key', {ariaHidden: 'true'}, '?'), this.#label);
  node = h('div', '', {ariaLive: 'polite'});
  open = false;

  #changed;

  /** @param {() => void} changed */
  constructor(changed) { this.#changed = changed; }

  toggle() {
    if (this.node.matches(':focus-within')) /** @type {HTMLElement} */ (this.node.closest('[part~="panel"]')).focus();

    this.open = !this.open;
    this.#changed();
  }

  /**
   * @param {(name: string) => string} text
   * @param {boolean} stacked
   */
  draw(text, stacked) {
    say(this.#label, text('keys'));
    this.button.ariaExpanded = String(this.open);

    const content = this.open ? this.#content(text, stacked) : undefined;
    if (!content) this.node.replaceChildren();
    else if (content.textContent !== this.node.textContent) this.node.replaceChildren(content);
  }

  /**
   * @param {(name: string) => string} text
   * @param {boolean} stacked
   */
  #content(text, stacked) {
    const entries = LISTED.filter(([, name]) => stacked || name !== 'key-expand').map(([keys, name]) =>
      h('div', '', {}, h('dt', '', {}, ...keys.map((key) => h('kbd', 'key', {}, key))), h('dd', '', {}, text(name))));

    return h('div', 'keys', {},
      h('h3', '', {}, text('keys')),
      h('button', 'dismiss', {title: text('close'), onclick: () => this.toggle()}, icon(CROSS)),
      h('dl', '', {}, ...entries));
  }
}
