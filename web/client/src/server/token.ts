import {base64, hmacKey, utf8} from './bytes.js';
import {encode} from './json.js';
import type {UserId} from './schema.js';
import {warnOfUnknown} from './warnings.js';

/** The options for `userToken`. */
export interface TokenOptions {
  /** How long the token is valid, in seconds. The default is one hour. */
  ttlSeconds?: number;
  /** Extra claims, such as `aud`. They can't replace `sub`, `iat` or `exp`. */
  claims?: Record<string, unknown>;
}

const ENTRY = /^([\w.~+/@=-]+)=((?:HS|RS|PS|ES)(?:256|384|512)|EdDSA):(.*)$/s;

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
export async function userToken(keys: string, userId: UserId, options: TokenOptions = {}): Promise<string> {
  warnOfUnknown(options, ['ttlSeconds', 'claims']);

  const {ttlSeconds = 3600, claims} = options;
  const {kid, alg, secret} = signingKey(String(keys ?? '').trim());
  if (!Number.isSafeInteger(userId) && typeof userId !== 'bigint' && (typeof userId !== 'string' || !userId)) throw new TypeError('userId must be an integer or a string, and not empty');
  if (!(Number.isFinite(ttlSeconds) && ttlSeconds > 0)) throw new TypeError('ttlSeconds must be positive');
  const iat = Math.floor(Date.now() / 1000);
  const payload = {...claims, sub: String(userId), iat, exp: iat + Math.ceil(ttlSeconds)};
  const signed = [{alg, typ: 'JWT', kid}, payload].map((part) => base64url(utf8(encode(part)))).join('.');
  const signature = await crypto.subtle.sign('HMAC', await hmacKey(utf8(secret), alg.slice(2)), utf8(signed));
  return `${signed}.${base64url(new Uint8Array(signature))}`;
}

function signingKey(keys: string): {kid?: string; alg: string; secret: string} {
  let key: {kid?: string; alg: string; secret: string} = {alg: 'HS256', secret: keys};
  if (ENTRY.test(keys)) {
    const found = keys.split(/[,\n]/).map((entry) => ENTRY.exec(entry.trim())).find((match) => match?.[2].startsWith('HS'));
    if (!found) throw new TypeError('the keys have no HMAC key, such as k1=HS256:secret');
    key = {kid: found[1], alg: found[2], secret: found[3]};
    if (key.secret.startsWith('@')) throw new TypeError('the HMAC key names a file: pass the secret itself');
  }
  if (utf8(key.secret).length < 32) throw new TypeError('the HMAC secret must have at least 32 bytes');
  return key;
}

const base64url = (bytes: Uint8Array) => base64(bytes).replaceAll('+', '-').replaceAll('/', '_').replaceAll('=', '');
