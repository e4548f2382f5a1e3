// Checks this browser's push subscription at the gateway.
import {locate} from './registration.js';
import {subscriber} from './subscriber.js';

const TIMEOUT = 10_000; // ms for a request

/** @typedef {import('./types.js').Clear['request']} Requester */

/**
 * @param {Requester} request
 * @param {string} path
 * @param {string} [method]
 * @param {object} [body]
 */
export async function ask(request, path, method, body) {
  const answer = await request(path, {method, body: body && JSON.stringify(body), signal: AbortSignal.timeout(TIMEOUT)});
  if (!answer.ok) throw new Error(`${path}: HTTP ${answer.status}`);
  return answer;
}

/**
 * Returns the gateway's id of a subscription. The endpoint is a secret, which must not be in a URL.
 *
 * @param {string} endpoint
 */
async function idOf(endpoint) {
  const hash = await crypto.subtle.digest('SHA-256', new TextEncoder().encode(endpoint));
  return btoa(String.fromCharCode(...new Uint8Array(hash, 0, 12))).replaceAll('+', '-').replaceAll('/', '_');
}

/**
 * Returns the gateway's address and key, and what has become of the subscription that was stored last.
 *
 * @param {Requester} request
 * @param {string} path of the worker's script
 */
export async function statusOf(request, path) {
  const known = await subscriber();
  const endpoint = known?.subscription.endpoint;
  const response = await ask(request, endpoint ? `push/key?subscription=${await idOf(endpoint)}` : 'push/key');
  const {key, subscribed: stored} = await response.json();

  const registration = await navigator.serviceWorker.getRegistration(locate(path).scope);
  const current = await registration?.pushManager.getSubscription();
  const held = current?.endpoint === endpoint;

  return {
    key, gateway: new URL('..', response.url).href,
    intact: held && stored && key === known?.key,
    ended: !held || stored === false,
    dead: held && stored === false ? current : undefined,
  };
}

/**
 * Lets the gateway end or suspend this browser's subscription by its current cookies. The result is empty
 * if it did neither, or the request failed.
 *
 * @param {string} userId
 * @param {Requester} request
 * @returns {Promise<{ended?: boolean, suspended?: boolean}>}
 */
export async function checkLogin(userId, request) {
  try {
    const old = (await subscriber())?.subscription;
    const response = old && await request('push/replacement', {method: 'POST', body: JSON.stringify({userId, old, new: old, checkLogin: true})});
    return response?.status === 200 ? await response.json() : {};
  } catch {
    return {};
  }
}
