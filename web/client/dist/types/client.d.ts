import { Emitter } from './emitter.js';
export type Parts = {
    /**
     * the best first
     */
    transports: import('./transports.js').Transport[];
    Store?: typeof import('./store.js').Store;
    Group?: typeof import('./group.js').Group;
    /**
     * instead of the globals, for tests
     */
    env?: typeof globalThis;
};
/**
 * What a client is made of. Only what is here ends up in a page's bundle.
 *
 * @typedef {object} Parts
 * @property {import('./transports.js').Transport[]} transports the best first
 * @property {typeof import('./store.js').Store} [Store]
 * @property {typeof import('./group.js').Group} [Group]
 * @property {typeof globalThis} [env] instead of the globals, for tests
 */
/**
 * The client connects to the gateway and receives one user's notifications. `url` is the address of the gateway, with
 * or without `/ws` at the end. It can be absolute, or relative to the page.
 *
 * The client starts to connect in the next microtask, so listeners that you add right after `new` don't miss any
 * events. When the gateway rejects a method's request, the error has the HTTP status in its `status` property.
 *
 * @template [Message=any]
 * @extends {Emitter<import('./types.js').Events<Message>>}
 */
export declare class Client<Message = any> extends Emitter<import('./types.js').Events<Message>> {
    #private;
    /**
     * @param {string|URL} url
     * @param {import('./types.js').Options} options
     * @param {Parts} parts
     */
    constructor(url: string | URL, options: import('./types.js').Options, parts: Parts);
    /** The state of the connection: `connecting`, `open`, `waiting` or `closed`. All tabs share the same state. */
    get state(): import("./types.js").State;
    /**
     * The ID of the user whose notifications the client receives. It is `undefined` before the first `open` event, and
     * between a `clear` event and the next `open`. A visitor never has one.
     */
    get userId(): string | undefined;
    /**
     * The ID of the user that the client expects to connect as, because it is resuming from that user's saved position.
     * It only has a value while the first connection is opening. At any other time, including after `reconnect()`, it is
     * `undefined`.
     */
    get expectedUserId(): string | undefined;
    /**
     * The notification ID from which the client would resume. If you turn off the `store` option, you can save this ID
     * yourself and pass it as the `since` option next time.
     */
    get lastId(): number | undefined;
    /** The number of notifications that the user hasn't read on any device. */
    get unread(): number;
    /** The number of unread notifications that have arrived since the user last opened the inbox. */
    get unseen(): number;
    /**
     * Returns a promise that resolves to a `Hello` once the client is connected. The promise rejects if the connection's
     * state is, or becomes, `closed`.
     *
     * @returns {Promise<import('./types.js').Hello>}
     */
    ready(): Promise<import('./types.js').Hello>;
    /**
     * Marks a notification and all older ones as read, on all of the user's devices. If the client is offline, it sends
     * the change when it reconnects, even after a reload.
     *
     * @param {number} upTo The ID of the newest notification to mark.
     */
    read(upTo: number): void;
    /** Marks all of the user's notifications as read. */
    readAll(): void;
    /**
     * Tells Herald that the user has opened the inbox. This resets the `unseen` count, but doesn't mark anything as read.
     *
     * @param {unknown} [upTo] The ID of the newest notification that you showed. Any value that isn't a number means all
     *   notifications, so it does no harm if an event listener passes on its event.
     */
    seen(upTo?: unknown): void;
    /**
     * Marks one notification as read or unread, or moves it into or out of the archive. Set `read`, `archived` or both to
     * `true` or `false`. If the client is offline, it sends the change when it reconnects, even after a reload.
     *
     * @param {number} id The notification's ID.
     * @param {{read?: boolean, archived?: boolean}} as
     * @returns {undefined}
     */
    mark(id: number, { read, archived }: {
        read?: boolean;
        archived?: boolean;
    }): undefined;
    /**
     * Fetches one page of the user's stored notifications, and resolves to a `Page`. The newest notification comes first,
     * unless you set `after`, in which case the oldest comes first.
     *
     * @param {import('./types.js').Query} [query] Which notifications to fetch.
     * @returns {Promise<import('./types.js').Page<Message>>}
     */
    inbox(query?: import('./types.js').Query): Promise<import('./types.js').Page<Message>>;
    /**
     * Fetches the number of unread notifications. It resolves to an object with the total in `unread`, the count for each
     * kind in `kinds`, and the count for each workspace in `workspaces`. If you name resources in `about`, the result's
     * `about` has their counts too.
     *
     * @param {Pick<import('./types.js').Query, 'workspace'|'kind'> & {about?: string|number|(string|number)[]}} [query]
     *   `workspace` and `kind` select notifications as they do in a `Query`. `about` names up to 100 resources.
     * @returns {Promise<{unread: number, kinds: Record<string, number>, workspaces: Record<string, number>, about?: Record<string, number>}>}
     */
    counts(query?: Pick<import('./types.js').Query, 'workspace' | 'kind'> & {
        about?: string | number | (string | number)[];
    }): Promise<{
        unread: number;
        kinds: Record<string, number>;
        workspaces: Record<string, number>;
        about?: Record<string, number>;
    }>;
    /**
     * Marks the notifications about one resource as read, on all of the user's devices. If the client is offline, the
     * promise rejects, and the client doesn't send the request later.
     *
     * @param {string|number} about Your name for the resource, such as `issue:17`.
     * @param {{ref?: string|number, workspace?: string, upTo?: number}} [only] Limits the change to one event (`ref`), to
     *   one workspace and the notifications that have none (`workspace`), or to the notifications up to an ID (`upTo`).
     * @returns {Promise<void>}
     */
    readAbout(about: string | number, only?: {
        ref?: string | number;
        workspace?: string;
        upTo?: number;
    }): Promise<void>;
    /**
     * Tells the client that the page is showing a resource, such as an issue. While the user is looking at the page, the
     * client marks the resource's notifications as read, and no tab shows a toast for them. The user counts as looking if
     * the page is visible, has the focus, and was used in the last two minutes.
     *
     * Returns a function to call when the page no longer shows the resource.
     *
     * @param {string|number} about Your name for the resource.
     * @param {{workspace?: string}} [options] With `workspace`, the call affects only that workspace's notifications, and
     *   notifications that have no workspace.
     * @returns {() => void}
     */
    view(about: string | number, options?: {
        workspace?: string;
    }): () => void;
    /**
     * Watches a live resource, and calls your handler with its current state and then with each update. Your backend must
     * have granted the user access, unless the resource is public. Returns a function that stops watching. A logout, a
     * different user and `close()` stop it too.
     *
     * Your handler always ends with the newest update, but may skip others. If it may have, `missed` is `true`. Appended
     * messages arrive in order and once each, for as long as Herald has them. A tab that has been hidden for ten seconds
     * stops watching, and catches up when it is shown.
     *
     * Once you have called this method, the client reports a notification as shown only if a `notification` listener shows
     * it. So a page that only watches resources doesn't cancel the user's emails.
     *
     * All of a browser's tabs together can watch 200 resources. The client loads the file `live.js` when a tab first calls
     * this method.
     *
     * @template [Value=any]
     * @param {string|number} about Your name for the resource, such as `ticket:17`.
     * @param {(update: import('./types.js').LiveUpdate<Value>) => void} handler Receives `{message, messages, added, seq, missed}`.
     * @param {import('./types.js').LiveOptions} [options] The resource's `workspace`, the `since` that your page already
     *   has, the functions `renew`, `denied` and `viewers`, and the flags `refetch` and `background`.
     * @returns {() => void}
     */
    live<Value = any>(about: string | number, handler: (update: import('./types.js').LiveUpdate<Value>) => void, options?: import('./types.js').LiveOptions): () => void;
    /**
     * Mutes a resource, so that the user gets no more notifications about it. If the gateway doesn't save the mute, the
     * promise rejects with an error that has a `status`. If the client is offline, it doesn't send the request later.
     *
     * @param {string|number} about Your name for the resource.
     * @param {{workspace?: string}} [options] `workspace` is the resource's workspace. Leave it out only if the resource
     *   has no workspace.
     */
    mute(about: string | number, options?: {
        workspace?: string;
    }): Promise<void>;
    /**
     * Unmutes a resource, so that the user gets notifications about it again.
     *
     * @param {string|number} about Your name for the resource.
     * @param {{workspace?: string}} [options] `workspace` is the resource's workspace. Leave it out only if the resource
     *   has no workspace.
     */
    unmute(about: string | number, options?: {
        workspace?: string;
    }): Promise<void>;
    /**
     * Fetches one page of the resources that the user has muted, newest first. It resolves to `{mutes, next}`, where
     * `mutes` is an array of `Mute` objects, and `next` is `null` on the last page.
     *
     * @param {{after?: string, limit?: number, workspace?: string, about?: string|number|(string|number)[]}} [query] To
     *   get the following page, pass the previous page's `next` as `after`. `limit` is the size of a page. To check
     *   whether particular resources are muted, name up to 100 of them in `about`. `workspace` must then be exactly the
     *   workspace of those resources.
     * @returns {Promise<{mutes: import('./types.js').Mute<Message>[], next: string|null}>}
     */
    mutes(query?: {
        after?: string;
        limit?: number;
        workspace?: string;
        about?: string | number | (string | number)[];
    }): Promise<{
        mutes: import('./types.js').Mute<Message>[];
        next: string | null;
    }>;
    /**
     * Records that the user has chosen one of a notification's `actions` (buttons), and marks the notification as read on
     * all of their devices.
     *
     * It is safe to repeat the call. If the user has already chosen a different action, the promise rejects with an error
     * whose `status` is 409. If the client is offline, the promise rejects, and the client doesn't send the request
     * later.
     *
     * @param {number} id The notification's ID.
     * @param {string} action The action's ID.
     * @returns {Promise<void>}
     */
    act(id: number, action: string): Promise<void>;
    /**
     * Sends an HTTP request to the gateway with the user's credentials, and resolves to the `Response`. Use it for routes
     * that have no method of their own.
     *
     * @param {string} path The path, relative to the gateway's address, such as `push/key`.
     * @param {RequestInit} [init] The method, body and other options, as for `fetch()`.
     */
    request(path: string, init?: RequestInit): Promise<Response>;
    /**
     * Calls your function for each new notification, but in only one of the browser's tabs. Use it to show a toast or
     * play a sound. If one of the tabs is visible, the client chooses that tab.
     *
     * Your function is called once for each notification, with the notification's latest text. It is never called during
     * the user's quiet hours, or for a notification that has already been read, archived or recalled.
     *
     * A notification that was sent while the page was closed or disconnected has `missed: true`. There can be hundreds of
     * them, so you may want to play no sound for those.
     *
     * Returns a function that stops the calls.
     *
     * @param {(notification: import('./types.js').Notification<Message>) => void} show The function that shows the toast.
     * @param {import('./types.js').Shows} [shows] A filter that says which notifications your function displays, as in
     *   `on()`. The client prefers a tab whose filter accepts the notification.
     * @returns {() => void}
     */
    toast(show: (notification: import('./types.js').Notification<Message>) => void, shows?: import('./types.js').Shows): () => void;
    /**
     * Opens a new connection with fresh credentials. Call it after the user has logged in again, or after a different
     * user has logged in.
     */
    reconnect(): void;
    /**
     * Calls your `token` function to find out whether the user has changed. If it returns another user's token, the
     * client clears the page and closes. Otherwise the connection stays open. Calls in quick succession are combined.
     */
    checkToken(): void;
    /**
     * Logs the user out of Herald in this browser. It closes the connection and clears the list of notifications in all
     * of the user's tabs, and deletes the saved position. It also ends the browser's Web Push subscription. If the page
     * is left before that is done, the next page that loads the client finishes it.
     *
     * It doesn't revoke the user's session or token. For a visitor, it does nothing.
     */
    logout(): void;
    /** Disconnects this tab. The user's other tabs stay connected. */
    close(): void;
    /**
     * Lets you receive new notifications in a loop: `for await (const notification of herald)`. The loop ends when you
     * call `close()`, and throws an error if the connection closes for any other reason.
     *
     * @returns {AsyncIterator<import('./types.js').Notification<Message>, undefined, undefined>}
     */
    [Symbol.asyncIterator](): AsyncIterator<import('./types.js').Notification<Message>, undefined, undefined>;
}
