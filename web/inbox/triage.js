import {h, say} from './dom.js';
import {offerExits} from './exits.js';
import {History} from './history.js';
import {KeyList, shortcutOf} from './keys.js';
import {linkIn} from './links.js';
import {LongTexts} from './long-texts.js';
import {MutableKinds} from './mutable-kinds.js';
import {drawMuteButtons, exceptions} from './mute-buttons.js';
import {Mutes} from './mutes.js';
import {RowOrder} from './order.js';
import {PauseLine} from './pause-line.js';
import {archiveRead, markRow, muteRow, openRow, readAll} from './steps.js';
import {drawDetails, titleOf} from './summary.js';
import {WorkspaceTags} from './workspace-tags.js';

/**
 * @typedef {import('./feed.js').Row} Row
 * @typedef {import('./feed.js').Drawn} Drawn
 * @typedef {import('./list.js').Selection} Selection
 *
 * @typedef {object} Owner What it needs of the panel. This crosses bundles, so the build must shorten the names alike in both.
 * @property {HTMLElement} host
 * @property {HTMLElement} node the panel
 * @property {(name: string, count?: number|string) => string} text
 * @property {(count: number) => string} figure
 * @property {() => string} locale of numbers and times
 * @property {() => Selection|undefined} selection
 * @property {() => Drawn[]} drawnRows
 * @property {() => void} enter gives the focus to the first row in view
 * @property {() => void} drawNow
 * @property {() => void} drawSoon
 */

/** What helps to clear an inbox: "Archive all read", mutes, undo and the keys. */
export class Triage {
  /** Below the list. */
  node;

  #owner;
  #history;
  #keys;
  #scroller;
  #order;
  #pause;
  #longTexts;
  #tags = new WorkspaceTags();
  #toArrivals = h('button', 'arrivals', {hidden: true, onclick: () => this.#showArrivals()});
  #unread = h('span', '', {id: 'unread', hidden: true}); // a part of the names of rows
  #cause = /** @type {'user'|'arrivals'|undefined} */ (undefined); // of the current draw, if the user has asked for it
  #herald = /** @type {import('herald-client').Herald|undefined} */ (undefined);
  #offs = /** @type {(() => void)[]} */ ([]);
  #refocused = /** @type {Drawn|undefined} */ (undefined); // was given the focus, and the user has done nothing since

  /** @param {Owner} owner */
  constructor(owner) {
    this.#owner = owner;
    this.#history = new History((acted) => this.#drawFor(acted ? 'user' : undefined), (key) => this.#focus(key));
    this.#keys = new KeyList(owner.drawNow);
    this.#pause = new PauseLine(owner);
    this.#longTexts = new LongTexts(owner);
    this.node = h('div', 'status', {}, this.#pause.node, this.#keys.node, this.#history.node, this.#keys.button);

    this.#scroller = /** @type {HTMLElement} */ (owner.node.querySelector('[part~="scroller"]'));
    owner.node.querySelector('[part~="bulk"]')?.after(h('div', '', {className: 'edge'}, this.#toArrivals, this.#unread));
    this.#order = new RowOrder(owner, this.#scroller);

    for (const type of ['keydown', 'pointerdown']) owner.node.addEventListener(type, () => { this.#refocused = undefined; });
    owner.node.addEventListener('keydown', (e) => this.#press(e));
    owner.node.addEventListener('focusin', ({target}) => {
      if (/** @type {Element} */ (target).matches('article:focus-visible')) this.node.classList.add('keyboard');
    });
    offerExits(owner.node, this.#scroller);
  }

  get stack() { return this.#order.stack; }

  /**
   * @param {Selection} selection
   * @param {Row} row
   * @param {import('./change.js').Mark} mark
   * @param {boolean} [opened] the user has opened the row, which needs no undo
   */
  mark(selection, row, mark, opened) {
    if (opened) {
      openRow(this.#order.arrivals.limit(selection), row);
      return;
    }

    const article = this.#owner.drawnRows().find((drawn) => drawn.row.key === row.key);
    const step = {...markRow(this.#order.arrivals.limit(selection), row, mark), subject: article && titleOf(article)};

    if (mark.read && row.stacked && !row.open && !step.count()) this.stack.toggle(row.key); // it spares all that is unread
    this.#history.add(step);
  }

  /** @param {Selection} selection */
  readAll(selection) { this.#history.add(readAll(this.#order.arrivals.limit(selection))); }

  /** @param {Selection} selection */
  archiveRead(selection) { this.#history.add(archiveRead(this.#order.arrivals.limit(selection))); }

  /**
   * The rows to draw. Call it before anything in the panel changes.
   *
   * @param {Row[]} single a row for each item
   * @param {import('herald-client').Herald|undefined} herald
   */
  rows(single, herald) { return this.#order.rows(single, herald, {cause: this.#cause, opening: !this.#herald}); }

  /** The list now shows another tab or search, from the top. */
  restart() { this.#order.restart(); }

  /**
   * Forgets the steps, because the user has left the list, or it now shows something else.
   *
   * @param {boolean} [wipe] it now shows another user or workspace
   */
  clear(wipe) {
    this.#history.clear(wipe);
    this.#order.leave();
    this.#tags.close();
    this.#tags = new WorkspaceTags();
    this.#keys.open = false;
    this.#refocused = undefined;
    this.node.classList.remove('keyboard');
    this.#pause.draw(undefined, true);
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

    this.#toArrivals.hidden = hidden || !this.#order.arrivals.count;
    say(this.#toArrivals, this.#order.arrivals.count ? text('new', figure(this.#order.arrivals.count)) : '');
    say(this.#unread, text('stack-unread', 1));

    this.node.hidden = hidden;
    this.#keys.draw(text, host.hasAttribute('stack'));
    this.#history.draw(text, () => (herald ? exceptions(this.#owner, MutableKinds.of(herald)) : []));
    this.#pause.draw(herald, hidden);
    this.#longTexts.observe();
    if (!herald) return;

    const articles = drawnRows();

    // The frames of an archive may arrive after its undo, and take the row away once more.
    if (this.#refocused && !this.#refocused.node.isConnected) this.#focusRow(this.#refocused.row.key);
    this.#order.reaction.compare(MutableKinds.of(herald));

    drawDetails(articles, {text, figure, partial}, (key) => this.#toggle(key));
    drawMuteButtons(herald, articles, text, (row, muted) => this.#mute(row, muted));
    this.#tags.draw(herald, articles, drawSoon);
    this.#order.pointer.settle();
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

    this.#offs = [
      Mutes.of(herald).follow(drawSoon),
      herald.on('preferences', drawSoon),
      herald.on('frame', ({type, id}) => {
        if (type === 'recall' || type === 'update') this.#history.outdate(id);
        if (type === 'recall') this.#order.arrivals.recalled(id);
      }),
    ];
  }

  /**
   * @param {Row} row
   * @param {boolean} muted
   */
  #mute(row, muted) {
    const selection = this.#owner.selection();
    if (selection) this.#history.add(muteRow(this.#order.arrivals.limit(selection), row, muted));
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
    this.#order.reaction.navigated();

    return true;
  }

  /** @param {KeyboardEvent} e */
  #press(e) {
    const key = this.node.hidden ? '' : shortcutOf(e);
    if (e.ctrlKey && e.key === 'End') this.node.classList.add('keyboard'); // so that a control follows the list
    if (/^([jk]|Arrow.*)$/.test(key || e.key)) this.#order.reaction.navigated();
    if (!/^[jkoxuemz?]$/.test(key) && !(key === 'escape' && this.#keys.open)) return;

    // Either would clear a row unseen.
    const held = e.repeat && key !== 'j' && key !== 'k';
    const late = /^[ouem]$/.test(key) && this.#order.reaction.tooSoonForKey(this.#focused);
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
    else if (key === 'k' && this.#order.arrivals.count && !article?.node.previousSibling) this.#showArrivals();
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
