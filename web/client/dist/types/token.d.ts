/**
 * When a JWT expires, in Unix ms; NaN if that cannot be read. The gateway verifies it.
 *
 * @param {string|undefined} token
 */
export declare function expiry(token: string | undefined): number;
/**
 * Removes the line break that a file or a command leaves.
 *
 * @param {string|undefined} token
 */
export declare const trimmed: (token: string | undefined) => string | undefined;
