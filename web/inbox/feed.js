import {ARCHIVE, h, icon, refill, say} from './dom.js';
import {hit, isModified} from './links.js';
import {TEXTS} from './long-texts.js';
import {times} from './words.js';

/**
 * @typedef {import('./list.js').Item} Item
 *
 * @typedef {object} Row An item, or with `stack` a thing's items.
 * @property {number|string} key the thing, or the id of the first item that it showed
 * @property {Item} n the item that it shows
 * @property {boolean} read all of its items are
 * @property {string} [part] beside `item`
 * @property {Row[]} [members] with `stack`: the rows of its items
 * @property {boolean} [stacked] it stands for a thing
 * @property {boolean} [open] its other members follow it
 * @property {number[]} [nested] the ids of those that are drawn
 * @property {import('./stack.js').Chip[]} [chips] the labels of its kinds
 * @property {Row['key']} [parent] the open row that it belongs to
 *
 * @typedef {object} Drawn
 * @property {Row} row
 * @property {string} name the id of its content, and the name of a renderer's slot
 * @property {Node[]} extras stand before the time
 * @property {Item} [n] absent while its content is to be drawn
 * @property {HTMLElement} node
 * @property {HTMLElement} day its heading, if it is the first of a day
 * @property {HTMLElement} content
 * @property {HTMLButtonElement} more expands the text
 * @property {HTMLTimeElement} time
 * @property {HTMLButtonElement[]} marks
 * @property {HTMLElement} [figure]
 * @property {HTMLElement} [own] the renderer's node, in the page's own tree
 */

/** @param {Item} n a copy of a broadcast may be stored long after that was sent */
const timeOf = (n) => n.sentAt ?? n.ts;

/**
 * The list of notifications, as the feed pattern of the WAI-ARIA Authoring Practices: each is an article
 * that can have the focus, and Page Up and Page Down move it.
 */
export class Feed {
  node = h('div', 'list', {role: 'feed', onkeydown: (/** @type {KeyboardEvent} */ e) => this.#move(e)});
  #owner;
  #drawn = /** @type {Map<Row['key'], Drawn>} */ (new Map());
  #made = 0; // articles so far

  /**
   * @param {object} owner
   * @param {(n: Item, name: string) => ReturnType<typeof import('./content.js').put>} owner.draw `name` is that of a slot
   * @param {(name: string) => string} owner.text
   * @param {import('./opener.js').Opener} owner.opener
   * @param {(row: Row, as: import('./change.js').Mark, opened?: boolean) => void} owner.mark
   */
  constructor(owner) { this.#owner = owner; }

  /**
   * Adds, changes, moves and removes articles until they are the rows. The others keep focus and
   * scroll position.
   *
   * @param {Row[]} rows
   * @param {import('./list.js').View} view
   * @param {string} lang
   */
  draw(rows, view, lang) {
    const {text, mark} = this.#owner;
    const atEnd = this.clear(new Set(rows.map(({key}) => key))); // first, so that the others need not move
    const last = this.node.lastElementChild;
    const focused = /** @type {HTMLElement|null} */ (this.node.querySelector(':focus'));
    let next = this.node.firstElementChild;
    const clock = times(lang, text('now'));
    let days = -1;
    rows.forEach((row, i) => {
      const {n, read, part} = row;
      const {node, day, more, time, marks} = this.#article(row, lang);
      const age = clock.daysSince(timeOf(n));
      day.hidden = age === days || Boolean(part); // a thing's items span days
      say(day, day.hidden ? '' : clock.day(timeOf(n)));
      days = age;
      say(more, more.hidden ? '' : text(more.ariaExpanded === 'true' ? 'less' : 'more'));
      /** @type {[string, import('./change.js').Mark][]} */
      const acts = [
        read ? ['mark-unread', {read: false}] : ['read', {read: true}],
        view === 'archived' ? ['restore', {archived: false}] : ['archive', {archived: true}],
      ];
      marks.forEach((button, act) => {
        const [name, as] = acts[act];
        button.title = text(name);
        button.onclick = (e) => e.detail > 1 || mark(row, as); // a double click would also hit the next row
      });
      node.setAttribute('part', ['item', !read && 'unread', part].filter(Boolean).join(' '));
      node.ariaPosInSet = String(i + 1);
      say(time, clock.ago(timeOf(n)));
      if (node === next) next = next.nextElementSibling;
      else this.node.insertBefore(node, next);
    });

    // Not :has(), with which Chromium would restyle all rows for each new one.
    this.node.classList.toggle('pictured', this.articles.some(({figure}) => figure && !figure.matches('.plain')));

    // A node that is moved loses the focus.
    if (focused?.isConnected && !focused.matches(':focus')) focused.focus();
    if (atEnd) /** @type {HTMLElement|null} */ (last ? last.nextElementSibling : this.node.firstElementChild)?.focus();
  }

  /** Makes the next draw renew each article's content. The articles stay, and so do focus and scroll position. */
  outdate() { for (const drawn of this.#drawn.values()) drawn.n = undefined; }

  get articles() { return [...this.#drawn.values()]; }

  /**
   * Removes all other articles. They are drawn anew if they return. If one had the focus, the next that stays gets it.
   * Returns true if there is no such article, so that the one before got it.
   */
  clear(keep = /** @type {Set<Row['key']>} */ (new Set())) {
    const before = /** @type {HTMLElement[]} */ ([...this.node.children]);
    const at = before.findIndex((node) => node.matches(':focus-within'));

    for (const [key, drawn] of this.#drawn) {
      if (keep.has(key)) continue;

      drawn.node.remove();
      this.#release(drawn);
      this.#drawn.delete(key);
    }

    if (at < 0 || before[at].parentNode) return false;

    const next = before.slice(at).find((node) => node.parentNode);
    /** @type {HTMLElement} */ (next ?? this.node.lastElementChild ?? this.node.closest('[part~="panel"]')).focus();

    return !next;
  }

  /** @param {number} index */
  focus(index) { /** @type {HTMLElement|undefined} */ (this.node.children[index])?.focus(); }

  /**
   * @param {Row} row
   * @param {string} lang
   */
  #article(row, lang) {
    const {n, key} = row;
    const drawn = this.#drawn.get(key) ?? this.#empty(row);
    const {name} = drawn;
    drawn.row = row;
    if (drawn.n?.id === n.id && drawn.n.message === n.message && drawn.n.action === n.action && drawn.n.rev === n.rev) return drawn;
    this.#drawn.set(key, drawn);
    if (drawn.own?.matches(':focus-within')) drawn.node.focus({preventScroll: true});
    this.#release(drawn);
    const {nodes, figure, own} = this.#owner.draw(n, name);
    Object.assign(drawn, {n, figure, own});
    Object.assign(drawn.time, {dateTime: new Date(timeOf(n)).toISOString(), title: new Date(timeOf(n)).toLocaleString(lang)});
    if (figure) drawn.content.before(Object.assign(figure, {id: `${name}-figure`}));
    drawn.node.setAttribute('aria-labelledby', figure ? `${figure.id} ${name}` : name);
    const after = nodes.map((node) => /** @type {Element} */ (node).matches(TEXTS)).lastIndexOf(true) + 1;
    if (!after) {
      Object.assign(drawn.more, {hidden: true, ariaExpanded: 'false'});
      drawn.content.classList.remove('whole');
    }
    refill(drawn.content, [...nodes.slice(0, after), drawn.more, ...nodes.slice(after), ...drawn.extras, drawn.time]);
    return drawn;
  }

  /** @param {Drawn} drawn */
  #release({figure, own}) {
    figure?.remove();
    own?.remove();
  }

  /**
   * An article without its notification.
   *
   * @param {Row} row
   * @returns {Drawn}
   */
  #empty(row) {
    const name = row.stacked ? `thing${++this.#made}` : `n${row.n.id}`;
    const day = h('h3', 'day');
    const content = h('div', 'content', {id: name});
    const more = h('button', 'more', {hidden: true, ariaExpanded: 'false', onclick: () => {
      const whole = content.classList.toggle('whole');
      more.ariaExpanded = String(whole);
      say(more, this.#owner.text(whole ? 'less' : 'more'));
    }});
    const marks = [h('button', 'read', {ariaKeyShortcuts: 'u'}), h('button', 'archive', {ariaKeyShortcuts: 'e'}, icon(ARCHIVE))];
    const node = h('article', 'item', {tabIndex: 0, ariaSetSize: '-1'},
      day, content, ...marks); // a feed may contain only articles, so the heading is inside
    const drawn = /** @type {Drawn} */ ({row, name, extras: [], node, day, content, more, marks, time: h('time', 'time', {dir: 'auto'})});
    this.#owner.opener.attach(node, () => drawn.row.n, undefined, () => this.#owner.mark(drawn.row, {read: true}, true));
    return drawn;
  }

  /** @param {KeyboardEvent} e */
  #move(e) {
    const article = hit(e, 'article[part~="item"]');
    const inWidget = hit(e, 'slot') && !hit(e, 'a'); // a renderer's field or menu needs these keys itself
    if (!article || inWidget || isModified(e)) return;

    const all = this.node.children;
    const at = [...all].indexOf(article);
    const to = {ArrowDown: at + 1, PageDown: at + 1, ArrowUp: at - 1, PageUp: at - 1, Home: 0, End: all.length - 1}[e.key];
    if (to === undefined) return;

    this.focus(to);
    e.preventDefault();
  }
}
