import {failure} from './failure.js';

/**
 * Returns the claims of a JWT, or none if they cannot be read. The gateway verifies it.
 *
 * @param {string|undefined} token
 */
function claimsOf(token) {
  try {
    const payload = String(token).split('.')[1].replace(/-/g, '+').replace(/_/g, '/');
    return Object(JSON.parse(decodeURIComponent(escape(atob(payload))))); // as UTF-8, without a TextDecoder
  } catch {
    return {};
  }
}

/**
 * When a JWT expires, in Unix ms; NaN if that cannot be read.
 *
 * @param {string|undefined} token
 */
export const expiry = (token) => claimsOf(token).exp * 1000;

/**
 * Whether a new token may belong to another user than the last one. Only the gateway knows which claim names the user,
 * so this compares `sub`, and every claim that had the user's ID.
 *
 * @param {string} last
 * @param {string|undefined} next
 * @param {string|undefined} user
 */
export function changesUser(last, next, user) {
  /** @type {(value: unknown) => boolean} */
  const isUser = (value) => value === user || value === Number(user);

  /** @type {(a: any, b: any) => boolean} */
  const differs = (a, b) => (a === Object(a) ? Object.keys(a).some((name) => differs(a[name], b?.[name])) : isUser(a) && !isUser(b));

  const [before, after] = [last, next].map(claimsOf);
  return before.sub !== after.sub || differs(before, after);
}

/**
 * Removes the line break that a file or a command leaves.
 *
 * @param {string|undefined} token
 */
export const trimmed = (token) => (typeof token === 'string' ? token.trim() : token);

/**
 * Returns what a token function has returned, trimmed. When a session ends, most frameworks redirect to their login
 * page, so anything like a page, JSON or a URL fails as a 401 would.
 *
 * @param {string|undefined} result
 */
export function checked(result) {
  const token = trimmed(result);
  if (/[\s<"{[/:]/.test(String(token))) throw failure('it returned no token', 401);

  return token;
}
