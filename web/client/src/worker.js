// herald-sw.js, the service worker that shows push messages while no page does. push.js registers it,
// with ?gateway=. A worker of the site can import it by importScripts.
//
// It is built as a function, which keeps its names out of a script that imports it.
import {sleep} from './lifecycle.js';
import {subscriber} from './subscriber.js';
import {withTrayLock} from './tray-lock.js';
import {openTarget} from './worker-clicks.js';
import {pages, worker, yes} from './worker-pages.js';

// Limit: Browsers differ in what a push does. Safari shows every push, even while your page is visible, because it
// revokes the permission after silent ones. From 18.4 it bypasses the service worker, so a click marks nothing as
// read and is not offered to your router. A push that replaces another alerts again only in browsers that support
// renotify.

const LOAD_RETRIES = 30; // a second apart, until a new page has loaded push.js

{
  const gateway = new URL(new URL(location.href).searchParams.get('gateway') ?? '.', location.href);
  // Safari revokes the permission after a few messages that show nothing.
  // Every browser on iOS is WebKit. From Safari 18.4 on, these messages need no worker.
  const webKit = /^(?!.*Chrom(e|ium)\/).*AppleWebKit/.test(worker.navigator?.userAgent ?? '');

  /**
   * A request with the browser's cookies.
   *
   * @param {string|undefined} user the subscription's owner; the gateway rejects anybody else's cookie
   * @param {string} path
   * @param {object} [body]
   * @param {string} [method] with a body
   */
  const ask = (user, path, body, method = 'POST') => {
    const url = new URL(path, gateway);
    if (user) url.searchParams.set('heraldUser', user);

    return fetch(url, {credentials: 'include', ...(body && {method, headers: {'Content-Type': 'application/json'}, body: JSON.stringify(body)})});
  };

  /** @param {any} message */
  const show = async ({title, navigate, data, ...options}) => {
    const visible = webKit ? [] : (await pages()).filter((page) => page.visibilityState === 'visible');
    if (await yes(visible, {data: data?.digest ? {workspace: '*'} : data})) return;

    await withTrayLock(() => worker.registration.showNotification(title, {...options, data: {...data, navigate}}));
  };

  /** @param {Promise<Response>} request */
  const ok = (request) => request.then((response) => response.ok, () => false);

  /**
   * Whether the cookie is a user's; undefined if that is not known. Nodes of 0.14.0 do not check it themselves.
   *
   * @param {string} user
   * @returns {Promise<boolean|undefined>}
   */
  const hasCookie = (user) => ask(user, 'poll?wait=0').then((response) => response.json())
    .then(({hello, error}) => (error === 'other_user' ? false : hello && hello.userId === user), () => undefined);

  /**
   * Opens a notification and marks it as read: through a page, else with the cookie, unless that is another user's,
   * else with the subscription's secret. If the gateway rejects that too, a page that the click has opened may do it.
   *
   * @param {any} notification
   */
  const click = async (notification) => {
    const {id} = notification.data;
    const [known, opened] = await Promise.all([subscriber(), openTarget(notification).catch(() => false)]);
    const user = known?.userId;

    const markInPage = async () => yes(await pages(), {read: id, user});
    if (!id || await markInPage()) return;

    const sameUser = !user || await hasCookie(user) !== false;
    if (sameUser && await ok(ask(user, 'inbox/state', {ids: [id], read: true}))) return;

    if (known && await ok(ask(user, 'push/read', {userId: user, subscription: known.subscription, id}))) return;
    if (!opened) return;

    for (let i = 0; i < LOAD_RETRIES && !await markInPage(); i++) await sleep(1_000);
  };

  worker.addEventListener('push', (/** @type {any} */ event) => {
    let message;
    try {
      message = event.data?.json();
    } catch {
      return; // of another sender
    }
    if (message?.web_push === 8030) event.waitUntil(show(message.notification));
  });

  worker.addEventListener('notificationclick', (/** @type {any} */ event) => {
    if (!event.notification.data?.navigate) return;

    event.notification.close();
    event.waitUntil(click(event.notification));
  });

  /**
   * Stores the subscription that replaces this browser's: by the user's cookie, else by the old one's secret.
   *
   * @param {any} event
   */
  const replace = async ({oldSubscription, newSubscription}) => {
    const known = await subscriber();
    const user = known?.userId;
    const key = known?.key ?? oldSubscription?.options?.applicationServerKey ?? (newSubscription ? '' : (await (await ask(user, 'push/key')).json()).key);
    const subscription = JSON.parse(JSON.stringify(newSubscription ??
      await worker.registration.pushManager.subscribe({userVisibleOnly: true, applicationServerKey: key})));
    if ((!user || await hasCookie(user)) && await ok(ask(user, 'push/subscriptions', {...subscription, locale: known?.locale}))) {
      const endpoint = oldSubscription?.endpoint; // without it, the push service tells the gateway
      if (endpoint && endpoint !== subscription.endpoint) await ok(ask(user, 'push/subscriptions', {endpoint}, 'DELETE'));
    } else if (!known || !await ok(ask(user, 'push/replacement', {userId: user, old: known.subscription, new: subscription}))) {
      await yes(await pages(), {key, subscription}); // one that is connected has a token; otherwise the next page renews it
      return;
    }
    if (known) await subscriber({...known, subscription});
  };

  worker.addEventListener('pushsubscriptionchange', (/** @type {any} */ event) => event.waitUntil(replace(event)));
}

// The inbox starts this file as a plain worker to learn whether the site has it. A service worker has no postMessage.
/** @type {any} */ (globalThis).postMessage?.('herald');
