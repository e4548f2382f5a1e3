import {now} from './clock.js';
import {Outbox} from './outbox.js';
import {refused} from './transports.js';

const BACKOFF_MIN = 1_000; // ms; the first retry waits a random part of it
const BACKOFF_MAX = 30_000; // ms; where the doubling stops
const TOKEN_TIME = 15_000; // ms that the token function may take
const HELLO_TIME = 10_000; // ms from the request to hello
const STABLE = 3_000; // ms; a proxy may have cut a connection that lived shorter
const PING = 10_000; // ms between pings while the page is visible
const GRACE = 5_000; // ms that an answer may take
const ARRIVING = 5_000; // ms after a page load in which its session may still be on the way
const NEW_COOKIE = 1_000; // ms in which the response that has replaced a session may still be on the way
const HOUR = 3_600_000; // ms, how long a fallback is remembered
const TICKET_LIFE = 570_000; // ms, half a minute less than the gateway's
const POLLING = 2; // its index among the transports
const MAX_FRAME = 4_096; // bytes; for a longer frame the gateway closes
export const MAX_TIMER = 2 ** 31 - 1; // ms; a longer setTimeout fires at once
const OLD_NODE = 'The gateway is too old for visitors.';
const LOG_IN = 'Log in again, then call reconnect().';

/** What to do about a closed connection, by code. */
const ADVICE = /** @type {Record<number, string>} */ ({
  401: LOG_IN, 4001: LOG_IN, 4002: LOG_IN,
  403: 'See HERALD_ALLOWED_ORIGINS.',
  4004: 'The client reconnects when this page is shown again.',
});

/**
 * How a session ended. A new cookie may be on its way until Date.now() reaches `until`, which is 0 for a token.
 *
 * @typedef {{said: string, code: number, until: number}} Lost
 */

/**
 * What a connection works with.
 *
 * @typedef {object} Owner
 * @property {typeof globalThis} env
 * @property {import('./gateway.js').Gateway} gateway
 * @property {import('./transports.js').Transport[]} transports the best first
 * @property {typeof WebSocket} [WebSocket] instead of the runtime's
 * @property {(fresh?: boolean) => Promise<string|undefined>} token
 * @property {boolean} renews the token comes from a function
 * @property {() => boolean|undefined} visible whether the user sees the page or app
 * @property {() => number|undefined} position where to resume
 * @property {(change: import('./types.js').StateChange) => void} changed
 * @property {(frame: any) => void} heard gets every frame but those about the connection; hello first
 * @property {(lost: Lost) => void} sessionEnded the gateway has said so on this connection
 * @property {(via?: string) => string|null|undefined|void} via reads or writes which transport works
 */

/**
 * One stream from the gateway that keeps itself alive: it reconnects, and changes to another
 * transport where a proxy blocks the best one.
 */
export class Connection {
  /** How the last session ended, in this tab or another, until it is known whether a new one has replaced it. */
  lost = /** @type {Lost|undefined} */ (undefined);

  #o;

  // Outlives attempts.
  #phase = /** @type {'idle'|'connecting'|'open'|'waiting'} */ ('idle');
  #attempt = 0; // since a connection last proved stable
  #notBefore = 0; // now() before which the gateway asked not to come back
  #arrived = 0; // now() of start
  #refused = new Set(); // tokens
  #token = /** @type {string|undefined} */ (undefined);
  #ticket = /** @type {string|undefined} */ (undefined);
  #ticketUntil = 0;
  #rung = 0; // index of the transport
  #blocked = 0; // signs that a proxy blocks it; at 2 the next one is tried
  #climbAt = 0; // Date.now() when the best transport is tried again; 0: not decided

  // One attempt, or connection. Aborting run ends every callback that belongs to it.
  run = new AbortController();
  link = new AbortController(); // ends only the transport, which live-http.js may replace during a run
  #timer = /** @type {any} */ (0); // connecting: deadline; open: next tick; waiting: next attempt
  #ticketed = false; // it used the ticket
  socket = /** @type {((frame: object) => void)|void} */ (undefined);
  #outboxes = /** @type {Outbox[]} */ ([]); // without socket: for other frames, and for acks, which must not delay them
  openedAt = 0; // 0: no hello yet
  #interval = 0; // ms between pings while the page is hidden
  #bye = /** @type {any} */ (undefined);
  #heardAt = 0;
  #pingedAt = 0;
  #askedAt = 0; // of the oldest ping without an answer; 0: none

  /** @param {Owner} owner */
  constructor(owner) {
    this.#o = owner;
    const [rung, until] = (owner.via() || '').split(' ').map(Number);
    if (until > Date.now() && rung < owner.transports.length) [this.#rung, this.#climbAt] = [rung, until];
  }

  /** Connects, unless it does already. */
  start() {
    if (this.#phase !== 'idle') return;
    this.#attempt = 0;
    this.#arrived = now();
    this.#dial();
  }

  /** Disconnects without a word. */
  stop() {
    this.#phase = 'idle';
    this.#halt();
  }

  /**
   * No new session has replaced the one that was lost.
   *
   * @param {Lost} lost
   */
  closeAs({said, code}) { this.#close(said, code, code === 4001 || undefined); }

  /** The credentials may have changed: uses no ticket, and replaces the connection if there is one. */
  doubt() {
    this.#ticketUntil = 0;
    if (this.#phase === 'open' || this.#phase === 'connecting') this.#dial();
  }

  /**
   * Skips the client's own wait, and asks an open connection for a sign of life: the page is
   * shown, or the network has changed.
   *
   * @param {boolean} network
   */
  wake(network) {
    if (network && this.#rung) this.#climb();
    if (this.#phase === 'waiting' && now() >= this.#notBefore) this.#dial();
    if (this.#phase !== 'open') return;
    this.#askedAt = 0;
    this.#ping();
    this.#tick();
  }

  /** The browser says that it is offline. A gateway on this machine may answer all the same. */
  async offline() {
    const {signal} = this.run;
    if (this.#phase === 'open' && !await this.#o.gateway.reach(1_500) && !signal.aborted) this.#retry('The network is offline.');
  }

  /**
   * Sends a frame of the user. If the connection ends first, nobody is told.
   *
   * @param {import('./outbox.js').Frame} frame
   */
  send(frame) {
    if (this.#phase !== 'open') return;
    if (this.socket) this.#write(frame);
    else (this.#outboxes[Number(frame.type === 'ack')] ??= new Outbox(this.#o, this.run.signal)).add(frame);
  }

  /**
   * Takes a copy of a frame that a request of this browser has caused, and that the gateway does not replay. Between two
   * polls, the original is lost.
   *
   * @param {object} frame
   */
  supply(frame) {
    if (this.#rung === POLLING && this.openedAt) this.#o.heard(frame);
  }

  /**
   * Extends an open WebSocket with a newer token of the same user.
   *
   * @param {string|undefined} token
   */
  extend(token) {
    if (this.#phase === 'open' && this.socket && token && token !== this.#token) this.#write({type: 'token', token: this.#token = token});
  }

  async #dial() {
    this.#halt();
    const {signal} = this.run;
    const {token, changed} = this.#o;
    this.#attempt++;
    this.#phase = 'connecting';
    changed({state: 'connecting'});
    if (signal.aborted) return;
    this.#ticketed = Date.now() < this.#ticketUntil;
    if (!this.#ticketed) {
      this.#after(TOKEN_TIME, () => this.#retry('The token function does not answer.'));
      try {
        const fresh = await token(true);
        if (signal.aborted) return;
        this.#token = fresh;
      } catch (err) {
        const {message = err, status} = Object(err);
        return signal.aborted || this.#retry(`The token function failed: ${message}`, status === 401 ? status : undefined);
      }
    }
    this.#after(HELLO_TIME, () => this.#probe(this.#rung ? 2 : 1)); // a WebSocket may have reached a node that hangs
    try {
      this.socket = this.carry(this.link);
    } catch (err) { // a token that is no valid subprotocol, or an invalid URL
      this.#close(/** @type {Error} */ (err).message);
    }
  }

  /**
   * Starts the current transport.
   *
   * @param {AbortController} link ends it
   * @param {Partial<import('./transports.js').Attempt>} [overrides]
   */
  carry({signal}, overrides) {
    const {env, gateway, transports, position, WebSocket = env.WebSocket} = this.#o;

    return transports[this.#rung]({
      env, gateway, signal, WebSocket, since: position(), ...this.#credentials(),
      heard: (frame) => signal.aborted || this.heard(frame),
      ended: (end) => signal.aborted || this.ended(end),
      ...overrides,
    });
  }

  #credentials() { return this.#ticketed ? {ticket: this.#ticket} : {token: this.#token}; }

  /**
   * A plain GET of /ws makes the same checks as an upgrade, and answers 426 if they pass. So it
   * tells why there was no hello: browsers hide it. If the response is not the gateway's, a poll
   * tells a proxy that blocks /ws from an outage.
   *
   * @param {number} blocked how sure it is then that a proxy is the cause
   * @returns {Promise<void>}
   */
  async #probe(blocked) {
    const {signal} = this.run;
    const {env, gateway, position} = this.#o;
    const {ticket, token} = /** @type {{ticket?: string, token?: string}} */ (this.#credentials());
    env.clearTimeout(this.#timer);

    /** @type {(path: string, query: object) => Promise<import('./gateway.js').Answer|undefined>} */
    const ask = (path, query) => gateway.ask(gateway.url(path, {...query, ticket}), token, {ms: GRACE, signal}).catch(() => undefined);

    let answer = await ask('ws', {since: position()});
    if (!answer?.data?.detail && !signal.aborted) answer = await ask('poll', {wait: 0}) ?? answer;

    const origin = env.location?.origin;
    const foreign = !answer && !signal.aborted && origin && !gateway.base.startsWith(origin) && await gateway.reach(GRACE);
    if (signal.aborted || this.openedAt) return;

    if (answer?.data && [200, 426].includes(answer.status)) return this.ended({blocked});

    this.#blocked = 0; // an outage explains the earlier failures too
    if (answer && refused(answer).blocked) this.#retry(answer.reason, answer.status); // a proxy may say 404 while it has no node
    else if (answer) this.ended(answer);
    else this.#retry(foreign ? `${gateway.base} does not allow requests from this page. Is ${origin} in HERALD_ALLOWED_ORIGINS?` : `${gateway.base} cannot be reached.`);
  }

  /** @param {import('./transports.js').End} [end] */
  ended({code: ended = 0, status, reason, retryAfter, blocked = 0} = {}) {
    const {retryAfterMs, ...bye} = this.#bye ?? {}; // a close frame may be lost behind its bye
    const code = status ?? (ended >= 4000 ? ended : bye.code ?? ended);
    const said = reason || bye.reason || (code ? `the connection ended with code ${code}` : 'The connection was lost.');
    const family = Math.floor(code / 100);
    if (!this.openedAt && !blocked && !status && family < 40) return this.#probe(1);
    const {lost} = this;
    const unauthorized = [401, 4001, 4002].includes(code);
    if (unauthorized && this.#o.gateway.visitor) return this.#retry(OLD_NODE); // with the code, watchers would be denied
    if (lost && !this.#ticketed && unauthorized) {
      const left = lost.until - Date.now(); // a tab that has taken over may have been early
      return left > 0 ? this.#retry(lost.said, lost.code, left, true) : this.closeAs(lost);
    }
    if (!this.#token && (code === 4001 || code === 4002)) { // the app may have given the user a new session
      // With retryAfterMs, the app has rejected the gateway's copy of the cookie. If it rejects the browser's too, that is a logout.
      this.lost = {said, code: retryAfterMs ? 4002 : code, until: Date.now() + NEW_COOKIE};
      this.#ticketUntil = 0;
      this.#o.sessionEnded(this.lost);
      return this.#retry(said, code, NEW_COOKIE, true);
    }
    if (code === 4002) this.#o.sessionEnded({said, code, until: 0});
    if ([400, 401, 403, 4001].includes(code)) return this.#denied(said, code);
    if (family === 40) return this.#close(said, code, code === 4004);
    if (family === 41 || code === 429 || code === 503) {
      return this.#retry(said, code, retryAfterMs ?? retryAfter ?? BACKOFF_MIN + this.#backoff(), true);
    }
    const cut = this.openedAt && now() - this.openedAt < STABLE ? 1 : 0;
    this.#blocked = this.openedAt && !cut ? 0 : this.#blocked + blocked + cut;
    if (this.#blocked >= 2) {
      this.#blocked = this.#climbAt = 0;
      this.#rung = (this.#rung + 1) % this.#o.transports.length;
    }
    // The gateway is there: no reason to wait, unless every transport has been tried.
    this.#retry(blocked && !reason ? 'A proxy seems to be blocking this connection.' : said, code, blocked && this.#attempt < 6 ? 0 : undefined);
  }

  /**
   * @param {string} said
   * @param {number} code
   */
  #denied(said, code) {
    const cookie = !this.#token;
    if (this.#ticketed) {
      this.#ticketUntil = 0;
      return this.#retry(said, code === 401 ? undefined : code, 0); // 401 would say that the user's credentials have ended
    }
    if (this.#o.renews) {
      if (code === 4001) return this.#retry(said, code, this.#attempt > 1 ? undefined : 0);
      if (this.#refused.add(this.#token).size < 3) return this.#retry(said, code);
    } else if (cookie && code === 401 && now() - this.#arrived < ARRIVING) {
      return this.#retry(said, code, GRACE / 10);
    }
    this.#close(said, code, cookie && code !== 400 && code !== 403);
  }

  /** Full jitter: a random part of a doubling time. */
  #backoff() { return Math.random() * Math.min(BACKOFF_MAX, BACKOFF_MIN * 2 ** (this.#attempt - 1)); }

  /**
   * @param {string} reason
   * @param {number} [code]
   * @param {number} [wait] ms
   * @param {boolean} [demanded] by the gateway: the page may skip the client's own wait, not this
   */
  #retry(reason, code, wait = this.#backoff(), demanded = false) {
    if (demanded && this.#attempt > 1) wait = Math.max(wait, this.#backoff());
    this.#halt();
    const {signal} = this.run;
    this.#phase = 'waiting';
    this.#notBefore = demanded ? now() + wait : 0;
    this.#o.changed({state: 'waiting', reason, code: code || undefined, retryInMs: wait});
    if (!signal.aborted) this.#after(Math.min(wait, MAX_TIMER), () => this.#dial());
  }

  /**
   * @param {string} said
   * @param {number} [code]
   * @param {boolean} [returns] when the page is shown
   */
  #close(said, code, returns) {
    this.stop();
    this.lost = undefined;
    const advice = this.#o.gateway.visitor ? {} : ADVICE;
    const reason = code ? `The gateway ${code < 1000 ? 'refused' : 'closed'} the connection (${code}): ${said}. ${advice[code] ?? ''}`.trim() : said;
    this.#o.changed({state: 'closed', reason, code, returns});
  }

  /** Ends the attempt. The close event of a dead connection can take a minute: nothing waits for it. */
  #halt() {
    const {env} = this.#o;
    this.run.abort();
    this.run = new AbortController();
    this.link.abort();
    this.link = new AbortController();
    env.clearTimeout(this.#timer);
    this.socket = this.#bye = undefined;
    this.#outboxes = [];
    this.openedAt = this.#askedAt = 0;
  }

  /**
   * @param {number} ms
   * @param {() => void} then
   */
  #after(ms, then) {
    const {env} = this.#o;
    env.clearTimeout(this.#timer);
    this.#timer = env.setTimeout(then, ms);
  }

  /** Tries the best transport again, with the next connect. */
  #climb() {
    this.#rung = this.#blocked = this.#climbAt = 0;
    this.#o.via('');
  }

  /** @param {any} [frame] */
  heard(frame) {
    this.#askedAt = 0;
    this.#heardAt = now();
    if (!frame || frame.type === 'pong' || frame.type === 'error') return;
    if (frame.type === 'bye') this.#bye = frame;
    else if (frame.type === 'hello') this.#opened(frame);
    else if (frame.type === 'ticket') this.#keep(frame.ticket);
    else if (this.openedAt) this.#o.heard(frame);
  }

  /** @param {string} ticket */
  #keep(ticket) { [this.#ticket, this.#ticketUntil] = [ticket, Date.now() + TICKET_LIFE]; }

  /** @param {import('./types.js').Hello} hello */
  #opened(hello) {
    if (this.#o.gateway.visitor && !hello.visitor) return this.#retry(OLD_NODE); // it has taken the browser's cookies

    const time = now();
    this.#phase = 'open';
    this.openedAt = this.#pingedAt = time;
    this.#interval = (hello.ping || 25) * 1000;
    this.#refused.clear();
    this.lost = undefined;
    if (hello.ticket) this.#keep(hello.ticket);
    if (this.#rung && !this.#climbAt) this.#o.via(`${this.#rung} ${this.#climbAt = Date.now() + HOUR}`);
    this.#tick();
    this.#o.heard(hello);
  }

  /**
   * Finds a dead connection: within 15 s while the page is visible. The time counts from the
   * unanswered ping, not from the last frame. Timers of a hidden page may run once a minute, and
   * silence without a ping proves nothing.
   */
  #tick() {
    const time = now();
    const visible = this.#o.visible();
    const every = visible ? Math.min(PING, this.#interval) : this.#interval;
    const patience = visible ? GRACE : every + GRACE;
    if (this.#askedAt && time - this.#askedAt >= patience) return this.#retry('The gateway does not answer.');
    // Without a way to send, the gateway's own heartbeat has to arrive.
    if (!this.socket && time - this.#heardAt >= 2 * this.#interval) return this.#retry('The connection is silent.');
    if (this.#climbAt && Date.now() >= this.#climbAt) {
      this.#climb();
      return this.#dial();
    }
    if (time - this.#pingedAt >= every) {
      if (!this.#askedAt) this.#attempt = 1;
      this.#ping();
    }
    const due = Math.min(this.#pingedAt + every, this.#askedAt ? this.#askedAt + patience : Infinity);
    this.#after(Math.max(due - time, 0), () => this.#tick());
  }

  async #ping() {
    const {signal} = this.run;
    this.#pingedAt = now();
    this.#askedAt ||= this.#pingedAt;
    if (this.socket) return this.#write({type: 'ping'});
    if (await this.#o.gateway.reach(GRACE) && !signal.aborted) this.#askedAt = 0;
  }

  /** @param {object} frame */
  #write(frame) {
    if (this.socket && JSON.stringify(frame).length <= MAX_FRAME) this.socket(frame);
  }
}
