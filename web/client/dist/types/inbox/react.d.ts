import { Herald } from 'herald-client';
import { List } from './list.js';
import { Store } from './preferences/store.js';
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
export declare function useHerald<Message = any>(url?: string, options?: import('herald-client').Options): Herald<Message> | undefined;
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
 * How many notifications are unread about each of up to 100 things, from one request and kept up to date.
 * A thing without any is absent.
 *
 * @param {Herald|undefined} herald from `useHerald`
 * @param {(string|number)[]} about
 * @param {{workspace?: string}} [options] counts this workspace's notifications, and those without one
 * @returns {Record<string, number>}
 */
export declare function useUnread(herald: Herald | undefined, about: (string | number)[], { workspace }?: {
    workspace?: string;
}): Record<string, number>;
/**
 * Says that the component shows a thing, as the client's `view` does.
 *
 * @param {Herald|undefined} herald from `useHerald`
 * @param {string|number|null|undefined} about without it, nothing is viewed
 * @param {{workspace?: string}} [options] the thing's; without it, that name is viewed in every workspace
 */
export declare function useViewing(herald: Herald | undefined, about: string | number | null | undefined, { workspace }?: {
    workspace?: string;
}): void;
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
 * Web Push in this browser, for a switch of your own. `state` is undefined until the client and the
 * code are there. Call `enable()` when the user clicks.
 *
 * @param {(Herald & {push?: import('herald-client/push').Push})|undefined} herald from `useHerald`
 * @param {{worker?: string}} [options] as those of `Push`; they count once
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
 * Registers this phone for the user's pushes once the client is connected, and again when the
 * registration changes. A logout removes it, and so does taking the token away; unmounting does not. Use it in
 * one component per client.
 *
 * @param {Herald|undefined} herald from `useHerald`
 * @param {import('./device.js').Registration} registration
 * @returns {import('./device.js').DeviceState}
 */
export declare function useDevice(herald: Herald | undefined, { app, token, locale, platform }: import('./device.js').Registration): import('./device.js').DeviceState;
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
 * `<herald-preferences>` as a component. Attributes of the element are props: `src`, `channels`, `lang`, …
 *
 * @param {ElementProps & {[attribute: string]: unknown}} props
 */
export declare function HeraldPreferences(props: ElementProps & {
    [attribute: string]: unknown;
}): import("react").DOMElement<{
    children?: import('react').ReactNode;
    ref: import("react").RefObject<any>;
}, any>;
