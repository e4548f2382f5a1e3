import {withLock} from './lock.js';

/**
 * Shows or lists notifications while no other page or worker does. Chromium forgets a notification if
 * the list is read while it is being shown.
 *
 * @template T
 * @param {() => Promise<T>} task
 */
export const withTrayLock = (task) => withLock('herald-tray', 1_000, task);
