import {Arrivals} from './arrivals.js';
import {Change} from './change.js';
import {h, say} from './dom.js';
import {offerExits} from './exits.js';
import {History} from './history.js';
import {KeyList, shortcutOf} from './keys.js';
import {languageOf} from './language.js';
import {linkIn} from './links.js';
import {MutableKinds} from './mutable-kinds.js';
import {drawMuteButtons, exceptions} from './mute-buttons.js';
import {Mutes} from './mutes.js';
import {Pointer} from './pointer.js';
import {Reaction} from './reaction.js';
import {Stack} from './stack.js';
import {archiveRead, markRow, muteRow, openRow, readAll} from './steps.js';
import {drawDetails, titleOf} from './summary.js';
import {WorkspaceTags} from './workspace-tags.js';
import stackCSS from './stack.css';

/**
 * @typedef {import('./feed.js').Row} Row
 * @typedef {import('./feed.js').Drawn} Drawn
 * @typedef {import('./list.js').Selection} Selection
 *
 * @typedef {object} Owner What it needs of the panel. This crosses bundles, so the build must not shorten the names.
 * @property {HTMLElement} host
 * @property {HTMLElement} node the panel
 * @property {(name: string, count?: number|string) => string} text
 * @property {(count: number) => string} figure
 * @property {() => Selection|undefined} selection
 * @property {() => Drawn[]} drawnRows
 * @property {() => void} enter gives the focus to the first row in view
 * @property {() => void} drawNow
 * @property {() => void} drawSoon
 */

const stackStyle = new CSSStyleSheet();
stackStyle.replaceSync(stackCSS);

/** What helps to clear an inbox: rows for things, "Archive all read", mutes, undo and the keys. */
export class Triage {
  stack = new Stack();

  /** Below the list. */
  node;

  #owner;
  #history;
  #keys;
  #scroller;
  #pointer;
  #arrivals = new Arrivals();
  #tags = new WorkspaceTags();
  #toArrivals = h('button', 'arrivals', {hidden: true, onclick: () => this.#showArrivals()});
  #unread = h('span', '', {id: 'unread', hidden: true}); // a part of the names of rows
  #cause = /** @type {'user'|'arrivals'|undefined} */ (undefined); // of the current draw, if the user has asked for it
  #reaction;
  #reopensScrolled = false; // until the panel has restored its position
  #herald = /** @type {import('herald-client').Herald|undefined} */ (undefined);
  #offs = /** @type {(() => void)[]} */ ([]);
  #refocused = /** @type {Drawn|undefined} */ (undefined); // was given the focus, and the user has done nothing since

  /** @param {Owner} owner */
  constructor(owner) {
    this.#owner = owner;
    this.#history = new History((acted) => this.#drawFor(acted ? 'user' : undefined), (key) => this.#focus(key));
    this.#keys = new KeyList(owner.drawNow);
    this.node = h('div', 'status', {}, this.#keys.node, this.#history.node, this.#keys.button);

    this.#scroller = /** @type {HTMLElement} */ (owner.node.querySelector('[part~="scroller"]'));
    owner.node.querySelector('[part~="bulk"]')?.after(h('div', '', {className: 'edge'}, this.#toArrivals, this.#unread));
    this.#scroller.addEventListener('scroll', () => this.#arrivals.count && !this.#pointer.scrolled && owner.drawSoon());
    this.#reaction = new Reaction(this.#scroller);
    this.#pointer = new Pointer(owner.node, this.#scroller, owner.drawSoon);

    for (const type of ['keydown', 'pointerdown']) owner.node.addEventListener(type, () => { this.#refocused = undefined; });
    owner.node.addEventListener('keydown', (e) => this.#press(e));
    owner.node.addEventListener('focusin', ({target}) => {
      if (/** @type {Element} */ (target).matches('article:focus-visible')) this.node.classList.add('keyboard');
    });
    offerExits(owner.node, this.#scroller);
  }

  /**
   * @param {Selection} selection
   * @param {Row} row
   * @param {import('./change.js').Mark} mark
   * @param {boolean} [opened] the user has opened the row, which needs no undo
   */
  mark(selection, row, mark, opened) {
    if (opened) {
      openRow(this.#arrivals.limit(selection), row);
      return;
    }

    const article = this.#owner.drawnRows().find((drawn) => drawn.row.key === row.key);
    const step = {...markRow(this.#arrivals.limit(selection), row, mark), subject: article && titleOf(article)};

    if (mark.read && row.stacked && !row.open && !step.count()) this.stack.toggle(row.key); // it spares all that is unread
    this.#history.add(step);
  }

  /** @param {Selection} selection */
  readAll(selection) { this.#history.add(readAll(this.#arrivals.limit(selection))); }

  /** @param {Selection} selection */
  archiveRead(selection) { this.#history.add(archiveRead(this.#arrivals.limit(selection))); }

  /**
   * The rows to draw. Call it before anything in the panel changes.
   *
   * @param {Row[]} single a row for each item
   * @param {import('herald-client').Herald|undefined} herald
   */
  rows(single, herald) {
    const {host, drawnRows} = this.#owner;
    const focused = this.#focused;
    const free = this.#cause === 'arrivals' || !this.#herald; // or the panel opens
    const held = {pointed: !free && this.#pointer.resting, scrolled: this.#reopensScrolled || (!free && this.#pointer.scrolled)};

    if (this.#reopensScrolled) requestAnimationFrame(() => { this.#reopensScrolled = false; });
    if (!this.#cause) this.#reaction.note(drawnRows(), focused);
    if (free || !single.length) this.#pointer.release();
    if (!this.#cause && (held.pointed || held.scrolled)) this.#pointer.measure();

    const {row, node} = focused ?? {};
    const stays = (/** @type {Row['key']} */ key) => held.pointed || held.scrolled || (!free && key === (row?.parent ?? row?.key));
    const admitted = this.#arrivals.admit(single.filter((one) => !Change.moves(herald, one)), held);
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
    this.#arrivals = new Arrivals();
  }

  /** Forgets the steps, because the user has left the list, or it now shows something else. */
  clear() {
    this.#history.clear();
    this.#reopensScrolled = this.#pointer.scrolled;
    if (!this.#reopensScrolled) this.#arrivals = new Arrivals();
    this.#tags = new WorkspaceTags();
    this.#keys.open = false;
    this.#refocused = undefined;
    this.node.classList.remove('keyboard');
    this.#follow(undefined);
  }

  /**
   * Call it after the rows are drawn.
   *
   * @param {import('herald-client').Herald|undefined} herald
   * @param {object} state
   * @param {boolean} state.hidden the list is not shown
   * @param {boolean} state.partial things may have items that are not loaded, and are not being loaded
   */
  draw(herald, {hidden, partial}) {
    const {host, text, figure, drawnRows, drawSoon} = this.#owner;
    this.#follow(herald);

    this.#toArrivals.hidden = hidden || !this.#arrivals.count;
    say(this.#toArrivals, this.#arrivals.count ? text('new', figure(this.#arrivals.count)) : '');
    say(this.#unread, text('stack-unread', 1));

    this.node.hidden = hidden;
    this.#keys.draw(text, host.hasAttribute('stack'));
    this.#history.draw(text, () => (herald ? exceptions(host, MutableKinds.of(herald)) : []));
    if (!herald) return;

    const articles = drawnRows();

    // The frames of an archive may arrive after its undo, and take the row away once more.
    if (this.#refocused && !this.#refocused.node.isConnected) this.#focusRow(this.#refocused.row.key);
    this.#reaction.compare(MutableKinds.of(herald));

    if (articles[0]?.row.members) MutableKinds.of(herald).watch(drawSoon);
    drawDetails(articles, {text, figure, partial}, (key) => this.#toggle(key));
    drawMuteButtons(herald, articles, text, drawSoon, (row, muted) => this.#mute(row, muted));
    this.#tags.draw(herald, articles, drawSoon);
    this.#pointer.settle();
  }

  get #focused() { return this.#owner.drawnRows().find(({node}) => node.matches(':focus-within')); }

  /** @param {'user'|'arrivals'} [cause] */
  #drawFor(cause) {
    this.#cause = cause;
    this.#owner.drawNow();
    this.#cause = undefined;
  }

  #showArrivals() {
    this.#drawFor('arrivals');
    this.#scroller.scrollTop = 0;
    this.#owner.enter();
  }

  /** @param {import('herald-client').Herald|undefined} herald */
  #follow(herald) {
    if (herald === this.#herald) return;

    for (const off of this.#offs.splice(0)) off();
    this.#herald = herald;
    if (!herald) return;

    const {drawSoon} = this.#owner;
    const {listeners} = Mutes.of(herald);
    listeners.add(drawSoon);

    this.#offs = [
      () => listeners.delete(drawSoon),
      herald.on('frame', ({type, id}) => {
        if (type === 'recall' || type === 'update') this.#history.outdate(id);
        if (type === 'recall') this.#arrivals.recalled(id);
      }),
    ];
  }

  /**
   * @param {Row} row
   * @param {boolean} muted
   */
  #mute(row, muted) {
    const selection = this.#owner.selection();
    if (selection) this.#history.add(muteRow(this.#arrivals.limit(selection), row, muted));
  }

  /** @param {Row['key']} key */
  #toggle(key) {
    this.stack.toggle(key);
    this.#drawFor('user');
  }

  /**
   * Gives the focus to a row, unless the user has left the panel. Without a row, it takes the focus from a button that
   * is about to disappear.
   *
   * @param {Row['key']} [key]
   */
  #focus(key) {
    if (!this.#focusRow(key) && this.node.matches(':focus-within')) this.#owner.node.focus({preventScroll: true});
  }

  /** @param {Row['key']} [key] */
  #focusRow(key) {
    const {node, drawnRows} = this.#owner;
    const article = drawnRows().find(({row}) => row.key === key);
    if (!article || !node.matches(':focus-within')) return false;

    article.node.focus();
    this.#refocused = article;
    this.#reaction.navigated();

    return true;
  }

  /** @param {KeyboardEvent} e */
  #press(e) {
    const key = this.node.hidden ? '' : shortcutOf(e);
    if (e.ctrlKey && e.key === 'End') this.node.classList.add('keyboard'); // so that a control follows the list
    if (/^([jk]|Arrow.*)$/.test(key || e.key)) this.#reaction.navigated();
    if (!/^[jkoxuemz?]$/.test(key) && !(key === 'escape' && this.#keys.open)) return;

    // Either would clear a row unseen.
    const held = e.repeat && key !== 'j' && key !== 'k';
    const late = /^[ouem]$/.test(key) && this.#reaction.tooSoonForKey(this.#focused);
    if (!held && !late) this.#run(key);

    // The page may have the same shortcut.
    e.preventDefault();
    e.stopPropagation();
  }

  /** @param {string} key */
  #run(key) {
    const article = this.#focused;

    if (key === 'z') this.#history.undo();
    else if (key === '?' || key === 'escape') this.#keys.toggle();
    else if (key === 'k' && this.#arrivals.count && !article?.node.previousSibling) this.#showArrivals();
    else if (article) this.#runOnRow(key, article);
    else if (key === 'j' || key === 'k') this.#owner.enter();
  }

  /**
   * @param {string} key
   * @param {Drawn} article
   */
  #runOnRow(key, {node, row}) {
    const focus = (/** @type {Element|null|undefined} */ other) => /** @type {HTMLElement|null|undefined} */ (other)?.focus();
    const button = (/** @type {string} */ part) => /** @type {HTMLElement|null} */ (node.querySelector(`button[part~="${part}"]:not([hidden])`));
    const rowButton = {u: 'read', e: 'archive', m: 'mute'}[key];

    if (key === 'j') {
      focus(node.nextElementSibling);
    } else if (key === 'k') {
      focus(node.previousElementSibling);
    } else if (key === 'o') {
      (linkIn(node) ?? node).click();
    } else if (key === 'x' && row.parent) {
      this.#focus(row.parent);
      this.#toggle(row.parent);
    } else if (key === 'x') {
      (button('stack-toggle') ?? button('more'))?.click();
    } else if (rowButton && button(rowButton)) {
      let next = node.nextElementSibling;
      while (row.open && next?.part.contains('nested')) next = next.nextElementSibling;

      button(rowButton)?.click();
      focus(next?.isConnected ? next : undefined);
    }
  }
}
