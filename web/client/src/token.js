import {failure} from './failure.js';

/**
 * When a JWT expires, in Unix ms; NaN if that cannot be read. The gateway verifies it.
 *
 * @param {string|undefined} token
 */
export function expiry(token) {
  try {
    const payload = String(token).split('.')[1].replace(/-/g, '+').replace(/_/g, '/');
    return JSON.parse(atob(payload)).exp * 1000;
  } catch {
    return NaN;
  }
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
