import {Api} from './api.js';
import {Connection} from './connection.js';
import {Gateway} from './gateway.js';
import {Login, loginEventOf, REVOKED, VISITOR} from './login.js';
import {followPage, isVisible} from './page.js';
import {Renewal} from './renewal.js';
import {Stream} from './stream.js';
import {report} from './target.js';
import {Toaster} from './toaster.js';
import {changesUser} from './token.js';
import {Viewing} from './viewing.js';

// client.js is the public API. The other parts are:
//
//   - login.js: state machine: whose notifications the page shows, and when it must drop them
//   - group.js: state machine: which of a user's tabs has the connection, by a Web Lock
//   - channel.js: the messages between tabs, which released clients read too
//   - catch-up.js, toast-election.js: what a tab fetches for itself; which tab shows a toast
//   - connection.js, transports.js: one stream that reconnects
//   - renewal.js: when the token function is called again
//   - stream.js: the position, and frames as events, counts, marks and acks
//   - live.js: live resources; it is loaded on demand

/**
 * What a tab uses of its client.
 *
 * @typedef {import('./types.js').Events} Events
 * @typedef {Pick<import('./client.js').Client, 'on'|'shows'|'inbox'> & {emit: <K extends keyof Events>(type: K, detail: Events[K]) => void}} Owner
 */

/** @typedef {[about: string|number, handler: (update: any) => void, options: import('./types.js').LiveOptions]} LiveCall */

/**
 * One client's part in the browser. It passes what the page, the connection and the other tabs do on to
 * two state machines: the login (login.js) and, where tabs share a connection, the leadership (group.js).
 *
 * A tab joins its user's group as soon as it has a user, from the storage or from a hello. Until then it
 * has a connection of its own. It leaves the group when it is frozen, on `close()` and `reconnect()`, and
 * when the credentials are another user's. A logout does not end the membership, so the tab hears of the next login.
 * A visitor's tab has the user VISITOR from the start.
 */
export class Tab {
  /** The connection's state, as the page is told. In a group it is usually the leader's. Changed by setStatus. */
  status = /** @type {import('./types.js').StateChange} */ ({state: 'connecting'});

  /** `frozen`: the browser has put a page to sleep that has a connection or a group to return to. `closed`: by `close()`. */
  phase = /** @type {'running'|'frozen'|'closed'} */ ('running');

  /** Replaced by `reconnect()`. It is stopped while the tab follows another. */
  connection = /** @type {Connection} */ (/** @type {unknown} */ (undefined));

  tabGroup = /** @type {import('./group.js').Group|undefined} */ (undefined);

  /** Undefined until live.js has been loaded. Its code is not part of this bundle. */
  liveModule = /** @type {import('./live.js').Live|undefined} */ (undefined);

  // Static after construction.
  liveCalls = /** @type {Set<LiveCall>} */ (new Set()); // that have not been stopped
  visitor;
  env;
  client;
  api;
  store;
  stream;
  login = new Login(this);
  renewal = new Renewal(this);
  toaster = new Toaster(this);
  viewing = new Viewing(this);
  visible = () => isVisible(this.env, this.#options.appState);
  #options;
  #parts;

  #Group; // undefined: this tab shares no connection
  #listening = new AbortController(); // to the page, until close() or reconnect()
  #since; // the option, as long as it applies
  #liveTimer = /** @type {any} */ (undefined); // the next attempt to load live.js

  /**
   * @param {Owner} client
   * @param {string|URL} url
   * @param {import('./types.js').Options} options
   * @param {import('./client.js').Parts} parts
   */
  constructor(client, url, options, parts) {
    const {visitor} = options;
    if (visitor) options = {...options, token: undefined, since: undefined, store: false};

    this.visitor = visitor;
    this.env = parts.env ?? globalThis;
    this.client = client;
    this.#options = options;
    this.#parts = parts;
    this.#since = options.since;
    this.#Group = options.share === false ? undefined : parts.Group;

    const gateway = new Gateway(this.env, url, () => (visitor ? undefined : this.login.shownUser), () => this.#requestRejected(), visitor);
    this.api = new Api(gateway, options, (next) => this.#checkUser(next));
    this.store = parts.Store && new parts.Store(this.env, `herald ${gateway.base}`, options.store);
    this.stream = new Stream(this);

    this.#prepare();
    Promise.resolve().then(() => this.#load(visitor ? VISITOR : undefined));
  }

  /** Whether this tab's position is the one that new tabs begin with. */
  get leads() { return this.tabGroup?.leads ?? true; }

  /**
   * Tabs with the same value have the same credentials: '' for the cookies, or the end of a token's signature. Nothing
   * tells what another tab's function would return, so its value is random.
   */
  get credentials() {
    const {token} = this.#options;
    return typeof token === 'function' ? Math.random() : String(token ?? '').slice(-16);
  }

  /** @param {import('./outbox.js').Frame} frame */
  send(frame) { (this.tabGroup ?? this.connection).send(frame); }

  /** @param {import('./types.js').Notification} n */
  toast(n) {
    if (!this.toaster.listeners.size || this.viewing.covers(n)) return;

    if (this.tabGroup) this.tabGroup.election.offer(n);
    else this.toaster.show(n);
  }

  /**
   * Loads live.js, and tells it of a change. A tab that only needs it to serve the others gives up after a failure.
   *
   * @param {number} [backoff] ms
   */
  loadLive(backoff = 1_000) {
    import('./live.js').then(({Live}) => (this.liveModule ??= new Live(this)).sync(), (err) => {
      if (!this.liveCalls.size) return;

      report(err);
      this.env.clearTimeout(this.#liveTimer);
      this.#liveTimer = this.env.setTimeout(() => this.loadLive(2 * backoff), backoff);
    });
  }

  // The page's calls.

  reconnect() {
    this.tabGroup?.doubt();
    this.#disconnect();
    this.login.transition('reconnect');
    this.login.expect(this.login.user);
    this.api.forgetToken();

    this.#prepare();
    this.connection.start();
  }

  logout() {
    if (this.visitor) return;

    const id = String(Math.random());
    const announce = (/** @type {string|undefined} */ user) => {
      if (user === undefined) return;

      this.store?.forget(user, id);
      this.#parts.Group?.logout(this.env, this.#groupName(user), id);
    };

    if (this.login.user === undefined) this.store?.load().then(({user}) => announce(user));
    else announce(this.login.user);

    this.checkLogout(id);
  }

  close() {
    if (this.phase === 'closed') return;

    this.stream.acks.flush();
    this.phase = 'closed';
    this.liveCalls.clear();
    this.#listening.abort();
    this.#disconnect();
    this.setStatus({state: 'closed', reason: 'Closed by the page.', code: 1000});
  }

  // What the connection and the group report.

  /** @param {any} frame from this tab's own connection */
  heard(frame) {
    if (frame.type === 'live' || frame.type === 'viewers') {
      this.liveModule?.take(frame);
      return;
    }

    if (frame.type !== 'hello') {
      const at = this.stream.last;
      this.stream.take(frame);
      this.tabGroup?.relay(frame, at);
      return;
    }

    if (!this.accept(frame)) return;

    this.setStatus({state: 'open'});
    if (this.status.state === 'open') this.#join();
  }

  /**
   * Takes a hello, and reports whether the tab goes on with the connection or the group that it came from.
   *
   * @param {import('./types.js').Hello} hello
   */
  accept(hello) {
    const {login} = this;
    const {userId = VISITOR} = hello;
    if (login.user !== undefined && login.user !== userId) {
      this.#meetOtherUser(userId);
      return false;
    }

    if (this.checkLogout()) return false; // a page that has just woken up may have read the storage too early

    const shown = login.state === 'active';
    login.user = userId;
    login.transition('greeted');
    this.stream.begin(hello, shown);
    return this.phase !== 'closed';
  }

  /**
   * Closes the client if a logout is new to it, and reports whether it was.
   *
   * @param {string} [id] tells one logout from another; default: the stored one
   */
  checkLogout(id) {
    if (!this.login.noteLogout(id)) return false;

    this.connection.lost = undefined; // it says nothing about the next login
    this.connection.stop();
    this.connection.doubt();
    this.setStatus({state: 'closed', reason: 'The user has logged out.', code: REVOKED}, 'loggedOut');
    return true;
  }

  /**
   * Tells the group, the login and the page, in this order. Each listener of the page may change the status again.
   *
   * @param {import('./types.js').StateChange} status
   * @param {import('./login.js').LoginEvent} [loginEvent]
   */
  setStatus(status, loginEvent = loginEventOf(status)) {
    const {client, stream} = this;
    const {hello} = stream;
    if (this.phase === 'closed' && status.state !== 'closed') return;

    this.status = status;
    this.renewal.plan();
    stream.marks.plan();
    this.tabGroup?.statusChanged();
    if (status.state === 'closed') stream.counter.stop();
    if (loginEvent) this.login.transition(loginEvent);
    if (this.status !== status) return;

    client.emit('state', status);
    if (this.status !== status || status.state !== 'open' || !hello) return;

    stream.marks.resend(hello); // before the listeners add new ones
    client.emit('open', hello);
    if (this.status !== status || this.visitor) return;

    this.toaster.resume();
    stream.acks.repeat();
    this.viewing.opened();
  }

  /** Drops the toasts, marks and acks that are pending. */
  forgetUser() {
    this.api.logins++;
    this.toaster.clear();
    this.stream.clear();
    this.viewing.restart();
  }

  /** The browser gives this page no locks, so it goes on without a group. */
  stopSharing() {
    this.#leaveGroup();
    this.#Group = undefined;

    for (const n of this.toaster.undecided.splice(0)) this.toaster.show(n);
    if (this.status.state !== 'closed') this.connection.start();
  }

  /**
   * Clears the page at once if the token function has returned what looks like another user's token. A new connection
   * of this tab's own then shows whether it is.
   *
   * @param {string|undefined} next
   */
  #checkUser(next) {
    const {api, login, connection} = this;
    if (!api.jwt || !changesUser(api.jwt, next, login.user)) return;

    api.mismatch = true;
    this.tabGroup?.doubt();
    this.#disconnect();
    connection.doubt();
    login.transition('rejected');

    // A listener may have closed the client, or called reconnect().
    api.jwt = next;
    if (this.phase === 'running' && this.status.state !== 'closed') this.connection.start();
  }

  /** The gateway has rejected a request for the page's user. Only the first of several such responses clears the page. */
  #requestRejected() {
    if (!this.api.mismatch || this.status.state !== 'closed') this.#meetOtherUser();
  }

  /** @param {string} [userId] whom the credentials belong to now, if a hello has said so */
  #meetOtherUser(userId) {
    const {state, shownUser} = this.login;
    const accepted = !shownUser;
    this.api.mismatch = !accepted;
    this.tabGroup?.doubt();
    this.#disconnect();
    this.stream.received.clear();
    if (state !== 'unknown' && this.#since) this.#since = undefined; // that id was the former user's
    this.login.transition('otherUser');

    if (accepted) this.#load(userId);
    else this.setStatus({state: 'closed', reason: `This page shows ${shownUser}, but the browser is logged in as another user. Reload the page, or call reconnect().`});
  }

  // Starting and stopping.

  /** Makes a connection, which is not started yet, and listens to the page. */
  #prepare() {
    const {env, api, stream, visible} = this;
    const {token, WebSocket, appState} = this.#options;

    this.connection = new Connection({
      env, visible, WebSocket,
      gateway: api.gateway,
      transports: this.#parts.transports,
      renews: typeof token === 'function',
      token: async (fresh) => (fresh ? api.token(true) : api.permit(await api.token())),
      position: () => stream.last,
      changed: (status) => this.setStatus(status),
      heard: (frame) => this.heard(frame),
      sessionEnded: (lost) => this.tabGroup?.sessionEnded(lost),
      via: (via) => this.store?.note('via', via),
    });

    this.phase = 'running';
    this.#listening.abort();
    this.#listening = new AbortController();
    if (!this.visitor) this.viewing.listen(this.#listening.signal); // it uses sessionStorage
    followPage(env, this.#listening.signal, {
      online: () => this.connection.wake(true),
      offline: () => this.connection.offline(),
      network: () => this.connection.wake(false),
      shown: () => this.#shown(),
      freeze: () => this.#freeze(),
      thaw: () => this.#thaw(),
      stored: () => this.checkLogout(),
      background: () => stream.acks.flush(), // the system is about to stop the app's timers
    }, appState);
  }

  /**
   * Reads where the user was, and starts there.
   *
   * @param {string} [user] default: whom the browser showed last
   */
  async #load(user) {
    const {signal} = this.#listening;
    if (signal.aborted) return;

    const stored = await this.store?.load(user);
    if (signal.aborted || this.status.state === 'closed') return;

    this.login.expect(user ?? stored?.user);
    this.login.guess = stored?.user;
    this.stream.last = this.#since ?? stored?.last;
    if (this.phase === 'running') this.#start();
  }

  #start() {
    if (!this.api.mismatch) this.#join(); // otherwise it needs a hello of its own
    if (!this.tabGroup) this.connection.start();
  }

  /** Joins the user's group, if there is a user and the browser can share a connection. */
  #join() {
    const {user} = this.login;
    if (!user || this.tabGroup) return;

    this.tabGroup = this.#Group?.join(this, this.#groupName(user));
    if (!this.tabGroup) return;

    for (const n of this.toaster.undecided.splice(0)) this.tabGroup.election.offer(n);
  }

  /** @param {string} user */
  #groupName(user) { return `herald ${this.api.gateway.base} ${user}`; }

  #leaveGroup() {
    this.toaster.undecided.push(...this.tabGroup?.leave() ?? []);
    this.tabGroup = undefined;
  }

  /** Leaves the group and ends the connection. The status stays as it is. */
  #disconnect() {
    this.stream.counter.stop();
    this.#leaveGroup();
    this.connection.stop();
  }

  // What the browser does to the page.

  #shown() {
    const {state, returns} = this.status;
    this.tabGroup?.shown();
    this.stream.acks.look();
    this.viewing.update();
    this.liveModule?.sync();
    this.renewal.renew();

    if (state !== 'closed') this.connection.wake(false);
    else if (returns) (this.tabGroup ?? this.connection).start();
  }

  /** The page is left, closed or put to sleep, so another tab takes the connection. */
  #freeze() {
    const wasOnline = this.status.state === 'open';
    if (this.tabGroup || this.status.state !== 'closed') this.phase = 'frozen';
    this.stream.acks.flush();
    this.#disconnect();
    if (this.login.userId) this.stream.marks.leave(wasOnline);
  }

  #thaw() {
    this.checkLogout();
    if (this.phase !== 'frozen') return;

    this.phase = 'running';
    this.connection.doubt(); // the user may have logged out on another page meanwhile
    if (this.status.state === 'open') this.setStatus({state: 'connecting'});
    if (this.status.state === 'closed') this.#join(); // to hear of the next login
    else this.#start();
  }
}
