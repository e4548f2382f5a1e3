// The rows of the page of failed messages. A row has the repeats of one failure: the same user, channel and cause.
import { channelName, element, group } from './format.js';
import { labels, time } from './timeline.js';

/**
 * @typedef {{userId: string, notification: number, channel: string, at: number, reason: string, detail: string,
 *   notifications?: number[], resendAs: number, events?: number, kind?: string, title?: string, state: string, stateAt: number, note?: string,
 *   workspace?: string, about?: string, ref?: string}} Failure
 */

/** @type {Record<string, [level: string, label: string]>} */
const states = {
  failed: ['bad', 'not sent'],
  pending: ['wait', 'queued'],
  skipped: ['none', 'resend skipped'],
  discarded: ['none', 'discarded'],
  sent: ['ok', 'sent since'],
  sent_elsewhere: ['ok', 'sent to another device'],
  read: ['ok', 'read in the inbox'],
  gone: ['none', 'no longer stored'],
};

/**
 * messageId is the same for the failures that one resend covers.
 * @param {Failure} f
 */
export const messageId = (f) => JSON.stringify([f.userId, f.channel, f.notification]);

/**
 * rowId ignores the words with digits after a response's codes, because those differ between repeats.
 * @param {Failure} f
 */
export const rowId = (f) => JSON.stringify([f.userId, f.channel, f.reason, f.detail.match(/^[\d. ]*/)?.[0], f.detail.split(' ').filter((word) => !/\d/.test(word))]);

/** @param {Failure} f */
export const isMissed = (f) => f.state === 'failed' || f.state === 'skipped';

/** @param {Failure} f */
export const isSuppressed = (f) => f.reason === 'suppressed';

/** @param {Failure} f */
export const canResend = (f) => isMissed(f) || f.state === 'sent_elsewhere' || f.state === 'discarded';

/**
 * resentByRow returns the failures that a row's button resends. Discarded ones count only if the row has nothing else.
 * @param {Failure[]} repeats
 */
export function resentByRow(repeats) {
  const resendable = repeats.filter(canResend);
  const wanted = resendable.filter((f) => f.state !== 'discarded');
  return wanted.length ? wanted : resendable;
}

/**
 * messages keeps one failure of those at a user's several devices.
 * @param {Failure[]} failures
 */
export const messages = (failures) => group(failures, messageId).map(([f]) => f);

/** @param {string} title @param {(Node | string)[]} content */
const cell = (title, ...content) => element('td', { role: 'cell', data: { title } }, element('div', {}, ...content));

/** @param {Failure} f */
const timelineOf = (f) => `user?${new URLSearchParams({ user: f.userId, notification: String(f.resendAs) })}`;

const newTab = { target: '_blank', rel: 'opener' }; // without an opener, the tab would not inherit the key

/** @param {Failure} f */
function nameOf(f) {
  const title = element('bdi', {}, f.title || `Notification ${f.resendAs}`);
  if (f.notifications) return element('span', {}, `Digest of ${f.notifications.length.toLocaleString()}, with `, title);

  return f.events && f.events > 1 ? element('span', {}, title, ` (group of ${f.events.toLocaleString()})`) : title;
}

/** @param {Failure[]} repeats */
function notifications(repeats) {
  const [newest, ...older] = messages(repeats);
  const parts = [nameOf(newest), element('small', {}, newest.kind ?? ''), ...labels(newest)];
  if (!older.length) return parts;

  const items = older.map((f) => element('li', {},
    element('a', { href: timelineOf(f), ...newTab }, nameOf(f)),
    element('small', {}, time(f.at), ` · ${states[f.state][1]}`),
    ...labels(f)));
  return [...parts, element('details', {}, element('summary', {}, `and ${older.length} more`), element('ul', { className: 'list' }, ...items))];
}

/** @param {Failure[]} repeats */
function badges(repeats) {
  return group(repeats, (f) => f.state).map((same) => {
    const { state, stateAt, note } = same[0];
    const [level, label] = states[state];
    return element('p', {},
      element('span', { className: 'level', data: { level } }, repeats.length > 1 ? `${same.length} ${label}` : label),
      element('small', {}, state === 'sent' ? time(stateAt) : note ?? ''));
  });
}

/** @param {Failure[]} repeats newest first @param {(() => void) | null} resend null if the key may not resend */
export function row(repeats, resend) {
  const [f] = repeats;
  const action = element('td', { role: 'cell' });
  const n = messages(resentByRow(repeats)).length;
  if (resend && n) {
    const label = n > 1 ? `Resend ${n}` : 'Resend';
    action.append(element('button', { type: 'button', className: 'action', ariaLabel: `${label} to ${f.userId}`, onclick: resend }, label));
  }

  return element('tbody', { role: 'rowgroup' }, element('tr', { role: 'row' },
    cell('Time', time(f.at)),
    element('th', { scope: 'row', role: 'rowheader' }, element('a', { href: timelineOf(f), ...newTab }, element('bdi', {}, f.userId))),
    cell('Notification', ...notifications(repeats)),
    cell('Channel', channelName(f.channel), element('small', {}, isSuppressed(f) ? 'skipped' : f.reason.replaceAll('_', ' '))),
    cell('Response', element('bdi', { className: f.detail ? '' : 'soft' }, f.detail || 'No response is recorded.')),
    cell('Now', ...badges(repeats)),
    action));
}

export function header() {
  const titles = ['Time', 'User', 'Notification', 'Channel', 'The service’s response', 'Now'];
  const cells = titles.map((title) => element('th', { scope: 'col', role: 'columnheader', colSpan: title === 'Now' ? 2 : 1 }, title));
  return element('thead', { role: 'rowgroup' }, element('tr', { role: 'row' }, ...cells));
}
