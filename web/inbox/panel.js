import {pause} from '../client/src/pause.js';
import {BELL, CROSS, h, icon, say} from './dom.js';
import {Feed} from './feed.js';
import {nothing} from './list.js';
import {Position} from './position.js';
import {LARGEST_PAGE} from './requests.js';
import {Settings} from './settings.js';
import {Tabs} from './tabs.js';
import {figureFor, words} from './words.js';

const TALLEST = 60; // rows that fill any window; a panel without a height would draw all
const SCRIPT_TIME = 10_000; // ms for which the list waits for on-demand.js
const STACKED = 2_000; // items that a stack loads without being scrolled

/** The header, the notice and the list, and what their controls do. A class is the name of the node's text. */
export class Panel {
  node;
  scroller;
  feed;
  settings;
  tabs = new Tabs(() => this.select());
  search = /** @type {import('./search.js').Search|undefined} */ (undefined);
  searchLoading = /** @type {boolean|undefined} */ (undefined); // undefined: its code was not requested
  triageLoading = /** @type {boolean|undefined} */ (undefined); // likewise
  outcome = h('p', 'said', {role: 'status'}); // of a search

  #view;
  #position;
  #searchedAt = /** @type {number|undefined} */ (undefined); // the client's lastId at the last search
  #triage = /** @type {import('./triage.js').Triage|undefined} */ (undefined);
  #triageLoaded = Promise.resolve();
  #end; // observes whether the end of the list is in view

  #title = h('h2', 'title', {id: 'title'});
  #readAll = h('button', 'read-all', {className: 'read-all', onclick: (/** @type {MouseEvent} */ e) => this.#markAll(e, 'read')});
  #archiveRead = h('button', 'archive-read', {className: 'archive-read', onclick: (/** @type {MouseEvent} */ e) => this.#markAll(e, 'archived')});
  #bulk = h('div', 'bulk', {}, this.#readAll, this.#archiveRead);
  #close = h('button', 'close', {onclick: () => this.#view.host.hide()}, icon(CROSS));
  #notice = h('span', '', {dir: 'auto'});
  #retry = h('button', 'retry', {className: 'retry', onclick: () => this.#tryAgain()});
  #empty = h('p', 'empty-title', {dir: 'auto'});
  #hint = h('p', 'empty-hint', {className: 'empty-hint', dir: 'auto'});
  #instead = h('slot', '', {name: 'empty'}, h('div', 'empty', {}, icon(BELL), this.#empty, this.#hint));
  #noticeBar = h('div', 'notice', {role: 'status'}, this.#notice, this.#retry);
  #older = h('button', 'older', {dir: 'auto', onclick: () => this.#showOlder()});

  /** @param {import('./view.js').View} view */
  constructor(view) {
    this.#view = view;
    this.feed = new Feed({...view.items, mark: (row, as, opened) => this.#mark(row, as, opened)});
    this.settings = new Settings(view);
    this.scroller = h('div', 'scroller', {tabIndex: -1}, this.feed.node, this.#instead, this.#older); // in Firefox, Tab would stop here

    this.node = h('div', 'panel', {tabIndex: -1},
      h('div', 'header', {}, this.settings.back, h('slot', '', {name: 'title'}, this.#title),
        h('slot', '', {name: 'actions'}), this.#bulk, this.settings.button, this.#close, this.tabs.node),
      this.#noticeBar, this.settings.node, this.scroller, h('slot', '', {name: 'footer'}));
    for (const named of [this.node, this.tabs.node, this.feed.node]) named.setAttribute('aria-labelledby', 'title');
    this.#position = new Position(this.node, this.scroller, this.feed.node);

    this.#end = new IntersectionObserver((seen) => {
      if (seen.at(-1)?.isIntersecting && !this.#list?.snapshot.failed) this.#extend();
    }, {root: this.scroller, rootMargin: '200px'});
    this.scroller.onscroll = () => this.#watchEnd();
  }

  get #list() { return this.#view.binding?.list; }

  get #herald() { return this.#view.binding?.herald; }

  get #stack() { return this.#view.host.stack ? this.#triage?.stack : undefined; }

  opening() {
    if (this.#searchedAt !== this.#herald?.lastId) this.search?.clear(); // it would hide what the badge counts
    this.#list?.refresh();
    this.#view.draw();
    requestAnimationFrame(() => this.#position.restore());
  }

  closing() {
    this.#position.save();
    this.settings.close();
    this.#triage?.clear();
  }

  clear() {
    this.search?.clear();
    this.feed.clear();
    this.#triage?.clear(true);
  }

  /** Shows the current tab and workspace, from the top. */
  select() {
    this.#position.reset();
    this.#triage?.restart();
    this.#view.binding?.select();
    this.#view.later();
  }

  /**
   * @param {typeof nothing} snapshot
   * @param {(kinds: string[]|undefined) => number} unread
   */
  draw(snapshot, unread) {
    const {host, presenter: {text, format}} = this.#view;
    const {view, items, loading, loaded, failed, more, q, readUpTo} = snapshot;
    const archived = view === 'archived';
    const empty = loaded && !items.length && !more;
    const settings = this.settings.shown;
    const stack = this.#stack;
    const single = items.map((n) => ({key: n.id, n, read: n.read ?? n.id <= readUpTo}));
    const rows = this.#triage?.rows(single, this.#herald) ?? single;

    this.#title.className = settings ? 'settings' : 'title';
    this.#older.className = loading ? 'loading' : 'older';
    this.#empty.className = q ? 'empty-search' : archived ? 'empty-archived' : 'empty';
    for (const node of [this.#title, this.#readAll, this.#archiveRead, this.#retry, this.#older, this.#empty, this.#hint]) {
      if (Object.hasOwn(words.en, node.classList[0])) say(node, text(node.classList[0])); // extensions add classes too
    }

    const anyUnread = () => (q
      ? single.some(({read}) => !read) || (more && this.search?.hasUnlisted(snapshot.unread, [q, this.#view.scope]))
      : unread(this.tabs.current.kinds));
    const anyRead = single.some(({read}) => read) || (more && view !== 'unread');
    const hasSteps = this.#triage || this.triageLoading; // otherwise only what the client itself can store is offered
    this.#readAll.hidden = settings || archived || !anyUnread() || (!hasSteps && Boolean(host.workspace || this.tabs.current.kinds));
    this.#archiveRead.hidden = settings || archived || !anyRead || !hasSteps;
    this.#bulk.hidden = this.#readAll.hidden && this.#archiveRead.hidden;
    this.#close.ariaLabel = text('close');
    this.tabs.draw(this.scroller, settings, text, (kinds) => (unread(kinds) ? figureFor(unread(kinds), format) : ''));
    this.settings.draw(text);
    this.#drawNotice();

    this.search?.draw(settings || !host.hasAttribute('search'), text('search'));
    say(this.outcome, q && empty ? text('empty-search') : '');

    this.scroller.hidden = settings;
    this.#instead.name = q ? 'empty-search' : 'empty';
    this.#instead.hidden = !empty;
    this.#hint.hidden = archived || Boolean(q);
    this.feed.node.hidden = empty;
    this.feed.node.ariaBusy = String(loading);
    this.feed.draw(rows, view, format);

    this.#older.hidden = !more && !stack?.hasMore;
    if (!this.#older.hidden && !loading && rows.length < TALLEST) this.#watchEnd();

    // A thing's count and kinds depend on all of its items.
    const fills = Boolean(stack) && more && !failed && items.length < STACKED;
    if (stack && this.#list) this.#list.pageSize = LARGEST_PAGE;
    if (fills && !loading) this.#list?.older();

    this.#triage?.draw(this.#herald, {hidden: settings, partial: more && !fills});
  }

  /** Adds undo, the keys and the rows for things, whose code loads on demand. Without it, marks still work. */
  offerTriage() {
    if (this.triageLoading !== undefined) return;

    this.triageLoading = true;
    this.#triageLoaded = this.#waitFor(this.#loadTriage(), () => { this.triageLoading = false; });
  }

  /** @returns {Promise<void>} */
  async #loadTriage() {
    const view = this.#view;
    const loaded = await view.onDemand().catch(reportError);
    if (!loaded) return view.retry(() => this.#loadTriage());

    this.#triage = new loaded.Triage({
      host: view.host,
      node: this.node,
      text: view.presenter.text,
      figure: (count) => figureFor(count, view.presenter.format),
      locale: () => view.presenter.format,
      selection: () => this.#list?.selection(),
      drawnRows: () => this.feed.articles,
      enter: () => this.#position.enter(),
      drawNow: () => view.draw(),
      drawSoon: view.later,
    });

    this.node.lastChild?.before(this.#triage.node);
    this.triageLoading = false;
    view.draw();
  }

  /** Adds the search field, whose code loads on demand. */
  offerSearch() {
    if (this.searchLoading !== undefined) return;

    this.searchLoading = true;
    this.#waitFor(this.#loadSearch(), () => { this.searchLoading = false; });
  }

  /**
   * A script that hangs must not hold back the list, or the user's clicks.
   *
   * @param {Promise<void>} loading
   * @param {() => void} done
   */
  async #waitFor(loading, done) {
    await Promise.race([loading, pause(globalThis, SCRIPT_TIME)]);
    done();
    this.#view.later();
  }

  /** @returns {Promise<void>} */
  async #loadSearch() {
    const view = this.#view;
    const loaded = await view.onDemand().catch(reportError);
    if (!loaded) return view.retry(() => this.#loadSearch());

    this.search = new loaded.Search((q) => this.#find(q), async () => this.#list?.hasUnread(), view.later);
    this.tabs.node.before(this.search.node);
    view.later();
  }

  /** The name of the text that says what is wrong; '' if nothing is. */
  get #problem() {
    const {failed, offline, connection} = this.#list?.snapshot ?? nothing;
    if (connection.state === 'closed') return this.#list?.cleared ? 'logged-out' : 'closed';
    if (offline) return 'offline';
    return failed || this.settings.failed ? 'failed' : '';
  }

  #drawNotice() {
    const problem = this.#problem;
    say(this.#notice, problem && this.#view.presenter.text(problem));
    this.#notice.title = this.#list?.snapshot.connection.reason ?? '';
    this.#retry.hidden = problem !== 'closed' && problem !== 'failed';
    this.#noticeBar.hidden = this.settings.node.hasChildNodes(); // the settings have their own
  }

  /** @param {string} q */
  #find(q) {
    this.#searchedAt = this.#herald?.lastId;
    if (q.trim() !== (this.#list?.snapshot.q ?? '')) {
      this.#position.reset();
      this.#triage?.restart();
    }
    this.#list?.search(q);
  }

  /**
   * @param {import('./feed.js').Row} row
   * @param {import('./change.js').Mark} as
   * @param {boolean} [opened] the user has opened the row, and may be leaving the page
   */
  async #mark(row, as, opened) {
    const list = this.#list;
    if (!list) return;
    if (opened) list.markOpened(row.n.id); // this one waits for nothing
    if (opened && !row.stacked) return;

    const selection = list.selection();
    if (this.triageLoading && !await this.#awaitTriage()) return;

    if (this.#triage) this.#triage.mark(selection, row, as, opened);
    else list.mark(row.n.id, as);
  }

  /**
   * @param {MouseEvent} e
   * @param {'read'|'archived'} as
   */
  async #markAll(e, as) {
    const list = this.#list;
    if (!list || e.detail > 1) return; // the second click of a double click hits the button that has taken the first one's place

    this.node.focus({preventScroll: true}); // the button disappears

    const selection = list.selection();
    if (this.triageLoading && !await this.#awaitTriage()) return;

    if (as === 'archived') this.#triage?.archiveRead(selection);
    else if (this.#triage) this.#triage.readAll(selection);
    else if (!selection.filtered) list.read(selection.upTo);
  }

  /** Resolves to false if another user has logged in meanwhile. */
  async #awaitTriage() {
    const userId = this.#herald?.userId;
    await this.#triageLoaded;

    return userId === this.#herald?.userId;
  }

  /** The observer reports only changes, but the end may still be in view after more rows are drawn. */
  #watchEnd() {
    this.#end.disconnect();
    this.#end.observe(this.#older);
  }

  /** Shows more rows. */
  async #extend() {
    const stack = this.#stack;
    if (!stack?.hasMore) return this.#list?.older();

    stack.extend();
    this.#view.later();
  }

  #tryAgain() {
    if (this.#herald?.state === 'closed') this.#herald.reconnect();
    else if (this.settings.failed) this.settings.show();
    else this.#list?.older();
  }

  /** Shows older notifications, and moves the focus from the button to the first of them. */
  async #showOlder() {
    const before = this.feed.node.childElementCount;
    await this.#extend();
    this.#view.draw();
    this.feed.focus(before);
  }
}
