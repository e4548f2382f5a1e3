// How the service worker talks to the site's pages, none of which it controls.

const TIMEOUT = 1_000; // ms

export const worker = /** @type {any} */ (self); // TypeScript has no types for both pages and workers

/** @returns {Promise<any[]>} the last focused first */
export const pages = () => worker.clients.matchAll({type: 'window', includeUncontrolled: true});

/**
 * Returns a page's response: undefined if it is frozen or has no push.js.
 *
 * @param {any} page
 * @param {object} question
 * @param {number} [timeout] ms
 * @returns {Promise<any>}
 */
export const askPage = (page, question, timeout = TIMEOUT) => new Promise((resolve) => {
  const {port1, port2} = new MessageChannel();
  port1.onmessage = ({data}) => resolve(data);
  setTimeout(resolve, timeout);
  page.postMessage({herald: true, ...question}, [port2]);
});

/**
 * Whether one of the pages says yes.
 *
 * @param {any[]} asked
 * @param {object} question
 */
export const yes = async (asked, question) => (await Promise.all(asked.map((page) => askPage(page, question)))).includes(true);
