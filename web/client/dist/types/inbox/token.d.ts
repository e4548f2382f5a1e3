/**
 * A JWT from the page's server: as text, or as `{"token": …}`.
 *
 * @param {string} url
 */
export declare function fetchToken(url: string): Promise<any>;
