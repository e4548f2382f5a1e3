import {h, say} from './dom.js';

/**
 * A built-in tab, or one of the app's own: what is not archived of these kinds.
 *
 * @typedef {'all'|'unread'|'archived'|{label: string, kinds: string[]}} Tab
 */

/** @typedef {{view: import('./list.js').View, label?: string, kinds?: string[]}} Parsed */

const USUAL = /** @type {Tab[]} */ (['all', 'unread', 'archived']);
const KINDS = 100; // of a tab: the gateway's limit

/**
 * @param {any} tab
 * @returns {Parsed}
 */
function parse(tab) {
  if (USUAL.includes(tab)) return {view: tab === 'all' ? 'inbox' : tab};
  const {label, kinds} = tab ?? {};
  if (label && typeof label === 'string' && Array.isArray(kinds) && kinds.length && kinds.length <= KINDS && kinds.every((k) => k && typeof k === 'string')) {
    return {view: 'inbox', label, kinds: [...kinds]};
  }
  throw new TypeError(`${JSON.stringify(tab)} is not a valid tab`);
}

/** The tabs pattern of the WAI-ARIA Authoring Practices: one stop for Tab, and arrow keys select. */
export class Tabs {
  node = h('div', 'view', {role: 'tablist', onkeydown: (/** @type {KeyboardEvent} */ e) => this.#move(e), onscroll: () => this.#markEdges()});
  #sizes = new ResizeObserver(() => this.#markEdges());
  #selected;
  #given = USUAL;
  #tabs = USUAL.map(parse);
  #at = 0;

  /** @param {() => void} selected is called when the user selects a tab */
  constructor(selected) {
    this.#selected = selected;
    this.#sizes.observe(this.node);
  }

  get current() { return this.#tabs[this.#at]; }

  get byKind() { return this.#tabs.some(({kinds}) => kinds); }

  /** @returns {Tab[]} */
  get given() { return this.#given; }

  /** @param {Tab[]|string|null|undefined} tabs a string is JSON; a mistake is reported, and changes nothing */
  set given(tabs) {
    try {
      const given = (tabs && typeof tabs === 'string' ? JSON.parse(tabs) : tabs) || USUAL;
      // Frameworks set an equal array on each render, and labels change with the language.
      const key = (/** @type {Parsed} */ {view, kinds}) => `${view} ${kinds}`;
      const was = key(this.current);
      this.#tabs = (given.length ? given : USUAL).map(parse);
      this.#given = given;
      this.#at = Math.max(0, this.#tabs.map(key).indexOf(was));
    } catch (err) {
      reportError(new TypeError(`herald-inbox: tabs: ${/** @type {Error} */ (err).message}`));
    }
  }

  /**
   * @param {HTMLElement} panel what the tabs control
   * @param {boolean} hidden
   * @param {(name: string) => string} text
   * @param {(kinds: string[]|undefined) => string} unread
   */
  draw(panel, hidden, text, unread) {
    const {node} = this;
    const tabs = this.#tabs;
    node.hidden = hidden || tabs.length < 2;
    Object.assign(panel, {id: 'listed', role: node.hidden ? null : 'tabpanel'});
    if (node.hidden) panel.removeAttribute('aria-labelledby');
    else panel.setAttribute('aria-labelledby', `tab${this.#at}`);
    while (node.children.length > tabs.length) node.lastChild?.remove();
    tabs.forEach(({view, label, kinds}, i) => {
      const button = /** @type {HTMLElement} */ (node.children[i] ?? this.#addButton(i));
      const selected = i === this.#at;
      button.setAttribute('part', selected ? 'tab selected' : 'tab');
      button.setAttribute('aria-controls', panel.id);
      Object.assign(button, {ariaSelected: String(selected), tabIndex: selected ? 0 : -1});
      // Beside "Unread 3", "All 3" would read as a total.
      const counted = kinds || view === 'unread' || view === 'inbox' && !tabs.some((tab) => tab.view === 'unread');
      say(button.children[0], label ?? text(`view-${view}`));
      say(button.children[1], counted ? unread(kinds) : '');
    });
  }

  /** @param {number} i */
  #addButton(i) {
    const button = h('button', '', {role: 'tab', id: `tab${i}`, onclick: () => this.#select(i)}, h('bdi', ''), ' ', h('span', 'count'));
    this.#sizes.observe(button);

    return this.node.appendChild(button);
  }

  /** A phone shows no scrollbar, so the styles mark each edge behind which there are more tabs. */
  #markEdges() {
    const {classList, scrollLeft, scrollWidth, clientWidth} = this.node;
    const before = Math.abs(scrollLeft); // it is negative from right to left

    classList.toggle('more-before', before > 1);
    classList.toggle('more-after', scrollWidth - clientWidth - before > 1);
  }

  /** @param {number} i */
  #select(i) {
    /** @type {HTMLElement} */ (this.node.children[i]).focus(); // Safari does not on a click
    if (i === this.#at) return;
    this.#at = i;
    this.#selected();
  }

  /** @param {KeyboardEvent} e */
  #move(e) {
    const step = getComputedStyle(this.node).direction === 'rtl' ? -1 : 1;
    const {length} = this.#tabs;
    const to = {ArrowRight: this.#at + step, ArrowLeft: this.#at - step, Home: 0, End: length - 1}[e.key];
    if (to === undefined || e.altKey || e.metaKey) return;
    e.preventDefault();
    this.#select((to + length) % length);
  }
}
