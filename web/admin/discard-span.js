// The part of the Discard dialog in which the operator chooses the time.
import { element, zone } from './format.js';

/** @typedef {import('./flows.js').Flow} Flow */

const endedAfterMs = 10 * 60_000; // a flood that has been silent for so long is over

/**
 * proposal returns the flood's span. Without a surge, what is queued says best where that begins.
 * @param {Flow} flow @returns {{since: number, before?: number}}
 */
function proposal({ recent, since }) {
  if (!recent || (since && !recent.surge)) return { since: since ?? Date.now() };

  const { from, to } = recent.burst;
  const isFollowed = recent.course.some((span) => span.from > to + endedAfterMs);
  return { since: from, before: isFollowed ? to + 1 : undefined };
}

/** @param {number} ms */
const localTime = (ms) => new Date(ms - new Date(ms).getTimezoneOffset() * 60_000).toISOString().slice(0, 19);

/**
 * timeField keeps the proposal's milliseconds until it is edited.
 * @param {string} id @param {string} text @param {number | undefined} proposed
 */
function timeField(id, text, proposed) {
  const input = element('input', { id, type: 'datetime-local', step: 1, value: proposed ? localTime(proposed) : '' });
  const initial = input.value;
  const value = () => (input.value === initial ? proposed : new Date(input.value).getTime() || undefined);

  return { input, value, label: element('label', {}, text, input) };
}

/**
 * spanChooser returns the fields, and a function for the chosen span.
 * @param {Flow} flow
 */
export function spanChooser(flow) {
  const proposed = proposal(flow);
  const since = timeField('discard-since', `Published since (${zone()})`, proposed.since);
  const before = timeField('discard-before', 'and before (empty: now)', proposed.before);
  since.input.required = true;

  const all = element('input', { id: 'discard-all', type: 'checkbox' });
  all.oninput = () => {
    since.input.disabled = all.checked;
    before.input.disabled = all.checked;
  };

  const span = () => (all.checked ? {} : { since: since.value(), before: before.value() });

  const node = element('div', { className: 'span' }, since.label, before.label,
    element('label', { className: 'all' }, all, 'Discard everything from this source instead, including older messages that wait for a daily or weekly digest.'));

  return { node, span };
}
