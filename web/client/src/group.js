import {CatchUp} from './catch-up.js';
import {Channel, MESSAGE_TIME, RESPONSE_TIME} from './channel.js';
import {REVOKED} from './login.js';
import {Role} from './role.js';
import {ToastElection} from './toast-election.js';

// The gateway reports a revocation only to open connections; afterwards the session gets 401, like an expired one.
// So a tab that loses the lock keeps its connection until the new leader's is open, and tells the others if the
// session ends meanwhile. If the new leader is rejected or closes, the tab listens for another 200 ms and then
// takes that status.
//
// Each tab may have its own token. So a tab takes a rejection from the leader only if it has the same credentials.
// Otherwise it tries its own.
//
// Limit: Tabs cannot always share a connection. That needs Web Locks and BroadcastChannel. Without HTTPS, in a
// sandboxed frame, or with site data blocked, each tab connects and shows toasts by itself. Such tabs and frozen
// ones learn of a logout through localStorage, so do not set store: false if you rely on that.

const CHECK = 5_000; // ms between questions to the leader, while the page is visible
const CHECK_HIDDEN = 30_000; // ms

/**
 * A tab's part in the leadership. The lock goes to the tabs that wait for it in the order in which they asked.
 *
 *     state        connection   lock
 *     following    no           waits   takes its status and its frames from the leader
 *     catchingUp   no           waits   fetches what it lacks; the leader's messages are queued
 *     joining      its own      waits   connected before it joined, and no leader is known to be open
 *     leading      shared       holds   passes its status and its frames on
 *     handingOver  its own      waits   has lost the lock, and listens until the new leader is open
 *     yielding     its own      no      the new leader has failed; listens a moment longer, then takes its status
 *     resigning    closed       holds   the others must hear why before one of them may lead
 *     idle         no           no      is closed, and waits for another tab's login or to be shown
 *     detached     its own      no      could not catch up, or has other credentials than a rejected leader; connects by itself
 *     left         -            no      is out of the group for good
 *
 * @typedef {'following'|'catchingUp'|'joining'|'leading'|'handingOver'|'yielding'|'resigning'|'idle'|'detached'|'left'} GroupState
 */

/**
 * - `start`: the tab is new, is shown after a close with `returns`, or has heard of a new login.
 * - `open`, `connecting`, `waiting`, `closed`: the tab's status is now this.
 * - `lockGranted`, `lockLost`: the tab has got the lock, or another tab has taken it by force.
 * - `leaderOpen`: a leader says that its connection is open.
 * - `leaderFailed`: a leader says that it is closed, or that its credentials were rejected.
 * - `otherCredentials`: the leader's credentials were rejected, and this tab has different ones.
 * - `behind`, `caughtUp`, `catchUpFailed`: see CatchUp.
 * - `timeout`: the moment of `yielding` or `resigning` is over.
 * - `leave`: the tab leaves the group, from any state.
 *
 * @typedef {import('./types.js').State|'start'|'lockGranted'|'lockLost'|'leaderOpen'|'leaderFailed'|'otherCredentials'|'behind'|'caughtUp'|'catchUpFailed'|'timeout'|'leave'} GroupEvent
 */

/**
 * A tab that has lost the lock follows once the new leader is connected, or its own connection is interrupted.
 *
 * @type {Partial<Record<GroupEvent, GroupState>>}
 */
const TO_FOLLOWING = {leaderOpen: 'following', connecting: 'following', waiting: 'following'};

/** @type {Record<GroupState, Partial<Record<GroupEvent, GroupState>>>} */
const NEXT = {
  following: {lockGranted: 'leading', closed: 'idle', behind: 'catchingUp', otherCredentials: 'detached'},
  catchingUp: {lockGranted: 'leading', closed: 'idle', caughtUp: 'following', catchUpFailed: 'detached'},
  joining: {lockGranted: 'leading', closed: 'idle', leaderOpen: 'following'},
  leading: {lockLost: 'handingOver', closed: 'resigning'},
  handingOver: {lockGranted: 'leading', closed: 'idle', ...TO_FOLLOWING, leaderFailed: 'yielding'},
  yielding: {closed: 'idle', ...TO_FOLLOWING, timeout: 'following'},
  resigning: {lockLost: 'idle', timeout: 'idle', start: 'following'},
  idle: {start: 'following'},
  detached: {open: 'joining', start: 'following'},
  left: {},
};

/**
 * Whether a status is due to one tab's credentials. The codes above 4001 concern the user, in every tab.
 *
 * @param {import('./types.js').StateChange} status
 */
const isRejection = ({state, code = 0}) => (state === 'closed' ? code <= 4001 : code >= 400 && code <= 403);

/**
 * One tab's membership among the tabs of a browser that show the same user. One of them, the leader, has
 * the connection and passes on what it hears. Each tab has a position of its own. A tab that lacks
 * something, because it was reloaded or asleep, fetches it.
 */
export class Group {
  election;
  channel;
  role;

  #tab;

  #state = /** @type {GroupState} */ ('idle'); // changed by #transition
  #timer = /** @type {any} */ (0); // resigning, yielding: its end; waiting for the lock: the next check of the leader
  #leader = ''; // the id of the tab that last sent its status
  #responded = false; // the leader has, since it was asked
  #hiddenResponses = 0; // in a row, from a hidden leader to this visible tab
  #ownHello = false; // the gateway has greeted this tab itself, since it joined
  #catchUp = /** @type {CatchUp|undefined} */ (undefined); // while catchingUp
  #failure = /** @type {any} */ (undefined); // while yielding: the leader's message
  #echoAtClose = 0; // the last echo that this tab had sent when it closed

  /**
   * Returns undefined where the browser cannot share a connection.
   *
   * @param {import('./tab.js').Tab} tab
   * @param {string} name
   */
  static join(tab, name) {
    const {env} = tab;
    try {
      // A sandboxed page may lock nothing.
      if (env.document && env.navigator?.locks && env.BroadcastChannel && env.origin !== 'null') return new Group(tab, name);
    } catch { /* site data is blocked */ }
    return undefined;
  }

  /**
   * Tells a group of a logout. The tab need not be in it.
   *
   * @param {typeof globalThis} env
   * @param {string} name
   * @param {string} id
   */
  static logout(env, name, id) {
    try {
      const channel = new env.BroadcastChannel(name);
      channel.postMessage({logout: id});
      channel.close();
    } catch { /* then there is no group */ }
  }

  /**
   * @param {import('./tab.js').Tab} tab
   * @param {string} name
   */
  constructor(tab, name) {
    this.#tab = tab;
    this.channel = new Channel(tab.env, name, () => this.leads, (message) => this.#receive(message));
    this.role = new Role(tab.env.navigator.locks, name, (held) => this.#transition(held ? 'lockGranted' : 'lockLost'), () => tab.stopSharing());
    this.election = new ToastElection(tab, name, this.channel);

    // A tab that is connected begins as `joining`, a closed one as `idle`, any other as `following`.
    const {state} = tab.status;
    if (state === 'open') this.#state = 'detached';
    if (state === 'closed') this.channel.post({'ask': true});
    else this.#transition(state === 'open' ? 'open' : 'start');
  }

  get leads() { return this.#in('leading', 'resigning'); }

  get hasConnection() { return this.leads || this.#in('joining', 'handingOver', 'yielding', 'detached'); }

  /** @param {GroupState[]} states */
  #in(...states) { return states.includes(this.#state); }

  /**
   * The only place where the state changes, with what each state does first. An event without an entry in
   * NEXT keeps the state.
   *
   * @param {GroupEvent} event
   */
  #transition(event) {
    const {env, connection, status} = this.#tab;
    const from = this.#state;
    const to = event === 'leave' ? 'left' : NEXT[from][event];
    if (event === 'open') this.#ownHello = true; // in any state
    if (!to) return;

    this.#state = to;
    this.#catchUp = undefined;
    this.#tab.liveModule?.sync();

    switch (to) {
      case 'following':
        connection.stop();
        if (event === 'start') connection.lost = undefined;
        if (event === 'start' || from === 'yielding') this.#waitForLock();
        if (event === 'timeout') this.#takeStatus(this.#failure);
        break;

      case 'joining':
        this.#waitForLock();
        this.election.recover();
        break;

      case 'leading':
        env.clearTimeout(this.#timer);
        this.#leader = '';
        if (from === 'handingOver') connection.stop(); // the others need a hello with the current counts
        connection.start();
        this.#postStatus();
        this.election.tookLead();
        break;

      // The gateway reports a revocation only to open connections. If this one ended now, a revocation
      // before the new leader's hello would reach no tab, and look like any other 401.
      case 'handingOver':
        this.#checkLeader();
        this.#transition(status.state); // only an open connection is worth keeping
        break;

      // With the lock, this tab would connect by its ticket, and the rejected tab would take the lock again.
      case 'yielding':
        this.#giveUpLock();
        this.#timer = env.setTimeout(() => this.#transition('timeout'), MESSAGE_TIME);
        break;

      case 'resigning':
        this.#timer = env.setTimeout(() => this.#transition('timeout'), MESSAGE_TIME);
        break;

      case 'idle':
        this.#giveUpLock();
        if (from === 'resigning') this.channel.post({'ask': true}); // as the leader, it has ignored any new login
        break;

      case 'detached':
        this.#giveUpLock();
        if (event === 'otherCredentials') {
          this.#leader = '';
          connection.doubt(); // a ticket would hide that this tab's user has logged out too
        }
        connection.start();
        break;

      case 'left':
        this.#giveUpLock();
        this.channel.close();
        break;
    }
  }

  // What the tab reports.

  /** The tab's status has changed. */
  statusChanged() {
    const {state} = this.#tab.status;
    this.#postStatus();
    if (state === 'open') this.election.recover();
    if (state === 'closed') this.#echoAtClose = this.channel.echoSent;
    if (this.#tab.credentials && isRejection(this.#tab.status)) this.#ownHello = false; // it must not live on another tab's token

    this.#transition(state);
  }

  /** Tries again after a close with `returns`. */
  start() {
    const {connection} = this.#tab;
    connection.lost = undefined;

    if (this.#in('detached')) connection.start();
    else this.#transition('start');
  }

  /** The page is shown. */
  shown() {
    if (this.#in('following', 'catchingUp', 'joining', 'handingOver')) this.#checkLeader();
  }

  /** Returns the notifications that no tab has toasted. */
  leave() {
    this.#transition('leave');
    return this.election.undecided;
  }

  /**
   * Passes a frame on, if this tab leads.
   *
   * @param {any} frame
   * @param {number|undefined} at the position before it
   */
  relay(frame, at) {
    if (this.leads) this.channel.post({frame, at});
  }

  /** @param {import('./outbox.js').Frame} frame for the gateway */
  send(frame) {
    if (this.hasConnection) this.#tab.connection.send(frame);
    else this.channel.post({send: frame});
  }

  /** Makes the leader connect again, with the credentials that it has now. */
  doubt() { this.channel.post({'doubt': true}); }

  /** @param {import('./connection.js').Lost} lost whichever tab connects next must know it */
  sessionEnded(lost) { this.channel.post({lost}); }

  // The lock.

  #waitForLock() {
    this.role.ask();
    this.#checkLeader();
  }

  #giveUpLock() {
    this.role.leave();
    this.#tab.env.clearTimeout(this.#timer);
  }

  /**
   * Asks who leads, now and from time to time. A leader that does not respond is frozen, and this tab takes
   * its lock. A visible tab also takes it from a leader that was hidden twice in a row, whose timers are slow.
   */
  #checkLeader() {
    const {env} = this.#tab;
    this.#responded = false;
    this.channel.post({'ask': true});

    env.clearTimeout(this.#timer);
    this.#timer = env.setTimeout(() => {
      // The checks go on until this tab leads, because another one may take the lock at the same moment.
      this.#timer = env.setTimeout(() => this.#checkLeader(), this.channel.visible ? CHECK : CHECK_HIDDEN);

      if (!this.#responded || this.#hiddenResponses > 1) this.role.ask(true);
    }, RESPONSE_TIME * (1 + Math.random()));
  }

  // Messages.

  #postStatus() {
    if (!this.leads) return;

    const {status, connection, stream, credentials} = this.#tab;
    const toasts = [...this.election.toasted].slice(-100);
    this.channel.post({state: status, lost: connection.lost, hello: stream.hello, at: stream.last, toasts, credentials});
  }

  /** @param {any} m */
  #receive(m) {
    const {connection, status} = this.#tab;
    for (const key of m.toasts ?? []) this.election.remember(key);

    // Also if this tab leads already: the lock may arrive before the last leader's messages.
    const connected = this.hasConnection && status.state === 'open';
    if (m.lost && !connected) connection.lost = m.lost;

    // These states do not take the leader's status, but must learn that the revocation is final.
    const revoked = m.state?.state === 'closed' && m.state.code === REVOKED;
    if (revoked && this.#in('catchingUp', 'detached')) connection.lost = {said: 'session revoked', code: REVOKED, until: 0};

    if (m.logout) this.#tab.checkLogout(m.logout);
    else if (m['doubt']) this.#recheckUser();
    else if (this.leads) this.#serve(m);
    else if (this.#in('idle')) this.#awaitLogin(m);
    else if (!this.#in('detached')) this.#follow(m);
    else if (status.state === 'closed' && m.from !== this.#leader) this.#awaitLogin(m); // one try for each leader

    this.#explainRejection();
  }

  #recheckUser() {
    if (this.hasConnection) this.#tab.connection.doubt();
    else this.#tab.renewal.renew();
  }

  /** @param {any} m */
  #serve(m) {
    if (m.toasts) this.election.saveLater();
    if (m['ask']) this.#postStatus();
    if (m['live']) this.#tab.loadLive();
    if (m.send) this.#tab.connection.send(m.send);
    if (m.caused) this.#tab.connection.supply(m.caused);
  }

  /**
   * A closed tab follows a leader that is open, whatever has closed it. But the leader may have said "open"
   * before it heard of the logout, so that counts only after an echo has returned.
   *
   * @param {any} m
   */
  #awaitLogin(m) {
    const channel = this.channel;
    if (m.to === channel.id) channel.post({'ask': true});
    if (m.state?.state !== 'open') return;

    if (channel.echoReturned <= this.#echoAtClose) {
      channel.echo();
      return;
    }

    this.#transition('start');
    this.#follow(m);
  }

  /** @param {any} m */
  #follow(m) {
    // The hello of a leader that has just connected has the current counts, unless this tab has got further.
    const takesHello = this.#in('handingOver', 'yielding') && m.from === this.#leader && m.hello?.last >= (this.#tab.stream.last ?? 0);

    if (m.state) {
      this.#leader = m.from;
      this.#responded = true;
      this.#hiddenResponses = !m['visible'] && this.channel.visible ? this.#hiddenResponses + 1 : 0;
    }

    if (m.state?.state === 'open') {
      this.#tab.connection.lost = undefined;
      this.#catchUp?.wake();
      this.#transition('leaderOpen');
      if (takesHello) this.#tab.setStatus({state: 'connecting'});
    } else if (m.state?.state === 'closed' || m.state?.code === 401) {
      this.#failure = m;
      this.#transition('leaderFailed');
    }

    if ((m.state || m.frame) && m.from === this.#leader) this.#apply(m);
  }

  /** @param {any} m the leader's status, or a frame */
  #apply(m) {
    this.#catchUp?.backlog.push(m);
    if (!this.#in('following')) return;

    const tab = this.#tab;
    const {state} = tab.status;
    const {last} = tab.stream;

    // A closed tab that follows again stays closed until the leader is open.
    if (state === 'closed' && m.state?.state !== 'open') return;

    if (m.state && m.state.state !== 'open') {
      if (m.state.state !== state) this.#takeStatus(m);
    } else if (!tab.visitor && (!this.#ownHello || last === undefined || m.at > last)) {
      this.#startCatchUp(m);
    } else if (m.state) {
      if (state !== 'open' && tab.accept(m.hello)) tab.setStatus(m.state);
    } else if (m.frame.type !== 'gap' || m.at === last) {
      tab.stream.take(m.frame);
    }
  }

  /** @param {any} m the status of a leader that is not open */
  #takeStatus({state, credentials}) {
    if (isRejection(state) && credentials !== this.#tab.credentials) this.#transition('otherCredentials');
    else this.#tab.setStatus(state);
  }

  /** @param {any} m */
  async #startCatchUp(m) {
    this.#transition('behind');

    /** @type {CatchUp} */
    const catchUp = new CatchUp(this.#tab, m, () => this.#catchUp === catchUp);
    this.#catchUp = catchUp;
    const caughtUp = await catchUp.run();
    if (this.#catchUp !== catchUp) return;

    if (!caughtUp) {
      this.#transition('catchUpFailed');
      return;
    }

    this.#ownHello = true;
    this.#transition('caughtUp');
    for (const queued of catchUp.backlog) this.#apply(queued);
  }

  /**
   * A tab that has closed with 401 closes again with 4002 if it learns late that the session was revoked.
   * A detached tab waits for no leader's verdict, so it ignores a revocation that a new cookie may follow.
   */
  #explainRejection() {
    const {connection, status} = this.#tab;
    const {lost} = connection;
    if (status.state !== 'closed' || status.code !== 401 || lost?.code !== REVOKED) return;

    if (!this.#in('detached') || !lost.until) connection.closeAs(lost);
  }
}
