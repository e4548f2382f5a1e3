import {now} from '../client/src/clock.js';
import {isTemporary} from '../client/src/failure.js';

const PAUSE_MIN = 5_000; // ms
const PAUSE_MAX = 30_000; // ms

// The page's loads usually fail together, so they share one backoff.
let firstFailure = 0; // now()
let lastFailure = -Infinity; // now()

/**
 * The one path for a load that has failed: it is repeated when the client connects, or else after a pause that grows
 * while loads keep failing. What the gateway has rejected for good waits for the next connection.
 *
 * @param {import('herald-client').Herald|null|undefined} herald
 * @param {() => unknown} load is called once, and must check that its result is still wanted
 * @param {unknown} [error] why it has failed
 */
export function retryLater(herald, load, error) {
  const time = now();
  if (time - lastFailure > 2 * PAUSE_MAX) firstFailure = time;
  lastFailure = time;

  const retry = () => {
    clearTimeout(timer);
    off?.();
    load();
  };

  const pause = Math.min(PAUSE_MIN + (time - firstFailure) * Math.random(), PAUSE_MAX);
  const timer = /** @type {any} */ (isTemporary(error) ? setTimeout(retry, pause) : undefined);
  const off = herald?.on('open', retry);
  timer?.unref?.(); // it would keep Node.js running
}
