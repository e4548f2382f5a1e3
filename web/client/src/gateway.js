import {parse} from './json.js';
import {onAbort} from './listen.js';

/**
 * An answer of the gateway.
 *
 * @typedef {object} Answer
 * @property {number} status
 * @property {any} data the JSON of the body; null without one
 * @property {string} reason what a refusal says
 * @property {number} [retryAfter] ms
 */

/** Where the gateway is, and requests to it. */
export class Gateway {
  /** Requests then have no credentials, and name no user. */
  visitor;

  #env;
  #query;
  #shownUser;
  #otherUser;

  /**
   * @param {typeof globalThis} env
   * @param {string|URL} url the gateway or its /ws, relative to the page or absolute
   * @param {() => string|undefined} shownUser whom the page belongs to, if that is known
   * @param {() => void} otherUser is called when the gateway says that the credentials are not that user's
   * @param {boolean} [visitor]
   */
  constructor(env, url, shownUser, otherUser, visitor) {
    let text = String(url);
    // No relative URLs without a page, and no URL class that some runtimes have only in part.
    if (!/^\w+:/.test(text)) text = new URL(text, env.document?.baseURI ?? env.location?.href).href;
    const [, base, query] = /** @type {RegExpMatchArray} */ (text.match(/^([^?#]*?)(?:\/(?:ws)?)?(?:\?([^#]*))?(?:#.*)?$/));
    this.#env = env;
    this.#shownUser = shownUser;
    this.#otherUser = otherUser;
    this.#query = query ? query.split('&') : [];
    this.visitor = visitor;
    if (visitor) this.#query.push('visitor');
    /** Without a slash at the end. */
    this.base = base.replace(/^ws/, 'http');
  }

  /**
   * The URL ends with the user for whom the request is meant, and the gateway rejects it for anybody else. So get the URL
   * before waiting for anything, such as a token.
   *
   * @param {string} path
   * @param {Record<string, string|(string|number)[]|number|boolean|undefined>} [query] an array repeats the parameter
   * @param {string} [heraldUser] default: the page's user
   */
  url(path, query = {}, heraldUser = this.#shownUser()) {
    const parts = Object.entries({...query, heraldUser}).filter(([, v]) => v !== undefined)
      .flatMap(([k, v]) => [v].flat().map((one) => `${k}=${encodeURIComponent(String(one))}`));
    parts.unshift(...this.#query.filter((part) => query[part.split('=')[0]] === undefined));
    return `${this.base}/${path}${parts.length ? (path.includes('?') ? '&' : '?') + parts.join('&') : ''}`;
  }

  /**
   * The URL of a stream. It asks for notifications in quiet hours too, unless the app's URL has `quiet=0`.
   *
   * @param {string} path
   * @param {Parameters<Gateway['url']>[1]} query
   */
  stream(path, query) { return this.url(path, {...query, quiet: this.#query.some((part) => part.startsWith('quiet=')) ? undefined : 1}); }

  /**
   * A fetch with the user's credentials. The responses forbid caching; `cache: 'no-store'` here would also
   * bypass the browser's cache of preflights.
   *
   * @param {string} url
   * @param {string|undefined} token
   * @param {RequestInit} [init]
   */
  async fetch(url, token, init) {
    /** @type {Record<string, string>} */
    const headers = token ? {Authorization: `Bearer ${token}`} : {};
    if (init?.body) headers['Content-Type'] = 'application/json';

    const response = await this.#env.fetch(url, {headers, credentials: this.visitor ? 'omit' : 'include', ...init});
    if (response.status !== 400) return response;

    // A request for a former user says nothing about the one whom the page shows by now.
    const problem = await response.clone().json().catch(() => null);
    const user = this.#shownUser();
    const current = user && url.endsWith(`heraldUser=${encodeURIComponent(user)}`);
    if (current && ['other_user', 'two_users'].includes(problem?.error)) this.#otherUser();

    return response;
  }

  /**
   * Sends a request and reads the answer. Rejects if there is none within ms.
   *
   * @param {string} url
   * @param {string|undefined} token
   * @param {{ms?: number, signal?: AbortSignal, body?: object, method?: string, cache?: RequestCache}} [o]
   * @returns {Promise<Answer>}
   */
  ask(url, token, {ms = 10_000, signal, body, method, cache} = {}) {
    return this.within(ms, signal, async (within) => {
      const keepalive = !signal && Boolean(body || method); // a change outlives the page
      const res = await this.fetch(url, token, {signal: within, method, cache, keepalive, ...(body && {method: 'POST', body: JSON.stringify(body)})});
      return refusal(res, await res.text().then(parse).catch(() => null));
    });
  }

  /**
   * Whether anything answers at the gateway's address.
   *
   * @param {number} ms
   */
  reach(ms) {
    return this.within(ms, undefined, (signal) =>
      this.#env.fetch(`${this.base}/health/live`, {mode: 'no-cors', credentials: 'omit', cache: 'no-store', signal})).then(() => true, () => false);
  }

  /**
   * Rejects if the work has not ended within ms.
   *
   * @template T
   * @param {number} ms
   * @param {AbortSignal|undefined} signal
   * @param {(signal: AbortSignal) => Promise<T>} work
   * @returns {Promise<T>}
   */
  within(ms, signal, work) {
    const end = new AbortController();
    return new Promise((resolve, reject) => {
      const stop = () => {
        end.abort();
        reject(new Error('The gateway did not respond in time.'));
      };
      const timer = this.#env.setTimeout(stop, ms);
      onAbort(signal, stop);
      work(end.signal).then(resolve, reject).finally(() => {
        this.#env.clearTimeout(timer);
        signal?.removeEventListener('abort', stop);
      });
    });
  }
}

/**
 * @param {Response} res
 * @param {any} data
 * @returns {Answer}
 */
export function refusal(res, data) {
  return {
    status: res.status, data, reason: data?.detail || data?.title || `HTTP ${res.status}`,
    retryAfter: retryAfter(res.headers.get('Retry-After')),
  };
}

/**
 * Retry-After (RFC 9110, 10.2.3) is seconds or a date.
 *
 * @param {string|null} header
 */
function retryAfter(header) {
  const ms = /^\d+$/.test(header ?? '') ? Number(header) * 1000 : Date.parse(header ?? '') - Date.now();
  return ms >= 0 ? ms + Math.random() * 1000 : undefined;
}
