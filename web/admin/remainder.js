// Estimates how many of a source's messages no discard covers, for the dialogs that discard and resume.
import { countBetween } from './course.js';

/**
 * @typedef {import('./flows.js').Flow} Flow
 * @typedef {{from: number, to: number}} Period in Unix ms, including both ends
 */

/**
 * countOutside estimates the recipients since a time that none of the periods covers.
 * @param {import('./course.js').Span[]} course @param {number} since @param {Period[]} periods
 */
function countOutside(course, since, periods) {
  let sum = 0;
  let start = since;
  for (const { from, to } of [...periods].sort((a, b) => a.from - b.from)) {
    sum += countBetween(course, start, from);
    start = Math.max(start, to + 1);
  }

  return Math.ceil(sum + countBetween(course, start, Infinity));
}

/**
 * remainder returns what will still go out after the stored discards and a planned one. `waiting` and `total` count
 * queued messages. `unqueued` counts the other recipients of the last day, whose messages are sent already or not due.
 * @param {Flow} flow @param {Period} [planned]
 */
export function remainder(flow, planned) {
  const { course = [], discards = [] } = flow.recent ?? {};
  const periods = planned ? [...discards, planned] : discards;
  const oldest = flow.since ?? Infinity;
  const kept = countOutside(course, oldest, periods);

  // The course lacks what is older than a day, and the last seconds of other nodes. The time of those is unknown.
  const counted = Math.round(countBetween(course, oldest, Infinity));
  const isAllCovered = flow.discarded || (planned && planned.from <= oldest && planned.to === Infinity);

  /** @type {Map<string, number>} */
  const waiting = new Map();
  for (const [channel, queued] of flow.waiting) {
    const uncounted = isAllCovered ? 0 : Math.max(0, queued - counted);
    if (kept + uncounted) waiting.set(channel, Math.min(queued, kept + uncounted));
  }

  const total = [...waiting.values()].reduce((sum, n) => sum + n, 0);
  const unqueued = countOutside(course, 0, periods) - Math.min(kept, Math.max(0, ...waiting.values()));
  return { waiting, total, unqueued };
}

/**
 * remainderOfQueues returns how many queued messages will still go out at most, from all sources together.
 * @param {import('./flows.js').Queue[]} queues @param {Flow[]} flows without the sums of several
 */
export function remainderOfQueues(queues, flows) {
  const waiting = new Map(queues.map((queue) => [queue.name, queue.waiting - (queue.discarded ?? 0)]));

  // The gateway counts only the sources that are discarded as a whole.
  for (const flow of flows.filter(({ discarded }) => !discarded)) {
    const left = remainder(flow).waiting;
    for (const [channel, queued] of flow.waiting) waiting.set(channel, (waiting.get(channel) ?? 0) - queued + (left.get(channel) ?? 0));
  }

  const busy = [...waiting].filter(([, n]) => n > 0);
  return { waiting: new Map(busy), total: busy.reduce((sum, [, n]) => sum + n, 0) };
}
