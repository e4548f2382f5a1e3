import {Herald, translate} from 'herald-client';
import {createElement, useEffect, useLayoutEffect, useMemo, useRef, useState, useSyncExternalStore} from 'react';
import {adapt} from 'herald-client/adapt';
import {Device} from './device.js';
import {anchorProps} from './links.js';
import {List, nothing} from './list.js';
import {Mutes, unknownMute} from './mutes.js';
import {Store, unknown} from './preferences/store.js';
import {followPushes} from './pushes.js';
import {FilteredCount, isFiltered} from './react-count.js';
import {render, Slots} from './react-slots.js';
import {Tally} from './tally.js';

const useBeforePaint = globalThis.document ? useLayoutEffect : useEffect; // on a server, React 18 warns about the first

/**
 * The client, once it can be used. The state only causes a render then.
 *
 * @template {Herald} Client
 * @param {Client|undefined} herald
 */
const useAdapted = (herald) => adapt(herald, useState(/** @type {unknown} */ (undefined))[1]);

/**
 * An app's state often has `null` while no workspace is chosen, which a request would name as the workspace "null".
 *
 * @param {string|null|undefined} workspace
 */
const idOf = (workspace) => (workspace ? String(workspace) : undefined);

/**
 * A client without listeners acknowledges every notification as shown, which cancels its e-mail. This ends that.
 *
 * @param {Herald|undefined} herald
 * @param {unknown} filtered whether the page leaves notifications out
 */
function useFilteredAcks(herald, filtered) {
  useBeforePaint(() => (filtered ? herald?.on('notification', () => {}, () => false) : undefined), [herald, filtered]);
}

const noInbox = {...nothing, unreadHere: 0};

/**
 * A client that lives as long as the component. It is undefined while the page is rendered on a server
 * and until the component is mounted.
 *
 * Another `url`, `user`, or `token` that is a string makes a new client. `user: null` logs out, and there
 * is no client. Other options count once.
 *
 * @template [Message=any]
 * @param {string} [url]
 * @param {import('herald-client').Options} [options]
 * @returns {Herald<Message>|undefined}
 */
export function useHerald(url = '/ws', options = {}) {
  const [made, setMade] = useState(/** @type {{herald: Herald<Message>, key: string}|undefined} */ (undefined));
  const newest = useRef(options);
  useBeforePaint(() => { newest.current = options; }); // before the last client ends, below
  const {token, user} = options;
  const key = JSON.stringify([url, typeof token === 'function' || token, {user}]);
  useEffect(() => {
    if (user === null) return;
    const renew = async () => /** @type {() => string|Promise<string>} */ (newest.current.token)();
    const herald = new Herald(url, {...newest.current, token: typeof token === 'function' ? renew : token});
    setMade({herald, key});
    return () => {
      if (newest.current.user === null) herald.logout();
      herald.close(); // at once, in StrictMode: then it has not connected
      setMade(undefined);
    };
  }, [key]);
  return made?.key === key ? made.herald : undefined; // no render shows the last user's notifications
}

/**
 * The user's notifications, and what can be done with them, for a list of your own.
 *
 * It returns:
 *
 * - `items`, `readUpTo`: newest first; an item is read if `n.read ?? n.id <= readUpTo`
 * - `unread`, `unseen`: the whole inbox's counts; 0 until connected, so wait for `loaded` before you clear a badge
 * - `unreadHere`: how many that the filter selects are unread, listed or not, whatever the view and the search
 * - `view`, `show(view)`: `'inbox'`, `'unread'` or `'archived'`
 * - `more`, `older()`: whether there is another page, and its loader
 * - `loading`, `loaded`, `failed`, `offline`, `connection`: the state
 * - `mark(id, { read, archived })`: marks one item
 * - `read(upToId)`, `readAll()`: mark many as read
 * - `seen()`: clears `unseen`, up to the oldest notification that the filter leaves out
 * - `act(id, action)`: takes an action
 * - `linkProps(item, {url, navigate})`: props for the item's `<a>`. `url` defaults to the message's, and only HTTP,
 *   HTTPS and `mailto:` URLs become links. `navigate` gets the path after a plain click on a link to your own origin.
 *
 * The filter is `workspace`, `kinds`, `about` and `ref`. With one, `unreadHere` is fetched after each change, but
 * not while the page is hidden, and keeps its value if that fails. Each new `q` sends a request, so debounce what
 * the user types.
 *
 * @template [Message=any]
 * @param {Herald<Message>|undefined} herald from `useHerald`
 * @param {import('./filter.js').Filter & {locale?: string, q?: string}} [options] the filter and the search `q` limit `items`, `read()` and `readAll()`;
 *   `locale` translates the messages of `items`
 */
export function useInbox(herald, {workspace, kinds, about, ref, locale, q} = {}) {
  herald = useAdapted(herald);
  workspace = idOf(workspace);
  const store = useMemo(() => {
    const filter = {workspace, kinds, ...(about !== undefined && {about, ref})};
    let list = /** @type {List<Message>|undefined} */ (undefined);
    let count = /** @type {FilteredCount|undefined} */ (undefined);
    let listed = /** @type {unknown} */ (undefined); // the list's snapshot that `latest` is made of

    // React renders once before it subscribes.
    let latest = /** @type {import('./list.js').Snapshot<Message> & {unreadHere: number}} */ (noInbox);
    if (herald) latest = {...noInbox, unread: herald.unread, unseen: herald.unseen, unreadHere: isFiltered(filter) ? 0 : herald.unread};

    return {
      /** @param {() => void} changed */
      subscribe(changed) {
        const ownCount = herald && new FilteredCount(herald, changed, filter);
        const ownList = herald && new List(herald, changed, filter);
        count = ownCount;
        list = ownList;

        return () => {
          ownList?.close();
          ownCount?.close();
        };
      },
      snapshot() {
        if (!list || !count) return latest;

        const unreadHere = count.unread(list.snapshot);
        if (listed !== list.snapshot || unreadHere !== latest.unreadHere) latest = {...list.snapshot, unreadHere};
        listed = list.snapshot;

        return latest;
      },
      /** @type {List['search']} */
      search: (words) => list?.search(words),
      actions: {
        /** @param {number} id marks it, and the list's older ones, as read on all devices */
        read: (id) => void list?.read(id),
        /** Marks everything as read. */
        readAll: () => void list?.readAll(),
        /** @type {List['mark']} marks one as read, unread, archived or not, on all devices */
        mark: (id, as) => list?.mark(id, as),
        /** @type {List['act']} completes one of a notification's actions; rejects if it was not stored */
        act: async (id, action) => (list ? list.act(id, action) : Promise.reject(new Error('There is no client.'))),
        /**
         * Props for an item's `<a>`, which mark it as read however the user opens it.
         *
         * @param {{id: number, message?: any}} item
         * @param {{url?: string, navigate?: (path: string) => void}} [link] `url` defaults to the message's;
         *   `navigate` is your router, which gets plain clicks on links of this origin
         */
        linkProps: ({id, message}, {url = message?.url, navigate} = {}) => anchorProps(url, () => list?.mark(id, {read: true}), navigate),
        /** The user looks at the list: clears `unseen`, but not for what the filter leaves out. */
        seen: () => (list ? list.seen() : queueMicrotask(() => list?.seen())), // a child's effect runs before the subscription
        /** @type {(view: import('./list.js').View) => void} lists the `inbox`, what is `unread` in it, or what is `archived` */
        show: (view) => list?.show(view),
        /** Fetches the next older page. */
        older: () => list?.older(),
      },
    };
  }, [herald, workspace, about, ref, JSON.stringify(kinds)]);
  const snapshot = useSyncExternalStore(store.subscribe, store.snapshot, /** @type {typeof store.snapshot} */ (() => noInbox));
  useEffect(() => followPushes(herald), [herald]);
  useEffect(() => store.search(q), [store, q]); // after the subscription, which makes the list
  const items = useMemo(() => (locale ? snapshot.items.map((n) => {
    const message = translate(n.message, locale);
    return message === n.message ? n : {...n, message};
  }) : snapshot.items), [snapshot.items, locale]);
  return useMemo(() => ({...snapshot, items, ...store.actions}), [snapshot, items, store]);
}

const noCounts = /** @type {Record<string, number>} */ ({});

/**
 * How many notifications are unread about each of up to 100 things, from one request and kept up to date.
 * A thing without any is absent.
 *
 * @param {Herald|undefined} herald from `useHerald`
 * @param {(string|number)[]} about
 * @param {{workspace?: string}} [options] counts this workspace's notifications, and those without one
 * @returns {Record<string, number>}
 */
export function useUnread(herald, about, {workspace} = {}) {
  herald = useAdapted(herald);
  workspace = idOf(workspace);
  const store = useMemo(() => {
    let tally = /** @type {Tally|undefined} */ (undefined);
    return {
      /** @param {() => void} changed */
      subscribe(changed) {
        const mine = herald && new Tally(herald, changed, about);
        tally = mine;
        mine?.follow(workspace, about.length > 0);
        return () => mine?.close();
      },
      snapshot: () => tally?.things ?? noCounts,
    };
  }, [herald, workspace, JSON.stringify(about)]);

  return useSyncExternalStore(store.subscribe, store.snapshot, () => noCounts);
}

/**
 * Says that the component shows a thing, as the client's `view` does.
 *
 * @param {Herald|undefined} herald from `useHerald`
 * @param {string|number|null|undefined} about without it, nothing is viewed
 * @param {{workspace?: string}} [options] the thing's; without it, that name is viewed in every workspace
 */
export function useViewing(herald, about, {workspace} = {}) {
  useFilteredAcks(herald, workspace);
  useEffect(() => (about || about === 0 ? herald?.view?.(about, {workspace}) : undefined), [herald, about, workspace]);
}

/**
 * Whether the user has muted a thing, and what changes that. The functions resolve to whether they succeeded.
 *
 * It returns `muted` (undefined until known), `mute()` and `unmute()`, and `saving`, `failed` and `error` as
 * `usePreferences` does.
 *
 * @param {Herald|undefined} herald from `useHerald`
 * @param {string|number} about
 * @param {{workspace?: string}} [options] the thing's; without it, the thing that has none
 */
export function useMute(herald, about, {workspace} = {}) {
  useFilteredAcks(herald, workspace);
  const store = useMemo(() => {
    const mutes = herald?.mutes && Mutes.of(herald);
    const thing = {about: String(about), workspace: idOf(workspace)};
    return {
      /** @param {() => void} changed */
      subscribe(changed) {
        const listener = () => {
          mutes?.watch(thing);
          changed();
        };
        mutes?.listeners.add(listener);
        mutes?.watch(thing);
        return () => mutes?.listeners.delete(listener);
      },
      snapshot: () => mutes?.get(thing) ?? unknownMute,
      actions: {mute: async () => mutes?.set(thing, true) ?? false, unmute: async () => mutes?.set(thing, false) ?? false},
    };
  }, [herald, about, workspace]);

  const snapshot = useSyncExternalStore(store.subscribe, store.snapshot, () => unknownMute);
  return useMemo(() => ({...snapshot, ...store.actions}), [snapshot, store]);
}

/**
 * Web Push in this browser, for a switch of your own. `state` is undefined until the client and the
 * code are there. Call `enable()` when the user clicks.
 *
 * @param {(Herald & {push?: import('herald-client/push').Push})|undefined} herald from `useHerald`
 * @param {{worker?: string}} [options] as those of `Push`; they count once
 */
export function usePush(herald, {worker} = {}) {
  const store = useMemo(() => ({
    /** @param {() => void} changed */
    subscribe(changed) {
      if (!herald) return () => {};

      const end = new AbortController();
      import('herald-client/push').then(({Push}) => {
        herald.push ??= new Push(herald, {worker});
        herald.push.addEventListener?.('change', changed, {signal: end.signal});
        changed();
      });

      return () => end.abort();
    },
    snapshot: () => herald?.push?.state,
    actions: {enable: async () => herald?.push?.enable(), disable: async () => herald?.push?.disable()},
  }), [herald]);

  return {state: useSyncExternalStore(store.subscribe, store.snapshot, () => undefined), ...store.actions};
}

const devices = /** @type {WeakMap<Herald, Device>} */ (new WeakMap());
const unregistered = /** @type {import('./device.js').DeviceState} */ ({});

/**
 * Registers this phone for the user's pushes once the client is connected, and again when the
 * registration changes. A logout removes it, and so does taking the token away; unmounting does not. Use it in
 * one component per client.
 *
 * @param {Herald|undefined} herald from `useHerald`
 * @param {import('./device.js').Registration} registration
 * @returns {import('./device.js').DeviceState}
 */
export function useDevice(herald, {app, token, locale, platform}) {
  herald = useAdapted(herald);
  const store = useMemo(() => {
    const device = herald && (devices.get(herald) ?? devices.set(herald, new Device(herald)).get(herald));
    return {
      device,
      /** @param {() => void} changed */
      subscribe(changed) {
        device?.listeners.add(changed);
        return () => device?.listeners.delete(changed);
      },
      snapshot: () => device?.snapshot ?? unregistered,
    };
  }, [herald]);
  useEffect(() => store.device?.set({app, token, locale, platform}), [store, app, token, locale, platform]);
  return useSyncExternalStore(store.subscribe, store.snapshot, store.snapshot);
}

/**
 * The user's preferences, and what changes them, for a settings page of your own. A change shows at once
 * and is undone if it cannot be saved. The functions resolve to whether they succeeded.
 *
 * They never reject. It returns:
 *
 * - `rows`: the panel's rows, `*` first: `kind`, `label`, `locked` and `channels`
 * - a row's `channels`: `on`, `mixed`, `disabled`, `offered` and `inherited` for each of `channels`
 * - a row's `schedule`: `chosen` and `inherited`, one of `options.schedules` or `''`; absent if its e-mail is off or
 *   locked
 * - `channels`: `inbox`, `webpush`, `email`, and `mobile` if the gateway has apps
 * - `preferences`, `kinds`: the document and the catalogue
 * - `loaded`, `saving`, `offline`, `connection`: the state
 * - `failed`, `error`: `'load'`, `'save'` or `''`, and why; `error.status` may have the HTTP status
 * - `setChannel(kind, channel, on)`: switches one row, or all with `*`
 * - `setSchedule(kind, schedule)`: sets when a row's e-mail comes; `''` removes the choice
 * - `resubscribe(kind)`: ends one unsubscribe and restores what it replaced; by default, that from all e-mail or the workspace
 * - `reset(kind)`: removes a row's switches, or all with `*`
 * - `update(patch)`: saves a merge patch, such as `{ quietHours: null }`
 * - `reload()`: reads the preferences again
 *
 * @param {Herald|undefined} herald from `useHerald`
 * @param {{workspace?: string}} [options] edits this workspace's preferences, which inherit from the general ones
 */
export function usePreferences(herald, {workspace} = {}) {
  useFilteredAcks(herald, workspace);
  herald = useAdapted(herald);
  const source = useMemo(() => {
    let store = /** @type {Store|undefined} */ (undefined);
    return {
      /** @param {() => void} changed */
      subscribe(changed) {
        const mine = store = herald && new Store(herald, changed, workspace);
        return () => mine?.close();
      },
      snapshot: () => store?.snapshot ?? unknown,
      actions: {
        /** @type {Store['setChannel']} switches a channel for one row, or with `*` for all */
        setChannel: async (kind, channel, on) => store?.setChannel(kind, channel, on) ?? false,
        /** @type {Store['setSchedule']} sets when a row's e-mail is sent */
        setSchedule: async (kind, schedule) => store?.setSchedule(kind, schedule) ?? false,
        /** @type {Store['resubscribe']} ends one unsubscribe, and restores the switches that it replaced */
        resubscribe: async (kind) => store?.resubscribe(kind) ?? false,
        /** @type {Store['reset']} removes a row's switches, or with `*` all, so that it inherits them */
        reset: async (kind) => store?.reset(kind) ?? false,
        /** @type {Store['update']} saves a JSON merge patch */
        update: async (patch) => store?.update(patch) ?? false,
        /** Reads the preferences again. */
        reload: async () => store?.reload() ?? false,
      },
    };
  }, [herald, workspace]);
  const snapshot = useSyncExternalStore(source.subscribe, source.snapshot, source.snapshot);
  return useMemo(() => ({...snapshot, ...source.actions}), [snapshot, source]);
}

/**
 * @typedef {object} ElementProps
 * @property {Herald} [herald] undefined until it is there, as `useHerald` returns it
 * @property {import('herald-client').Options} [options]
 * @property {import('react').ReactNode} [children]
 */

/**
 * `<herald-inbox>` as a component. Attributes of the element are props: `src`, `inline`, `stack`, `lang`, …
 *
 * It loads the element when it mounts. `tabs` and `channels` may be arrays, and `false` for `toasts`, `push` or
 * `settings` means `off`. The events are `onNotificationClick`, `onNotificationAction` and `onNotificationOpen`.
 *
 * A renderer's JSX, in the list or a toast, keeps its state when the notification is updated, and unmounts when the
 * item or toast goes. If it throws, or while it suspends, the message's `title` and `text` are shown. Screen readers
 * also announce those when the notification arrives.
 *
 * @param {ElementProps & {
 *   renderers?: Record<string, import('./react-slots.js').Renderer>,
 *   onNotificationClick?: (event: CustomEvent<import('herald-client').Notification> & {url?: string, markRead(): void}) => void,
 *   onNotificationAction?: (event: CustomEvent<{notification: import('herald-client').Notification, action: string}> & {url?: string, markRead(): void}) => void,
 *   onNotificationOpen?: (event: CustomEvent<{notification: import('herald-client').Notification, action?: string}> & {url: string}) => void,
 *   tabs?: import('./tabs.js').Tab[]|string,
 *   stack?: boolean,
 *   [attribute: string]: unknown,
 * }} props
 */
export function HeraldInbox(props) {
  const {renderers, onNotificationClick, onNotificationAction, onNotificationOpen, children, ...others} = props;
  const passed = useElement(others);
  const element = passed.ref;
  useEffect(() => { import('herald-client/inbox'); }, []);
  useFilteredAcks(props.herald, true); // while the element loads, the page shows nothing
  const newest = useRef(renderers);
  useBeforePaint(() => { newest.current = renderers; });
  const kinds = JSON.stringify(Object.keys(renderers ?? {})); // most apps pass a new object each time
  useBeforePaint(() => {
    element.current.renderers = Object.fromEntries(JSON.parse(kinds).map((/** @type {string} */ kind) =>
      [kind, (/** @type {import('herald-client').Notification} */ n) => render(newest.current, kind, n)]));
  }, [kinds]);
  useListener(element, 'notificationclick', onNotificationClick);
  useListener(element, 'notificationaction', onNotificationAction);
  useListener(element, 'notificationopen', onNotificationOpen);
  return createElement('herald-inbox', passed, ...(renderers ? [children, createElement(Slots, {element, renderers})] : [children]));
}

/**
 * `<herald-preferences>` as a component. Attributes of the element are props: `src`, `channels`, `lang`, …
 *
 * @param {ElementProps & {[attribute: string]: unknown}} props
 */
export function HeraldPreferences(props) {
  useEffect(() => { import('herald-client/preferences'); }, []);
  useFilteredAcks(props.herald, props.workspace);
  return createElement('herald-preferences', useElement(props));
}

/**
 * Gives an element its client or options, and returns the other props with a ref.
 *
 * @param {ElementProps & {[attribute: string]: unknown}} props
 */
function useElement(props) {
  const {herald, options, ...attributes} = props;
  const ref = useRef(/** @type {any} */ (null));
  const shares = 'herald' in props;
  useBeforePaint(() => { if (shares) ref.current.herald = herald ?? null; }, [shares, herald]);
  useBeforePaint(() => { ref.current.options = options; }, [options]);
  return {.../** @type {typeof attributes} */ (Object.fromEntries(Object.entries(attributes).flatMap(attribute))), ref};
}

/**
 * @param {{current: any}} element
 * @param {string} type
 * @param {(event: any) => void} [listener]
 */
function useListener(element, type, listener) {
  useEffect(() => {
    const node = element.current;
    if (!listener) return;
    node.addEventListener(type, listener);
    return () => node.removeEventListener(type, listener);
  }, [listener]);
}

/**
 * A prop as React 18 and 19 both understand it. React 18 writes any value of a custom element as a
 * string, so `false` would turn a flag on.
 *
 * @param {[string, unknown]} prop
 * @returns {[string, unknown][]}
 */
function attribute([name, value]) {
  if (name === 'className') return [['class', value]];
  if (Array.isArray(value)) return [[name, name === 'tabs' ? JSON.stringify(value) : value.join(' ')]];
  if (typeof value !== 'boolean' || /^(aria|data)-/.test(name)) return [[name, value]];
  if (name === 'toasts' || name === 'push' || name === 'settings') return value ? [] : [[name, 'off']];
  return value ? [[name, name === 'sound' ? '' : true]] : [];
}
