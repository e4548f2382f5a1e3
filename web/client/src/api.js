import {now} from './clock.js';
import {failure} from './failure.js';
import {checked, expiry, trimmed} from './token.js';

const MIN_TOKEN_LIFE = 30_000; // ms; a token that expires sooner is fetched again
const TOKEN_TIME = 15_000; // ms that a request waits for the token function
const SHARE_TIME = 5_000; // ms in which requests wait for the connection's call of the token function

const userChanged = () => failure('The user has changed.', 401);

/** Requests to the gateway with the user's credentials: a token if the app has one, and the cookies. */
export class Api {
  gateway;
  logins = 0; // it grows whenever the next token may be another user's
  mismatch = false; // the credentials may not be those of the page's user, so no request is sent
  jwt = /** @type {string|undefined} */ (undefined); // the token function's last result
  #options;
  #changing;
  #call = /** @type {string|Promise<string>} */ (''); // its last call
  #sharedUntil = 0; // now(); 0 once that call has ended

  /**
   * @param {import('./gateway.js').Gateway} gateway
   * @param {import('./types.js').Options} options
   * @param {(next: string|undefined) => void} changing is called with each result of the token function, before it is used
   */
  constructor(gateway, options, changing) {
    this.gateway = gateway;
    this.#options = options;
    this.#changing = changing;
  }

  /** @param {boolean} [fresh] calls the token function even if its last token is still valid */
  async token(fresh) {
    const {token} = this.#options;
    if (typeof token !== 'function') return trimmed(token);

    const valid = expiry(this.jwt) > Date.now() + MIN_TOKEN_LIFE;
    if (valid && !fresh) return this.jwt;

    if (fresh || now() >= this.#sharedUntil) {
      this.#call = token();
      if (fresh) this.#sharedUntil = now() + SHARE_TIME;
    }

    const {logins} = this;
    try {
      const next = checked(await this.#call);
      if (logins !== this.logins) throw userChanged();

      this.#changing(next);
      this.jwt = next;
      return next;
    } finally {
      this.#sharedUntil = 0;
    }
  }

  /**
   * Returns the token if a request may use it.
   *
   * @param {string|undefined} token
   */
  permit(token) {
    if (this.mismatch) throw userChanged();
    return token;
  }

  forgetToken() {
    this.jwt = undefined;
    this.#sharedUntil = 0;
    this.mismatch = false;
    this.logins++;
  }

  /**
   * Sends a request with a token. If the gateway rejects one that was kept, it sends the request again with a new one,
   * because a token can expire earlier than a slow clock says.
   *
   * @template {{status: number}} T
   * @param {(token: string|undefined) => Promise<T>} send
   */
  async authorized(send) {
    const {logins} = this;
    const kept = this.jwt;
    const attempt = async (/** @type {boolean} */ fresh) => {
      const token = await this.gateway.within(TOKEN_TIME, undefined, () => this.token(fresh));
      return send(this.permit(token));
    };

    const response = await attempt(false);
    return response.status === 401 && kept && logins === this.logins ? attempt(true) : response;
  }

  /**
   * Returns the response's JSON. Rejects with `status` unless that is 200.
   *
   * @param {string} path
   * @param {Parameters<import('./gateway.js').Gateway['url']>[1]} query
   * @param {object} [body] makes it a POST
   * @param {string} [method] of a request without a body
   */
  async ask(path, query, body, method) {
    const url = this.gateway.url(path, query);
    const {status, data, reason} = await this.authorized((token) => this.gateway.ask(url, token, {body, method}));
    if (status !== 200) throw failure(reason, status);
    return data;
  }

  /**
   * @param {string} path
   * @param {RequestInit & {leaving?: boolean}} [init] `leaving`: the page is ending, and cannot wait for a new token
   */
  async request(path, init) {
    const url = this.gateway.url(path);
    const send = (/** @type {string|undefined} */ token) => this.gateway.fetch(url, token, init);

    return init?.leaving && this.jwt ? send(this.permit(this.jwt)) : this.authorized(send);
  }

  /**
   * Returns a `request` that keeps the current token and its user, also after another user has logged in.
   *
   * @param {string|undefined} user
   * @returns {import('./types.js').Clear['request']}
   */
  pinToken(user) {
    const {token} = this.#options;
    const jwt = typeof token === 'function' ? this.jwt : token;
    return (path, init) => this.gateway.fetch(this.gateway.url(path, {}, user), jwt, init);
  }
}
