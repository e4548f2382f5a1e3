import { Herald } from 'herald-client';
import { List } from './list.js';
import { Store } from './preferences/store.js';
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
export declare function useHerald<Message = any>(url?: string, options?: import('herald-client').Options): Herald<Message> | undefined;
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
export declare function useInbox<Message = any>(herald: Herald<Message> | undefined, { workspace, kinds, about, ref, locale, q }?: import('./filter.js').Filter & {
    locale?: string;
    q?: string;
}): {
    view: import("./list.js").View;
    q?: string;
    unread: number;
    unseen: number;
    readUpTo: number;
    loading: boolean;
    loaded: boolean;
    more: boolean;
    failed: boolean;
    offline: boolean;
    connection: import('herald-client').StateChange;
    unreadHere: number;
    /** @param {number} id marks it, and the list's older ones, as read on all devices */
    read: (id: number) => undefined;
    /** Marks everything as read. */
    readAll: () => undefined;
    /** @type {List['mark']} marks one as read, unread, archived or not, on all devices */
    mark: List['mark'];
    /** @type {List['act']} completes one of a notification's actions; rejects if it was not stored */
    act: List['act'];
    /**
     * Props for an item's `<a>`, which mark it as read however the user opens it.
     *
     * @param {{id: number, message?: any}} item
     * @param {{url?: string, navigate?: (path: string) => void}} [link] `url` defaults to the message's;
     *   `navigate` is your router, which gets plain clicks on links of this origin
     */
    linkProps: ({ id, message }: {
        id: number;
        message?: any;
    }, { url, navigate }?: {
        url?: string;
        navigate?: (path: string) => void;
    }) => {
        href: string | undefined;
        onClick(e: import("./links.js").Press & {
            currentTarget: unknown;
        }): void;
        onAuxClick(e: import("./links.js").Press): void;
    };
    /** The user looks at the list: clears `unseen`, but not for what the filter leaves out. */
    seen: () => void;
    /** @type {(view: import('./list.js').View) => void} lists the `inbox`, what is `unread` in it, or what is `archived` */
    show: (view: import('./list.js').View) => void;
    /** Fetches the next older page. */
    older: () => Promise<void> | undefined;
    items: {
        type: 'notification';
        id: number;
        prev?: number;
        ts: number;
        sentAt?: number;
        quiet?: boolean;
        missed?: true;
        expiresAt?: number;
        kind?: string;
        urgency?: 'low' | 'high';
        traceparent?: string;
        collapseKey?: string;
        group?: import("herald-client").EventGroup;
        workspace?: string;
        about?: string;
        ref?: string;
        broadcast?: string;
        rev?: number;
        read?: boolean;
        archived?: boolean;
        action?: string;
        message: Message;
    }[];
};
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
export declare function useUnread(herald: Herald | undefined, about: (string | number)[], { workspace }?: {
    workspace?: string;
}): Record<string, number>;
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
export declare function useViewing(herald: Herald | undefined, about: string | number | null | undefined, { workspace }?: {
    workspace?: string;
}): void;
export type LiveState<Value = any> = {
    message?: Value;
    messages: Value[];
    seq?: number;
    missed?: boolean;
    viewers?: import('herald-client').Viewers;
    denied: boolean;
    error?: Error;
};
export type UseLiveOptions<Value = any> = import('herald-client').LiveOptions & {
    onUpdate?: (update: import('herald-client').LiveUpdate<Value>) => void;
};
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
export declare function useLive<Value = any>(herald: Herald | undefined, about: string | number | null | undefined, options?: UseLiveOptions<Value>): LiveState<Value>;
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
export declare function useMute(herald: Herald | undefined, about: string | number, { workspace }?: {
    workspace?: string;
}): {
    muted: boolean | undefined;
    saving: boolean;
    failed: '' | 'load' | 'save';
    error: (Error & {
        status?: number;
    }) | undefined;
    mute: () => Promise<boolean>;
    unmute: () => Promise<boolean>;
};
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
export declare function usePush(herald: (Herald & {
    push?: import('herald-client/push').Push;
}) | undefined, { worker }?: {
    worker?: string;
}): {
    enable: () => Promise<"denied" | "off" | "on" | "unsupported" | undefined>;
    disable: () => Promise<"denied" | "off" | "on" | "unsupported" | undefined>;
    state: import("herald-client/push").PushState | undefined;
};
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
export declare function useDevice(herald: Herald | undefined, { app, token, locale, platform }: import('./device.js').Registration): import('./device.js').DeviceState;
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
export declare function usePreferences(herald: Herald | undefined, { workspace }?: {
    workspace?: string;
}): {
    preferences: import("./preferences/store.js").Stored;
    kinds: import("./preferences/rules.js").Kind[];
    options?: import("./preferences/rules.js").Options;
    channels: string[];
    rows: import("./preferences/rules.js").Row[];
    loaded: boolean;
    saving: boolean;
    failed: '' | 'load' | 'save';
    error: (Error & {
        status?: number;
    }) | undefined;
    offline: boolean;
    connection: import('herald-client').StateChange;
    /** @type {Store['setChannel']} switches a channel for one row, or with `*` for all */
    setChannel: Store['setChannel'];
    /** @type {Store['setSchedule']} sets when a row's e-mail is sent */
    setSchedule: Store['setSchedule'];
    /** @type {Store['resubscribe']} ends one unsubscribe, and restores the switches that it replaced */
    resubscribe: Store['resubscribe'];
    /** @type {Store['reset']} removes a row's switches, or with `*` all, so that it inherits them */
    reset: Store['reset'];
    /** @type {Store['update']} saves a JSON merge patch */
    update: Store['update'];
    /** Reads the preferences again. */
    reload: () => Promise<boolean>;
};
export type ElementProps = {
    /**
     * undefined until it is there, as `useHerald` returns it
     */
    herald?: Herald;
    options?: import('herald-client').Options;
    children?: import('react').ReactNode;
};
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
export declare function HeraldInbox(props: ElementProps & {
    renderers?: Record<string, import('./react-slots.js').Renderer>;
    onNotificationClick?: (event: CustomEvent<import('herald-client').Notification> & {
        url?: string;
        markRead(): void;
    }) => void;
    onNotificationAction?: (event: CustomEvent<{
        notification: import('herald-client').Notification;
        action: string;
    }> & {
        url?: string;
        markRead(): void;
    }) => void;
    onNotificationOpen?: (event: CustomEvent<{
        notification: import('herald-client').Notification;
        action?: string;
    }> & {
        url: string;
    }) => void;
    tabs?: import('./tabs.js').Tab[] | string;
    stack?: boolean;
    [attribute: string]: unknown;
}): import("react").DOMElement<{
    children?: import('react').ReactNode;
    ref: import("react").RefObject<any>;
}, any>;
/**
 * Renders `<herald-preferences>`. Pass the element's attributes as props, such as `src`, `channels` and `lang`. The
 * props `herald` and `options` work as they do for `HeraldInbox`.
 *
 * @param {ElementProps & {[attribute: string]: unknown}} props
 */
export declare function HeraldPreferences(props: ElementProps & {
    [attribute: string]: unknown;
}): import("react").DOMElement<{
    children?: import('react').ReactNode;
    ref: import("react").RefObject<any>;
}, any>;
