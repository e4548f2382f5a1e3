// How the admin pages read from their node.
import { admitted, checkKey, send } from './key.js';

/** @typedef {Error & {status?: number, code?: string}} LoadError */

/**
 * load returns the JSON of a response, or throws a LoadError. It sends the key, and waits until the page has one if it needs one.
 * @param {string} path @param {Parameters<typeof send>[1]} [options]
 */
export async function load(path, options) {
  await admitted;
  const response = await send(path, options);
  if (response.ok) return response.json();
  if (response.status === 403) await checkKey();

  const type = response.headers.get('Content-Type') ?? ''; // a proxy sends whole pages
  const problem = type.includes('json') ? await response.json() : {};
  const text = type.startsWith('text/plain') ? (await response.text()).trim().slice(0, 300) : problem.detail;
  throw Object.assign(new Error(text || `HTTP ${response.status}`), { status: response.status, code: problem.error });
}

/**
 * isUnanswered reports whether a request has failed without a response of the gateway. 502 and 504 are a proxy's.
 * @param {LoadError} error
 */
export const isUnanswered = ({ status }) => !status || status === 502 || status === 504;

/**
 * reason says why a request has failed, as a clause.
 * @param {LoadError} error
 */
export const reason = (error) => (isUnanswered(error) ? `this node does not respond (${error.message})` : error.message);

/**
 * watch shows a list again and again. It skips a hidden tab, because each request reads Redis.
 * @param {() => string} path @param {number} milliseconds @param {(list: any) => void} show
 */
export async function watch(path, milliseconds, show) {
  try {
    if (!document.hidden) show(await load(path()));
  } catch (err) {
    show({ problem: reason(/** @type {LoadError} */ (err)) });
  } finally {
    setTimeout(watch, milliseconds, path, milliseconds, show);
  }
}
