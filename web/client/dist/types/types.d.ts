/**
 * The types of the client. This file has no code.
 *
 * @module
 */
export type Notification<Message = any> = {
    type: 'notification';
    /**
     * The notification's ID. Each user's IDs increase, so they give the order of the notifications.
     * An ephemeral notification, which Herald never stores, has no ID.
     */
    id?: number;
    /**
     * The ID of the user's previous notification.
     */
    prev?: number;
    /**
     * When the notification was sent, as a Unix time in milliseconds.
     */
    ts: number;
    /**
     * If the notification is part of a broadcast to many users: when the broadcast was sent, or
     * when its scheduled time came, as a Unix time in milliseconds. `ts` is then the time at which this user's copy was
     * stored.
     */
    sentAt?: number;
    /**
     * `true` if the notification was sent during the user's quiet hours or pause. Show it in your list,
     * but don't alert the user.
     */
    quiet?: boolean;
    /**
     * Only in `toast()`: the notification was sent while the page was closed or disconnected, and
     * the client has now caught up on it.
     */
    missed?: true;
    /**
     * When the notification's `ttl` runs out, as a Unix time in milliseconds. Like `ts`, it
     * uses Herald's clock and not the device's.
     */
    expiresAt?: number;
    /**
     * Your name for this type of notification, such as `comment.new`.
     */
    kind?: string;
    /**
     * How urgent the notification is. The field is absent for normal urgency, and on
     * ephemeral notifications.
     */
    urgency?: 'low' | 'high';
    /**
     * The W3C Trace Context of the request that sent the notification.
     */
    traceparent?: string;
    /**
     * If this is set, the notification replaces the user's unread notification that has
     * the same key and workspace.
     */
    collapseKey?: string;
    /**
     * The events that the notification combines, if it is a group. A group also has a
     * `collapseKey`, whose value you shouldn't interpret.
     */
    group?: EventGroup;
    /**
     * The workspace that the notification belongs to. A notification without one appears in
     * every workspace.
     */
    workspace?: string;
    /**
     * Your name for the resource that the notification is about, such as `issue:17`.
     */
    about?: string;
    /**
     * Your name for this event within the resource, such as `comment:9`.
     */
    ref?: string;
    /**
     * The ID of the broadcast, if the notification is this user's copy of one.
     */
    broadcast?: string;
    /**
     * The notification's version number. It is absent at first, is 2 after the first edit, and
     * increases with each further edit.
     */
    rev?: number;
    /**
     * Whether the notification is read, if it was marked individually. If the field is absent,
     * compare `id` with the read position, which is the ID up to which the user has read everything.
     */
    read?: boolean;
    /**
     * Whether the notification is archived. The field is only present if the notification
     * was marked individually.
     */
    archived?: boolean;
    /**
     * The ID of the action (button) that the user has chosen.
     */
    action?: string;
    /**
     * The message that your backend sent.
     */
    message: Message;
};
export type EventGroup = {
    /**
     * The key that your backend gave the group.
     */
    key: string;
    /**
     * The number of events in the group.
     */
    count: number;
    /**
     * The number of different people who caused those events. It is exact up to 1,000.
     */
    actorCount: number;
    /**
     * The three most recent of those people, newest first.
     */
    actors: Actor[];
};
export type Actor = {
    /**
     * Your ID for the person.
     */
    id: string;
    /**
     * The person's name.
     */
    name?: string;
    /**
     * The URL of the person's picture, exactly as your backend sent it.
     */
    avatar?: string;
};
export type Hello = {
    type: 'hello';
    /**
     * The ID of the user. A visitor's `Hello` lacks it, and `connectionId` too.
     */
    userId: string;
    /**
     * Present if the connection is a visitor's.
     */
    visitor?: true;
    /**
     * The ID of this connection.
     */
    connectionId: string;
    /**
     * When the user's pause ends, as an RFC 3339 time. It is absent without a pause.
     */
    pausedUntil?: string;
    /**
     * The ID of the user's newest notification.
     */
    last: number;
    /**
     * The read position: every notification up to and including this ID is read.
     */
    read: number;
    /**
     * The number of unread notifications.
     */
    unread: number;
    /**
     * The number of unread notifications that have arrived since the user last opened the
     * inbox.
     */
    unseen?: number;
    /**
     * Marks when one of the user's notifications last changed. With long polling, the client
     * sends this value back in its next request to get the changes since then.
     */
    changed?: number;
    /**
     * The number of seconds between the gateway's pings.
     */
    ping: number;
    /**
     * A resume ticket, which the client can send instead of the user's credentials when it next
     * connects. It is valid for ten minutes.
     */
    ticket?: string;
    /**
     * The optional protocol fields that this gateway supports, such as `ack.after`.
     */
    features?: string[];
    /**
     * How long Herald keeps a notification, in milliseconds.
     */
    retention?: number;
    /**
     * Every notification with a lower ID than this has been removed. If `room` is present and
     * `oldest` is absent, all of the user's notifications have been removed.
     */
    oldest?: number;
    /**
     * The number of milliseconds until the next notification expires, because its `ttl` or
     * the retention period runs out.
     */
    expiresIn?: number;
    /**
     * The user's notification history has room for at least this many more notifications before
     * Herald removes the oldest.
     */
    room?: number;
};
export type Lifetimes = Pick<Hello, 'oldest' | 'expiresIn' | 'room'>;
export type Clear = {
    /**
     * The ID of the user whose data you should remove. It is `undefined` if the page
     * logged out before it had learned who the user was.
     */
    userId: string | undefined;
    /**
     * `true` if the user has logged out, or a different user has logged in.
     */
    loggedOut: boolean;
    /**
     * `true` if the gateway reported the logout, for example because the session was
     * revoked. It is absent after a call of `logout()`.
     */
    byGateway?: boolean;
    /**
     * Works like `herald.request()`, but sends
     * the token that this user had. Use it to clean up after the user.
     */
    request: (path: string, init?: RequestInit) => Promise<Response>;
};
export type Gap<Message = any> = {
    type: 'gap';
    /**
     * The last ID before the missing range.
     */
    after: number;
    /**
     * The first ID after the missing range, or 0 if no stored notification follows it.
     */
    next: number;
    /**
     * The 50 newest notifications in the inbox, newest first. The field is
     * absent if the client couldn't fetch them.
     */
    items?: Notification<Message>[];
};
export type Read = {
    type: 'read';
    /**
     * Every notification up to and including this ID is read.
     */
    upTo: number;
    /**
     * The newest ID that the counts `unread` and `unseen` include.
     */
    last?: number;
    /**
     * The number of unread notifications.
     */
    unread: number;
    /**
     * The number of unread notifications that have arrived since the user last opened the
     * inbox.
     */
    unseen?: number;
};
export type State = 'connecting' | 'open' | 'waiting' | 'closed';
export type StateChange = {
    /**
     * The new state: `connecting`, `open`, `waiting` (before the next attempt to connect) or
     * `closed`.
     */
    state: State;
    /**
     * A sentence that explains why the state has changed.
     */
    reason?: string;
    /**
     * An HTTP status if the number is below 1000, and otherwise a WebSocket close code.
     */
    code?: number;
    /**
     * In the state `waiting`, the number of milliseconds until the next attempt to connect.
     */
    retryInMs?: number;
    /**
     * In the state `closed`, `true` if the client will try again when the page next becomes
     * visible.
     */
    returns?: boolean;
};
export type Preferences = {
    type: 'preferences';
    /**
     * The patterns of the kinds that the user has muted.
     */
    muted?: string[];
    /**
     * Whether each channel is on or off, by pattern and then
     * by channel.
     */
    channels?: Record<string, Record<string, boolean>>;
    /**
     * When the user's quiet hours start and end, and
     * in which time zone.
     */
    quietHours?: {
        from: string;
        to: string;
        timezone?: string;
    };
    /**
     * How often the user gets email, by pattern: `immediate`, `daily`,
     * `weekly`, or an interval such as `1h`.
     */
    emailSchedule?: Record<string, Schedule>;
    /**
     * The time of day at which daily and weekly digests are sent, as `HH:MM`.
     */
    digestAt?: string;
    /**
     * The patterns that the user has unsubscribed from. Their email stays off until the
     * user turns it on for exactly that pattern, or is resubscribed.
     */
    unsubscribed?: string[];
    /**
     * When the user's pause ends, as an RFC 3339 time.
     */
    pausedUntil?: string;
    /**
     * The weekdays on which notifications are paused, from `mon` to `sun`.
     */
    pausedDays?: string[];
    /**
     * The time zone of the user's digests and paused days, if neither their contact nor their
     * quiet hours have one.
     */
    timezone?: string;
    /**
     * The custom channels to which your backend has linked the user.
     */
    linkedChannels?: string[];
};
export type Schedule = 'immediate' | 'daily' | 'weekly' | `${number}m` | `${number}h`;
export type Events<Message = any> = {
    /**
     * The client has connected, either for the first time or after an interruption.
     */
    open: Hello;
    /**
     * A notification has arrived. You get each notification once, and in
     * order.
     */
    notification: Notification<Message>;
    /**
     * The user has clicked a Web Push notification. To open its link
     * with your own router, listen with `addEventListener()`, call `event.preventDefault()` and go to `event.url`.
     * Otherwise the link opens in a new window.
     */
    notificationclick: Notification<Message>;
    /**
     * The client can't catch up on everything that it missed, because Herald no longer has
     * some of the notifications, or because too many have changed. Redraw your list from `items`.
     */
    gap: Gap<Message>;
    /**
     * The gateway was cut off from Redis for a moment, so ephemeral notifications may
     * have been lost although the connection stayed open. If your page depends on them, fetch its data again. Stored
     * notifications and live resources catch up by themselves.
     */
    missed: {
        type: 'missed';
    };
    /**
     * After reconnecting, the client has found that notifications which were read are unread
     * again. This can happen when Herald's data is restored from a backup. Fetch your list again.
     */
    rewind: Hello;
    /**
     * The user has marked notifications as read on one of their devices.
     */
    read: Read;
    /**
     * The user's stored preferences have changed.
     */
    preferences: Preferences;
    /**
     * The number of unread notifications has changed. The value is the new number.
     */
    unread: number;
    /**
     * The number of unread notifications that have arrived since the user last opened the inbox
     * has changed. The value is the new number.
     */
    unseen: number;
    /**
     * The state of the connection has changed.
     */
    state: StateChange;
    /**
     * Your page must remove the user's notifications and other data, because the user's credentials
     * are no longer valid or may have changed, for example after `reconnect()`. The counts `unread` and `unseen` are 0
     * until the next `open` event. Once the client is certain that the user has logged out or a different user has logged
     * in, the event fires with `loggedOut: true`, even if it has already fired with `loggedOut: false`.
     */
    clear: Clear;
    /**
     * The gateway has reported another change, in a message called
     * a frame. The frame's `type` says what has changed:
     *
     * - `state`: A notification's read or archived state has changed.
     * - `update`: A notification was edited.
     * - `recall`: A notification was deleted.
     * - `seen`: The user has opened the inbox on one of their devices.
     * - `counts`: Some notifications may have expired or been removed.
     * - `mute`: A resource was muted or unmuted. With long polling, you may get this frame twice.
     * - `workspace`: The user's preferences for a workspace have changed.
     */
    frame: {
        type: string;
        [member: string]: any;
    };
};
export type Query = {
    /**
     * Returns the notifications before this ID, newest first.
     */
    before?: number;
    /**
     * Returns the notifications after this ID, oldest first.
     */
    after?: number;
    /**
     * The maximum number of notifications on the page, from 1 to 100. The default is 50.
     */
    limit?: number;
    /**
     * Searches for notifications that contain all of these words. The text can have at most 256
     * bytes.
     */
    q?: string;
    /**
     * `true` returns only unread notifications, and `false` only the others.
     */
    unread?: boolean;
    /**
     * `true` returns only archived notifications.
     */
    archived?: boolean;
    /**
     * Returns only notifications of these kinds. End a kind with `*` to match a prefix,
     * as in `comment.*`.
     */
    kind?: string | string[];
    /**
     * Returns only this workspace's notifications, and notifications that have no workspace.
     */
    workspace?: string;
    /**
     * Returns only the notifications about this resource.
     */
    about?: string | number;
    /**
     * Together with `about`, returns only the notifications for this event.
     */
    ref?: string | number;
};
export type Mute<Message = any> = {
    /**
     * Your name for the resource.
     */
    about: string;
    /**
     * The resource's workspace, if it has one.
     */
    workspace?: string;
    /**
     * When the user muted the resource, as a Unix time in milliseconds.
     */
    mutedAt: number;
    /**
     * The newest notification about the resource that is still stored.
     */
    notification?: Notification<Message>;
};
export type Page<Message = any> = {
    /**
     * The notifications on this page.
     */
    items: Notification<Message>[];
    /**
     * The ID of the user's newest notification.
     */
    last: number;
    /**
     * The read position: every notification up to and including this ID is read.
     */
    read: number;
    /**
     * The number of unread notifications.
     */
    unread: number;
    /**
     * To get the following page, pass this value as `before`, or as `after` if your query used
     * `after`. It is `null` on the last page. A page of search results can be empty even though `next` leads to more.
     */
    next: number | null;
    /**
     * The number of unread notifications that have arrived since the user last opened the
     * inbox.
     */
    unseen?: number;
    /**
     * Every notification with a lower ID than this has been removed. If `room` is present and
     * `oldest` is absent, all of the user's notifications have been removed.
     */
    oldest?: number;
    /**
     * The number of milliseconds until the next notification expires, because its `ttl` or
     * the retention period runs out.
     */
    expiresIn?: number;
    /**
     * The user's notification history has room for at least this many more notifications before
     * Herald removes the oldest.
     */
    room?: number;
};
export type LiveUpdate<Value = any> = {
    /**
     * The message that your backend sent, if the resource's list is one plain update. It is
     * absent if the list has appends, or if the list is empty because nothing was sent or it has expired.
     */
    message?: Value;
    /**
     * The page's whole list, oldest first. A plain update replaces it, and an append extends it.
     * With `since`, it begins after that update. It keeps the newest 10,000 messages. Each call gets a new array.
     */
    messages: Value[];
    /**
     * The messages that are new at the end of the list. If the list was replaced, this is the same
     * array as `messages`, so `added === messages` tells you to draw it again.
     */
    added: Value[];
    /**
     * Identifies the update, or is 0 if there is none. Compare it only for equality.
     */
    seq: number;
    /**
     * `false` only if this update directly follows the last one that your handler received, or
     * the one in `since`. That includes a resource's first update, if the page has watched without a break since the
     * resource was empty. If your messages describe changes rather than the whole state, fetch the state again when it
     * is `true`, or set `refetch`. For a list with appends, it is `true` if the list has lost its beginning, or if it replaces
     * a list that it doesn't directly follow. It is also `true` whenever the client drops messages beyond the newest 10,000,
     * but `refetch` ignores that if your handler has had them.
     */
    missed: boolean;
};
export type LiveOptions = {
    /**
     * The resource's workspace. Leave it out only if the resource has no workspace.
     */
    workspace?: string;
    /**
     * The `seq` that your backend got when it granted access, before it read the page's data. If
     * that update is still the newest, your handler isn't called for it. If appends have followed it, your handler gets only
     * those.
     */
    since?: number;
    /**
     * Asks your backend to grant access again. The client
     * calls it before the grant ends, and after a denial. It has failed if it takes 15 seconds, throws, or returns or throws
     * something whose `status` is 408, 429, or 500 and above. An error with any other `status` is not a failure. The client
     * repeats a failed call with backoff, which grows to 30 seconds, or to five minutes after a denial. Pass `signal` to
     * `fetch()`, so that a late response can't show data after a denial or a logout.
     */
    renew?: (request: {
        signal: AbortSignal;
    }) => unknown;
    /**
     * Set this if `renew` also fetches and shows your data. The client then calls it at the start
     * too, unless you give `since`, and whenever your handler gets `missed`. An update can overtake the response, so put a
     * version into both, and don't let the response undo a newer update.
     */
    refetch?: boolean;
    /**
     * Keeps watching while the tab is hidden, unless the browser freezes it.
     */
    background?: boolean;
    /**
     * Called when the user has no access or isn't logged in, and again after
     * each `renew` that hasn't helped. The client keeps trying while `renew` fails, and ten seconds after your backend has
     * withdrawn the access. If a try succeeds, your handler is called again. The watch ends when a denial follows a `renew`
     * that hasn't failed.
     * The function receives an `Error` if the name is invalid, or if the browser's tabs already watch 200 resources or
     * 32 KiB of names. In the second case, watching begins as soon as there is room.
     */
    denied?: (error?: Error) => void;
    /**
     * Called with the users who are watching, at most once a second. The
     * user's grant must have `viewers: true`. If it loses that, the function gets an empty list.
     */
    viewers?: (viewers: Viewers) => void;
};
export type Viewers = {
    /**
     * The number of users. A user counts once for all of their tabs and devices.
     */
    count: number;
    /**
     * The IDs of up to 100 of them.
     */
    users: string[];
};
export type Storage = {
    getItem: (key: string) => string | null | undefined | Promise<string | null | undefined>;
    setItem: (key: string, value: string) => unknown;
    /**
     * without it, a value is replaced with ''
     */
    removeItem?: (key: string) => unknown;
};
export type AppState = {
    /**
     * anything but `active` counts as hidden
     */
    currentState: string | null | undefined;
    addEventListener: (type: 'change', listener: () => void) => {
        remove: () => void;
    };
};
export type Options = {
    /**
     * The user's JWT, or a function that fetches a fresh one. The
     * client calls the function each time it connects, before the JWT expires, and when the user returns to the page. If
     * the function returns another user's token, or throws an error whose `status` is 401, the inbox is cleared. The
     * client never puts the token in a URL. Without this option, the page's cookies identify the user.
     */
    token?: string | (() => string | Promise<string>);
    /**
     * Connects without a user, to watch public resources with `live()`. The client then stores
     * nothing, ignores `token`, `user`, `since` and `store`, and shares a connection only with other visitors' tabs. It sends
     * no credentials, apart from the cookies that a browser adds to every WebSocket, which the gateway ignores. Logins and
     * logouts don't affect it, and methods that need a user fail.
     */
    visitor?: boolean;
    /**
     * Tells `<herald-inbox>` and `useHerald` who is logged in. You can use any value
     * that identifies the user, because it is never sent to the gateway. When the value changes, the element or the hook
     * creates a new client. `null` logs the user out.
     */
    user?: string | number | null;
    /**
     * The ID of the last notification that your app already has. The client delivers everything
     * after it, so 0 delivers all stored notifications. By default, the client resumes from the ID that it saved in
     * `store`. If there is none, it delivers only new notifications.
     */
    since?: number;
    /**
     * Where the client saves its position, which is the ID of the last notification
     * that it received. The position keeps it from missing or repeating notifications after a reload or a browser
     * restart. The default is the browser's storage, and `false` saves nothing. You can also pass any object that has
     * `getItem`, `setItem` and optionally `removeItem`, including an asynchronous one such as React Native's
     * AsyncStorage. A synchronous storage also keeps the user's marks until the gateway has confirmed them.
     */
    store?: boolean | Storage;
    /**
     * Whether all of the browser's tabs share one connection. The default is `true`.
     */
    share?: boolean;
    /**
     * In React Native, pass `AppState` so that the client knows whether your app is in the
     * foreground. In a browser, the client uses the page's visibility instead. If it has neither, it tells Herald that
     * notifications were displayed even while your app is in the background, which cancels the app's own push
     * notifications.
     */
    appState?: AppState;
    /**
     * The WebSocket class to connect with. The default is the runtime's own.
     */
    WebSocket?: typeof WebSocket;
};
export type Labels = Pick<Notification, 'id' | 'workspace' | 'kind' | 'about' | 'ref'>;
export type Shows = (labels: Labels) => boolean | undefined;
/**
 * A notification, as the client receives it.
 *
 * @template [Message=any]
 * @typedef {object} Notification
 * @property {'notification'} type
 * @property {number} [id] The notification's ID. Each user's IDs increase, so they give the order of the notifications.
 *   An ephemeral notification, which Herald never stores, has no ID.
 * @property {number} [prev] The ID of the user's previous notification.
 * @property {number} ts When the notification was sent, as a Unix time in milliseconds.
 * @property {number} [sentAt] If the notification is part of a broadcast to many users: when the broadcast was sent, or
 *   when its scheduled time came, as a Unix time in milliseconds. `ts` is then the time at which this user's copy was
 *   stored.
 * @property {boolean} [quiet] `true` if the notification was sent during the user's quiet hours or pause. Show it in your list,
 *   but don't alert the user.
 * @property {true} [missed] Only in `toast()`: the notification was sent while the page was closed or disconnected, and
 *   the client has now caught up on it.
 * @property {number} [expiresAt] When the notification's `ttl` runs out, as a Unix time in milliseconds. Like `ts`, it
 *   uses Herald's clock and not the device's.
 * @property {string} [kind] Your name for this type of notification, such as `comment.new`.
 * @property {'low'|'high'} [urgency] How urgent the notification is. The field is absent for normal urgency, and on
 *   ephemeral notifications.
 * @property {string} [traceparent] The W3C Trace Context of the request that sent the notification.
 * @property {string} [collapseKey] If this is set, the notification replaces the user's unread notification that has
 *   the same key and workspace.
 * @property {EventGroup} [group] The events that the notification combines, if it is a group. A group also has a
 *   `collapseKey`, whose value you shouldn't interpret.
 * @property {string} [workspace] The workspace that the notification belongs to. A notification without one appears in
 *   every workspace.
 * @property {string} [about] Your name for the resource that the notification is about, such as `issue:17`.
 * @property {string} [ref] Your name for this event within the resource, such as `comment:9`.
 * @property {string} [broadcast] The ID of the broadcast, if the notification is this user's copy of one.
 * @property {number} [rev] The notification's version number. It is absent at first, is 2 after the first edit, and
 *   increases with each further edit.
 * @property {boolean} [read] Whether the notification is read, if it was marked individually. If the field is absent,
 *   compare `id` with the read position, which is the ID up to which the user has read everything.
 * @property {boolean} [archived] Whether the notification is archived. The field is only present if the notification
 *   was marked individually.
 * @property {string} [action] The ID of the action (button) that the user has chosen.
 * @property {Message} message The message that your backend sent.
 */
/**
 * Describes a group: several similar events that Herald has combined into one notification.
 *
 * @typedef {object} EventGroup
 * @property {string} key The key that your backend gave the group.
 * @property {number} count The number of events in the group.
 * @property {number} actorCount The number of different people who caused those events. It is exact up to 1,000.
 * @property {Actor[]} actors The three most recent of those people, newest first.
 */
/**
 * A person who caused one of the events in a group.
 *
 * @typedef {object} Actor
 * @property {string} id Your ID for the person.
 * @property {string} [name] The person's name.
 * @property {string} [avatar] The URL of the person's picture, exactly as your backend sent it.
 */
/**
 * The first message that the gateway sends on a new connection. It identifies the user and describes their inbox. You
 * get it from `ready()`, and with the `open` and `rewind` events.
 *
 * @typedef {object} Hello
 * @property {'hello'} type
 * @property {string} userId The ID of the user. A visitor's `Hello` lacks it, and `connectionId` too.
 * @property {true} [visitor] Present if the connection is a visitor's.
 * @property {string} connectionId The ID of this connection.
 * @property {string} [pausedUntil] When the user's pause ends, as an RFC 3339 time. It is absent without a pause.
 * @property {number} last The ID of the user's newest notification.
 * @property {number} read The read position: every notification up to and including this ID is read.
 * @property {number} unread The number of unread notifications.
 * @property {number} [unseen] The number of unread notifications that have arrived since the user last opened the
 *   inbox.
 * @property {number} [changed] Marks when one of the user's notifications last changed. With long polling, the client
 *   sends this value back in its next request to get the changes since then.
 * @property {number} ping The number of seconds between the gateway's pings.
 * @property {string} [ticket] A resume ticket, which the client can send instead of the user's credentials when it next
 *   connects. It is valid for ten minutes.
 * @property {string[]} [features] The optional protocol fields that this gateway supports, such as `ack.after`.
 * @property {number} [retention] How long Herald keeps a notification, in milliseconds.
 * @property {number} [oldest] Every notification with a lower ID than this has been removed. If `room` is present and
 *   `oldest` is absent, all of the user's notifications have been removed.
 * @property {number} [expiresIn] The number of milliseconds until the next notification expires, because its `ttl` or
 *   the retention period runs out.
 * @property {number} [room] The user's notification history has room for at least this many more notifications before
 *   Herald removes the oldest.
 */
/**
 * When a user's notifications end.
 *
 * @typedef {Pick<Hello, 'oldest'|'expiresIn'|'room'>} Lifetimes
 */
/**
 * The value of the `clear` event. The user's credentials are no longer valid, or may have changed. Remove the user's
 * data from the page, and fetch it again after the next `open` event.
 *
 * @typedef {object} Clear
 * @property {string|undefined} userId The ID of the user whose data you should remove. It is `undefined` if the page
 *   logged out before it had learned who the user was.
 * @property {boolean} loggedOut `true` if the user has logged out, or a different user has logged in.
 * @property {boolean} [byGateway] `true` if the gateway reported the logout, for example because the session was
 *   revoked. It is absent after a call of `logout()`.
 * @property {(path: string, init?: RequestInit) => Promise<Response>} request Works like `herald.request()`, but sends
 *   the token that this user had. Use it to clean up after the user.
 */
/**
 * The value of the `gap` event. It describes a range of notifications that the client can't catch up on.
 *
 * @template [Message=any]
 * @typedef {object} Gap
 * @property {'gap'} type
 * @property {number} after The last ID before the missing range.
 * @property {number} next The first ID after the missing range, or 0 if no stored notification follows it.
 * @property {Notification<Message>[]} [items] The 50 newest notifications in the inbox, newest first. The field is
 *   absent if the client couldn't fetch them.
 */
/**
 * The value of the `read` event. The user has marked notifications as read on one of their devices.
 *
 * @typedef {object} Read
 * @property {'read'} type
 * @property {number} upTo Every notification up to and including this ID is read.
 * @property {number} [last] The newest ID that the counts `unread` and `unseen` include.
 * @property {number} unread The number of unread notifications.
 * @property {number} [unseen] The number of unread notifications that have arrived since the user last opened the
 *   inbox.
 */
/**
 * `connecting` and `waiting` lead back to `open`. `closed` needs you: `reason` says what to do.
 *
 * @typedef {'connecting'|'open'|'waiting'|'closed'} State
 */
/**
 * The value of the `state` event. It describes the client's connection to the gateway.
 *
 * @typedef {object} StateChange
 * @property {State} state The new state: `connecting`, `open`, `waiting` (before the next attempt to connect) or
 *   `closed`.
 * @property {string} [reason] A sentence that explains why the state has changed.
 * @property {number} [code] An HTTP status if the number is below 1000, and otherwise a WebSocket close code.
 * @property {number} [retryInMs] In the state `waiting`, the number of milliseconds until the next attempt to connect.
 * @property {boolean} [returns] In the state `closed`, `true` if the client will try again when the page next becomes
 *   visible.
 */
/**
 * The value of the `preferences` event: all of the user's stored preferences. A *pattern* is either a kind, or a prefix
 * followed by `*`, such as `comment.*`.
 *
 * @typedef {object} Preferences
 * @property {'preferences'} type
 * @property {string[]} [muted] The patterns of the kinds that the user has muted.
 * @property {Record<string, Record<string, boolean>>} [channels] Whether each channel is on or off, by pattern and then
 *   by channel.
 * @property {{from: string, to: string, timezone?: string}} [quietHours] When the user's quiet hours start and end, and
 *   in which time zone.
 * @property {Record<string, Schedule>} [emailSchedule] How often the user gets email, by pattern: `immediate`, `daily`,
 *   `weekly`, or an interval such as `1h`.
 * @property {string} [digestAt] The time of day at which daily and weekly digests are sent, as `HH:MM`.
 * @property {string[]} [unsubscribed] The patterns that the user has unsubscribed from. Their email stays off until the
 *   user turns it on for exactly that pattern, or is resubscribed.
 * @property {string} [pausedUntil] When the user's pause ends, as an RFC 3339 time.
 * @property {string[]} [pausedDays] The weekdays on which notifications are paused, from `mon` to `sun`.
 * @property {string} [timezone] The time zone of the user's digests and paused days, if neither their contact nor their
 *   quiet hours have one.
 * @property {string[]} [linkedChannels] The custom channels to which your backend has linked the user.
 */
/** @typedef {'immediate'|'daily'|'weekly'|`${number}m`|`${number}h`} Schedule */
/**
 * The client's events, and the value that each one passes to its listeners.
 *
 * @template [Message=any]
 * @typedef {object} Events
 * @property {Hello} open The client has connected, either for the first time or after an interruption.
 * @property {Notification<Message>} notification A notification has arrived. You get each notification once, and in
 *   order.
 * @property {Notification<Message>} notificationclick The user has clicked a Web Push notification. To open its link
 *   with your own router, listen with `addEventListener()`, call `event.preventDefault()` and go to `event.url`.
 *   Otherwise the link opens in a new window.
 * @property {Gap<Message>} gap The client can't catch up on everything that it missed, because Herald no longer has
 *   some of the notifications, or because too many have changed. Redraw your list from `items`.
 * @property {{type: 'missed'}} missed The gateway was cut off from Redis for a moment, so ephemeral notifications may
 *   have been lost although the connection stayed open. If your page depends on them, fetch its data again. Stored
 *   notifications and live resources catch up by themselves.
 * @property {Hello} rewind After reconnecting, the client has found that notifications which were read are unread
 *   again. This can happen when Herald's data is restored from a backup. Fetch your list again.
 * @property {Read} read The user has marked notifications as read on one of their devices.
 * @property {Preferences} preferences The user's stored preferences have changed.
 * @property {number} unread The number of unread notifications has changed. The value is the new number.
 * @property {number} unseen The number of unread notifications that have arrived since the user last opened the inbox
 *   has changed. The value is the new number.
 * @property {StateChange} state The state of the connection has changed.
 * @property {Clear} clear Your page must remove the user's notifications and other data, because the user's credentials
 *   are no longer valid or may have changed, for example after `reconnect()`. The counts `unread` and `unseen` are 0
 *   until the next `open` event. Once the client is certain that the user has logged out or a different user has logged
 *   in, the event fires with `loggedOut: true`, even if it has already fired with `loggedOut: false`.
 * @property {{type: string, [member: string]: any}} frame The gateway has reported another change, in a message called
 *   a frame. The frame's `type` says what has changed:
 *
 *   - `state`: A notification's read or archived state has changed.
 *   - `update`: A notification was edited.
 *   - `recall`: A notification was deleted.
 *   - `seen`: The user has opened the inbox on one of their devices.
 *   - `counts`: Some notifications may have expired or been removed.
 *   - `mute`: A resource was muted or unmuted. With long polling, you may get this frame twice.
 *   - `workspace`: The user's preferences for a workspace have changed.
 */
/**
 * Selects the notifications that `inbox()` fetches. Unless you set `unread` or `archived`, you get the notifications
 * that aren't archived.
 *
 * @typedef {object} Query
 * @property {number} [before] Returns the notifications before this ID, newest first.
 * @property {number} [after] Returns the notifications after this ID, oldest first.
 * @property {number} [limit] The maximum number of notifications on the page, from 1 to 100. The default is 50.
 * @property {string} [q] Searches for notifications that contain all of these words. The text can have at most 256
 *   bytes.
 * @property {boolean} [unread] `true` returns only unread notifications, and `false` only the others.
 * @property {boolean} [archived] `true` returns only archived notifications.
 * @property {string|string[]} [kind] Returns only notifications of these kinds. End a kind with `*` to match a prefix,
 *   as in `comment.*`.
 * @property {string} [workspace] Returns only this workspace's notifications, and notifications that have no workspace.
 * @property {string|number} [about] Returns only the notifications about this resource.
 * @property {string|number} [ref] Together with `about`, returns only the notifications for this event.
 */
/**
 * A resource that the user has muted, as `mutes()` returns it.
 *
 * @template [Message=any]
 * @typedef {object} Mute
 * @property {string} about Your name for the resource.
 * @property {string} [workspace] The resource's workspace, if it has one.
 * @property {number} mutedAt When the user muted the resource, as a Unix time in milliseconds.
 * @property {Notification<Message>} [notification] The newest notification about the resource that is still stored.
 */
/**
 * One page of the user's notifications, as `inbox()` returns it.
 *
 * @template [Message=any]
 * @typedef {object} Page
 * @property {Notification<Message>[]} items The notifications on this page.
 * @property {number} last The ID of the user's newest notification.
 * @property {number} read The read position: every notification up to and including this ID is read.
 * @property {number} unread The number of unread notifications.
 * @property {number|null} next To get the following page, pass this value as `before`, or as `after` if your query used
 *   `after`. It is `null` on the last page. A page of search results can be empty even though `next` leads to more.
 * @property {number} [unseen] The number of unread notifications that have arrived since the user last opened the
 *   inbox.
 * @property {number} [oldest] Every notification with a lower ID than this has been removed. If `room` is present and
 *   `oldest` is absent, all of the user's notifications have been removed.
 * @property {number} [expiresIn] The number of milliseconds until the next notification expires, because its `ttl` or
 *   the retention period runs out.
 * @property {number} [room] The user's notification history has room for at least this many more notifications before
 *   Herald removes the oldest.
 */
/**
 * What the handler of `live()` receives.
 *
 * @template [Value=any]
 * @typedef {object} LiveUpdate
 * @property {Value} [message] The message that your backend sent, if the resource's list is one plain update. It is
 *   absent if the list has appends, or if the list is empty because nothing was sent or it has expired.
 * @property {Value[]} messages The page's whole list, oldest first. A plain update replaces it, and an append extends it.
 *   With `since`, it begins after that update. It keeps the newest 10,000 messages. Each call gets a new array.
 * @property {Value[]} added The messages that are new at the end of the list. If the list was replaced, this is the same
 *   array as `messages`, so `added === messages` tells you to draw it again.
 * @property {number} seq Identifies the update, or is 0 if there is none. Compare it only for equality.
 * @property {boolean} missed `false` only if this update directly follows the last one that your handler received, or
 *   the one in `since`. That includes a resource's first update, if the page has watched without a break since the
 *   resource was empty. If your messages describe changes rather than the whole state, fetch the state again when it
 *   is `true`, or set `refetch`. For a list with appends, it is `true` if the list has lost its beginning, or if it replaces
 *   a list that it doesn't directly follow. It is also `true` whenever the client drops messages beyond the newest 10,000,
 *   but `refetch` ignores that if your handler has had them.
 */
/**
 * The options of `live()`.
 *
 * @typedef {object} LiveOptions
 * @property {string} [workspace] The resource's workspace. Leave it out only if the resource has no workspace.
 * @property {number} [since] The `seq` that your backend got when it granted access, before it read the page's data. If
 *   that update is still the newest, your handler isn't called for it. If appends have followed it, your handler gets only
 *   those.
 * @property {(request: {signal: AbortSignal}) => unknown} [renew] Asks your backend to grant access again. The client
 *   calls it before the grant ends, and after a denial. It has failed if it takes 15 seconds, throws, or returns or throws
 *   something whose `status` is 408, 429, or 500 and above. An error with any other `status` is not a failure. The client
 *   repeats a failed call with backoff, which grows to 30 seconds, or to five minutes after a denial. Pass `signal` to
 *   `fetch()`, so that a late response can't show data after a denial or a logout.
 * @property {boolean} [refetch] Set this if `renew` also fetches and shows your data. The client then calls it at the start
 *   too, unless you give `since`, and whenever your handler gets `missed`. An update can overtake the response, so put a
 *   version into both, and don't let the response undo a newer update.
 * @property {boolean} [background] Keeps watching while the tab is hidden, unless the browser freezes it.
 * @property {(error?: Error) => void} [denied] Called when the user has no access or isn't logged in, and again after
 *   each `renew` that hasn't helped. The client keeps trying while `renew` fails, and ten seconds after your backend has
 *   withdrawn the access. If a try succeeds, your handler is called again. The watch ends when a denial follows a `renew`
 *   that hasn't failed.
 *   The function receives an `Error` if the name is invalid, or if the browser's tabs already watch 200 resources or
 *   32 KiB of names. In the second case, watching begins as soon as there is room.
 * @property {(viewers: Viewers) => void} [viewers] Called with the users who are watching, at most once a second. The
 *   user's grant must have `viewers: true`. If it loses that, the function gets an empty list.
 */
/**
 * The users who are watching a live resource.
 *
 * @typedef {object} Viewers
 * @property {number} count The number of users. A user counts once for all of their tabs and devices.
 * @property {string[]} users The IDs of up to 100 of them.
 */
/**
 * A place for the position, such as `localStorage` or React Native's AsyncStorage.
 *
 * @typedef {object} Storage
 * @property {(key: string) => string|null|undefined|Promise<string|null|undefined>} getItem
 * @property {(key: string, value: string) => unknown} setItem
 * @property {(key: string) => unknown} [removeItem] without it, a value is replaced with ''
 */
/**
 * Whether the user sees the app: React Native's `AppState`, or an object like it.
 *
 * @typedef {object} AppState
 * @property {string|null|undefined} currentState anything but `active` counts as hidden
 * @property {(type: 'change', listener: () => void) => {remove: () => void}} addEventListener
 */
/**
 * The options of `new Herald(url, options)`.
 *
 * @typedef {object} Options
 * @property {string|(() => string|Promise<string>)} [token] The user's JWT, or a function that fetches a fresh one. The
 *   client calls the function each time it connects, before the JWT expires, and when the user returns to the page. If
 *   the function returns another user's token, or throws an error whose `status` is 401, the inbox is cleared. The
 *   client never puts the token in a URL. Without this option, the page's cookies identify the user.
 * @property {boolean} [visitor] Connects without a user, to watch public resources with `live()`. The client then stores
 *   nothing, ignores `token`, `user`, `since` and `store`, and shares a connection only with other visitors' tabs. It sends
 *   no credentials, apart from the cookies that a browser adds to every WebSocket, which the gateway ignores. Logins and
 *   logouts don't affect it, and methods that need a user fail.
 * @property {string|number|null} [user] Tells `<herald-inbox>` and `useHerald` who is logged in. You can use any value
 *   that identifies the user, because it is never sent to the gateway. When the value changes, the element or the hook
 *   creates a new client. `null` logs the user out.
 * @property {number} [since] The ID of the last notification that your app already has. The client delivers everything
 *   after it, so 0 delivers all stored notifications. By default, the client resumes from the ID that it saved in
 *   `store`. If there is none, it delivers only new notifications.
 * @property {boolean|Storage} [store] Where the client saves its position, which is the ID of the last notification
 *   that it received. The position keeps it from missing or repeating notifications after a reload or a browser
 *   restart. The default is the browser's storage, and `false` saves nothing. You can also pass any object that has
 *   `getItem`, `setItem` and optionally `removeItem`, including an asynchronous one such as React Native's
 *   AsyncStorage. A synchronous storage also keeps the user's marks until the gateway has confirmed them.
 * @property {boolean} [share] Whether all of the browser's tabs share one connection. The default is `true`.
 * @property {AppState} [appState] In React Native, pass `AppState` so that the client knows whether your app is in the
 *   foreground. In a browser, the client uses the page's visibility instead. If it has neither, it tells Herald that
 *   notifications were displayed even while your app is in the background, which cancels the app's own push
 *   notifications.
 * @property {typeof WebSocket} [WebSocket] The WebSocket class to connect with. The default is the runtime's own.
 */
/**
 * What a filter knows of a notification. A mix of several, such as a digest's push, has only the workspace `*`.
 *
 * @typedef {Pick<Notification, 'id'|'workspace'|'kind'|'about'|'ref'>} Labels
 */
/**
 * Whether a listener displays a notification now.
 *
 * @typedef {(labels: Labels) => boolean|undefined} Shows
 */
export {};
