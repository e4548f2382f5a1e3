import {base64, hmacKey, utf8} from './bytes.js';
import {encode} from './json.js';
import type {UserId} from './schema.js';
import {warnOfUnknown} from './warnings.js';

export interface TokenOptions {
  /** How long the token is valid. The default is an hour. */
  ttlSeconds?: number;
  /** More claims, such as `aud`. They cannot replace `sub`, `iat` and `exp`. */
  claims?: Record<string, unknown>;
}

const ENTRY = /^([\w.~+/@=-]+)=((?:HS|RS|PS|ES)(?:256|384|512)|EdDSA):(.*)$/s;

/**
 * Signs a JWT with which a browser connects as the user. `keys` is the value of HERALD_JWT_KEYS,
 * whose first HMAC key is used, or just an HS256 secret.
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
