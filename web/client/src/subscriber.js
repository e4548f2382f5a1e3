import {USER} from './push-keys.js';

/** The registrations that `Push` has made. The app's own service workers have other scopes. */
export async function workers() {
  const registrations = await navigator.serviceWorker.getRegistrations();
  return registrations.filter(({scope}) => scope.endsWith('/herald-push/'));
}

/** The user whose notifications this browser shows; null if there is none, or site data is blocked. */
export function subscribed() {
  try {
    return localStorage.getItem(USER);
  } catch {
    return null;
  }
}

/**
 * What the gateway has of this browser's subscription. A service worker has no token, and proves with
 * this that it may replace the subscription, or mark a clicked notification as read.
 *
 * @typedef {object} Subscriber
 * @property {string} userId
 * @property {string} key the gateway's
 * @property {PushSubscriptionJSON} subscription
 * @property {string} [locale] the language of the page that stored it
 */

/**
 * Reads or writes the record in IndexedDB, which pages and workers share. Without IndexedDB there is none.
 *
 * @param {Subscriber|null} [value] null removes it
 * @returns {Promise<Subscriber|undefined>}
 */
export function subscriber(value) {
  return new Promise((resolve, reject) => {
    const opening = indexedDB.open('herald-push');
    opening.onupgradeneeded = () => opening.result.createObjectStore('push');
    opening.onerror = reject;
    opening.onsuccess = () => {
      const transaction = opening.result.transaction('push', 'readwrite');
      const store = transaction.objectStore('push');
      if (value) store.put(value, 0);
      else if (value === null) store.delete(0);
      const reading = store.get(0);
      transaction.oncomplete = () => resolve(reading.result);
      transaction.onabort = reject;
      opening.result.close();
    };
  }).catch(() => undefined);
}
