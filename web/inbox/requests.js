// What the parts of the inbox share when they read pages and change marks.

/**
 * @typedef {import('herald-client').Herald} Herald
 * @typedef {import('herald-client').Query} Query
 */

/** The gateway's limit for a page, and for the ids of a request. */
export const LARGEST_PAGE = 100;

/** As a query's `workspace`, it keeps one in the client's URL out of the request. */
export const NO_WORKSPACE = /** @type {any} */ ([]);

const TIMEOUT = 10_000; // ms for a change

/**
 * Changes marks. A state frame follows for each.
 *
 * @param {Herald} herald
 * @param {string} path
 * @param {object} body
 * @param {boolean} [keepalive] the request outlives the page
 */
export async function post(herald, path, body, keepalive) {
  const init = {method: 'POST', body: JSON.stringify(body), keepalive, signal: AbortSignal.timeout?.(TIMEOUT)}; // React Native may lack it

  // The page may be gone before a new token arrives, so the last one is tried first.
  let response = await herald.request(path, /** @type {RequestInit} */ ({...init, leaving: keepalive}));
  if (keepalive && response.status === 401) response = await herald.request(path, init);

  if (!response.ok) throw new Error(`The gateway returned HTTP ${response.status}.`);
}

/**
 * The pages of a query, from an id down to the oldest that is stored.
 *
 * @param {Herald} herald
 * @param {Query} query
 * @param {number} upTo
 */
export async function* pages(herald, query, upTo) {
  for (let before = upTo && upTo + 1; before;) {
    const page = await herald.inbox({...query, limit: LARGEST_PAGE, before});
    yield page;
    before = page.next ?? 0;
  }
}
