// Calls Herald from the backend. docs/real-time.md shows this code.
/// <reference types="node" />
import { setTimeout as sleep } from 'node:timers/promises';

/** @param {string} path @param {object} [body] @param {string} [eventId] */
export async function callHerald(path, body, eventId) {
  const url = new URL(process.env.GATEWAY_URL + path);
  const headers = new Headers({
    Authorization: `Bearer ${process.env.GATEWAY_KEY}`,
    'Content-Type': 'application/json',
  });
  if (eventId) headers.set('Idempotency-Key', encodeURIComponent(eventId));

  for (let attempt = 1; ; attempt++) {
    const response = await fetch(url, {
      method: 'POST',
      headers,
      body: JSON.stringify(body),
      signal: AbortSignal.timeout(10_000),
    }).catch(() => undefined);

    const text = await response?.text().catch(() => undefined);
    if (response?.ok && text) return JSON.parse(text);

    const retryAfter = Number(response?.headers.get('Retry-After'));
    const temporary = !response || !text || response.status >= 500;
    if (!(temporary || retryAfter) || attempt === 6) {
      throw new Error(`Herald: ${text ?? `no response from ${url}`}`);
    }

    await sleep(1000 * (retryAfter || 2 ** (attempt - 1)));
  }
}
