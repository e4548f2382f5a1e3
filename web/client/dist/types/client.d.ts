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
 * One user's notifications. Connects in the next microtask, so listeners added right after `new`
 * miss nothing. `url` is the gateway's address or its `/ws`, absolute or relative. The errors of
 * methods that send a request have the HTTP `status`.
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
    /** The state of the connection, which all tabs share. */
    get state(): import("./types.js").State;
    /** Whose notifications these are. It is undefined before the first `open`, and from `clear` to the next. */
    get userId(): string | undefined;
    /** Whose stored position the client resumes from. It is undefined unless the first connection is opening, and after `reconnect()`. */
    get expectedUserId(): string | undefined;
    /** The id to resume from: what an app without `store` may keep, and pass as `since`. */
    get lastId(): number | undefined;
    /** How many notifications are unread, on any device. */
    get unread(): number;
    /** How many of them have come since the user last looked at the inbox. */
    get unseen(): number;
    /**
     * Resolves once connected, and rejects if the connection is closed.
     *
     * @returns {Promise<import('./types.js').Hello>}
     */
    ready(): Promise<import('./types.js').Hello>;
    /**
     * Marks everything up to an id as read, on all of the user's devices. Without a connection, it is
     * sent with the next one.
     *
     * @param {number} upTo
     */
    read(upTo: number): void;
    /** Marks everything as read. */
    readAll(): void;
    /**
     * The user has looked at the inbox: clears `unseen`, and marks nothing as read.
     *
     * @param {unknown} [upTo] the newest id that was shown. Anything else, such as a listener's event, means all.
     */
    seen(upTo?: unknown): void;
    /**
     * Marks one notification as read, unread, archived or not. Without a connection, it is sent with the
     * next one.
     *
     * @remarks A gateway older than 0.2 can only mark it and all older ones as read.
     * @param {number} id
     * @param {{read?: boolean, archived?: boolean}} as
     * @returns {undefined}
     */
    mark(id: number, { read, archived }: {
        read?: boolean;
        archived?: boolean;
    }): undefined;
    /**
     * Fetches a page of the stored notifications: the newest first or, with `after`, the oldest first.
     *
     * @param {import('./types.js').Query} [query]
     * @returns {Promise<import('./types.js').Page<Message>>}
     */
    inbox(query?: import('./types.js').Query): Promise<import('./types.js').Page<Message>>;
    /**
     * Fetches how many notifications are unread, by kind, by workspace, and for the things in `about`.
     *
     * @param {Pick<import('./types.js').Query, 'workspace'|'kind'> & {about?: string|number|(string|number)[]}} [query] `about`: up to 100 things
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
     * Marks a thing's notifications as read, on all devices. Without a connection it rejects, and is not sent later.
     *
     * @param {string|number} about
     * @param {{ref?: string|number, workspace?: string, upTo?: number}} [only]
     * @returns {Promise<void>}
     */
    readAbout(about: string | number, only?: {
        ref?: string | number;
        workspace?: string;
        upTo?: number;
    }): Promise<void>;
    /**
     * Says that the page shows a thing. While the page is visible, focused and was used in the last two minutes, the
     * thing's notifications become read, without a toast in any tab. Returns a function that ends it.
     *
     * @param {string|number} about
     * @param {{workspace?: string}} [options] only this workspace's notifications, and those without one
     * @returns {() => void}
     */
    view(about: string | number, options?: {
        workspace?: string;
    }): () => void;
    /**
     * Stops a thing's notifications for this user. It rejects with `status` if the gateway has not stored that.
     * Without a connection it is not sent later.
     *
     * @param {string|number} about
     * @param {{workspace?: string}} [options] the thing's; without it, the thing that has none
     */
    mute(about: string | number, options?: {
        workspace?: string;
    }): Promise<void>;
    /**
     * Undoes `mute`.
     *
     * @param {string|number} about
     * @param {{workspace?: string}} [options]
     */
    unmute(about: string | number, options?: {
        workspace?: string;
    }): Promise<void>;
    /**
     * Fetches a page of the user's mutes, newest first. With `about`, it has those of up to 100 things in exactly that workspace.
     *
     * @param {{after?: string, limit?: number, workspace?: string, about?: string|number|(string|number)[]}} [query]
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
     * Takes one of a notification's `actions`, and marks it as read on all devices. Repeating it is harmless.
     * It rejects with `status` 409 if another action was taken. Without a connection it rejects too, and is not sent later.
     *
     * @param {number} id
     * @param {string} action
     * @returns {Promise<void>}
     */
    act(id: number, action: string): Promise<void>;
    /**
     * Sends a request to the gateway with the user's credentials.
     *
     * @param {string} path such as `push/key`
     * @param {RequestInit} [init]
     */
    request(path: string, init?: RequestInit): Promise<Response>;
    /**
     * Calls the function with each notification in one tab of the browser only: in the one that the user
     * sees, if there is one, and never in quiet hours. Returns a function that ends it.
     * It shows a notification once, with its latest text, and leaves out what has been read, archived or recalled. `shows` is as for `on`,
     * and a tab that would show the notification is preferred.
     *
     * @param {(notification: import('./types.js').Notification<Message>) => void} show
     * @param {import('./types.js').Shows} [shows]
     * @returns {() => void}
     */
    toast(show: (notification: import('./types.js').Notification<Message>) => void, shows?: import('./types.js').Shows): () => void;
    /** Connects anew, with fresh credentials: after the user has logged in again, or as another user. */
    reconnect(): void;
    /**
     * Ends what the login has set up in this browser: the connection and the list in all of the user's
     * tabs, the stored position, and the subscription of a `Push`. It revokes no session or token.
     */
    logout(): void;
    /** Ends the connection of this tab. */
    close(): void;
    /**
     * The notifications to come. The loop ends with `close()`, and throws if the connection is closed
     * for another reason.
     *
     * @returns {AsyncIterator<import('./types.js').Notification<Message>, undefined, undefined>}
     */
    [Symbol.asyncIterator](): AsyncIterator<import('./types.js').Notification<Message>, undefined, undefined>;
}
