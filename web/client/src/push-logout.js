// Ends this browser's push subscription when its user has left. Every client does that, also in a page without push.js.
//
// The subscription's owner is in localStorage, which a page can read at once, and in IndexedDB, which survives
// localStorage.clear(). A logout first writes a mark, and removes it last. If the page is left in between, the next
// page finds the mark and finishes the work.
import {withLock} from './lock.js';
import {ENDING, USER} from './push-keys.js';
import {subscribed, subscriber, workers} from './subscriber.js';

/** @typedef {import('./types.js').Clear['request']} Requester */

/** Sends requests as each user whom this page has shown, also after it has made a client for the next one. */
const requesters = /** @type {Map<string|undefined, Requester>} */ (new Map());

/** The page's clients that are not closed. A page may show several users, or connect to several gateways. */
const clients = /** @type {Set<import('./client.js').Client<any>>} */ (new Set());

/** Without the permission, a browser has no subscription, but it may still have a record of one. */
const mayHavePush = () => globalThis.navigator?.serviceWorker && (globalThis.Notification?.permission === 'granted' || subscribed());

/**
 * Makes the changes of the subscription take turns, in all pages. Each has several steps, and would otherwise undo
 * parts of a later one. The task must not wait for another task.
 *
 * @template T
 * @param {() => Promise<T>} task
 */
export const withPushLock = (task) => withLock('herald-push', 10_000, task);

/**
 * Ends the subscription if a logout is unfinished, or if it belongs to someone other than `userId`. Otherwise it
 * returns the subscription's owner, if there is one.
 *
 * @param {Requester} [request] tells the gateway, unless the page has the owner's own credentials
 * @param {string} [userId] who is logged in, if that is certain
 * @param {string|null} [ending] the mark of a logout
 */
async function reconcile(request, userId, ending = localStorage.getItem(ENDING)) {
  const registrations = await workers();
  const [known, ...subscriptions] = await Promise.all([
    registrations.length ? subscriber() : undefined,
    ...registrations.map(({pushManager}) => pushManager.getSubscription()),
  ]);

  const current = subscriptions.find(Boolean);
  const owner = subscribed() ?? known?.userId;
  const loggedOut = ending !== null && (!ending || !owner || ending === owner);
  const foreign = userId && userId !== owner;

  if (loggedOut || foreign) {
    // Without this request, the gateway learns it from the push service.
    const send = requesters.get(owner) ?? request;
    const removals = [...new Set([known?.subscription.endpoint, current?.endpoint])].map((endpoint) =>
      endpoint && send?.('push/subscriptions', {method: 'DELETE', body: JSON.stringify({endpoint}), keepalive: true}).catch(() => {}));

    await Promise.all(registrations.map(async (registration, i) => {
      await subscriptions[i]?.unsubscribe();
      for (const n of await registration.getNotifications().catch(() => [])) n.close();
    }));

    if (known) await subscriber(null);
    localStorage.removeItem(USER);
    localStorage.removeItem(ENDING);
    await Promise.all(removals);
    return undefined;
  }

  if (ending) localStorage.removeItem(ENDING); // another user has logged out
  return current && owner;
}

/**
 * Like `reconcile`, but does nothing in a browser without Web Push.
 *
 * @param {Requester} [request]
 * @param {string} [userId]
 */
export const settlePush = async (request, userId) => mayHavePush() && reconcile(request, userId);

/**
 * Ends the subscription, and closes the notifications that it has shown. If that fails, the next page tries again.
 *
 * @param {Requester} request
 * @param {string} [userId] another user's subscription stays; by default, anyone's ends
 */
export async function endPush(request, userId = '') {
  if (!mayHavePush() || (userId && userId !== (subscribed() ?? userId))) return;

  const mark = () => localStorage.setItem(ENDING, userId);
  addEventListener('pagehide', mark); // the app may clear localStorage after the logout

  const ended = reconcile(request, undefined, userId).finally(() => removeEventListener('pagehide', mark));
  withPushLock(() => ended.catch(() => {})); // a logout cannot wait for its turn, but later changes wait for it
  localStorage.removeItem(USER);
  mark(); // last, because it throws if localStorage is full
  await ended;
}

/**
 * Ends another user's subscription after a login, unless the page is also connected as that user.
 *
 * @param {Requester} request
 * @param {string} userId who has logged in
 */
async function settleLogin(request, userId) {
  if (!mayHavePush()) return;

  await Promise.allSettled([...clients].map((client) => client.ready()));

  await withPushLock(async () => {
    const owner = await reconcile(request);
    const present = owner && [...clients].some((client) => client.userId === owner);
    if (!present) await reconcile(request, userId);
  });
}

/**
 * Ends the subscription when a client's user logs out, or another user logs in.
 *
 * @param {import('./client.js').Client<any>} herald
 */
export function endPushAtLogout(herald) {
  /** @type {Requester} */
  const own = (path, init) => herald.request(path, init);
  let settled = false; // a reconnect in an old tab is no login, and must not end a newer user's subscription

  clients.add(herald);
  herald.on('state', ({state}) => (state === 'closed' ? clients.delete(herald) : clients.add(herald)));
  herald.on('open', ({userId}) => {
    requesters.set(userId, own);
    if (settled) return;

    settled = true;
    settleLogin(own, userId).catch(() => { settled = false; });
  });
  herald.on('clear', ({userId, loggedOut, byGateway, request}) => {
    settled = false;
    if (userId) requesters.set(userId, request);

    // With byGateway, the gateway has ended or only suspended the subscription. Push asks which.
    if (loggedOut && !byGateway) endPush(request, userId).catch(() => {});
  });

  settlePush(own).catch(() => {});
}
