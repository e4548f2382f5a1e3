import {BELL, CROSS, h, icon, say} from './dom.js';
import {Feed} from './feed.js';
import {nothing} from './list.js';
import {Position} from './position.js';
import {Settings} from './settings.js';
import {Tabs} from './tabs.js';
import {figureFor, words} from './words.js';

/** The header, the notice and the list, and what their controls do. A class is the name of the node's text. */
export class Panel {
  node;
  scroller;
  feed;
  settings;
  tabs = new Tabs(() => this.select());
  search = /** @type {import('./search.js').Search|undefined} */ (undefined);
  searchLoading = /** @type {boolean|undefined} */ (undefined); // undefined: its code was not requested
  outcome = h('p', 'said', {role: 'status'}); // of a search

  #view;
  #position;
  #searchedAt = /** @type {number|undefined} */ (undefined); // the client's lastId at the last search
  #readAllFailed = false;

  #title = h('h2', 'title', {id: 'title'});
  #readAll = h('button', 'read-all', {className: 'read-all', onclick: () => this.#markAllRead()});
  #close = h('button', 'close', {onclick: () => this.#view.host.hide()}, icon(CROSS));
  #notice = h('span', '', {dir: 'auto'});
  #retry = h('button', 'retry', {className: 'retry', onclick: () => this.#tryAgain()});
  #empty = h('p', 'empty-title', {dir: 'auto'});
  #hint = h('p', 'empty-hint', {className: 'empty-hint', dir: 'auto'});
  #instead = h('slot', '', {name: 'empty'}, h('div', 'empty', {}, icon(BELL), this.#empty, this.#hint));
  #older = h('button', 'older', {dir: 'auto', onclick: () => this.#showOlder()});

  /** @param {import('./view.js').View} view */
  constructor(view) {
    this.#view = view;
    this.feed = new Feed(view.items);
    this.settings = new Settings(view.host, () => view.draw(), () => view.onDemand());
    this.scroller = h('div', 'scroller', {tabIndex: -1}, this.feed.node, this.#instead, this.#older); // in Firefox, Tab would stop here

    this.node = h('div', 'panel', {tabIndex: -1},
      h('div', 'header', {}, this.settings.back, h('slot', '', {name: 'title'}, this.#title),
        h('slot', '', {name: 'actions'}), this.#readAll, this.settings.button, this.#close, this.tabs.node),
      h('div', 'notice', {role: 'status'}, this.#notice, this.#retry),
      this.settings.node, this.scroller, h('slot', '', {name: 'footer'}));
    for (const named of [this.node, this.tabs.node, this.feed.node]) named.setAttribute('aria-labelledby', 'title');
    this.#position = new Position(this.node, this.scroller, this.feed.node);

    const end = new IntersectionObserver((seen) => {
      if (seen.at(-1)?.isIntersecting && !this.#list?.snapshot.failed) this.#list?.older();
    }, {root: this.scroller, rootMargin: '200px'});
    end.observe(this.#older);

    // It reports only changes, and a fast user is at the end again before it has seen the new rows.
    this.scroller.onscroll = () => {
      end.disconnect();
      end.observe(this.#older);
    };
  }

  get #list() { return this.#view.binding?.list; }

  get #herald() { return this.#view.binding?.herald; }

  opening() {
    if (this.#searchedAt !== this.#herald?.lastId) this.search?.clear(); // it would hide what the badge counts
    this.#list?.refresh();
    this.#view.draw();
    requestAnimationFrame(() => this.#position.restore());
  }

  closing() {
    this.#position.save();
    this.settings.close();
  }

  clear() {
    this.search?.clear();
    this.feed.clear();
    this.#readAllFailed = false;
  }

  /** Shows the current tab and workspace, from the top. */
  select() {
    this.#readAllFailed = false;
    this.#position.reset();
    this.#view.binding?.select();
    this.#view.later();
  }

  /**
   * @param {typeof nothing} snapshot
   * @param {(kinds: string[]|undefined) => number} unread
   */
  draw(snapshot, unread) {
    const {host, presenter: {text, format}} = this.#view;
    const {view, items, loading, loaded, more, q, readUpTo} = snapshot;
    const archived = view === 'archived';
    const empty = loaded && !items.length;
    const settings = this.settings.shown;

    this.#title.className = settings ? 'settings' : 'title';
    this.#older.className = loading ? 'loading' : 'older';
    this.#empty.className = q ? 'empty-search' : archived ? 'empty-archived' : 'empty';
    for (const node of [this.#title, this.#readAll, this.#retry, this.#older, this.#empty, this.#hint]) {
      if (Object.hasOwn(words.en, node.classList[0])) say(node, text(node.classList[0])); // extensions add classes too
    }

    const anyUnread = () => (q
      ? items.some((n) => !(n.read ?? n.id <= readUpTo)) || (more && this.search?.hasUnlisted(snapshot.unread, [q, this.#view.scope]))
      : unread(this.tabs.current.kinds));
    this.#readAll.hidden = settings || archived || !anyUnread();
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
    this.#older.hidden = !more;
    this.feed.node.hidden = empty;
    this.feed.node.ariaBusy = String(loading);
    this.feed.draw(snapshot, format);
  }

  /** Adds the search field, whose code loads on demand. */
  async offerSearch() {
    if (this.searchLoading !== undefined) return;

    const view = this.#view;
    this.searchLoading = true;
    const loaded = await view.onDemand().catch(reportError);
    this.searchLoading = false;
    view.later();
    if (!loaded) return;

    this.search = new loaded.Search((q) => this.#find(q), async () => this.#list?.hasUnread(), view.later);
    this.tabs.node.before(this.search.node);
  }

  /** The name of the text that says what is wrong; '' if nothing is. */
  get #problem() {
    const {failed, offline, connection} = this.#list?.snapshot ?? nothing;
    if (connection.state === 'closed') return 'closed';
    if (offline) return 'offline';
    if (failed || this.settings.failed) return 'failed';
    return this.#readAllFailed ? 'action-failed' : '';
  }

  #drawNotice() {
    const problem = this.#problem;
    say(this.#notice, problem && this.#view.presenter.text(problem));
    this.#notice.title = this.#list?.snapshot.connection.reason ?? '';
    this.#retry.hidden = problem === 'offline' || problem === 'action-failed';
  }

  /** @param {string} q */
  #find(q) {
    this.#searchedAt = this.#herald?.lastId;
    if (q.trim() !== (this.#list?.snapshot.q ?? '')) this.#position.reset();
    this.#list?.search(q);
  }

  #markAllRead() {
    this.node.focus({preventScroll: true}); // the button disappears
    this.#readAllFailed = false;
    this.#list?.readAll().catch(() => { this.#readAllFailed = true; }).then(this.#view.later);
  }

  #tryAgain() {
    if (this.#herald?.state === 'closed') this.#herald.reconnect();
    else if (this.settings.failed) this.settings.show();
    else this.#list?.older();
  }

  /** Shows older notifications, and moves the focus from the button to the first of them. */
  async #showOlder() {
    const before = this.feed.node.childElementCount;
    await this.#list?.older();
    this.#view.draw();
    this.feed.focus(before);
  }
}
