// What only a list with a search, a filter or a ttl asks the gateway. It is loaded when it is first needed.
import {LARGEST_PAGE} from './requests.js';

/** @typedef {import('herald-client').Herald} Herald */

const REMATCH = 1_000; // ms between checks of new and edited notifications against a search

/**
 * Whether any notification that a query selects is unread.
 *
 * @param {Herald} herald
 * @param {import('herald-client').Query} query
 */
export async function anyUnread(herald, query) {
  for (let before; ;) { // a search may reach its bound before it finds anything
    const {items, next} = await herald.inbox({...query, limit: 1, before, unread: true});
    if (items.length || !next) return items.length > 0;
    before = next;
  }
}

/**
 * Finds the listed notifications that the gateway no longer has.
 *
 * @param {Herald} herald
 * @param {number[]} ids newest first
 * @param {import('./list.js').View} view
 * @param {() => boolean} sameList
 * @param {(id: number) => void} expired
 */
export async function findExpired(herald, ids, view, sameList, expired) {
  while (ids.length) {
    const page = await herald.inbox({limit: ids.length > 1 ? LARGEST_PAGE : 1, before: ids[0] + 1, archived: view === 'archived' || undefined});
    if (!sameList()) return;

    const from = page.next ?? 0;
    for (const id of ids) {
      if (id >= from && !page.items.some((n) => n.id === id)) expired(id);
    }
    ids = ids.filter((id) => id < from);
  }
}

/** Checks new and changed notifications against a list's search. */
export class Matcher {
  #herald;
  #current;
  #failed;
  #checked;
  #pending = /** @type {Set<number>} */ (new Set()); // ids; replaced when the list restarts
  #running = false;

  /**
   * @param {Herald} herald
   * @param {() => [import('herald-client').Query, import('./list.js').Snapshot]} current the list's query and state
   * @param {() => void} failed
   * @param {(id: number, found?: import('herald-client').Notification) => void} checked
   */
  constructor(herald, current, failed, checked) {
    this.#herald = herald;
    this.#current = current;
    this.#failed = failed;
    this.#checked = checked;
  }

  /** @param {number} id */
  async add(id) {
    this.#pending.add(id);
    if (this.#running) return;

    this.#running = true;
    while (this.#pending.size) {
      const pending = this.#pending;
      try {
        await this.#match(pending);
      } catch {
        if (pending === this.#pending) this.#failed();
      }
      await new Promise((done) => { setTimeout(done, REMATCH); });
    }
    this.#running = false;
  }

  /** Drops the pending checks, and the response to one that is running. */
  clear() { this.#pending = new Set(); }

  /** @param {Set<number>} pending is emptied; an id that changes meanwhile returns to it, and is left for the next check */
  async #match(pending) {
    const [query, {items, loading, loaded, more}] = this.#current();
    if (loading) return;

    let ids = [...pending].filter((id) => loaded && !(more && id < (items.at(-1)?.id ?? 0)));
    pending.clear();

    while (ids.length) {
      // Oldest first, so that a new notification costs no scan. One that was read stays in the view "unread".
      const page = await this.#herald.inbox({...query, limit: LARGEST_PAGE, after: Math.min(...ids) - 1, unread: undefined});
      if (pending !== this.#pending) return;

      const end = page.next ?? Infinity;
      for (const id of ids) {
        if (id <= end && !pending.has(id)) this.#checked(id, page.items.find((n) => n.id === id));
      }
      ids = ids.filter((id) => id > end);
    }
  }
}
