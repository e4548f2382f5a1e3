// Searches the users' timelines for messages that are still not sent. The list of failures has only the newest ones.
import { load } from './load.js';

/** @typedef {import('./failurerows.js').Failure} Failure */

export const searchStart = '0-0';

const batchSize = 1000;

/**
 * searchMissed returns the next 1,000 or so messages, newest first, and the position after them. That is '' at the end.
 * @param {string} channel @param {string} position
 * @param {(found: number) => boolean} goesOn is told of the progress, and returns false to end the search
 */
export async function searchMissed(channel, position, goesOn) {
  /** @type {Failure[]} */
  const found = [];

  while (position && found.length < batchSize && goesOn(found.length)) {
    const step = await load(`missed.json?${new URLSearchParams({ channel, position })}`, { timeout: 30_000 });
    found.push(...step.failures);
    position = step.next;
  }

  return { found: found.sort((a, b) => b.at - a.at), next: position };
}
