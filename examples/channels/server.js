// Receives Herald's requests for both channels. It verifies them, and sends each message once.
/// <reference types="node" />
import { createServer } from 'node:http';
import { verifyWebhook } from 'herald-client/server';
import { sendToSlack } from './slack.js';
import { sendSms } from './sms.js';
/** @import { IncomingMessage } from 'node:http' */
/** @import { Message, Outcome } from './data.js' */

const { env } = process;
const maxBodyBytes = 1 << 20;
const rememberMs = 7 * 24 * 60 * 60 * 1000; // Herald retries for no longer

const channels = new Map([
  ['/slack', { secret: env.SLACK_CHANNEL_SECRET ?? '', send: sendToSlack }],
  ['/sms', { secret: env.SMS_CHANNEL_SECRET ?? '', send: sendSms }],
]);

/**
 * The messages that were sent or are being sent, by webhook-id. Use a database table in production.
 * @type {Map<string, Promise<Outcome>>}
 */
const attempts = new Map();

/** @param {string} id @param {() => Promise<Outcome>} send @returns {Promise<Outcome>} */
async function sendOnce(id, send) {
  const earlier = attempts.get(id);
  if (earlier) return earlier;

  const attempt = send().catch(failed);
  attempts.set(id, attempt);

  const outcome = await attempt;
  if (outcome.status === 204) setTimeout(() => attempts.delete(id), rememberMs).unref();
  else attempts.delete(id); // a retry must reach the provider

  return outcome;
}

/** @param {unknown} error @returns {Outcome} */
function failed(error) {
  console.error(error);
  return { status: 500 };
}

/** @param {IncomingMessage} request @returns {Promise<Outcome>} */
async function handle(request) {
  const channel = channels.get(request.url ?? '');
  if (!channel || request.method !== 'POST') return { status: 404 };

  /** @type {Buffer[]} */
  const parts = [];
  let size = 0;
  for await (const part of request) {
    size += part.length;
    if (size <= maxBodyBytes) parts.push(part);
  }
  if (size > maxBodyBytes) return { status: 413 };

  // With 401, Herald keeps the messages until both sides have the same secret.
  const event = await verifyWebhook(channel.secret, Buffer.concat(parts), request.headers)
    .catch((error) => console.error(`Rejected a request: ${error.message}`));
  if (!event) return { status: 401 };

  const message = /** @type {Message} */ (/** @type {unknown} */ (event.data));
  return sendOnce(event.id, () => channel.send(message));
}

createServer(async (request, response) => {
  const { status, retryAfter } = await handle(request).catch(failed);
  response.writeHead(status, retryAfter ? { 'Retry-After': retryAfter } : {}).end();
}).listen(Number(env.APP_PORT ?? 4200), '127.0.0.1');
