/** The configuration of a client. */
export interface Options {
    /** The gateway's address, such as `http://127.0.0.1:3000`. It can have a path. */
    url: string | URL;
    /** The secret of an API key, or a JWT with scopes. */
    apiKey: string;
    /**
     * How long after a request's first attempt a retry may still start, in milliseconds. The default
     * is 30 seconds, or 3 minutes once the request has been rate-limited. Set it to 0 to turn off
     * retries.
     */
    retryForMs?: number;
    /** How long one attempt may take, in milliseconds. The default is 10 seconds. */
    timeoutMs?: number;
    /**
     * The most recipients in one request. The default and the maximum is 1,000. If
     * `HERALD_PUBLISH_LIMIT` is lower, set it to that limit.
     */
    chunkSize?: number;
    /** A function to use instead of the global `fetch`. */
    fetch?: (url: string, init: RequestInit) => Promise<Response>;
    /**
     * A function that receives each warning, for example about an option that was ignored. By
     * default, each distinct warning is logged once, with `console.warn`.
     */
    onWarning?: (text: string) => void;
}
/** The options that every method accepts in its last argument. */
export interface CallOptions {
    /** Cancels the call, which then fails with the code `cancelled`. */
    signal?: AbortSignal;
}
export interface Call<T> extends CallOptions {
    method: string;
    path: string;
    /** JSON, so that all attempts send the same bytes. */
    body?: string;
    headers?: Record<string, string>;
    /** A second request would have a second effect. */
    once?: boolean;
    /** The route never responds with 404, so that comes from a node that lacks it. */
    alwaysFound?: boolean;
    /** Of the publish limit. */
    cost?: number;
    /** How long the gateway may hold the response back. */
    waitMs?: number;
    /** How long all attempts and the waits between them may take. */
    limitMs?: number;
    /** Throws a HeraldError if a 2xx response is no success. */
    check?: (response: T) => void;
}
/** Sends requests, and retries them where that is safe. */
export declare class Transport {
    #private;
    constructor(options: Options);
    /** Returns an argument of a call, after a warning for each field that is not known. */
    checked<T>(options: T, known: readonly string[]): T;
    send<T>(call: Call<T>): Promise<T>;
}
export declare function parseObject(text: string): Record<string, unknown> | undefined;
/** Resolves early if the signal is aborted. */
export declare function sleep(ms: number, signal?: AbortSignal): Promise<void>;
