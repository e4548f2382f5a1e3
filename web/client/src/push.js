import {takeClicks} from './clicks.js';
import {coalesce, onReturn, whileAlive} from './lifecycle.js';
import {ENDING, USER} from './push-keys.js';
import {endPush, settlePush, withPushLock} from './push-logout.js';
import {locate, register, trusted} from './registration.js';
import {subscribed, subscriber} from './subscriber.js';
import {ask, checkLogin, statusOf} from './subscription.js';
import {closeWhenRead} from './tray.js';

// Code that is shared with React Native imports this file where there is no EventTarget.
const Base = /** @type {typeof EventTarget} */ (globalThis.EventTarget ?? Object);

/** The subscribed user as this page last read it, so that the switch stays on when the app clears localStorage. */
let remembered = /** @type {string|null} */ (null);

/** The page's instances whose clients are not closed for good. */
const instances = /** @type {Set<Push>} */ (new Set());

/** The language of pushes. Pages also write `en_US.UTF-8`. */
const language = () => globalThis.document?.documentElement?.lang.trim().replace(/[.@].*/, '') || navigator.language;

const following = /** @type {WeakSet<object>} */ (new WeakSet());

/**
 * Closes this browser's notifications once they are read, and takes clicks on them. `Push`, the inbox
 * and `useInbox` call it themselves.
 *
 * @param {import('./client.js').Client<any>} herald
 */
export function followTray(herald) {
  if (!globalThis.navigator?.serviceWorker || following.has(herald)) return;

  following.add(herald);
  closeWhenRead(herald);
  takeClicks(herald);
}

/**
 * Whether notifications come while no page is open. `denied`: only the user can change that, in the
 * browser's settings. `unsupported`: on iPhones until the site is on the home screen.
 *
 * @typedef {'on'|'off'|'denied'|'unsupported'} PushState
 */

/**
 * Notifications of the system, for a user who has no page of the site open. It fires `change` when `state` has changed.
 *
 *     const push = new Push(herald);
 *     button.onclick = () => push.enable();
 */
export class Push extends Base {
  #herald;
  #script;
  #renewed = false; // since the user's credentials last changed
  #locale = ''; // last sent to the gateway, or about to be
  #ended = false; // the subscription has, and there is no new one yet
  #announced; // the state at the last `change`

  /**
   * @param {import('./client.js').Client<any>} herald
   * @param {{worker?: string}} [options] `worker`: where the site has herald-sw.js
   */
  constructor(herald, {worker = '/herald-sw.js'} = {}) {
    super();
    this.#herald = herald;
    this.#script = worker;
    this.#announced = this.state;
    if (this.state === 'unsupported') return;

    navigator.serviceWorker.addEventListener('message', Push.#answerWorker);
    followTray(herald);
    whileAlive(herald, (signal) => this.#followPage(signal));

    herald.on('open', ({userId}) => this.#renewInTurn(userId));
    let asFormer = this.#request; // with the credentials of the user who was cleared
    herald.on('clear', ({userId, loggedOut, byGateway, request}) => {
      this.#renewed = false; // the gateway ends a subscription with its session, and the user may get a new one
      asFormer = request;
      if (byGateway && userId === remembered) this.#disableUnlessSuspended(userId, request).catch(() => {});
      else if (loggedOut) remembered = null;
    });
    herald.on('state', ({state, code}) => {
      this.#announce();

      if (code === 4001) this.#renewed = false; // the gateway may have suspended the subscription
      if (state === 'closed' && code === 4001 && remembered) this.#disableIfEnded(remembered, asFormer).catch(() => {});
    });
    if (herald.state === 'open') herald.ready().then(({userId}) => this.#renewInTurn(userId), () => {});
    else withPushLock(() => this.#restore());
  }

  /** @returns {PushState} */
  get state() {
    const {Notification, PushManager, navigator} = globalThis;
    if (!Notification || !PushManager || !navigator.serviceWorker) return 'unsupported';
    if (Notification.permission === 'denied') return 'denied';
    return this.#wanted && !this.#ended ? 'on' : 'off';
  }

  /** Whether the user has switched it on, and the browser allows it. */
  get #wanted() {
    remembered = subscribed() ?? remembered;
    return Notification.permission === 'granted' && remembered !== null && remembered === (this.#herald.userId ?? remembered);
  }

  /** The worker's address, as trusted types require it. For the package's own elements. */
  get workerURL() { return trusted(locate(this.#script).script); }

  /**
   * Whether `enable()` can work: the browser supports Web Push, the gateway has a key, and the site has
   * the service worker. So a page can hide a switch that would fail.
   */
  async available() {
    if (this.state === 'unsupported') return false;
    try {
      const [{headers}] = await Promise.all([fetch(locate(this.#script).script), ask(this.#request, 'push/key')]);
      return /javascript/.test(headers.get('Content-Type') ?? ''); // many sites answer any path with a page
    } catch {
      return false;
    }
  }

  /**
   * Asks the user for permission, if need be, and subscribes the browser. Call it when the user clicks:
   * browsers ignore, or punish, a page that asks by itself.
   */
  async enable() {
    if (this.state === 'unsupported') return this.state;
    if (Notification.permission === 'default' && navigator.userActivation?.isActive === false) {
      throw new Error('push.enable() must be called when the user clicks.');
    }
    if (await Notification.requestPermission() === 'granted') {
      const {userId} = await this.#herald.ready();
      await withPushLock(async () => {
        await settlePush(this.#request, userId); // the previous user's endpoint must not be used again
        await this.#subscribe(userId);
        localStorage.setItem(USER, userId);
        if (userId !== this.#herald.userId) await this.#end(this.#request, userId); // the user has logged out meanwhile
        else if (this.#locale !== language()) await this.#renew(userId);
      });
    }
    this.#announce();
    return this.state;
  }

  /** Ends the subscription of this browser, and closes the notifications that it has shown. */
  async disable() {
    if (this.state === 'unsupported') return this.state;
    await this.#end(this.#request);
    return this.state;
  }

  /**
   * @param {import('./types.js').Clear['request']} request
   * @param {string} [userId] another user's subscription stays
   */
  #end(request, userId) {
    const ended = endPush(request, userId);
    remembered = null;
    this.#announce();
    return ended;
  }

  /** Finishes an interrupted logout, or finds the subscribed user again after the app has cleared localStorage. */
  async #restore() {
    const owner = subscribed() === null && await settlePush(this.#request).catch(() => {});
    const current = owner && owner === (this.#herald.userId ?? owner); // another user's is about to end
    if (current && localStorage.getItem(ENDING) === null) localStorage.setItem(USER, owner);

    remembered = subscribed();
    this.#announce();
  }

  /** @param {AbortSignal} signal */
  #followPage(signal) {
    const herald = this.#herald;
    const observer = globalThis.MutationObserver && new MutationObserver(() => {
      if (herald.state === 'open' && herald.userId) this.#renewInTurn(herald.userId); // otherwise the next connection does
    });

    observer?.observe(document.documentElement, {attributeFilter: ['lang']});
    instances.add(this);
    signal.onabort = () => {
      observer?.disconnect();
      instances.delete(this);
    };

    const verify = coalesce(() => withPushLock(() => this.#verify()));
    const refresh = () => {
      this.#announce();
      verify();
    };

    onReturn(refresh, signal);
    navigator.permissions?.query({name: 'notifications'}).then((status) => status.addEventListener('change', refresh, {signal}), () => {});
    globalThis.addEventListener?.('storage', ({key}) => {
      if (key?.startsWith(USER)) remembered = null; // another tab has turned it on or off
      this.#announce();
    }, {signal});
  }

  /** Fires `change` on each instance whose state has changed. */
  #announce() {
    for (const push of [this, ...instances]) {
      if (push.#announced === push.state) continue;

      push.#announced = push.state;
      push.dispatchEvent(new Event('change'));
    }
  }

  /** Renews the subscription unless both the browser and the gateway still have it. */
  async #verify() {
    const herald = this.#herald;
    await this.#restore();
    if (!this.#wanted) return;

    const status = herald.state === 'open' ? await statusOf(this.#request, this.#script).catch(() => undefined) : undefined;
    if (status?.intact && this.#renewed) return;

    this.#renewed = false;
    if (this.#wanted && herald.state === 'open' && herald.userId) await this.#renew(herald.userId, status); // otherwise the next connection does
  }

  /**
   * The app's maintenance page closes connections as a logout does, but only suspends the subscription.
   *
   * @param {string} userId
   * @param {import('./types.js').Clear['request']} request
   */
  async #disableUnlessSuspended(userId, request) {
    const {suspended} = await checkLogin(userId, request); // in doubt the logout counts
    if (!suspended) await this.#end(request, userId);
  }

  /**
   * Credentials that have expired end no subscription, but an app that replaces its cookies shows a
   * logout in the same way.
   *
   * @param {string} userId
   * @param {import('./types.js').Clear['request']} request
   */
  async #disableIfEnded(userId, request) {
    const {ended} = await checkLogin(userId, request);
    if (ended) await this.#end(request, userId);
  }

  /** @type {import('./types.js').Clear['request']} */
  #request = (path, init) => this.#herald.request(path, init);

  /** @param {string} userId */
  #renewInTurn(userId) { withPushLock(() => this.#renew(userId)); }

  /**
   * The subscription may have expired, or the gateway's key or the page's language have changed. The caller has the lock.
   *
   * @param {string} userId who is connected
   * @param {Awaited<ReturnType<typeof statusOf>>} [status] if it has just been read
   */
  async #renew(userId, status) {
    await this.#restore();
    if (remembered !== userId || !this.#wanted || (this.#renewed && this.#locale === language())) return;
    this.#renewed = true;
    this.#locale = language();
    try {
      await this.#subscribe(userId, status);
    } catch {
      this.#renewed = false; // the next connection tries again
    }

    // The user has switched it off or logged out meanwhile, and the renewal may have subscribed the browser again.
    if ((subscribed() ?? remembered) !== userId) await this.#end(this.#request, userId).catch(() => {});
    this.#announce();
  }

  /**
   * @param {string} userId
   * @param {Awaited<ReturnType<typeof statusOf>>} [status]
   */
  async #subscribe(userId, status) {
    const {key, gateway, ended, dead} = status ?? await statusOf(this.#request, this.#script);

    try {
      await dead?.unsubscribe(); // browsers keep returning an endpoint that their push service rejects
      await this.#store(userId, key, await register(this.#script, gateway, key));
      for (const push of instances) push.#ended = false;
    } catch (err) {
      this.#ended = ended;
      throw err;
    }
  }

  /**
   * Gives the gateway a subscription, in place of the one that it had from this browser.
   *
   * @param {string} userId
   * @param {string} key
   * @param {PushSubscriptionJSON} subscription
   */
  async #store(userId, key, subscription) {
    const {endpoint} = (await subscriber())?.subscription ?? subscription;
    let locale;
    do {
      if (userId !== this.#herald.userId) throw new Error('The user has logged out.');
      locale = this.#locale = language();
      await ask(this.#request, 'push/subscriptions', 'POST', {...subscription, locale});
    } while (locale !== language()); // the request with the newer language may have overtaken this one
    await subscriber({userId, key, subscription, locale});
    if (endpoint !== subscription.endpoint) await ask(this.#request, 'push/subscriptions', 'DELETE', {endpoint}).catch(() => {});
  }

  /**
   * The worker takes one response from a page. clicks.js responds to the questions about a click.
   *
   * @param {MessageEvent} event
   */
  static #answerWorker({data, ports: [port]}) {
    if (!data?.herald || data.locate || data.click || data.read) return;

    port?.postMessage([...instances].some((push) => push.#answer(data)));
  }

  /**
   * Tells the worker whether this page is connected as the subscribed user and shows the pushed notification, and stores a new subscription.
   *
   * @param {any} question `data` is that of a push
   */
  #answer({key, subscription, data}) {
    const herald = this.#herald;
    const user = subscribed();
    if (herald.state !== 'open' || herald.shows(data) === false) return false;
    if (user !== herald.userId) return user === null && !subscription;

    if (subscription) this.#store(user, key, subscription).catch(() => { this.#renewed = false; });
    return true;
  }
}
