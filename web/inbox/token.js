import {failure} from '../client/src/failure.js';

/** @typedef {Element & {options: import('herald-client').Options}} Host */

/**
 * Returns the options for an element's own client. That client always calls the element's newest token function.
 *
 * @param {Host} element
 * @returns {import('herald-client').Options}
 */
export function clientOptions(element) {
  const {options} = element;
  const url = element.getAttribute('token-url');
  if (typeof options.token === 'function') return {...options, token: () => /** @type {() => string} */ (element.options.token)()};

  return url ? {token: () => fetchToken(url), ...options} : options;
}

/**
 * A JWT from the page's server: as text, or as `{"token": …}`. If the user is logged out, it rejects with the status
 * 401, however the server says so. The client itself treats a page of HTML in that way.
 *
 * @param {string} url
 */
async function fetchToken(url) {
  const response = await fetch(url, {cache: 'no-store'}).catch(async (error) => {
    // A redirect to a login page on another origin fails like the network.
    const {type} = await fetch(url, {cache: 'no-store', redirect: 'manual'});
    throw type === 'opaqueredirect' ? failure(`${url} redirects to another site`, 401) : error;
  });

  const {ok, status, redirected} = response;
  const temporary = status >= 500 || status === 408 || status === 429;
  const loggedOut = status === 403 || (redirected && !temporary);
  if (!ok) throw failure(`${url} returned HTTP ${status}`, loggedOut ? 401 : status);

  const token = tokenIn(await response.text());
  if (!token) throw failure(`${url} returned no token`, 401);

  return token;
}

/**
 * @param {string} text
 * @returns {string|undefined}
 */
function tokenIn(text) {
  try {
    return /^\s*{/.test(text) ? JSON.parse(text).token : text.trim();
  } catch {
    return undefined;
  }
}
