/**
 * Returns an error with an HTTP status.
 *
 * @param {string|undefined} message
 * @param {number} status
 */
export const failure = (message, status) => Object.assign(new Error(message), {status});
