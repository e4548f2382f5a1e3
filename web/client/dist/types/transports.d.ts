export type Attempt = {
    env: typeof globalThis;
    gateway: import('./gateway.js').Gateway;
    WebSocket?: typeof WebSocket;
    /**
     * where to resume
     */
    since?: number;
    token?: string;
    /**
     * in place of other credentials
     */
    ticket?: string;
    /**
     * ends the connection
     */
    signal: AbortSignal;
    /**
     * the connection is alive, and has brought a frame
     */
    heard: (frame?: any) => void;
    ended: (end?: End) => void;
};
export type End = {
    /**
     * WebSocket close code
     */
    code?: number;
    /**
     * HTTP status of a refusal
     */
    status?: number;
    reason?: string;
    /**
     * ms
     */
    retryAfter?: number;
    /**
     * 1: this transport seems to be blocked, 2: it is
     */
    blocked?: number;
};
export type Transport = (attempt: Attempt) => ((frame: object) => void) | void;
/**
 * Tells a proxy that blocks a path from a gateway that rejects the request.
 *
 * @param {import('./gateway.js').Answer} answer
 * @returns {End}
 */
export declare function refused({ status, data, reason, retryAfter }: import('./gateway.js').Answer): End;
/** @type {Transport} */
export declare function webSocket({ WebSocket, gateway, since, token, ticket, signal, heard, ended }: Attempt): void | ((frame: object) => void);
/**
 * Server-sent events by fetch, because an EventSource sends no Authorization.
 *
 * @type {Transport}
 */
export declare function events({ env, gateway, since, token, ticket, signal, heard, ended }: Attempt): void | ((frame: object) => void);
/**
 * What a poll says of the changes that a client has: all that are older than its position.
 *
 * @param {number} [since]
 */
export declare const changedBefore: (since?: number) => number | undefined;
/**
 * Long polling, for proxies that hold back a stream.
 *
 * @type {Transport}
 */
export declare function polls({ env, gateway, since, token, ticket, signal, heard, ended }: Attempt): void | ((frame: object) => void);
