/**
 * Resolves after a time. Without one, it only ends the task, as happens between two messages of a WebSocket. The other
 * transports do that after `hello`, so that an app that waits for `ready()` can listen before the first notification.
 *
 * @param {typeof globalThis} env
 * @param {number} [ms]
 */
export const pause = (env, ms = 0) => new Promise((done) => env.setTimeout(done, ms));
