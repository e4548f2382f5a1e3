/**
 * Runs a task while no other page or worker runs one under the same name.
 *
 * @template T
 * @param {string} name
 * @param {number} timeout ms to wait for the lock, because the page that has it may be frozen
 * @param {() => Promise<T>} task also runs if the lock is unavailable
 * @returns {Promise<T>}
 */
export async function withLock(name, timeout, task) {
  let result = /** @type {Promise<T>|undefined} */ (undefined);
  const once = () => result ??= task();

  try {
    // The quotes keep the build from shortening `timeout`, which is also an event of group.js.
    return await navigator.locks.request(name, {signal: AbortSignal['timeout'](timeout)}, once);
  } catch {
    return once();
  }
}
