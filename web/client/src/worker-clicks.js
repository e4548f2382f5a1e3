// Chooses the window for a click on a notification. It never loads another page into an open window,
// which may hold a draft. clicks.js is the page's part.
import {askPage, pages, worker} from './worker-pages.js';

// Limit: A click needs your page's help. Without the inbox, useInbox or a Push, an open page gets the focus but
// does not go to the link's hash. A frozen tab cannot respond, so a link to another path opens a new window.

// A click allows one focus() or openWindow(): for 10 s in Chromium, but only for 1 s in Firefox.
const BUDGET = /Chrom(e|ium)\//.test(worker.navigator?.userAgent ?? '') ? 4_000 : 700; // ms
const TRANSIT = 100; // ms for a page's response to arrive

/** @param {string} url */
const withoutHash = (url) => url.split('#')[0];

/**
 * Returns the windows that a click may use. A client's own `url` does not follow a router, so they are asked.
 *
 * @returns {Promise<{page: any, url: string, responds: boolean}[]>}
 */
async function locate() {
  const windows = (await pages()).filter((page) => page.frameType !== 'nested');
  const located = await Promise.all(windows.map(async (page) => {
    const response = await askPage(page, {locate: true}, BUDGET / 4);
    if (response?.otherUser) return [];

    return {page, url: response?.url ?? page.url, responds: Boolean(response?.url)};
  }));

  return located.flat();
}

/**
 * Shows the target in an open window, and returns that window's client, if there is one.
 *
 * @param {URL} target
 * @param {any} clicked the system's notification
 */
async function reuse({href, origin}, {title, body, timestamp, data: {id, kind, workspace, broadcast, group}}) {
  const home = new URL('/', location.href);
  if (origin !== home.origin) return undefined;

  const anyPage = href === home.href; // also what a message without a link has
  const message = {title, text: body, url: anyPage ? undefined : href.slice(origin.length)};
  const notification = {type: 'notification', id, ts: timestamp, kind, workspace, broadcast, group, message};
  const click = {url: href, notification, deadline: Date.now() + BUDGET};
  const windows = await locate();

  const same = windows.find(({url}) => url === href) ?? windows.find(({url}) => withoutHash(url) === withoutHash(href));
  if (same) {
    askPage(same.page, {click}); // a frozen page gets it when the focus wakes it
    return same.page;
  }

  for (const {page, responds} of windows) {
    const left = click.deadline - Date.now();
    if (responds && left > 0 && await askPage(page, {click}, left + TRANSIT)) return page;
  }

  return anyPage ? windows[0]?.page : undefined;
}

/**
 * Shows a notification's target, and reports whether that has opened a page of the site.
 *
 * @param {any} clicked
 */
export async function openTarget(clicked) {
  const target = new URL(clicked.data.navigate, location.href);

  const page = await reuse(target, clicked);
  if (!page) return Boolean((await worker.clients.openWindow(target.href))?.id);

  await page.focus();
  return false;
}
