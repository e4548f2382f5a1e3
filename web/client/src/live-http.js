import {now} from './clock.js';
import {onAbort} from './listen.js';
import {backoff} from './live-machine.js';

const MIN_INTERVAL = 300; // ms between two replacements, in which changes are collected
const HELLO_TIME = 10_000; // ms

/**
 * Changes what a connection without a WebSocket watches. Such a connection names its resources in its request, so this
 * opens a new event stream or series of polls, and then ends the old one. The connection stays open meanwhile, and
 * drops the stored notifications that it gets twice.
 */
export class HttpWatches {
  /** The running request does not name the right resources. */
  outdated = false;

  #tab;
  #entries;
  #changed;
  #signal;
  #notBefore = 0; // now()
  #openedAt = 0; // now() of the running request
  #replaceAt = Infinity; // now() at which it is replaced even if it is not outdated
  #failures = 0; // in a row
  #held = /** @type {object[]|undefined} */ (undefined); // during a replacement: the old request's live frames

  /**
   * @param {import('./tab.js').Tab} tab
   * @param {() => object[]} entries returns the resources for a request's body
   * @param {() => void} changed asks for a call of `advance`
   */
  constructor(tab, entries, changed) {
    this.#tab = tab;
    this.#entries = entries;
    this.#changed = changed;
    this.#signal = tab.connection.run.signal;
  }

  /** The now() at which `advance` has something to do. */
  get dueAt() { return this.#held ? Infinity : Math.max(this.#notBefore, this.outdated ? 0 : this.#replaceAt); }

  /** The gateway ends a viewer's event stream after 2.5 ping intervals, because a proxy hides whether the browser is alive. */
  showLife() { this.#replaceAt = this.#openedAt + 2_000 * (this.#tab.stream.hello?.ping || 25); }

  advance() {
    if (now() >= this.dueAt) this.#replace();
  }

  /**
   * Keeps a frame back during a replacement, and reports whether it did. The new request continues from the `seq` in
   * its body, so it could otherwise bring an older update after this one.
   *
   * @param {object} frame
   */
  holdBack(frame) { return Boolean(this.#held?.push(frame)); }

  async #replace() {
    const {env, api, connection, stream} = this.#tab;
    const link = new AbortController();
    const held = /** @type {object[]} */ ([]);
    const stop = () => link.abort();
    const began = now();
    let pending = true;

    /** @param {number} wait ms until the next replacement */
    const finish = (wait) => {
      pending = false;
      env.clearTimeout(timer);
      this.#signal.removeEventListener('abort', fail);
      this.#held = undefined;
      this.#notBefore = now() + wait;
      this.#changed();
    };

    /** @param {any} [end] */
    const fail = (end) => {
      if (!pending) return;

      stop();
      this.outdated = true;
      finish(Math.max(end?.retryAfter ?? 0, backoff(this.#failures++)));
      for (const frame of held) this.#tab.liveModule?.take(frame);
    };

    /** @param {import('./types.js').Hello} hello */
    const succeed = (hello) => {
      connection.link.abort();
      connection.link = link;
      this.#failures = 0;
      this.#openedAt = began;
      this.#replaceAt = Infinity;
      finish(MIN_INTERVAL);

      if (hello.userId === stream.hello?.userId) this.#continueFrom(hello);
      else connection.heard(hello);
    };

    const timer = env.setTimeout(fail, HELLO_TIME);
    onAbort(this.#signal, fail);
    this.#held = held;

    try {
      const token = api.permit(await api.token());
      if (!pending) return;

      this.outdated = false;
      connection.carry(link, {
        gateway: /** @type {any} */ (this.#gateway()),
        token,
        ticket: undefined, // tickets have a small limit of their own
        heard: (frame) => {
          if (link.signal.aborted) return;

          if (!pending) connection.heard(frame);
          else if (frame?.type === 'hello') succeed(frame);
        },
        ended: (end) => {
          if (pending) fail(end);
          else if (!link.signal.aborted) connection.ended(end);
        },
      });
    } catch {
      fail();
    }
  }

  /**
   * Passes on what a hello has that the old request may not have brought. The page sees no new connection.
   *
   * @param {import('./types.js').Hello} hello
   */
  #continueFrom({ticket, read, last, unread, unseen}) {
    const {connection, stream} = this.#tab;

    connection.heard(ticket && {type: 'ticket', ticket});
    if (read > stream.readUpTo) connection.heard({type: 'read', upTo: read, last, unread, unseen});
  }

  /** Returns the gateway as the transports use it, but with the resources in each request. */
  #gateway() {
    const {gateway} = this.#tab.api;
    const body = () => ({'watch': this.#entries()});

    return {
      stream: gateway.stream.bind(gateway),

      /** @type {typeof gateway.fetch} */
      fetch: (url, token, init) => gateway.fetch(url, token, {...init, method: 'POST', body: JSON.stringify(body())}),

      /** @type {typeof gateway.ask} */
      ask: (url, token, options) => gateway.ask(url, token, this.#entries().length ? {...options, body: body()} : options),
    };
  }
}
