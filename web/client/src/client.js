import {Emitter} from './emitter.js';
import {failure} from './failure.js';
import {iterate} from './iterator.js';
import {Tab} from './tab.js';

/**
 * What a client is made of. Only what is here ends up in a page's bundle.
 *
 * @typedef {object} Parts
 * @property {import('./transports.js').Transport[]} transports the best first
 * @property {typeof import('./store.js').Store} [Store]
 * @property {typeof import('./group.js').Group} [Group]
 * @property {typeof globalThis} [env] instead of the globals, for tests
 */

/**
 * One user's notifications. Connects in the next microtask, so listeners added right after `new`
 * miss nothing. `url` is the gateway's address or its `/ws`, absolute or relative. The errors of
 * methods that send a request have the HTTP `status`.
 *
 * @template [Message=any]
 * @extends {Emitter<import('./types.js').Events<Message>>}
 */
export class Client extends Emitter {
  #tab; // does the work; this class is the public API

  /**
   * @param {string|URL} url
   * @param {import('./types.js').Options} options
   * @param {Parts} parts
   */
  constructor(url, options, parts) {
    super();
    this.#tab = new Tab({
      on: this.on.bind(this),
      emit: this.emit.bind(this),
      shows: this.shows.bind(this),
      inbox: (query) => this.inbox(query),
    }, url, options, parts);
  }

  /** The state of the connection, which all tabs share. */
  get state() { return this.#tab.status.state; }

  /** Whose notifications these are. It is undefined before the first `open`, and from `clear` to the next. */
  get userId() { return this.#tab.login.userId; }

  /** Whose stored position the client resumes from. It is undefined unless the first connection is opening, and after `reconnect()`. */
  get expectedUserId() { return this.state === 'closed' ? undefined : this.#tab.login.guess; }

  /** The id to resume from: what an app without `store` may keep, and pass as `since`. */
  get lastId() { return this.#tab.stream.last; }

  /** How many notifications are unread, on any device. */
  get unread() { return this.#tab.stream.counts.unread; }

  /** How many of them have come since the user last looked at the inbox. */
  get unseen() { return this.#tab.stream.counts.unseen; }

  /**
   * Resolves once connected, and rejects if the connection is closed.
   *
   * @returns {Promise<import('./types.js').Hello>}
   */
  ready() {
    return new Promise((resolve, reject) => {
      const look = () => {
        const {status, stream} = this.#tab;
        if (status.state === 'open' && stream.hello) resolve(stream.hello);
        else if (status.state === 'closed') reject(new Error(status.reason));
        else return;
        off();
      };
      const off = this.on('state', look);
      look();
    });
  }

  /**
   * Marks everything up to an id as read, on all of the user's devices. Without a connection, it is
   * sent with the next one.
   *
   * @param {number} upTo
   */
  read(upTo) {
    if (!Number.isSafeInteger(upTo) || upTo < 0) throw new TypeError('read: upTo must be a notification id');
    this.#tab.stream.read(upTo);
  }

  /** Marks everything as read. */
  readAll() { this.read(this.#tab.stream.highestId); }

  /**
   * The user has looked at the inbox: clears `unseen`, and marks nothing as read.
   *
   * @param {unknown} [upTo] the newest id that was shown. Anything else, such as a listener's event, means all.
   */
  seen(upTo) { this.#tab.stream.seen(typeof upTo === 'number' ? upTo : undefined); }

  /**
   * Marks one notification as read, unread, archived or not. Without a connection, it is sent with the
   * next one.
   *
   * @remarks A gateway older than 0.2 can only mark it and all older ones as read.
   * @param {number} id
   * @param {{read?: boolean, archived?: boolean}} as
   * @returns {undefined}
   */
  mark(id, {read, archived}) { this.#tab.stream.mark(id, {read, archived}); }

  /**
   * Fetches a page of the stored notifications: the newest first or, with `after`, the oldest first.
   *
   * @param {import('./types.js').Query} [query]
   * @returns {Promise<import('./types.js').Page<Message>>}
   */
  async inbox(query = {}) {
    const page = await this.#tab.api.ask('inbox', {...query, before: query.before ?? (query.after === undefined ? '' : undefined)});
    if (query.q && !page.q) throw failure('The gateway cannot search.', 501); // 0.5.0 ignores q

    this.#tab.stream.acks.plan(); // a list that has changed its filter may now show what came earlier
    return page;
  }

  /**
   * Fetches how many notifications are unread, by kind, by workspace, and for the things in `about`.
   *
   * @param {Pick<import('./types.js').Query, 'workspace'|'kind'> & {about?: string|number|(string|number)[]}} [query] `about`: up to 100 things
   * @returns {Promise<{unread: number, kinds: Record<string, number>, workspaces: Record<string, number>, about?: Record<string, number>}>}
   */
  counts(query) { return this.#tab.api.ask('inbox/counts', query); }

  /**
   * Marks a thing's notifications as read, on all devices. Without a connection it rejects, and is not sent later.
   *
   * @param {string|number} about
   * @param {{ref?: string|number, workspace?: string, upTo?: number}} [only]
   * @returns {Promise<void>}
   */
  async readAbout(about, only) { await this.#tab.api.ask('inbox/read', {workspace: []}, {...only, about: about ?? null}); }

  /**
   * Says that the page shows a thing. While the page is visible, focused and was used in the last two minutes, the
   * thing's notifications become read, without a toast in any tab. Returns a function that ends it.
   *
   * @param {string|number} about
   * @param {{workspace?: string}} [options] only this workspace's notifications, and those without one
   * @returns {() => void}
   */
  view(about, options = {}) {
    const {workspace} = options;

    for (const name in options) {
      if (name !== 'workspace') throw new TypeError(`view has no option ${name}`); // ignoring it would read more
    }

    return this.#tab.viewing.add({about: String(about), workspace: workspace ? String(workspace) : undefined});
  }

  /**
   * Stops a thing's notifications for this user. It rejects with `status` if the gateway has not stored that.
   * Without a connection it is not sent later.
   *
   * @param {string|number} about
   * @param {{workspace?: string}} [options] the thing's; without it, the thing that has none
   */
  async mute(about, options) { await this.#setMute('PUT', about, options); }

  /**
   * Undoes `mute`.
   *
   * @param {string|number} about
   * @param {{workspace?: string}} [options]
   */
  async unmute(about, options) { await this.#setMute('DELETE', about, options); }

  /**
   * Fetches a page of the user's mutes, newest first. With `about`, it has those of up to 100 things in exactly that workspace.
   *
   * @param {{after?: string, limit?: number, workspace?: string, about?: string|number|(string|number)[]}} [query]
   * @returns {Promise<{mutes: import('./types.js').Mute<Message>[], next: string|null}>}
   */
  mutes(query) { return this.#tab.api.ask('inbox/mutes', {...query, workspace: query?.workspace || []}); }

  /**
   * The name is a parameter, because a proxy may decode a `/` in the path. A gateway of 0.7.0 takes it only there.
   * The empty array keeps a `workspace` in the client's URL out of the request.
   *
   * @param {string} method
   * @param {string|number} about
   * @param {{workspace?: string}} [options]
   */
  #setMute(method, about, {workspace} = {}) {
    /** @type {(path: string, about?: string|number) => Promise<unknown>} */
    const ask = (path, about) => this.#tab.api.ask(`inbox/mutes${path}`, {about, workspace: workspace || []}, undefined, method);

    return ask('', about).catch((err) => {
      if (err.status !== 405 && err.name !== 'TypeError') throw err; // a page of another origin cannot read that 405
      return ask(`/${encodeURIComponent(about)}`);
    });
  }

  /**
   * Takes one of a notification's `actions`, and marks it as read on all devices. Repeating it is harmless.
   * It rejects with `status` 409 if another action was taken. Without a connection it rejects too, and is not sent later.
   *
   * @param {number} id
   * @param {string} action
   * @returns {Promise<void>}
   */
  async act(id, action) { await this.#tab.api.ask('inbox/action', {}, {id, action}); }

  /**
   * Sends a request to the gateway with the user's credentials.
   *
   * @param {string} path such as `push/key`
   * @param {RequestInit} [init]
   */
  async request(path, init) { return this.#tab.api.request(path, init); }

  /**
   * Calls the function with each notification in one tab of the browser only: in the one that the user
   * sees, if there is one, and never in quiet hours. Returns a function that ends it.
   * It shows a notification once, with its latest text, and leaves out what has been read, archived or recalled. `shows` is as for `on`,
   * and a tab that would show the notification is preferred.
   *
   * @param {(notification: import('./types.js').Notification<Message>) => void} show
   * @param {import('./types.js').Shows} [shows]
   * @returns {() => void}
   */
  toast(show, shows) {
    const {listeners} = this.#tab.toaster;
    const off = this.on('notification', () => {}, shows); // it counts as a listener for the acks
    listeners.set(show, shows);

    return () => {
      off();
      listeners.delete(show);
    };
  }

  /** Connects anew, with fresh credentials: after the user has logged in again, or as another user. */
  reconnect() { this.#tab.reconnect(); }

  /**
   * Ends what the login has set up in this browser: the connection and the list in all of the user's
   * tabs, the stored position, and the subscription of a `Push`. It revokes no session or token.
   */
  logout() { this.#tab.logout(); }

  /** Ends the connection of this tab. */
  close() { this.#tab.close(); }

  /**
   * The notifications to come. The loop ends with `close()`, and throws if the connection is closed
   * for another reason.
   *
   * @returns {AsyncIterator<import('./types.js').Notification<Message>, undefined, undefined>}
   */
  [Symbol.asyncIterator]() {
    return iterate(this, () => {
      const {status, phase} = this.#tab;
      if (status.state !== 'closed' || status.returns) return false;
      return phase === 'closed' || new Error(status.reason);
    });
  }
}
