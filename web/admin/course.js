// Draws a flow over time.
import { element, moment, plural } from './format.js';

/**
 * @typedef {{from: number, to: number, count: number}} Span times are Unix ms
 * @typedef {{count: number, course: Span[], burst: Span, discards?: Span[], surge?: boolean}} Recent
 */

const minute = 60_000;
const periods = [{ label: '24 h', bars: 24, width: 60 * minute }, { label: 'Last hour', bars: 30, width: 2 * minute }];

/**
 * countBetween estimates the recipients from one time until just before another.
 * @param {Span[]} course @param {number} since @param {number} before
 */
export function countBetween(course, since, before) {
  let sum = 0;
  for (const { from, to, count } of course) {
    const overlap = Math.min(to + 1, before) - Math.max(from, since);
    sum += count * Math.max(0, overlap) / (to + 1 - from);
  }

  return sum;
}

/**
 * barsOf returns a period's counts, oldest first. The last has no end, in case this browser's clock is behind.
 * @param {Span[]} course @param {{bars: number, width: number}} period
 */
function barsOf(course, { bars, width }) {
  const start = Date.now() - bars * width;
  return Array.from({ length: bars }, (_, i) => countBetween(course, start + i * width, i === bars - 1 ? Infinity : start + (i + 1) * width));
}

/**
 * scalesOf returns the highest bar of each period, so that flows can be compared.
 * @param {Recent[]} flows
 */
export const scalesOf = (flows) => periods.map((period) => Math.max(1, ...flows.flatMap(({ course }) => barsOf(course, period))));

/** @param {Recent} recent @param {number[]} scales */
export function charts({ course }, scales) {
  return periods.map((period, i) => {
    const counts = barsOf(course, period);
    const total = Math.round(counts.reduce((sum, n) => sum + n));

    const bars = counts.map((count) => {
      const bar = element('i');
      bar.style.height = count ? `max(2px, ${100 * count / scales[i]}%)` : '0';
      return bar;
    });

    const figure = element('p', {}, element('span', { className: 'soft' }, period.label), ' ', element('b', {}, total ? total.toLocaleString() : '–'));
    return element('div', { className: total ? '' : 'zero' }, figure, element('div', { className: 'columns' }, ...bars));
  });
}

/** @param {Span} burst */
export const burstText = ({ from, count }) => `${plural(count, 'message')} since ${moment(from)}`;
