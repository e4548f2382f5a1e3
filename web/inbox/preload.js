// A gateway serves only its own version of the scripts. So a page fetches the parts of <herald-inbox> before it needs
// them, and still has them after an update. Only an inbox.js that a gateway serves loads this file (internal/server/scripts.go).

const PARTS = ['on-demand', 'controls', 'push', 'tally', 'preferences', 'results'];
const RETRY = 5_000; // ms after the first failure; it doubles

const requested = /** @type {Set<string>} */ (new Set());

/**
 * Fetches each part once, without running it.
 *
 * @param {string} version of the scripts
 * @param {() => void} outdated is called if the gateway no longer has that version
 * @param {object} [words] the inbox's texts by language; the settings need the same languages
 */
export function preload(version, outdated, words = {}) {
  const texts = Object.keys(words).filter((lang) => lang !== 'en').map((lang) => `preferences-${lang}`);

  for (const name of [...PARTS, ...texts]) {
    if (requested.has(name)) continue;

    requested.add(name);
    keep(new URL(`${name}.js?v=${version}`, import.meta.url).href, outdated, RETRY);
  }
}

/**
 * Puts a module into the browser's cache, for the next page, and then into this page's module map, which is never
 * evicted. In that order, because the map also remembers a failure for good.
 *
 * @param {string} href
 * @param {() => void} outdated
 * @param {number} backoff ms
 */
async function keep(href, outdated, backoff) {
  const status = await download(href).catch(() => 0);

  if (status === 200) addToModuleMap(href);
  else if (status === 404) outdated();
  else setTimeout(keep, backoff, href, outdated, 2 * backoff);
}

/** @param {string} href */
function addToModuleMap(href) {
  // An import inherits its script's nonce, but a link does not.
  const script = /** @type {HTMLScriptElement|null} */ (document.querySelector('script[nonce]'));
  const link = Object.assign(document.createElement('link'), {rel: 'modulepreload', nonce: script?.nonce ?? '', href});

  document.head.append(link);
}

/** @param {string} href */
async function download(href) {
  const response = await fetch(href, {priority: 'low'});
  await response.arrayBuffer();

  return response.status;
}
