// herald-sw.js, the service worker that shows push messages while no page does. push.js registers it,
// with ?gateway=. A worker of the site can import it by importScripts.
//
// It is built as a function, which keeps its names out of a script that imports it.
import {subscriber} from './subscriber.js';

{
  const worker = /** @type {any} */ (self); // TypeScript has no types for both pages and workers
  const gateway = new URL(new URL(location.href).searchParams.get('gateway') ?? '.', location.href);
  const patience = 1000; // ms for the answer of a page
  // Safari revokes the permission after a few messages that show nothing.
  // Every browser on iOS is WebKit. From Safari 18.4 on, these messages need no worker.
  const webKit = /^(?!.*Chrom(e|ium)\/).*AppleWebKit/.test(worker.navigator?.userAgent ?? '');

  /** @returns {Promise<any[]>} */
  const pages = () => worker.clients.matchAll({type: 'window', includeUncontrolled: true});

  /**
   * Whether a page says yes. One without push.js says nothing.
   *
   * @param {any[]} asked
   * @param {object} question
   */
  const yes = async (asked, question) => (await Promise.all(asked.map((page) => new Promise((resolve) => {
    const {port1, port2} = new MessageChannel();
    port1.onmessage = ({data}) => resolve(data);
    setTimeout(resolve, patience);
    page.postMessage({herald: true, ...question}, [port2]);
  })))).includes(true);

  /**
   * A request with the user's cookies.
   *
   * @param {string} path
   * @param {object} [body]
   * @param {string} [method] with a body
   */
  const ask = (path, body, method = 'POST') => fetch(new URL(path, gateway), {
    credentials: 'include', ...(body && {method, headers: {'Content-Type': 'application/json'}, body: JSON.stringify(body)}),
  });

  /** @param {any} message */
  const show = async ({title, navigate, data, ...options}) => {
    const visible = webKit ? [] : (await pages()).filter((page) => page.visibilityState === 'visible');
    if (!await yes(visible, {})) await worker.registration.showNotification(title, {...options, data: {...data, navigate}});
  };

  /** @param {string} url the site's first page stands for any page */
  const open = async (url) => {
    const all = await pages();
    const page = all.find((p) => p.url === url) ?? (url === new URL('/', location.href).href ? all[0] : undefined);
    return page ? page.focus() : worker.clients.openWindow(url);
  };

  /** @param {number} id */
  const read = async (id) => {
    if (id && !await yes(await pages(), {read: id})) await ask('inbox/state', {ids: [id], read: true});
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
    const {navigate, id} = event.notification.data ?? {};
    if (!navigate) return;
    event.notification.close();
    event.waitUntil(open(new URL(navigate, location.href).href).finally(() => read(id))); // also by the page that it opens
  });

  /**
   * Stores the subscription that replaces this browser's: by the user's cookie, else by the old one's secret.
   *
   * @param {any} event
   */
  const replace = async ({oldSubscription, newSubscription}) => {
    const known = await subscriber();
    const key = known?.key ?? oldSubscription?.options?.applicationServerKey ?? (newSubscription ? '' : (await (await ask('push/key')).json()).key);
    const subscription = JSON.parse(JSON.stringify(newSubscription ??
      await worker.registration.pushManager.subscribe({userVisibleOnly: true, applicationServerKey: key})));
    const ok = (/** @type {Promise<Response>} */ request) => request.then((response) => response.ok, () => false);
    const cookieOf = await ask('poll?wait=0').then((response) => response.json()).then(({hello}) => hello?.userId, () => undefined);
    if ((!known || known.userId === cookieOf) && await ok(ask('push/subscriptions', {...subscription, locale: known?.locale}))) {
      const endpoint = oldSubscription?.endpoint; // without it, the push service tells the gateway
      if (endpoint && endpoint !== subscription.endpoint) await ok(ask('push/subscriptions', {endpoint}, 'DELETE'));
    } else if (!known || !await ok(ask('push/replacement', {userId: known.userId, old: known.subscription, new: subscription}))) {
      await yes(await pages(), {key, subscription}); // one that is connected has a token; otherwise the next page renews it
      return;
    }
    if (known) await subscriber({...known, subscription});
  };

  worker.addEventListener('pushsubscriptionchange', (/** @type {any} */ event) => event.waitUntil(replace(event)));
}

// The inbox starts this file as a plain worker to learn whether the site has it. A service worker has no postMessage.
/** @type {any} */ (globalThis).postMessage?.('herald');
