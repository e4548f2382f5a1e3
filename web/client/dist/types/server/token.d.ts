import type { UserId } from './schema.js';
export interface TokenOptions {
    /** How long the token is valid. The default is an hour. */
    ttlSeconds?: number;
    /** More claims, such as `aud`. They cannot replace `sub`, `iat` and `exp`. */
    claims?: Record<string, unknown>;
}
/**
 * Signs a JWT with which a browser connects as the user. `keys` is the value of HERALD_JWT_KEYS,
 * whose first HMAC key is used, or just an HS256 secret.
 */
export declare function userToken(keys: string, userId: UserId, options?: TokenOptions): Promise<string>;
