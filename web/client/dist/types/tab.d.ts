import { Api } from './api.js';
import { Connection } from './connection.js';
import { Login } from './login.js';
import { Renewal } from './renewal.js';
import { Stream } from './stream.js';
import { Toaster } from './toaster.js';
import { Viewing } from './viewing.js';
export type Events = import('./types.js').Events;
export type Owner = Pick<import('./client.js').Client, 'on' | 'shows' | 'inbox'> & {
    emit: <K extends keyof Events>(type: K, detail: Events[K]) => void;
};
export type LiveCall = [about: string | number, handler: (update: any) => void, options: import('./types.js').LiveOptions];
/**
 * What a tab uses of its client.
 *
 * @typedef {import('./types.js').Events} Events
 * @typedef {Pick<import('./client.js').Client, 'on'|'shows'|'inbox'> & {emit: <K extends keyof Events>(type: K, detail: Events[K]) => void}} Owner
 */
/** @typedef {[about: string|number, handler: (update: any) => void, options: import('./types.js').LiveOptions]} LiveCall */
/**
 * One client's part in the browser. It passes what the page, the connection and the other tabs do on to
 * two state machines: the login (login.js) and, where tabs share a connection, the leadership (group.js).
 *
 * A tab joins its user's group as soon as it has a user, from the storage or from a hello. Until then it
 * has a connection of its own. It leaves the group when it is frozen, on `close()` and `reconnect()`, and
 * when the credentials are another user's. A logout does not end the membership, so the tab hears of the next login.
 * A visitor's tab has the user VISITOR from the start.
 */
export declare class Tab {
    #private;
    /** The connection's state, as the page is told. In a group it is usually the leader's. Changed by setStatus. */
    status: import('./types.js').StateChange;
    /** `frozen`: the browser has put a page to sleep that has a connection or a group to return to. `closed`: by `close()`. */
    phase: 'running' | 'frozen' | 'closed';
    /** Replaced by `reconnect()`. It is stopped while the tab follows another. */
    connection: Connection;
    tabGroup: import('./group.js').Group | undefined;
    /** Undefined until live.js has been loaded. Its code is not part of this bundle. */
    liveModule: import('./live.js').Live | undefined;
    liveCalls: Set<LiveCall>;
    visitor: boolean | undefined;
    env: typeof globalThis;
    client: Owner;
    api: Api;
    store: import("./store.js").Store | undefined;
    stream: Stream;
    login: Login;
    renewal: Renewal;
    toaster: Toaster;
    viewing: Viewing;
    visible: () => boolean | undefined;
    /**
     * @param {Owner} client
     * @param {string|URL} url
     * @param {import('./types.js').Options} options
     * @param {import('./client.js').Parts} parts
     */
    constructor(client: Owner, url: string | URL, options: import('./types.js').Options, parts: import('./client.js').Parts);
    /** Whether this tab's position is the one that new tabs begin with. */
    get leads(): boolean;
    /**
     * Tabs with the same value have the same credentials: '' for the cookies, or the end of a token's signature. Nothing
     * tells what another tab's function would return, so its value is random.
     */
    get credentials(): string | number;
    /** @param {import('./outbox.js').Frame} frame */
    send(frame: import('./outbox.js').Frame): void;
    /** @param {import('./types.js').Notification} n */
    toast(n: import('./types.js').Notification): void;
    /**
     * Loads live.js, and tells it of a change. A tab that only needs it to serve the others gives up after a failure.
     *
     * @param {number} [backoff] ms
     */
    loadLive(backoff?: number): void;
    reconnect(): void;
    logout(): void;
    close(): void;
    /** @param {any} frame from this tab's own connection */
    heard(frame: any): void;
    /**
     * Takes a hello, and reports whether the tab goes on with the connection or the group that it came from.
     *
     * @param {import('./types.js').Hello} hello
     */
    accept(hello: import('./types.js').Hello): boolean;
    /**
     * Closes the client if a logout is new to it, and reports whether it was.
     *
     * @param {string} [id] tells one logout from another; default: the stored one
     */
    checkLogout(id?: string): boolean;
    /**
     * Tells the group, the login and the page, in this order. Each listener of the page may change the status again.
     *
     * @param {import('./types.js').StateChange} status
     * @param {import('./login.js').LoginEvent} [loginEvent]
     */
    setStatus(status: import('./types.js').StateChange, loginEvent?: import('./login.js').LoginEvent): void;
    /** Drops the toasts, marks and acks that are pending. */
    forgetUser(): void;
    /** The browser gives this page no locks, so it goes on without a group. */
    stopSharing(): void;
}
