import {onAbort} from './listen.js';

const RETRY_MIN = 1_000; // ms
const RETRY_MAX = 30_000; // ms
const MOST = 1_000; // frames that are queued

/** @typedef {{type: string, [field: string]: any}} Frame */

/**
 * Sends the user's frames as HTTP requests, for transports that cannot send. They go one by one and in
 * order, and each is retried for as long as the connection lives.
 */
export class Outbox {
  #owner;
  #signal;
  #queue = /** @type {Frame[]} */ ([]); // the first one is on its way

  /**
   * @param {Pick<import('./connection.js').Owner, 'env'|'gateway'|'token'>} owner
   * @param {AbortSignal} signal ends the retries
   */
  constructor(owner, signal) {
    this.#owner = owner;
    this.#signal = signal;
  }

  /** @param {Frame} frame */
  add(frame) {
    const before = frame.type === 'ack' && this.#queue.find((f, i) => i > 0 && f.upTo === frame.after && f.hidden === frame.hidden);
    if (before) before.upTo = frame.upTo;
    else if (this.#queue.length < MOST && this.#queue.push({...frame}) === 1) this.#run();
  }

  async #run() {
    const {env, gateway, token} = this.#owner;
    for (let wait = RETRY_MIN; this.#queue.length;) {
      const {type, ...body} = this.#queue[0];
      const url = gateway.url(`inbox/${type}`);
      const answer = await token().then((t) => gateway.ask(url, t, {body})).catch(() => undefined);
      const status = answer?.status ?? 503;
      if (status === 429 || status >= 500) {
        await this.#pause(env, Math.max(answer?.retryAfter ?? 0, wait * (0.5 + Math.random() / 2)));
        wait = Math.min(2 * wait, RETRY_MAX);
      } else {
        this.#queue.shift();
        wait = RETRY_MIN;
      }
      if (this.#signal.aborted) return;
    }
  }

  /**
   * @param {typeof globalThis} env
   * @param {number} ms
   * @returns {Promise<void>}
   */
  #pause(env, ms) {
    return new Promise((done) => {
      const end = () => {
        env.clearTimeout(timer);
        this.#signal.removeEventListener('abort', end);
        done();
      };
      const timer = env.setTimeout(end, ms);
      onAbort(this.#signal, end);
      if (this.#signal.aborted) end();
    });
  }
}
