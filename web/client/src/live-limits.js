// The gateway's limits on what one connection watches, and on how fast a WebSocket may change that.

import {now} from './clock.js';

/** @typedef {{resources: number, aboutBytes: number}} Limits */

/** @type {Limits} */
export const LIMITS = {resources: 200, aboutBytes: 255};

/** Those of a gateway without the feature `live.append`. @type {Limits} */
export const OLD_LIMITS = {resources: 50, aboutBytes: 128};

export const MAX_WORKSPACE = 128; // bytes

/** Bytes in all names as JSON. With more, the gateway might reject the body of an event stream or a poll. */
export const MAX_NAMES = 32_768;

const BURST = 32_768; // bytes
const RATE = 8.192; // bytes per ms

/**
 * Returns the length in UTF-8, without a TextEncoder. It throws for half of a surrogate pair.
 *
 * @param {string} text
 */
export const byteLength = (text) => unescape(encodeURIComponent(text)).length;

/** A token bucket for `watch` and `unwatch` frames. The gateway closes a WebSocket for good if it sends too fast. */
export class Pacer {
  #bytes = BURST;
  #countedAt = now();

  /**
   * Reports whether a frame may be sent now, and counts it if so.
   *
   * @param {object} frame
   */
  admits(frame) {
    const time = now();
    this.#bytes = Math.min(this.#bytes + (time - this.#countedAt) * RATE, BURST);
    this.#countedAt = time;

    const size = byteLength(JSON.stringify(frame));
    if (size > this.#bytes) return false;

    this.#bytes -= size;
    return true;
  }
}
