import {refusal} from './gateway.js';
import {parse} from './json.js';
import {listen, onAbort} from './listen.js';
import {pause} from './pause.js';

/**
 * One attempt to connect, as a transport gets it.
 *
 * @typedef {object} Attempt
 * @property {typeof globalThis} env
 * @property {import('./gateway.js').Gateway} gateway
 * @property {typeof WebSocket} [WebSocket]
 * @property {number} [since] where to resume
 * @property {string} [token]
 * @property {string} [ticket] in place of other credentials
 * @property {AbortSignal} signal ends the connection
 * @property {(frame?: any) => void} heard the connection is alive, and has brought a frame
 * @property {(end?: End) => void} ended
 */

/**
 * How a connection ended. All members are optional.
 *
 * @typedef {object} End
 * @property {number} [code] WebSocket close code
 * @property {number} [status] HTTP status of a refusal
 * @property {string} [reason]
 * @property {number} [retryAfter] ms
 * @property {number} [blocked] 1: this transport seems to be blocked, 2: it is
 */

/**
 * Connects, and returns a function that sends a frame, if the transport can.
 *
 * @typedef {(attempt: Attempt) => ((frame: object) => void) | void} Transport
 */

/**
 * Passes a frame on. One that does not parse may have been a notification, so the connection ends
 * before a later one moves the position past it.
 *
 * @param {string} text
 * @param {Attempt['heard']} heard
 * @param {Attempt['ended']} ended
 */
function receive(text, heard, ended) {
  let frame;
  try {
    frame = parse(text);
  } catch {
    return ended({reason: 'The client received a frame that is not valid JSON.'});
  }
  heard(frame);
  return frame;
}

/**
 * Tells a proxy that blocks a path from a gateway that rejects the request.
 *
 * @param {import('./gateway.js').Answer} answer
 * @returns {End}
 */
export function refused({status, data, reason, retryAfter}) {
  const forbiddenByProxy = status === 403 && !data?.detail; // the gateway explains its own 403
  if (forbiddenByProxy || [404, 405, 501].includes(status)) return {reason, blocked: 2};

  return {status, reason, retryAfter};
}

/** @type {Transport} */
export function webSocket({WebSocket, gateway, since, token, ticket, signal, heard, ended}) {
  if (!WebSocket) return ended({blocked: 2, reason: 'This runtime has no WebSocket.'});
  const secret = ticket ? [`ticket.${ticket}`] : token ? [`bearer.${token}`] : [];
  const ws = new WebSocket(gateway.stream('ws', {since}).replace(/^http/, 'ws'), ['herald.v1', ...secret]);
  listen(ws, 'message', (e) => receive(e.data, heard, ended));
  // 1006 hides why an upgrade was refused.
  listen(ws, 'close', (e) => ended(e.code === 1006 ? {} : {code: e.code, reason: e.reason}));
  // The class of the npm package ws throws without a listener. The close event follows.
  listen(ws, 'error', () => {});
  onAbort(signal, () => ws.close(1000));
  return (frame) => ws.send(JSON.stringify(frame));
}

/**
 * Server-sent events by fetch, because an EventSource sends no Authorization.
 *
 * @type {Transport}
 */
export function events({env, gateway, since, token, ticket, signal, heard, ended}) {
  const read = async () => {
    // Without no-store, a browser's cache makes a request wait for another one with the same URL.
    const res = await gateway.fetch(gateway.stream('events', {since, ticket}), token, {signal, cache: 'no-store'});
    if (!res.ok) return refused(refusal(res, await res.json().catch(() => null)));
    const reader = res.body?.getReader?.();
    if (!reader) return {blocked: 2}; // React Native
    const decoder = new TextDecoder();
    let data = /** @type {string[]} */ ([]); // the lines of the event so far
    for (let rest = '', afterCR = false; ;) {
      const {done, value} = await reader.read();
      if (done || signal.aborted) return {};
      const text = decoder.decode(value, {'stream': true});
      // Only CR, LF and CRLF end a line (WHATWG HTML, 9.2.5). In a regular expression, U+2028 does too.
      const lines = text.slice(Number(afterCR && text[0] === '\n')).split(/\r\n|\r|\n/);
      if (text) afterCR = text.endsWith('\r');
      lines[0] = rest + lines[0];
      rest = /** @type {string} */ (lines.pop());
      heard();
      for (const line of lines) {
        if (line.startsWith('data:')) data.push(line.slice(5));
        if (line || !data.length) continue;
        const frame = receive(data.join('\n'), heard, ended);
        data = [];
        if (frame?.type === 'hello') await pause(env);
      }
    }
  };
  read().then(ended, () => ended());
}

const PAUSE = 200; // ms between answers, to collect more of a burst

/**
 * What a poll says of the changes that a client has: all that are older than its position.
 *
 * @param {number} [since]
 */
export const changedBefore = (since) => since && since - 1;

/**
 * Long polling, for proxies that hold back a stream.
 *
 * @type {Transport}
 */
export function polls({env, gateway, since, token, ticket, signal, heard, ended}) {
  const read = async () => {
    for (let read, user, changed = changedBefore(since); !signal.aborted;) {
      const url = gateway.stream('poll', {since, ticket, 'changed': changed, wait: read === undefined ? 0 : undefined});
      const answer = await gateway.ask(url, token, {ms: 35_000, signal, cache: 'no-store'});
      if (answer.status === 204) {
        heard();
        continue;
      }
      if (answer.status !== 200) return refused(answer);
      const {frames, last, hello} = answer.data;
      if (hello) {
        const {userId, unread, unseen} = hello;
        // Each poll has the cookie of its moment. Frames between two polls are lost, but the next hello
        // has the read position and the counts.
        if (read === undefined || userId !== user) heard(hello);
        else if (hello.read !== read) heard({type: 'read', upTo: hello.read, unread, unseen, ...(hello.room >= 0 && {last: hello.last})});
        else if ((hello['changed'] ?? 0) !== changed) heard({type: 'counts', last: hello.last, unread, unseen});
        user = userId;
      }
      if (read === undefined) await pause(env);
      for (const frame of frames) heard(frame);
      if (!hello || frames[frames.length - 1]?.type === 'bye') return {};
      read = hello.read;
      changed = hello['changed'] ?? 0;
      since = last;
      if (frames.length) await pause(env, PAUSE);
    }
    return {};
  };
  read().then(ended, () => ended());
}
