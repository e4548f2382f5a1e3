export interface Options {
    /** The gateway, such as `http://127.0.0.1:3000`. It may have a path. */
    url: string | URL;
    /** An API key, or a JWT with scopes. */
    apiKey: string;
    /**
     * No retry of a request starts later than this after its first attempt; 0 turns retries off.
     * The default is 30 s, or 3 minutes once the request has been rate-limited.
     */
    retryForMs?: number;
    /** Of one attempt. The default is 10 s. */
    timeoutMs?: number;
    /** The most recipients in one request, by default 1,000. Keep it within HERALD_PUBLISH_LIMIT. */
    chunkSize?: number;
    /** Replaces the global fetch. */
    fetch?: (url: string, init: RequestInit) => Promise<Response>;
    /** Gets each warning about a call, such as an option that was ignored. By default, each distinct one is logged once. */
    onWarning?: (text: string) => void;
}
export interface CallOptions {
    /** Ends the call with the code `cancelled`. */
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
