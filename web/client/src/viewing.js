import {followInput, isInUse} from './input.js';
import {listen, onAbort} from './listen.js';
import {pause} from './pause.js';

const TICK = 1_000; // ms between messages to the other tabs
const LEASE = 10_000; // ms for which such a message holds, because its tab may crash
const RETRY_MAX = 30_000; // ms
const BATCH = 100; // ids in one request

/**
 * @typedef {import('./types.js').Notification} Notification
 * @typedef {{about: string, workspace?: string}} Thing
 *
 * @typedef {object} Progress what a view still has to mark
 * @property {boolean} [listed] `ids` has got what was unread when the view began
 * @property {number[]} ids
 * @property {boolean} [busy] a request is running, or waits for its retry
 *
 * @typedef {Thing & Progress} View
 */

/** @type {(thing: Thing, n: Notification) => boolean} */
const matches = ({about, workspace}, n) => n.about === about && (!workspace || !n.workspace || n.workspace === workspace);

/**
 * Marks the notifications of the things that this page shows as read, while the user looks at it.
 *
 * Each notification is marked once, by its id, so one that the user marks as unread stays so. The other tabs are
 * told in advance, so that none toasts while the mark is on its way. That has its own channel, because tabs may
 * share no connection.
 */
export class Viewing {
  #tab;
  #views = /** @type {Set<View>} */ (new Set());
  #id = 0; // of this tab, from its first view
  #others = /** @type {Map<number, {views: Thing[], until: number}>} */ (new Map()); // by the tab's #id
  #channel = /** @type {BroadcastChannel|undefined} */ (undefined);
  #timer = /** @type {any} */ (0);

  /** @param {import('./tab.js').Tab} tab */
  constructor(tab) { this.#tab = tab; }

  /** A phone's app has no document. Its screen locks when it is not used. */
  get #active() {
    const {env: {document}, login, phase, visible} = this.#tab;
    const inUse = !document || isInUse(document);
    return inUse && login.userId && phase === 'running' && visible() !== false;
  }

  /** @param {AbortSignal} ended stops it */
  listen(ended) {
    const {env} = this.#tab;
    if (!env.document) return;

    // Node.js, where tests have a document, warns about more than ten listeners for one signal.
    const listening = new AbortController();
    const {signal} = listening;

    followInput(env, signal, () => this.#timer || this.update());
    for (const type of ['focus', 'blur']) listen(env, type, () => this.update(), signal);
    listen(env.document, 'visibilitychange', () => this.update(), signal);

    onAbort(ended, () => {
      listening.abort();
      this.update();
      this.#channel?.close();
      this.#channel = undefined;
      this.#others.clear();
    });
  }

  /** The connection is open, so the user is known. */
  async opened() {
    const {env, api, login} = this.#tab;
    await Promise.resolve(); // the tab joins its group first
    if (this.#tab.phase === 'closed' || !login.userId) return;

    try {
      if (env.document && !this.#channel) {
        this.#channel = new env.BroadcastChannel(`herald views ${api.gateway.base} ${login.userId}`);
        this.#channel.onmessage = ({data}) => this.#others.set(data.id, data);
        /** @type {any} */ (this.#channel).unref?.(); // it would keep Node.js running
      }
    } catch { /* site data is blocked */ }

    this.update();
  }

  /**
   * Returns a function that ends the view.
   *
   * @param {Thing} thing
   */
  add(thing) {
    const view = {...thing, ids: []};
    this.#id ||= Math.random();
    this.#views.add(view);
    this.update();

    return () => {
      if (this.#views.delete(view)) this.#tick();
    };
  }

  /** The views have missed notifications, or another user may log in. */
  restart() {
    for (const view of this.#views) Object.assign(view, {listed: false, ids: []});
  }

  /** @param {Notification} n an unread one that has just arrived */
  arrived(n) {
    for (const view of this.#views) {
      if (n.id && matches(view, n)) view.ids.push(n.id);
    }
    if (n.about) this.update();
  }

  /**
   * Whether the user looks at a notification's thing, in any tab.
   *
   * @param {Notification} n
   */
  covers(n) {
    const others = [...this.#others.values()].filter(({until}) => until > Date.now());
    return [...this.#current, ...others.flatMap(({views}) => views)].some((view) => matches(view, n));
  }

  /** Something may have changed whether the user looks at the page. */
  update() {
    if (this.#views.size) this.#tick();
  }

  get #current() { return this.#active ? [...this.#views] : []; }

  #tick() {
    const {env} = this.#tab;
    const views = this.#current;

    this.#channel?.postMessage({id: this.#id, views, until: Date.now() + LEASE});
    for (const view of views) this.#mark(view);

    env.clearTimeout(this.#timer);
    this.#timer = views.length && this.#channel && env.setTimeout(() => this.#tick(), TICK);
  }

  /** @param {View} view */
  async #mark(view) {
    const {env, api} = this.#tab;
    if (view.busy) return;

    view.busy = true;
    for (let backoff = TICK; this.#active && (!view.listed || view.ids.length);) {
      const {ids, about, workspace} = view; // `restart` replaces ids, so a late response changes nothing
      try {
        if (ids.length) {
          const batch = ids.slice(0, BATCH);
          await api.ask('inbox/state', {}, {ids: batch, read: true});
          ids.splice(0, batch.length);
        } else {
          const page = await api.ask('inbox', {about, workspace, unread: true, limit: BATCH, before: ''});
          const found = page.items.filter((/** @type {Notification} */ n) => matches(view, n));
          ids.push(...found.map((/** @type {Notification} */ n) => n.id));
          view.listed = ids === view.ids && !(found.length && page.next);
        }
      } catch {
        await pause(env, backoff);
        backoff = Math.min(2 * backoff, RETRY_MAX);
        if (!this.#views.has(view)) break;
      }
    }
    view.busy = false;
  }
}
