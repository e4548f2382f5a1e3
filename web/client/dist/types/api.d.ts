/** Requests to the gateway with the user's credentials: a token if the app has one, and the cookies. */
export declare class Api {
    #private;
    gateway: import("./gateway.js").Gateway;
    logins: number;
    mismatch: boolean;
    jwt: string | undefined;
    /**
     * @param {import('./gateway.js').Gateway} gateway
     * @param {import('./types.js').Options} options
     * @param {(next: string|undefined) => void} changing is called with each result of the token function, before it is used
     */
    constructor(gateway: import('./gateway.js').Gateway, options: import('./types.js').Options, changing: (next: string | undefined) => void);
    /** @param {boolean} [fresh] calls the token function even if its last token is still valid */
    token(fresh?: boolean): Promise<string | undefined>;
    /**
     * Returns the token if a request may use it.
     *
     * @param {string|undefined} token
     */
    permit(token: string | undefined): string | undefined;
    forgetToken(): void;
    /**
     * Sends a request with a token. If the gateway rejects one that was kept, it sends the request again with a new one,
     * because a token can expire earlier than a slow clock says.
     *
     * @template {{status: number}} T
     * @param {(token: string|undefined) => Promise<T>} send
     */
    authorized<T extends {
        status: number;
    }>(send: (token: string | undefined) => Promise<T>): Promise<T>;
    /**
     * Returns the response's JSON. Rejects with `status` unless that is 200.
     *
     * @param {string} path
     * @param {Parameters<import('./gateway.js').Gateway['url']>[1]} query
     * @param {object} [body] makes it a POST
     * @param {string} [method] of a request without a body
     */
    ask(path: string, query: Parameters<import('./gateway.js').Gateway['url']>[1], body?: object, method?: string): Promise<any>;
    /**
     * @param {string} path
     * @param {RequestInit & {leaving?: boolean}} [init] `leaving`: the page is ending, and cannot wait for a new token
     */
    request(path: string, init?: RequestInit & {
        leaving?: boolean;
    }): Promise<Response>;
    /**
     * Returns a `request` that keeps the current token and its user, also after another user has logged in.
     *
     * @param {string|undefined} user
     * @returns {import('./types.js').Clear['request']}
     */
    pinToken(user: string | undefined): import('./types.js').Clear['request'];
}
