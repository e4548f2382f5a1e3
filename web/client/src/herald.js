import {Client} from './client.js';
import {Group} from './group.js';
import {Store} from './store.js';
import {events, polls, webSocket} from './transports.js';

export * from './types.js';
export {translate} from './translate.js';

/**
 * One user's notifications, each once and in order: across reloads, reconnects and tabs, and through
 * proxies that block WebSockets.
 *
 *     const herald = new Herald('/ws');
 *     herald.on('notification', ({message}) => show(message));
 *
 * @template [Message=any]
 * @extends {Client<Message>}
 */
export class Herald extends Client {
  /**
   * @param {string|URL} url the gateway or its /ws, relative to the page or absolute
   * @param {import('./types.js').Options} [options]
   */
  constructor(url, options = {}) {
    super(url, options, {transports: [webSocket, events, polls], Store, Group});
  }
}
