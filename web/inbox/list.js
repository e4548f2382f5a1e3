import {selects} from './filter.js';
import {retryLater} from './retry.js';

// With a stored position, a list fetches its first page while the connection opens. That page is only a preview:
// the hello replaces its counts, and the list fetches the page again. reconnect() and a hello of another user than
// the stored one remove it.
//
// Limit: Times in the list can look out of order. Items are listed by arrival but show when they were sent, which
// for an announcement can be days earlier.

const PAGE = 20; // notifications fetched at once
const LIVE = 200; // live notifications kept beyond those that were fetched

const results = () => import('./results.js');

/**
 * What a list shows: `inbox` is what is not archived, `unread` the unread ones of it.
 *
 * @typedef {'inbox'|'unread'|'archived'} View
 */

/** @typedef {{last?: number, oldest?: number, room?: number, unread?: number, expired?: boolean}} Bounds of hello, a page or a `counts` frame */

/** @typedef {import('./filter.js').Filter} Filter */

/**
 * A stored notification.
 *
 * @template [Message=any]
 * @typedef {import('herald-client').Notification<Message> & {id: number}} Item
 */

/**
 * What an inbox shows. Each change makes a new object, so React can compare them.
 *
 * @template [Message=any]
 * @typedef {object} Snapshot
 * @property {View} view
 * @property {string} [q] the search that limits `items`
 * @property {Item<Message>[]} items newest first
 * @property {number} unread how many are unread, listed or not; 0 until the gateway has told
 * @property {number} unseen how many of them came after the last look at the inbox
 * @property {number} readUpTo everything up to this id is read, unless an item's own `read` differs
 * @property {boolean} loading a page is on its way
 * @property {boolean} loaded the first page has arrived
 * @property {boolean} more there are older ones: `older()` fetches them
 * @property {boolean} failed the last page could not be fetched; the list tries again by itself
 * @property {boolean} offline the connection was lost, or has not succeeded yet; the client goes on trying
 * @property {import('herald-client').StateChange} connection
 */

/**
 * The list at the moment of a click. Its names cross bundles, so the build must shorten them alike in both.
 *
 * @typedef {object} Selection
 * @property {import('herald-client').Herald} herald
 * @property {import('herald-client').Query} query selects the list's notifications at the gateway
 * @property {boolean} filtered
 * @property {Item[]} items each with its `read` mark
 * @property {boolean} complete the query has no others
 * @property {number} upTo the newest id that had arrived
 * @property {(items: Item[], as: {read?: boolean, archived?: boolean}) => void} assume shows marks before the gateway has stored them
 */

/** @type {Snapshot} before anything has arrived */
export const nothing = {
  view: 'inbox', items: [], unread: 0, unseen: 0, readUpTo: 0, loading: true, loaded: false, more: false, failed: false, offline: false,
  connection: {state: 'connecting'},
};

/**
 * The stored notifications of one user, kept up to date: the list behind `<herald-inbox>` and
 * `useInbox`. It has no page of its own.
 *
 * @template [Message=any]
 */
export class List {
  #herald;
  #changed;
  #offs;
  #filter;
  #user = ''; // whose items these are
  #fetched = 0; // how many of the items were asked for
  #further = false; // an older page was asked for meanwhile
  #unchecked = false; // a ttl may have ended since the last check began
  #checking = false;
  #matcher = /** @type {import('./results.js').Matcher|undefined} */ (undefined); // from the first change during a search
  #request = /** @type {{before?: number}} */ ({}); // the newest one; answers to others are ignored
  #late = /** @type {{type: string, [member: string]: any}[]} */ ([]); // changes that the page on its way may lack
  #previewing = false; // #user is only expected: no hello has confirmed it
  #early = /** @type {{unread: number, unseen?: number, last: number, seen?: boolean}|undefined} */ (undefined); // the preview's counts, until the hello
  #stale = false; // the items are the preview's or #known, and the next first page replaces them
  #known = /** @type {Map<number, Item<Message>>} */ (new Map()); // by id: the unchanged items of earlier views, for use offline

  /** The user's login has ended. Nothing is shown or fetched until the next connection. */
  cleared = false;

  /** @type {Snapshot<Message>} */
  snapshot = nothing;

  /** How many notifications are fetched at once. */
  pageSize = PAGE;

  /**
   * @param {import('herald-client').Herald<Message>} herald
   * @param {() => void} changed is called at once, and after each change
   * @param {Filter} [filter]
   * @param {View} [view]
   */
  constructor(herald, changed, filter = {}, view = 'inbox') {
    this.#filter = filter;
    this.#herald = herald;
    this.#changed = changed;
    this.#set({view, connection: {state: herald.state}}); // with the counts that the client already knows
    this.#offs = [
      herald.on('state', (connection) => {
        const {loaded, offline} = this.snapshot;
        this.#set({connection, offline: connection.state === 'waiting' || (connection.state === 'connecting' && (loaded || offline))});
        if (this.#previewing && connection.state !== 'open' && herald.expectedUserId !== this.#user) this.#clear();
        this.#preview();
      }),
      herald.on('open', (hello) => this.#open(hello)),
      herald.on('clear', () => this.#clear()),
      herald.on('notification', (n) => this.#arrive(n), (n) => this.shows(n)),
      herald.on('unread', () => this.#set({})),
      herald.on('unseen', () => this.#set({})),
      herald.on('read', ({upTo}) => this.#change({type: 'read', upTo})),
      herald.on('frame', (frame) => (frame.type === 'counts' ? this.#expire(/** @type {Bounds} */ (frame)) : this.#change(frame))),
      herald.on('rewind', () => {
        this.#set({readUpTo: 0}); // the page has the position
        this.#known.clear();
        this.#restart();
      }),
      herald.on('gap', (gap) => {
        this.#known.clear();
        this.#restart(gap.items, gap.next || gap.after + 1);
      }),
    ];
    if (herald.state === 'open') herald.ready().then((hello) => this.#open(hello), () => {});
    this.#preview();
  }

  /** Ends it. The client goes on. */
  close() {
    this.#matcher?.clear();
    this.#request = {};
    for (const off of this.#offs.splice(0)) off();
  }

  /**
   * Shows other notifications, or fetches the same ones again.
   *
   * @param {View} view
   * @param {Filter} [filter] default: as before
   */
  show(view, filter = this.#filter) {
    this.#filter = filter;
    this.#select({view});
  }

  /** Drops what has been read from the view `unread`, and keeps the other items. Retries a first page that failed. */
  refresh() {
    const {view, items, more, failed, loading} = this.snapshot;
    const kept = items.filter((n) => view !== 'unread' || !this.#isRead(n));

    if (!kept.length && (failed || (more && !loading))) this.#restart();
    else this.#set({items: kept});
  }

  /**
   * Lists only the notifications that contain each word, in any view.
   *
   * @param {string} [words] none: ends the search
   */
  search(words) {
    const q = words?.trim() || undefined;
    if (q !== this.snapshot.q) this.#select({q});
  }

  /** The user has looked at the whole inbox. A look at the preview is sent once the hello has confirmed whose it is. */
  seen() {
    if (!this.#early) return this.#herald.seen();
    this.#early.unseen = 0;
    this.#early.seen = true;
    this.#set({});
  }

  /** Whether any notification that the filter and the search select is unread, listed or not. */
  async hasUnread() { return (await results()).anyUnread(this.#herald, this.#query); }

  /**
   * Marks a notification that the user has opened as read. The client queues the mark until a frame confirms it.
   * A notification that is already read is skipped, because over HTTP a mark that changes nothing gets no frame.
   *
   * @param {number} id
   */
  markOpened(id) {
    if (!this.snapshot.items.some((n) => n.id === id && this.#isRead(n))) this.mark(id, {read: true});
  }

  /**
   * Marks one notification through the client, which keeps the mark while it is offline.
   *
   * @param {number} id
   * @param {{read?: boolean, archived?: boolean}} as
   */
  mark(id, as) {
    this.#change({type: 'state', id, ...as});
    this.#herald.mark(id, as);
  }

  /** @param {number} upTo is read with all older ones, whatever the filter; it is sent like a `mark` */
  read(upTo) {
    this.#change({type: 'read', upTo});
    this.#herald.read(upTo);
  }

  /** @type {import('herald-client').Shows} */
  shows(n) { return this.snapshot.q ? this.#lists(n.id) : this.snapshot.view !== 'archived' && selects(this.#filter, n); }

  /** @returns {Selection} */
  selection() {
    const herald = this.#herald;
    const {items, loaded, more} = this.snapshot;
    const scope = () => JSON.stringify([this.#user, this.cleared, this.#query]);
    const selected = scope();

    return {
      herald,
      query: this.#query,
      filtered: this.#filtered,
      items: items.map((n) => ({...n, read: this.#isRead(n)})),
      complete: loaded && !more,
      upTo: Math.max(items[0]?.id ?? 0, herald.lastId ?? 0),
      assume: (marked, as) => { if (scope() === selected) this.#assume(marked, as); },
    };
  }

  /**
   * Takes an action, and rejects as the client's `act` does. If another was taken, the item then says which.
   *
   * @param {number} id
   * @param {string} action
   */
  async act(id, action) {
    try {
      await this.#herald.act(id, action);
      this.#change({type: 'update', id, action, read: true});
    } catch (err) {
      if (/** @type {any} */ (err).status === 409 && !this.snapshot.loading && this.#lists(id)) this.#load(id + 1);
      throw err;
    }
  }

  /** Fetches the next older page, or the first one again if that has failed. */
  async older() {
    const {items, loading, loaded, more} = this.snapshot;
    const before = loaded ? items.at(-1)?.id : undefined;
    this.#further = loading && before !== this.#request.before; // a newer page is on its way
    if (!loading && (!loaded || more)) await this.#load(before);
  }

  get #filtered() { return Boolean(this.#filter.workspace || this.#filter.kinds || this.snapshot.q) || this.#filter.about !== undefined; }

  /** @returns {import('herald-client').Query} what selects the list's notifications at the gateway */
  get #query() {
    const {view, q} = this.snapshot;
    const {workspace, kinds: kind, ...thing} = this.#filter;
    return {...(this.#filtered && {workspace, kind, ...thing}), ...(q && {q}), ...(view !== 'inbox' && {[view]: true})};
  }

  /**
   * Asks the gateway whether a new or changed notification matches the search, so that the rules exist only there.
   *
   * @param {number} id
   */
  async #rematch(id) {
    const loaded = await results().catch(() => undefined);
    if (!this.#offs.length) return;
    if (!loaded) return this.#restart();

    this.#matcher ??= new loaded.Matcher(this.#herald, () => [this.#query, this.snapshot], () => this.#restart(), (id, found) => {
      if (!found) this.#apply({type: 'recall', id});
      else if (!this.#lists(id)) this.#admit(found);
    });
    this.#matcher.add(id);
  }

  /** @type {Selection['assume']} */
  #assume(marked, as) {
    const {items, view, more} = this.snapshot;
    const from = more ? items.at(-1)?.id ?? Infinity : 0; // an older one comes with its page
    if (as.archived === (view === 'archived')) this.#add(marked.filter((n) => n.id > from && !this.#lists(n.id)));

    for (const {id} of marked) this.#apply({type: 'state', id, ...as});
  }

  /** @param {Item} n */
  #isRead(n) { return n.read ?? n.id <= this.snapshot.readUpTo; }

  /** @param {{view: View}|{q?: string}} change */
  #select(change) {
    for (const n of this.snapshot.items) this.#known.set(n.id, n);

    this.#set(change);
    this.#restart();
  }

  /** Lists what the page already has of this view, in place of a first page that cannot be fetched. */
  #showKnown() {
    const {view, q, loaded} = this.snapshot;
    if (q || loaded) return; // only the gateway can search

    const known = [...this.#known.values()].filter((n) => !n.archived === (view !== 'archived') && !(view === 'unread' && this.#isRead(n)));
    this.#stale = true;
    this.#add(known);
  }

  /** @param {number} [id] */
  #lists(id) { return this.snapshot.items.some((n) => n.id === id); }

  /**
   * Shows the first page and its counts while the connection opens. No frame may tell of a change in between, so
   * the hello replaces the counts, and the page is fetched again. A client that expects no user skips this: its
   * visitor may not be logged in, and the page would have no owner.
   */
  async #preview() {
    const herald = this.#herald;
    if (this.#user || this.cleared || !herald.expectedUserId) return;

    this.#user = herald.expectedUserId;
    this.#previewing = true;
    const request = this.#request;
    await Promise.resolve(); // the connection asks for its token first, and this request shares it

    const page = await herald.inbox({...this.#query, limit: PAGE}).catch(() => undefined);
    if (!page || request !== this.#request || this.snapshot.items.length) return;

    this.#early = this.#filtered ? {...page, unread: 0, unseen: 0} : page;
    this.#stale = true;
    this.#add(/** @type {Item<Message>[]} */ (page.items), {readUpTo: page.read, loading: false, loaded: true, more: page.next !== null});
  }

  /** @param {import('herald-client').Hello} hello */
  #open(hello) {
    if (!this.#offs.length) return;
    if (this.#user && this.#user !== hello.userId) this.#clear();
    this.#user = hello.userId;
    this.cleared = false;
    this.#previewing = false;
    const early = this.#early;
    const previewed = early && {readUpTo: hello.read, items: this.snapshot.items.filter((n) => n.id <= hello.last)};
    this.#early = undefined;
    this.#set({connection: {state: 'open'}, offline: false, ...previewed});
    if (early?.seen) this.#herald.seen(early.last);
    this.#advance(hello.read);
    this.#expire(hello);
    if (!this.snapshot.loaded || this.#stale) this.#load();
  }

  #clear() {
    this.cleared = true;
    this.#previewing = false;
    this.#stale = false;
    this.#early = undefined;
    this.#known.clear();
    this.#matcher?.clear();
    this.#request = {};
    this.#late = [];
    this.#fetched = 0;
    this.#further = false;
    this.#set({items: [], readUpTo: 0, loading: false, loaded: false, more: false, failed: false});
  }

  /** @param {import('herald-client').Notification<Message>} n */
  #arrive(n) {
    if (!n.id || this.cleared || this.snapshot.view === 'archived') return;
    if (this.snapshot.q) this.#rematch(n.id);
    else this.#admit(n);
  }

  /** @param {import('herald-client').Notification<Message>} n a stored one */
  #admit(n) {
    if (this.snapshot.view === 'unread' && this.#isRead(/** @type {Item} */ (n))) return;
    this.#add([/** @type {Item<Message>} */ (n)]);
  }

  /**
   * @param {import('herald-client').Notification<Message>[]} [newest] of the inbox, after a gap
   * @param {number} [from] items below this id came before the gap, and the gateway may have lost them
   */
  #restart(newest = [], from = 0) {
    const page = /** @type {Item<Message>[]} */ (this.snapshot.view === 'inbox' && !this.#filtered ? newest : []);
    const loaded = page.length > 0;
    const since = this.snapshot.items.filter((n) => n.id >= from && n.id > page[0]?.id); // they came while the page was on its way
    this.#request = {};
    this.#late = [];
    this.#matcher?.clear();
    this.#fetched = page.length;
    this.#set({items: [...since, ...page], loading: false, failed: false, loaded, more: loaded});
    if (loaded) this.#stale = false;
    else this.#load();
  }

  /**
   * Drops what was trimmed, or is past the retention.
   *
   * @param {Bounds} bounds
   */
  #trim({last = 0, oldest = last + 1, room}) {
    if (room === undefined) return; // the gateway does not say
    const {items, more} = this.snapshot;
    const kept = items.filter((n) => n.id >= oldest);
    if (kept.length < items.length || more && kept.at(-1)?.id === oldest) this.#set({items: kept, more: false});
  }

  /**
   * A full inbox also trims behind an old item that it spares. Only the count reveals that.
   *
   * @param {Bounds} bounds
   */
  #hasTrimmed({last = 0, room, unread = Infinity}) {
    const {items, view} = this.snapshot;
    const counted = items.filter((n) => n.id <= last && !n.expiresAt && !this.#isRead(n));
    return room === 0 && view !== 'archived' && counted.length > Math.max(unread, this.pageSize);
  }

  /**
   * Drops what has ended.
   *
   * @param {Bounds} bounds
   */
  async #expire(bounds) {
    this.#trim(bounds);
    if (this.#hasTrimmed(bounds)) this.#restart();

    this.#unchecked ||= bounds.expired !== false;
    if (this.#checking) return;
    this.#checking = true;
    let failed = false;
    while (this.#unchecked && this.#offs.length) {
      this.#unchecked = false;
      failed = await this.#check().then(() => false, () => true);
    }
    this.#unchecked = failed;
    this.#checking = false;
  }

  /** The device's clock may be wrong, so the gateway is asked about each ttl. */
  async #check() {
    const user = this.#user;
    const {view} = this.snapshot;
    const ids = this.snapshot.items.filter((n) => n.expiresAt).map((n) => n.id);
    if (!ids.length) return;

    const sameList = () => user === this.#user && !this.cleared && view === this.snapshot.view;
    await (await results()).findExpired(this.#herald, ids, view, sameList, (id) => this.#change({type: 'recall', id}));
  }

  /**
   * @param {number} [before] without it: the newest
   * @param {number[]} [missing] ids that may have come into view. One page settles all that it spans, so that
   *   marks in another workspace do not cost a request each.
   */
  async #load(before, missing = []) {
    if (this.cleared) return;
    const request = this.#request = {before};
    let next = 0;
    this.#set({loading: true, failed: false});
    if (this.snapshot.offline) this.#showKnown();
    try {
      let page;
      do { // a search may reach its bound before it finds anything
        page = await this.#herald.inbox({...this.#query, limit: this.pageSize, before: next || before});
        if (request !== this.#request) return;
        next = page.next ?? 0;
      } while (next && !page.items.length);
      if (this.#stale && !before && !this.#early) {
        const {last} = page;
        this.#stale = false;
        this.snapshot = {...this.snapshot, items: this.snapshot.items.filter((n) => n.id > last)}; // #add tells the listener
      }
      this.#fetched += page.items.length;
      this.#advance(page.read);
      this.#add(/** @type {Item<Message>[]} */ (page.items), {loading: false, loaded: true, more: page.next !== null});
      this.#trim(page);
    } catch (error) {
      if (request !== this.#request) return;
      retryLater(this.#herald, () => request === this.#request && this.#load(before, missing), error);
      this.#set({loading: false, failed: true, ...(this.#stale && {loaded: false})});
      this.#showKnown();
    }
    if (request !== this.#request) return;
    const left = [...missing.filter((id) => id < next), ...this.#late.splice(0).filter((frame) => this.#apply(frame)).map(({id}) => id)];
    if (left.length) this.#load(Math.max(...left) + 1, left);
    if (this.#further) this.older();
  }

  /**
   * Live notifications and pages overlap, so the id decides.
   *
   * @param {Item<Message>[]} added
   * @param {Partial<Snapshot<Message>>} [more]
   */
  #add(added, more = {}) {
    const byId = new Map([...this.snapshot.items, ...added.filter((n) => selects(this.#filter, n))].map((n) => [n.id, n]));
    let items = [...byId.values()].sort((a, b) => b.id - a.id);
    if (items.length > this.#fetched + LIVE) {
      items = items.slice(0, Math.max(PAGE, this.#fetched));
      more.more = true;
    }
    this.#set({items, ...more});
  }

  /**
   * Takes over the gateway's read position. Unless that has moved, what was marked as unread stays so.
   *
   * @param {number} upTo
   */
  #advance(upTo) { if (upTo > this.snapshot.readUpTo) this.#read(upTo); }

  /** @param {number} upTo */
  #read(upTo) {
    const {items, readUpTo} = this.snapshot;
    const again = (/** @type {Item} */ n) => n.read === false && n.id <= upTo;
    if (upTo > readUpTo || items.some(again)) {
      this.#set({readUpTo: Math.max(upTo, readUpTo), items: items.map((n) => (again(n) ? {...n, read: true} : n))});
    }
  }

  /**
   * Follows a change of the read position, or of one notification. One that comes back into view is fetched.
   *
   * @param {{type: string, [member: string]: any}} frame
   */
  #change(frame) {
    const missing = this.#apply(frame);
    if (this.snapshot.q) {
      if (frame.id && (frame.type === 'update' || !this.#lists(frame.id))) this.#rematch(frame.id);
    } else if (missing) this.#load(frame.id + 1);
  }

  /**
   * @param {{type: string, [member: string]: any}} frame
   * @returns {boolean|void} true if the notification must be fetched
   */
  #apply(frame) {
    const {type, unread, unseen, last, ...members} = frame;
    const {id, read, archived, rev, group} = members;
    const {items, view, loading, more} = this.snapshot;
    if (loading) this.#late.push(frame);
    this.#known.delete(id);
    if (type === 'read') return this.#read(frame.upTo);
    const old = items.find((n) => n.id === id);
    const strays = group && !selects(this.#filter, members); // the recall of an event may change its group's kind
    const leaves = type === 'recall' || strays || (archived ?? view === 'archived') !== (view === 'archived');
    if (group?.count === old?.group?.count) delete members.ts; // the time of an edit, not of an earlier event
    if (leaves) this.#set({items: items.filter((n) => n !== old)});
    else if (old) this.#set({items: items.map((n) => (n === old && !(rev <= (old.rev ?? 0)) ? {...n, ...members} : n))});
    else return (type === 'state' || Boolean(group && (this.#filter.kinds || this.#filter.ref))) && !loading && !(read && view === 'unread') && !(more && id < (items.at(-1)?.id ?? Infinity));
  }

  /** @param {Partial<Snapshot<Message>>} change */
  #set(change) {
    const {unread, unseen = unread} = this.#early ?? this.#herald;
    this.snapshot = {...this.snapshot, ...change, unread, unseen};
    this.#changed();
  }
}
