// Changes the marks of many notifications, and keeps the ids whose mark it has changed, so that an undo restores
// exactly those. It never touches an id above the newest one that the list had when the user acted.
import {Confirmations, until} from './confirmations.js';
import {LARGEST_PAGE, NO_WORKSPACE, pages, post} from './requests.js';

/**
 * @typedef {import('./list.js').Item} Item
 * @typedef {import('./list.js').Selection} Selection
 * @typedef {import('herald-client').Query} Query
 * @typedef {{read: boolean, archived?: undefined}|{archived: boolean, read?: undefined}} Mark
 *
 * @typedef {object} Target the notifications that are to get a mark
 * @property {(n: Item) => boolean} matches `n.read` is always set
 * @property {Query[]} queries find those that the list has not loaded
 * @property {string} [about] the thing, if they are all about one
 * @property {Promise<boolean>} [informed] once it resolves to true, `matches` may select more
 */

const KEPT_ALIVE = 20; // requests that outlive the page; browsers allow 64 KiB in all

const running = /** @type {Set<Change>} */ (new Set());

/** One action of the user. The list shows it at once, and takes back what the gateway does not store. */
export class Change {
  /** The notifications whose mark has changed, or is about to. */
  ids = /** @type {Set<number>} */ (new Set());

  /** How many of them "Mark all read" has found in the archive, which no tab counts. */
  archived = 0;

  failed = false;

  /** Resolves when it has been stored or has failed. */
  finished = Promise.resolve();

  #selection;
  #mark;
  #user;
  #listed = /** @type {Item[]} */ ([]); // those of `ids` that the list showed
  #target = /** @type {Target} */ ({matches: () => false, queries: []});
  #undoable = true;
  #confirmations;
  #takenBack = /** @type {number[]} */ ([]); // ids whose request has failed
  #rest = async () => {}; // the work that follows the first requests

  /**
   * @param {Selection} selection
   * @param {Mark} mark
   */
  constructor(selection, mark) {
    this.#selection = selection;
    this.#mark = mark;
    this.#user = userOf(selection.herald);
    this.#confirmations = new Confirmations(selection.herald, mark);
  }

  /**
   * Whether a running change will move a notification into the archive or out of it. A page that is fetched meanwhile
   * may still have it.
   *
   * @param {import('herald-client').Herald|undefined} herald
   * @param {import('./feed.js').Row} row
   */
  static moves(herald, {n, read}) {
    return [...running].some((change) => change.#selection.herald === herald && change.#mark.archived === !n.archived
      && n.id <= change.#selection.upTo && change.#target.matches({...n, read}));
  }

  /**
   * Marks the target's notifications by their ids.
   *
   * @param {Target} target
   */
  markEach(target) {
    this.#show(target);

    this.#rest = async () => {
      if (target.informed) {
        this.failed = !await target.informed;
        await this.#store(this.#show(target));
      }

      for await (const items of this.#unlisted(target)) await this.#store(items.map((n) => n.id));
    };

    return this.#run(async () => {
      await this.#store([...this.ids]);
      await this.#rest();
    });
  }

  /**
   * Marks everything in the list's workspace and kinds as read, also in the archive. That takes one request, after
   * which the gateway no longer knows what was unread. So the ids are fetched first, unless the user leaves the page.
   */
  readAll() {
    const {query, filtered, upTo} = this.#selection;
    const unread = {...query, unread: true, ...(!filtered && {workspace: NO_WORKSPACE})};
    const target = {matches: (/** @type {Item} */ n) => !n.read && n.id <= upTo, queries: [unread, {...unread, archived: true}]};

    const leaving = new AbortController();
    let request = /** @type {Promise<void>|undefined} */ (undefined);
    const send = () => request ??= this.#readUpTo();

    addEventListener('pagehide', send, {signal: leaving.signal});
    this.#show(target);

    return this.#run(async () => {
      try {
        for await (const items of this.#unlisted(target)) {
          for (const {id} of items) this.ids.add(id);
          this.archived += items.filter((n) => n.archived).length;
        }
      } catch {
        this.#undoable = false; // an undo would restore only some
        this.ids.clear();
      }

      leaving.abort();
      await send();
    });
  }

  /**
   * Restores the marks. Call it after `finished`.
   *
   * @param {Set<number>} outdated ids that were recalled or edited since, which the list must not show as they were
   */
  undo(outdated) {
    const change = new Change(this.#selection, opposite(this.#mark));
    change.failed = !this.#undoable;
    change.ids = new Set(this.ids);
    change.#user = this.#user;

    // One with a ttl may have ended. If it has not, the gateway's frame brings it back.
    change.#listed = this.#listed.filter((n) => this.ids.has(n.id) && !outdated.has(n.id) && !n.expiresAt);

    this.#selection.assume(change.#listed, change.#mark);
    return change.#run(() => change.#store([...change.ids]));
  }

  /**
   * Waits for the failed requests to go through after all, and then does the rest of the change. Resolves to whether
   * all of it is stored.
   *
   * @param {() => boolean} wanted ends the wait by returning false
   */
  async recover(wanted) {
    const ids = this.#takenBack.splice(0);
    const confirmations = this.#confirmations;
    if (!ids.length) return false;

    await until(() => !wanted() || ids.every((id) => confirmations.has(id)), (check) => confirmations.follow(check));
    if (!wanted()) return false;

    this.failed = false;
    for (const id of this.#undoable ? ids : []) this.ids.add(id);
    await this.#run(this.#rest).finished;

    return !this.failed;
  }

  /**
   * Marks the listed notifications in the list. Returns the ids that this adds.
   *
   * @param {Target} target
   */
  #show(target) {
    const added = this.#selection.items.filter((n) => !this.ids.has(n.id) && target.matches(n));
    for (const {id} of added) this.ids.add(id);

    this.#target = target;
    this.#listed.push(...added);
    this.#selection.assume(added, this.#mark);

    return added.map((n) => n.id);
  }

  /**
   * Changes that may concern the same notification are stored in the user's order. Others do not wait, so that they
   * are on their way if the user leaves the page.
   *
   * @param {() => Promise<void>} work
   */
  #run(work) {
    const earlier = [...running].filter((other) => this.#overlaps(other)).map((other) => other.finished);
    const stopFollowing = this.#confirmations.follow();
    const result = earlier.length ? Promise.all(earlier).then(work) : work();

    running.add(this);
    this.finished = result.catch(() => { this.failed = true; }).then(() => {
      running.delete(this);
      stopFollowing();
    });

    return this;
  }

  /** @param {Change} other */
  #overlaps(other) {
    const [a, b] = [this.#target, other.#target];
    if (a.about && b.about && a.about !== b.about) return false;

    return [a, b].some((target) => target.queries.length || target.informed) || [...this.ids].some((id) => other.ids.has(id));
  }

  /**
   * The target's other notifications, page by page. For a listed notification, the list knows best: its newest mark may still
   * be on its way.
   *
   * @param {Target} target
   */
  async* #unlisted({matches, queries}) {
    const {herald, items, upTo} = this.#selection;
    const listed = new Set(items.map((n) => n.id));

    for (const query of queries) {
      for await (const page of pages(herald, query, upTo)) {
        const found = /** @type {Item[]} */ (page.items).map((n) => ({...n, read: n.read ?? n.id <= page.read}));

        yield found.filter((n) => !listed.has(n.id) && matches(n));
      }
    }
  }

  /**
   * Uses HTTP even for one id, because the client's `mark` does not tell whether the gateway has stored it.
   *
   * @param {number[]} ids
   */
  async #store(ids) {
    this.#checkUser();

    const requests = [];
    for (let i = 0; i < ids.length; i += LARGEST_PAGE) {
      requests.push(this.#storeBatch(ids.slice(i, i + LARGEST_PAGE), requests.length < KEPT_ALIVE));
    }

    await Promise.allSettled(requests);
    await Promise.all(requests);
  }

  /**
   * @param {number[]} ids
   * @param {boolean} keepalive
   */
  async #storeBatch(ids, keepalive) {
    try {
      await post(this.#selection.herald, 'inbox/state', {ids, ...this.#mark}, keepalive);
    } catch (err) {
      const takenBack = this.#takeBack(ids);
      if (takenBack) throw err;
    }

    for (const id of ids) this.ids.add(id);
  }

  async #readUpTo() {
    const {herald, query, upTo} = this.#selection;
    this.#checkUser();

    try {
      await post(herald, 'inbox/read', {workspace: query.workspace, kinds: query.kind, upTo}, true);
    } catch (err) {
      const ids = [...this.ids, ...this.#listed.map((n) => n.id)];
      const takenBack = this.#takeBack(ids);
      if (takenBack || !ids.length) throw err;
    }
  }

  /**
   * Takes back the marks of a failed request, and returns whether there are any. If only the response was lost, frames
   * have confirmed them all.
   *
   * @param {number[]} requested
   */
  #takeBack(requested) {
    const ids = requested.filter((id) => !this.#confirmations.has(id));
    const before = opposite(this.#mark);
    this.#takenBack.push(...ids);

    // A later step that reverses this one has nothing left to store, or to take back.
    const reversing = [...running].filter((other) => other.#mark.read === before.read && other.#mark.archived === before.archived);
    for (const change of [this, ...reversing]) {
      for (const id of ids) change.ids.delete(id);
    }

    this.#selection.assume(this.#listed.filter((n) => ids.includes(n.id)), before);

    return ids.length > 0;
  }

  /** Another user's inbox may have the same ids. */
  #checkUser() {
    if (userOf(this.#selection.herald) !== this.#user) throw new Error('The user has changed.');
  }
}

/** @param {import('herald-client').Herald} herald */
const userOf = (herald) => herald.userId ?? herald.expectedUserId;

/**
 * @param {Mark} mark
 * @returns {Mark}
 */
const opposite = (mark) => (mark.read === undefined ? {archived: !mark.archived} : {read: !mark.read});
