import {Herald, translate} from 'herald-client';
import {createElement, useEffect, useLayoutEffect, useMemo, useRef, useState, useSyncExternalStore} from 'react';
import {Device} from './device.js';
import {anchorProps} from './links.js';
import {List, nothing} from './list.js';
import {Mutes, unknownMute} from './mutes.js';
import {Store, unknown} from './preferences/store.js';
import {followPushes} from './pushes.js';
import {FilteredCount, isFiltered} from './react-count.js';
import {readSelected, seeShown} from './react-marks.js';
import {render, Slots} from './react-slots.js';
import {Tally} from './tally.js';

const useBeforePaint = globalThis.document ? useLayoutEffect : useEffect; // on a server, React 18 warns about the first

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
 * Creates a client and returns it. The client stays connected for as long as the component is mounted. The hook returns
 * `undefined` during server rendering, and until the component has mounted.
 *
 * The hook creates a new client when `url`, `options.user` or `options.visitor` changes, or when `options.token` is a
 * string and changes. The client always calls the newest `token` function, and the other options are only read when a
 * client is created. Setting `user` to `null` logs the user out, and the hook then returns `undefined`, or a visitor's
 * client if `visitor` is set. A visitor's client is never replaced because of `user` or `token`.
 *
 * @template [Message=any]
 * @param {string} [url] The address of the gateway. The default is `/ws`.
 * @param {import('herald-client').Options} [options] The same options as for `new Herald()`.
 * @returns {Herald<Message>|undefined}
 */
export function useHerald(url = '/ws', options = {}) {
  const [made, setMade] = useState(/** @type {{herald: Herald<Message>, key: string}|undefined} */ (undefined));
  const newest = useRef(options);
  useBeforePaint(() => { newest.current = options; }); // before the last client ends, below
  const {token, user, visitor} = options.visitor ? {visitor: true} : options;
  const key = JSON.stringify([url, typeof token === 'function' || token, {user, visitor}]);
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

  // A new function may return another user's token. An app that sets `user` says so itself.
  useEffect(() => { if (user === undefined) made?.herald.checkToken(); }, [token]);

  return made?.key === key ? made.herald : undefined; // no render shows the last user's notifications
}

/**
 * Returns the user's notifications and functions that change them, so that you can build your own list.
 *
 * To list only some notifications, set a filter with the options `workspace`, `kinds`, `about` and `ref`. To search,
 * set `q`. The filter and the search limit what `items` contains, and also what `read()` and `readAll()` mark. Each new
 * value of `q` sends a request, so debounce what the user types.
 *
 * The hook returns an object with these properties:
 *
 * - `items`: The notifications, newest first.
 * - `readUpTo`: The ID up to which the user has read everything. A notification `n` is read if
 *   `n.read ?? n.id <= readUpTo`.
 * - `unread`, `unseen`: The counts for the whole inbox, regardless of the filter. They are 0 until the client has
 *   connected, so wait for `loaded` before you clear a badge.
 * - `unreadHere`: The number of unread notifications that match the filter, including those that aren't in `items`. The
 *   view and the search don't affect it. With a filter, the hook fetches this number after each change, but not while
 *   the page is hidden. If that request fails, the number keeps its last value.
 * - `view`: Which notifications are listed: `'inbox'`, `'unread'` or `'archived'`.
 * - `show(view)`: Switches to another view.
 * - `more`: Whether there are older notifications to load.
 * - `older()`: Loads the next page of older notifications.
 * - `loading`: Whether a page is being loaded.
 * - `loaded`: Whether the first page has arrived.
 * - `failed`: Whether the last attempt to load a page failed.
 * - `offline`: Whether the client has no connection and is trying to get one.
 * - `connection`: The state of the connection, as a `StateChange`.
 * - `mark(id, {read, archived})`: Changes one notification's read or archived state.
 * - `read(upToId)`: Marks a notification and all older ones as read.
 * - `readAll()`: Marks all notifications as read.
 * - `seen()`: Tells Herald that the user has seen the list, which resets `unseen`. With a filter, it stops at the
 *   oldest unseen notification that the filter leaves out.
 * - `act(id, action)`: Records that the user has chosen one of a notification's actions (buttons).
 * - `linkProps(item, {url, navigate})`: Returns the props for a notification's `<a>` element. `url` defaults to the
 *   message's URL, and only HTTP, HTTPS and `mailto:` URLs become links. If you pass your router's `navigate` function,
 *   it is called with the path after a plain click on a link to your own origin.
 *
 * @template [Message=any]
 * @param {Herald<Message>|undefined} herald The client from `useHerald`.
 * @param {import('./filter.js').Filter & {locale?: string, q?: string}} [options] `kinds` is an array of kinds, each of
 *   which can end with `*` to match a prefix. `workspace`, `about`, `ref` and `q` work as they do in a `Query`.
 *   `locale` is the language into which the hook translates the messages in `items`.
 */
export function useInbox(herald, {workspace, kinds, about, ref, locale, q} = {}) {
  workspace = idOf(workspace);
  const store = useMemo(() => {
    const filter = {workspace, kinds, ...(about !== undefined && {about, ref})};
    let list = /** @type {List<Message>|undefined} */ (undefined);
    let count = /** @type {FilteredCount|undefined} */ (undefined);
    let listed = /** @type {unknown} */ (undefined); // the list's snapshot that `latest` is made of

    const see = () => void (list && seeShown(list).catch(() => {})); // after a failure, they stay unseen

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
        read: (id) => void (list && readSelected(list, id)),
        /** Marks everything as read. */
        readAll: () => void (list && readSelected(list)),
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
        linkProps: ({id, message}, {url = message?.url, navigate} = {}) => anchorProps(url, () => list?.markOpened(id), navigate),
        /** The user looks at the list: clears `unseen`, but not for what the filter leaves out. */
        seen: () => (list ? see() : queueMicrotask(see)), // a child's effect runs before the subscription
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
 * Counts the unread notifications about each of up to 100 resources, for example to show a badge beside each issue in a
 * list. The hook fetches all of the counts in one request, and keeps them up to date.
 *
 * It returns an object that maps each resource's name to its count. Resources that have no unread notifications are
 * left out.
 *
 * @param {Herald|undefined} herald The client from `useHerald`.
 * @param {(string|number)[]} about Your names for the resources, such as `issue:17`.
 * @param {{workspace?: string}} [options] With `workspace`, the hook counts only that workspace's notifications, and
 *   notifications that have no workspace.
 * @returns {Record<string, number>}
 */
export function useUnread(herald, about, {workspace} = {}) {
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
 * Tells the client that the component is showing a resource, so that the resource's notifications are marked as read
 * while the user looks at the page. It works like the client's `view()` method.
 *
 * @param {Herald|undefined} herald The client from `useHerald`.
 * @param {string|number|null|undefined} about Your name for the resource. If it is `null` or `undefined`, the hook
 *   marks nothing.
 * @param {{workspace?: string}} [options] `workspace` is the resource's workspace. Without it, the hook marks the
 *   notifications about resources with this name in every workspace.
 */
export function useViewing(herald, about, {workspace} = {}) {
  useFilteredAcks(herald, workspace);
  useEffect(() => (about || about === 0 ? herald?.view(about, {workspace}) : undefined), [herald, about, workspace]);
}

/**
 * @template [Value=any]
 * @typedef {{message?: Value, messages: Value[], seq?: number, missed?: boolean, viewers?: import('herald-client').Viewers, denied: boolean, error?: Error}} LiveState
 */

/**
 * @template [Value=any]
 * @typedef {import('herald-client').LiveOptions & {onUpdate?: (update: import('herald-client').LiveUpdate<Value>) => void}} UseLiveOptions
 */

const notWatched = /** @type {LiveState} */ ({messages: [], denied: false});

/**
 * Watches a live resource for as long as the component is mounted. It works like the client's `live()` method.
 *
 * The hook returns an object with these properties:
 *
 * - `message`, `seq`: The newest update. Both are `undefined` until an update arrives that your page doesn't already
 *   have through `since`, and after a denial or a logout. `message` is also `undefined` while the list has appends.
 * - `messages`: The resource's whole list, oldest first, as in `LiveUpdate`. It is empty whenever `seq` is `undefined`.
 * - `missed`: Whether an update may have been skipped since the one that your component last rendered. Appends that
 *   React renders together don't count, because `messages` has them all.
 * - `viewers`: The users who are watching, as `{count, users}`. It is `undefined` unless the grant has `viewers: true`.
 * - `denied`: Whether the user has no access, or the resource can't be watched.
 * - `error`: Why the resource can't be watched, if the reason isn't the user's access.
 *
 * React may render only the last of several updates. To handle each one, use `onUpdate`.
 *
 * @template [Value=any]
 * @param {Herald|undefined} herald The client from `useHerald`.
 * @param {string|number|null|undefined} about Your name for the resource. If it is `null` or `undefined`, the hook
 *   watches nothing.
 * @param {UseLiveOptions<Value>} [options] The same options as in `LiveOptions`. In addition, the
 *   function `onUpdate` is called with each `LiveUpdate`. The hook always calls the newest functions, and reads the other
 *   options only when it begins to watch a resource.
 * @returns {LiveState<Value>}
 */
export function useLive(herald, about, options = {}) {
  const workspace = idOf(options.workspace);
  const newest = useRef(options);
  useBeforePaint(() => { newest.current = options; });
  const renderedSeq = useRef(/** @type {number|undefined} */ (undefined));
  useFilteredAcks(herald, workspace);

  const store = useMemo(() => {
    let state = /** @type {LiveState<Value>} */ (notWatched);
    return {
      /** @param {() => void} changed */
      subscribe(changed) {
        if (!herald || (!about && about !== 0)) return () => {};

        const set = (/** @type {LiveState<Value>} */ next) => {
          state = next;
          changed();
        };
        const start = (/** @type {number|undefined} */ since) => herald.live(about, (update) => {
          const {message, messages, added, seq} = update;
          const unrendered = state.seq !== renderedSeq.current;
          const missed = update.missed || (unrendered && (added === messages || Boolean(state.missed)));

          set({message, messages, seq, missed, viewers: state.viewers, denied: false});
          newest.current.onUpdate?.(update);
        }, {
          workspace,
          since,
          renew: newest.current.renew && ((request) => newest.current.renew?.(request)),
          refetch: newest.current.refetch,
          background: newest.current.background,
          denied(error) {
            set({...notWatched, denied: true, error});
            newest.current.denied?.(error);
          },
          viewers(viewers) {
            set({...state, viewers});
            newest.current.viewers?.(viewers);
          },
        });

        // A logout stops the watch, but the component may stay mounted for the next login.
        let stop = /** @type {(() => void)|undefined} */ (start(newest.current.since));
        const offs = [
          herald.on('clear', () => {
            stop?.();
            stop = undefined;
            set(notWatched);
          }),
          herald.on('open', () => { stop ??= start(undefined); }),
          () => stop?.(),
        ];

        return () => offs.forEach((off) => off());
      },
      snapshot: () => state,
    };
  }, [herald, about, workspace]);

  const current = useSyncExternalStore(store.subscribe, store.snapshot, () => notWatched);
  useBeforePaint(() => { renderedSeq.current = current.seq; });

  return current;
}

/**
 * Tells you whether the user has muted a resource, and lets you change that.
 *
 * The hook returns an object with these properties:
 *
 * - `muted`: Whether the resource is muted. It is `undefined` until the gateway has answered.
 * - `mute()`, `unmute()`: Mute or unmute the resource. Each returns a promise that resolves to whether it succeeded.
 * - `saving`, `failed`, `error`: The same as in `usePreferences`.
 *
 * @param {Herald|undefined} herald The client from `useHerald`.
 * @param {string|number} about Your name for the resource.
 * @param {{workspace?: string}} [options] `workspace` is the resource's workspace. Leave it out only if the resource
 *   has no workspace.
 */
export function useMute(herald, about, {workspace} = {}) {
  useFilteredAcks(herald, workspace);
  const store = useMemo(() => {
    const mutes = herald && Mutes.of(herald);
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
 * Turns Web Push on and off in this browser, so that you can build your own switch.
 *
 * The hook returns an object with these properties:
 *
 * - `state`: `'on'`, `'off'`, `'denied'` or `'unsupported'`. It is `undefined` until the client exists and the code for
 *   Web Push has loaded.
 * - `enable()`: Asks the user for permission if necessary, and subscribes the browser. Call it in response to a click.
 * - `disable()`: Ends the browser's subscription.
 *
 * @param {(Herald & {push?: import('herald-client/push').Push})|undefined} herald The client from `useHerald`.
 * @param {{worker?: string}} [options] The same options as for the `Push` class. `worker` is the path of the service
 *   worker, and its default is `/herald-sw.js`. The hook only reads the options once for each client.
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
 * Registers this device for the user's mobile push notifications. The hook registers it once the client has connected,
 * and again whenever the registration changes. Use it in only one component for each client.
 *
 * The device is removed when the user logs out, or when you stop passing a `token`. Unmounting the component doesn't
 * remove it.
 *
 * The hook returns `{id, error}`. `id` is the device's ID while it is registered, and `error` says why the last request
 * failed.
 *
 * @param {Herald|undefined} herald The client from `useHerald`.
 * @param {import('./device.js').Registration} registration `app` is your app's name in the gateway's apps file, and
 *   `token` is the device's token from FCM, APNs or Expo. Optionally, set `locale` to the language for its push
 *   notifications, and `platform` to `'ios'` or `'android'`.
 * @returns {import('./device.js').DeviceState}
 */
export function useDevice(herald, {app, token, locale, platform}) {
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
 * Returns the user's preferences and functions that change them, so that you can build your own preferences page. A
 * change appears at once, and the hook undoes it if it can't be saved.
 *
 * The hook returns an object with these values:
 *
 * - `rows`: The same rows as in the preferences panel. Each row has a `kind`, a `label`, `locked` and `channels`, and
 *   may have a `schedule`. The first row has the kind `*`, and stands for all notifications.
 * - `rows[i].channels`: The state of the row's checkbox for each channel. `on` says whether the channel is on, and
 *   `mixed` that it is on for only some of the row's kinds. `disabled` says that the user can't change it, and
 *   `offered` that the channel is available for this kind. In a workspace, `inherited` says that it follows the user's
 *   general preferences.
 * - `rows[i].schedule`: The row's email schedule. `chosen` is the user's choice for this row, and `inherited` is what
 *   applies if they haven't made one. Each is one of the values in `options.schedules`, or `''` for none. `schedule` is
 *   absent if the row's email is off or locked.
 * - `channels`: The names of the channels: `inbox`, `webpush` and `email`, and also `mobile` if the gateway has apps
 *   for mobile push. The custom channels that can reach the user come last, and `options.labels` has their labels.
 * - `preferences`: The user's stored preferences.
 * - `kinds`: The kinds in the gateway's kinds file, with their settings.
 * - `options`: What the gateway supports, such as the email schedules in `options.schedules`.
 * - `loaded`: Whether the preferences have arrived.
 * - `saving`: Whether a change is being saved.
 * - `offline`: Whether the client has no connection and is trying to get one.
 * - `connection`: The state of the connection, as a `StateChange`.
 * - `failed`: `'load'` if loading failed, `'save'` if saving failed, and otherwise `''`.
 * - `error`: The reason for that failure. If the gateway responded, `error.status` is the HTTP status.
 *
 * The object also has these functions. Each returns a promise that resolves to whether it succeeded, and never rejects:
 *
 * - `setChannel(kind, channel, on)`: Turns a channel on or off for one row, or for all rows if `kind` is `*`.
 * - `setSchedule(kind, schedule)`: Sets a row's email schedule. Pass `''` to remove the user's choice.
 * - `resubscribe(kind)`: Undoes one unsubscribe, and restores the choices that the user had before it. Without `kind`,
 *   it undoes the unsubscribe from all email or, if you passed `workspace` to the hook, from that workspace.
 * - `reset(kind)`: Removes the user's channel choices for one row, or for all rows if `kind` is `*`.
 * - `update(patch)`: Saves a JSON merge patch of the preferences, such as `{quietHours: null}`.
 * - `reload()`: Fetches the preferences again.
 *
 * @param {Herald|undefined} herald The client from `useHerald`.
 * @param {{workspace?: string}} [options] With `workspace`, the hook edits the user's preferences for that workspace.
 *   Anything that the user hasn't set there follows their general preferences.
 */
export function usePreferences(herald, {workspace} = {}) {
  useFilteredAcks(herald, workspace);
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
 * Renders `<herald-inbox>`, and loads the element's code when the component mounts. It takes these props:
 *
 * - The element's attributes, such as `src`, `inline`, `stack` and `lang`. `tabs` and `channels` can also be arrays.
 *   For `toasts`, `push` and `settings`, `false` means the same as `off`.
 * - `herald`: The client from `useHerald`. Without this prop, the element creates its own client.
 * - `options`: The options for the client that the element creates.
 * - `renderers`: The same as the element's `renderers` property, except that a renderer can also return JSX.
 * - `onNotificationClick`, `onNotificationAction`, `onNotificationOpen`: Listeners for the element's events
 *   `notificationclick`, `notificationaction` and `notificationopen`. Each receives the DOM event.
 *
 * The JSX that a renderer returns is shown both in the list and in toasts. It keeps its state when the notification is
 * edited, and unmounts when the list item or toast is removed. If it throws an error, or while it is suspended, the
 * inbox shows the message's `title` and `text` instead. Screen readers also announce `title` and `text`, not your JSX,
 * when the notification arrives.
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
 * Renders `<herald-preferences>`. Pass the element's attributes as props, such as `src`, `channels` and `lang`. The
 * props `herald` and `options` work as they do for `HeraldInbox`.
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
