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
