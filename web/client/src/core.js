import {Client} from './client.js';
import {webSocket} from './transports.js';

export * from './types.js';
export {translate} from './translate.js';

/**
 * The small client: a WebSocket per object. It has the methods and events of the whole one, but `store`
 * and `share` have no effect, and nothing replaces a WebSocket that a proxy blocks.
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
    super(url, options, {transports: [webSocket]});
  }
}
