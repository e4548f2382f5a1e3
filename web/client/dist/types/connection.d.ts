export declare const MAX_TIMER: number;
export type Lost = {
    said: string;
    code: number;
    until: number;
};
export type Owner = {
    env: typeof globalThis;
    gateway: import('./gateway.js').Gateway;
    /**
     * the best first
     */
    transports: import('./transports.js').Transport[];
    /**
     * instead of the runtime's
     */
    WebSocket?: typeof WebSocket;
    token: (fresh?: boolean) => Promise<string | undefined>;
    /**
     * the token comes from a function
     */
    renews: boolean;
    /**
     * whether the user sees the page or app
     */
    visible: () => boolean | undefined;
    /**
     * where to resume
     */
    position: () => number | undefined;
    changed: (change: import('./types.js').StateChange) => void;
    /**
     * gets every frame but those about the connection; hello first
     */
    heard: (frame: any) => void;
    /**
     * the gateway has said so on this connection
     */
    sessionEnded: (lost: Lost) => void;
    /**
     * reads or writes which transport works
     */
    via: (via?: string) => string | null | undefined | void;
};
/**
 * How a session ended. A new cookie may be on its way until Date.now() reaches `until`, which is 0 for a token.
 *
 * @typedef {{said: string, code: number, until: number}} Lost
 */
/**
 * What a connection works with.
 *
 * @typedef {object} Owner
 * @property {typeof globalThis} env
 * @property {import('./gateway.js').Gateway} gateway
 * @property {import('./transports.js').Transport[]} transports the best first
 * @property {typeof WebSocket} [WebSocket] instead of the runtime's
 * @property {(fresh?: boolean) => Promise<string|undefined>} token
 * @property {boolean} renews the token comes from a function
 * @property {() => boolean|undefined} visible whether the user sees the page or app
 * @property {() => number|undefined} position where to resume
 * @property {(change: import('./types.js').StateChange) => void} changed
 * @property {(frame: any) => void} heard gets every frame but those about the connection; hello first
 * @property {(lost: Lost) => void} sessionEnded the gateway has said so on this connection
 * @property {(via?: string) => string|null|undefined|void} via reads or writes which transport works
 */
/**
 * One stream from the gateway that keeps itself alive: it reconnects, and changes to another
 * transport where a proxy blocks the best one.
 */
export declare class Connection {
    #private;
    /** How the last session ended, in this tab or another, until it is known whether a new one has replaced it. */
    lost: Lost | undefined;
    run: AbortController;
    link: AbortController;
    socket: ((frame: object) => void) | void;
    openedAt: number;
    /** @param {Owner} owner */
    constructor(owner: Owner);
    /** Connects, unless it does already. */
    start(): void;
    /** Disconnects without a word. */
    stop(): void;
    /**
     * No new session has replaced the one that was lost.
     *
     * @param {Lost} lost
     */
    closeAs({ said, code }: Lost): void;
    /** The credentials may have changed: uses no ticket, and replaces the connection if there is one. */
    doubt(): void;
    /**
     * Skips the client's own wait, and asks an open connection for a sign of life: the page is
     * shown, or the network has changed.
     *
     * @param {boolean} network
     */
    wake(network: boolean): void;
    /** The browser says that it is offline. A gateway on this machine may answer all the same. */
    offline(): Promise<void>;
    /**
     * Sends a frame of the user. If the connection ends first, nobody is told.
     *
     * @param {import('./outbox.js').Frame} frame
     */
    send(frame: import('./outbox.js').Frame): void;
    /**
     * Takes a copy of a frame that a request of this browser has caused, and that the gateway does not replay. Between two
     * polls, the original is lost.
     *
     * @param {object} frame
     */
    supply(frame: object): void;
    /**
     * Extends an open WebSocket with a newer token of the same user.
     *
     * @param {string|undefined} token
     */
    extend(token: string | undefined): void;
    /**
     * Starts the current transport.
     *
     * @param {AbortController} link ends it
     * @param {Partial<import('./transports.js').Attempt>} [overrides]
     */
    carry({ signal }: AbortController, overrides?: Partial<import('./transports.js').Attempt>): void | ((frame: object) => void);
    /** @param {import('./transports.js').End} [end] */
    ended({ code: ended, status, reason, retryAfter, blocked }?: import('./transports.js').End): void | Promise<void>;
    /** @param {any} [frame] */
    heard(frame?: any): void;
}
