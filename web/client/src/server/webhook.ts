import {fromBase64, hmacKey, utf8} from './bytes.js';
import {HeraldError} from './error.js';
import type {WebhookEvent} from './schema.js';
import {parseObject} from './transport.js';
import {warnOfUnknown} from './warnings.js';

/**
 * The headers of a webhook request: the `Headers` of a fetch `Request`, or the plain object of a
 * Node request.
 */
export type WebhookHeaders = {get(name: string): string | null} | Record<string, string | string[] | undefined>;

/** The options for `verifyWebhook`. */
export interface WebhookOptions {
  /**
   * How far the request's timestamp may be from the current time, in seconds. The default is five
   * minutes.
   */
  toleranceSeconds?: number;
}

/**
 * Checks that a webhook request comes from Herald, and parses its event.
 *
 * It fails with the code `invalid_webhook` if the signature doesn't match, or if the request's
 * timestamp is too far from the current time.
 *
 * @param secrets The value of `HERALD_WEBHOOK_SECRET`, or a custom channel's `secret`: one secret,
 *   or several separated by commas.
 * @param body The request's body exactly as it arrived, not parsed JSON.
 * @param headers The request's headers.
 * @param options How old the request may be.
 * @returns The event.
 * @example
 * ```ts
 * const event = await verifyWebhook(secret, body, headers);
 * console.log(event.id, event.type, event.data.userId);
 * ```
 */
export async function verifyWebhook(
  secrets: string, body: string | Uint8Array | ArrayBuffer, headers: WebhookHeaders, options: WebhookOptions = {},
): Promise<WebhookEvent> {
  warnOfUnknown(options, ['toleranceSeconds']);

  const {toleranceSeconds = 300} = options;
  const keys = String(secrets ?? '').trim().split(/[,\s]+/).map((secret) => fromBase64(secret.replace(/^whsec_/, '')));
  if (keys.some((key) => key.length < 24)) throw new TypeError('a webhook secret must be whsec_ and the base64 of at least 24 bytes');
  if (typeof body !== 'string' && typeof body?.byteLength !== 'number') throw new TypeError('body must be the raw string or bytes, not parsed JSON');
  const [id, timestamp, signatures] = ['id', 'timestamp', 'signature'].map((name) => header(headers, `webhook-${name}`));
  if (!id || !signatures || !/^\d{1,15}$/.test(timestamp)) throw invalid('webhook-id, webhook-timestamp or webhook-signature is missing or malformed');
  if (!(Math.abs(Date.now() / 1000 - Number(timestamp)) <= toleranceSeconds)) throw invalid('webhook-timestamp is too far from now');

  const [prefix, bytes] = [utf8(`${id}.${timestamp}.`), typeof body === 'string' ? utf8(body) : new Uint8Array(body)];
  const signed = new Uint8Array(prefix.length + bytes.length);
  signed.set(prefix);
  signed.set(bytes, prefix.length);
  if (!await isSigned(signed, keys, signatures.split(' '))) throw invalid('no signature matches');
  const event = parseObject(new TextDecoder().decode(bytes));
  if (!event) throw invalid('the body is not a JSON object');
  return {...event, id} as WebhookEvent;
}

async function isSigned(content: BufferSource, keys: BufferSource[], signatures: string[]): Promise<boolean> {
  for (const key of keys) {
    // Signing once, instead of verifying each signature, bounds the work for a long header.
    const expected = new Uint8Array(await crypto.subtle.sign('HMAC', await hmacKey(key, '256'), content));
    if (signatures.some((text) => text.startsWith('v1,') && equalInConstantTime(fromBase64(text.slice(3)), expected))) return true;
  }
  return false;
}

const equalInConstantTime = (a: Uint8Array, b: Uint8Array) => a.length === b.length && a.reduce((bits, byte, i) => bits | (byte ^ b[i]), 0) === 0;

function header(headers: WebhookHeaders, name: string): string {
  const value = typeof headers.get === 'function' ? headers.get(name) : Object.entries(headers).find(([key]) => key.toLowerCase() === name)?.[1];
  return [value ?? ''].flat().join(' ');
}

const invalid = (detail: string) => new HeraldError('invalid_webhook', detail);
