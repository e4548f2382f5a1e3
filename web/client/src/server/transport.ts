import {parse} from '../json.js';
import {direct} from './direct.js';
import {HeraldError} from './error.js';
import {logOnce, warnOfUnknown} from './warnings.js';

// Limit: The TypeScript SDK has the quirks of fetch. It cannot send the ids . and .. in a path, and rejects them
// with bad_request. Deno retries by itself when a reused connection breaks, which can leave an unused session, or
// fail a successful deletion with not_found. Publishes are not affected.

/** The configuration of a client. */
export interface Options {
  /** The gateway's address, such as `http://127.0.0.1:3000`. It can have a path. */
  url: string | URL;
  /** The secret of an API key, or a JWT with scopes. */
  apiKey: string;
  /**
   * How long after a request's first attempt a retry may still start, in milliseconds. The default
   * is 30 seconds, or 3 minutes once the request has been rate-limited. Set it to 0 to turn off
   * retries.
   */
  retryForMs?: number;
  /** How long one attempt may take, in milliseconds. The default is 10 seconds. */
  timeoutMs?: number;
  /**
   * The most recipients in one request. The default and the maximum is 1,000. If
   * `HERALD_PUBLISH_LIMIT` is lower, set it to that limit.
   */
  chunkSize?: number;
  /** A function to use instead of the global `fetch`. */
  fetch?: (url: string, init: RequestInit) => Promise<Response>;
  /**
   * A function that receives each warning, for example about an option that was ignored. By
   * default, each distinct warning is logged once, with `console.warn`.
   */
  onWarning?: (text: string) => void;
}

/** The options that every method accepts in its last argument. */
export interface CallOptions {
  /** Cancels the call, which then fails with the code `cancelled`. */
  signal?: AbortSignal;
}

export interface Call<T> extends CallOptions {
  method: string;
  path: string;
  /** JSON, so that all attempts send the same bytes. */
  body?: string;
  headers?: Record<string, string>;
  /** A second request would have a second effect. */
  once?: boolean;
  /** The route never responds with 404, so that comes from a node that lacks it. */
  alwaysFound?: boolean;
  /** Of the publish limit. */
  cost?: number;
  /** How long the gateway may hold the response back. */
  waitMs?: number;
  /** How long all attempts and the waits between them may take. */
  limitMs?: number;
  /** Throws a HeraldError if a 2xx response is no success. */
  check?: (response: T) => void;
}

const OPTIONS = ['url', 'apiKey', 'retryForMs', 'timeoutMs', 'chunkSize', 'fetch', 'onWarning'];
const RETRY_MS = 30_000;
const RATE_LIMITED_RETRY_MS = 180_000;
const RETRY_STATUSES = [408, 429, 502, 503, 504];

/** Sends requests, and retries them where that is safe. */
export class Transport {
  readonly #url: string;
  readonly #apiKey: string;
  readonly #options: Options;
  readonly #direct: object;

  constructor(options: Options) {
    if (typeof options !== 'object') throw new TypeError('pass one object: new Herald({url, apiKey})');
    // The messages repeat no value: a URL may have a password, and arguments get swapped.
    const url = URL.canParse(options.url) ? new URL(options.url) : undefined;
    if (!url || !/^https?:$/.test(url.protocol) || url.username || url.password || url.search || url.hash) {
      throw new TypeError('url must be an http or https URL without credentials, query or fragment');
    }
    this.#url = url.origin + url.pathname.replace(/\/+$/, '');
    this.#apiKey = String(options.apiKey ?? '').trim();
    if (!this.#apiKey) throw new TypeError('apiKey is missing');
    if (!/^[!-~]+$/.test(this.#apiKey)) throw new TypeError('apiKey must be printable ASCII without spaces');
    if (!((options.retryForMs ?? 0) >= 0)) throw new TypeError('retryForMs must not be negative');
    if (!((options.timeoutMs ?? 1) > 0)) throw new TypeError('timeoutMs must be positive');
    this.#options = {...options};
    this.#direct = options.fetch ? {} : direct(url);
    this.checked(options, OPTIONS);
  }

  /** Returns an argument of a call, after a warning for each field that is not known. */
  checked<T>(options: T, known: readonly string[]): T {
    warnOfUnknown(options, known, this.#options.onWarning);

    return options;
  }

  async send<T>(call: Call<T>): Promise<T> {
    const started = performance.now();
    let budget = this.#options.retryForMs ?? RETRY_MS;
    let maybeDone = false;
    const deadline = started + (call.limitMs ?? Infinity);
    for (let backoff = 100; ; backoff = Math.min(2 * backoff, 5000)) {
      try {
        return await this.#attempt(call, deadline);
      } catch (error) {
        if (!(error instanceof HeraldError)) throw error;
        // An earlier attempt has deleted it, and its response was lost.
        if (maybeDone && call.method === 'DELETE' && !call.alwaysFound && error.code === 'not_found') return undefined as T;
        maybeDone ||= !hadNoEffect(error);
        if (!error.retryable || (call.once && maybeDone)) throw error;
        if (error.status === 429) budget = this.#options.retryForMs ?? RATE_LIMITED_RETRY_MS;
        const wait = 1000 * (error.retryAfter ?? 0) + backoff * (1 + Math.random()) / 2;
        if (performance.now() - started + wait > Math.min(budget, deadline - started)) throw error;
        await sleep(wait, call.signal);
        if (call.signal?.aborted) throw cancelled(call.signal, error);
        if (performance.now() >= deadline) throw error; // the timer was late
      }
    }
  }

  async #attempt<T>(call: Call<T>, deadline: number): Promise<T> {
    const [response, text] = await this.#exchange(call, deadline);
    const json = parseObject(text);
    if (!response.ok || !json) throw failure(response, json, call.cost ?? 0);
    call.check?.(json as T);
    if (Array.isArray(json.warnings)) for (const text of json.warnings) (this.#options.onWarning ?? logOnce)(text);
    return json as T;
  }

  async #exchange<T>({method, path, body, headers, signal, once, waitMs = 0}: Call<T>, deadline: number): Promise<[Response, string]> {
    if (signal?.aborted) throw cancelled(signal);
    const {fetch = globalThis.fetch, timeoutMs = 10_000} = this.#options;
    const attempt = new AbortController();
    const abort = () => attempt.abort();
    const timer = setTimeout(abort, Math.min(timeoutMs + waitMs, deadline - performance.now(), 2 ** 31 - 1));
    signal?.addEventListener('abort', abort);
    try {
      const response = await fetch(this.#url + path, {
        method, body, signal: attempt.signal, ...this.#direct,
        redirect: 'manual', // the key goes only to the configured URL
        ...((once || method === 'DELETE') && {keepalive: false}), // or Bun repeats it unseen if a reused connection breaks
        headers: {authorization: `Bearer ${this.#apiKey}`, ...(body && {'content-type': 'application/json'}), ...headers},
      });
      return [response, await response.text()];
    } catch (cause) {
      if (signal?.aborted) throw cancelled(signal);
      const why = attempt.signal.aborted ? 'timeout' : causes(cause).map((e) => e.message || e.code).join(': ');
      throw new HeraldError('network', `no complete response from ${this.#url}: ${why}`, {retryable: true, cause});
    } finally {
      clearTimeout(timer);
      signal?.removeEventListener('abort', abort);
    }
  }
}

function failure({status, ok, headers}: Response, problem: Record<string, unknown> | undefined, cost: number): HeraldError {
  const known = typeof problem?.error === 'string' && typeof problem.detail === 'string';
  const code = known ? String(problem.error) : 'unexpected_response';
  // Another server's body is not repeated, because it may echo the request's headers.
  const detail = known ? String(problem.detail) : `status ${status} without the gateway's JSON; check the URL, as redirects are not followed`;
  if (status === 429 && cost > Number(headers.get('x-ratelimit-limit') ?? Infinity)) {
    return new HeraldError(code, `${detail}; lower chunkSize`, {status});
  }
  const cut = ok && headers.get('content-type')?.startsWith('application/json');
  const retryable = cut || RETRY_STATUSES.includes(status) || code === 'idempotency_in_progress';
  return new HeraldError(code, detail, {status, retryable, retryAfter: secondsToWait(headers.get('retry-after') ?? '')});
}

function secondsToWait(header: string): number | undefined {
  if (/^\d+$/.test(header)) return Number(header);
  const at = header.endsWith('GMT') ? Date.parse(header) : NaN;
  return Number.isNaN(at) ? undefined : Math.max(0, (at - Date.now()) / 1000);
}

/** Whether the request was rejected, or no connection was made. Runtimes report that differently. */
function hadNoEffect(error: HeraldError): boolean {
  const unconnected = /ECONNREFUSED|ENOTFOUND|EAI_AGAIN|UND_ERR_CONNECT_TIMEOUT|ConnectionRefused|client error \(Connect\)/;
  return error.status === 429 || causes(error.cause).some((e) => unconnected.test(`${e.code} ${e.message}`));
}

function causes(error: unknown, depth = 4): (Error & {code?: string})[] {
  return depth > 0 && error instanceof Error ? [error, ...causes(error.cause, depth - 1)] : [];
}

function cancelled(signal: AbortSignal, last?: HeraldError): HeraldError {
  return new HeraldError('cancelled', `the call was cancelled${last ? ` after ${last.message}` : ''}`, {cause: signal.reason});
}

export function parseObject(text: string): Record<string, unknown> | undefined {
  try {
    const value = parse(text);
    return value && typeof value === 'object' && !Array.isArray(value) ? value : undefined;
  } catch {
    return undefined;
  }
}

/** Resolves early if the signal is aborted. */
export function sleep(ms: number, signal?: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    const wake = () => {
      clearTimeout(timer);
      signal?.removeEventListener('abort', wake);
      resolve();
    };
    const timer = setTimeout(wake, signal?.aborted ? 0 : Math.min(ms, 2 ** 31 - 1));
    signal?.addEventListener('abort', wake);
  });
}
