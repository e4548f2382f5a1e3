/**
 * Adds a listener until the signal ends. The target may be missing or take no listeners, as outside a browser.
 *
 * @param {any} target
 * @param {string} type
 * @param {(event: any) => void} listener
 * @param {AbortSignal} [signal]
 */
export const listen = (target, type, listener, signal) => target?.addEventListener?.(type, listener, {signal});

/**
 * @param {AbortSignal|null|undefined} signal
 * @param {() => void} listener
 */
export const onAbort = (signal, listener) => listen(signal, 'abort', listener);
