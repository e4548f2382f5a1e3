/**
 * Returns the time in ms for measuring intervals. Unlike Date.now(), it never jumps, but other tabs cannot use it. It starts
 * far from 0, which can therefore mean "never" or "long ago".
 */
export const now = () => 1e12 + Math.floor(performance.now());
