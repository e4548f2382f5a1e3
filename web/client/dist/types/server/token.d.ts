import type { UserId } from './schema.js';
/** The options for `userToken`. */
export interface TokenOptions {
    /** How long the token is valid, in seconds. The default is one hour. */
    ttlSeconds?: number;
    /** Extra claims, such as `aud`. They can't replace `sub`, `iat` or `exp`. */
    claims?: Record<string, unknown>;
}
/**
 * Signs a JWT with which a browser connects to Herald as a user. It makes no request to the
 * gateway.
 *
 * @param keys The value of `HERALD_JWT_KEYS`, whose first HMAC key is used. You can also pass just
 *   an HS256 secret. The secret must have at least 32 bytes.
 * @param userId The user's ID.
 * @param options The token's lifetime and extra claims.
 * @returns The signed token.
 * @example
 * ```ts
 * const keys = process.env.HERALD_JWT_KEYS!;
 *
 * const token = await userToken(keys, 'ana', {ttlSeconds: 900});
 * console.log(token);
 * ```
 */
export declare function userToken(keys: string, userId: UserId, options?: TokenOptions): Promise<string>;
