/**
 * Returns an error with an HTTP status.
 *
 * @param {string|undefined} message
 * @param {number} status
 */
export const failure = (message, status) => Object.assign(new Error(message), {status});

/**
 * Whether a request that has failed with an error may succeed later. An error of the network has no status.
 *
 * @param {any} error
 */
export const isTemporary = (error) => !(error?.status < 500) || [401, 408, 429].includes(error.status);
