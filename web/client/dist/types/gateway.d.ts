export type Answer = {
    status: number;
    /**
     * the JSON of the body; null without one
     */
    data: any;
    /**
     * what a refusal says
     */
    reason: string;
    /**
     * ms
     */
    retryAfter?: number;
};
/**
 * An answer of the gateway.
 *
 * @typedef {object} Answer
 * @property {number} status
 * @property {any} data the JSON of the body; null without one
 * @property {string} reason what a refusal says
 * @property {number} [retryAfter] ms
 */
/** Where the gateway is, and requests to it. */
export declare class Gateway {
    #private;
    /** Without a slash at the end. */
    base: string;
    /** Requests then have no credentials, and name no user. */
    visitor: boolean | undefined;
    /**
     * @param {typeof globalThis} env
     * @param {string|URL} url the gateway or its /ws, relative to the page or absolute
     * @param {() => string|undefined} shownUser whom the page belongs to, if that is known
     * @param {() => void} otherUser is called when the gateway says that the credentials are not that user's
     * @param {boolean} [visitor]
     */
    constructor(env: typeof globalThis, url: string | URL, shownUser: () => string | undefined, otherUser: () => void, visitor?: boolean);
    /**
     * The URL ends with the user for whom the request is meant, and the gateway rejects it for anybody else. So get the URL
     * before waiting for anything, such as a token.
     *
     * @param {string} path
     * @param {Record<string, string|(string|number)[]|number|boolean|undefined>} [query] an array repeats the parameter
     * @param {string} [heraldUser] default: the page's user
     */
    url(path: string, query?: Record<string, string | (string | number)[] | number | boolean | undefined>, heraldUser?: string): string;
    /**
     * The URL of a stream. It asks for notifications in quiet hours too, unless the app's URL has `quiet=0`.
     *
     * @param {string} path
     * @param {Parameters<Gateway['url']>[1]} query
     */
    stream(path: string, query: Parameters<Gateway['url']>[1]): string;
    /**
     * A fetch with the user's credentials. The responses forbid caching; `cache: 'no-store'` here would also
     * bypass the browser's cache of preflights.
     *
     * @param {string} url
     * @param {string|undefined} token
     * @param {RequestInit} [init]
     */
    fetch(url: string, token: string | undefined, init?: RequestInit): Promise<Response>;
    /**
     * Sends a request and reads the answer. Rejects if there is none within ms.
     *
     * @param {string} url
     * @param {string|undefined} token
     * @param {{ms?: number, signal?: AbortSignal, body?: object, method?: string, cache?: RequestCache}} [o]
     * @returns {Promise<Answer>}
     */
    ask(url: string, token: string | undefined, { ms, signal, body, method, cache }?: {
        ms?: number;
        signal?: AbortSignal;
        body?: object;
        method?: string;
        cache?: RequestCache;
    }): Promise<Answer>;
    /**
     * Whether anything answers at the gateway's address.
     *
     * @param {number} ms
     */
    reach(ms: number): Promise<boolean>;
    /**
     * Rejects if the work has not ended within ms.
     *
     * @template T
     * @param {number} ms
     * @param {AbortSignal|undefined} signal
     * @param {(signal: AbortSignal) => Promise<T>} work
     * @returns {Promise<T>}
     */
    within<T>(ms: number, signal: AbortSignal | undefined, work: (signal: AbortSignal) => Promise<T>): Promise<T>;
}
/**
 * @param {Response} res
 * @param {any} data
 * @returns {Answer}
 */
export declare function refusal(res: Response, data: any): Answer;
