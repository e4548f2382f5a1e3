// The table of a user's notifications: a row for each, or for each group, with a state per channel. The sentences
// that give the reasons appear when a row is opened.
import { bytes, channelName, channelOrder, element, group, withChannelLabels, withCode } from './format.js';

/**
 * @typedef {{state: string, at: number | null, reason: string, detail: string, plainDetail?: string, messageId?: string,
 *   receivers?: Record<string, Step>}} Step
 * @typedef {{userId: string, id?: number, broadcast?: string, scheduled?: string, kind?: string, title?: string, cause: string, text: string,
 *   note?: string, plainText?: string, plainNote?: string, plainAdvice?: string,
 *   sentAt: number, at?: string, deliveredAt: number | null, readAt: number | null,
 *   workspace?: string, workspaceName?: string, about?: string, ref?: string, group?: number, groupCount?: number,
 *   attachments?: {name?: string, bytes: number}[], channels: Record<string, Step> | null}} Answer
 * @typedef {Record<string, {label: string, shared?: boolean}>} KindLabels
 */

// Causes that need no action, and those that the user or the backend wanted. All others are faults.
const fine = new Set(['delivered', 'read', 'archived']);
const wanted = new Set(['email_only', 'muted', 'quiet_hours', 'user_paused', 'scheduled', 'cancelled', 'ephemeral', 'recalled', 'replaced', 'erased', 'offline', 'imported',
  'excepted', 'not_member', 'left_out', 'job_waiting', 'job_running', 'awaits_contact', 'announcement_ended', 'unacknowledged', 'opened_later']);
/** @param {string} cause */
export const levelOf = (cause) => (fine.has(cause) ? 'ok' : wanted.has(cause) ? 'none' : 'bad');

/** @type {Record<string, string>} */
const stateLevels = { sent: 'ok', pending: 'none', skipped: 'none', failed: 'bad' };

/**
 * time returns a time in UTC, with the date if it is not today.
 * @param {string | number} text
 */
export function time(text) {
  const at = new Date(text).toISOString();
  const today = new Date().toISOString().slice(0, 10);
  const short = at.slice(11, 19);
  return element('time', { dateTime: at, title: at }, at.startsWith(today) ? short : `${at.slice(0, 10)} ${short}`);
}

/**
 * labels returns a line with a notification's workspace, thing and ref, or nothing if it has none.
 * @param {{workspace?: string, workspaceName?: string, about?: string, ref?: string}} notification
 */
export function labels({ workspace, workspaceName, about, ref }) {
  const given = Object.entries({ workspace: workspaceName ?? workspace, about, ref }).filter(([, value]) => value);
  const parts = given.flatMap(([name, value], i) => [`${i ? ' · ' : ''}${name} `, element('bdi', {}, String(value))]);
  return parts.length ? [element('small', {}, ...parts)] : [];
}

/**
 * kindLabel returns what the catalogue calls a kind, or else the kind.
 * @param {string} [kind] @param {KindLabels} [kindLabels]
 */
export const kindLabel = (kind = '', kindLabels = {}) => (Object.hasOwn(kindLabels, kind) ? kindLabels[kind].label : kind);

/** @type {Record<string, string>} */
const causeWords = { offline: 'not delivered yet', awaits_contact: 'not delivered yet', unacknowledged: 'not confirmed', opened_later: 'not confirmed', excepted: 'excluded' };

/** @param {string} cause */
const words = (cause) => cause.replaceAll('_', ' ');
/** @param {string} level @param {string} text */
const badge = (level, text) => element('span', { className: 'level', data: { level } }, text);
/** @param {string} title @param {(Node | string)[]} content */
const cell = (title, ...content) => element('td', { role: 'cell', data: { title } }, ...content);
/** @param {Answer} a */
const channelsOf = (a) => Object.entries(a.channels ?? {}).sort(([x], [y]) => channelOrder(x, y));

/**
 * step is a channel's state, with its time or a word for its reason.
 * @param {Step} step
 */
function step({ state, at, reason }) {
  let brief = reason && reason !== state ? [words(reason)] : [];
  if (at && state === 'sent') brief = [time(at)];
  else if (at && state === 'pending') brief = ['until ', time(at)];
  return [badge(stateLevels[state] ?? 'none', state), element('small', {}, ...brief)];
}

/** @param {Step} s */
const detailOf = (s) => withChannelLabels(s.plainDetail ?? s.detail);

/** @param {Step} [s] */
const messageId = (s) => (s?.messageId ? [element('small', {}, 'Message-ID, for your mail provider’s log: ', element('code', {}, s.messageId))] : []);

/**
 * reasons returns the sentences about a notification.
 * @param {Answer} a
 */
export function reasons(a) {
  /** @param {string} name @param {Step} s */
  const line = (name, s) => element('p', {}, element('b', {}, `${name}: ${s.state}.`), ...withCode(` ${detailOf(s)}`), ...messageId(s));
  const channels = channelsOf(a).flatMap(([name, s]) => {
    const receivers = Object.entries(s.receivers ?? {});
    return [line(channelName(name), s), ...(receivers.length > 1 ? receivers.map(([id, r]) => line(`${channelName(name)}, device ${id.slice(0, 8)}`, r)) : [])];
  });
  /** @param {string} [text] */
  const sentence = (text) => (text ? [element('p', {}, ...withCode(withChannelLabels(text)))] : []);
  const files = (a.attachments ?? []).map((file) => element('p', {}, element('b', {}, 'Attachment: '),
    ...(file.name ? [element('bdi', {}, file.name), ', '] : []), bytes(file.bytes)));
  return [...sentence(a.plainText ?? a.text), ...channels, ...files, ...sentence(a.plainNote ?? a.note), ...sentence(a.plainAdvice)];
}

/** @param {Answer} a */
const scheduledFor = (a) => (a.cause === 'scheduled' && a.at ? Date.parse(a.at) : 0);

/** @param {Answer} a */
function history(a) {
  const times = [['Scheduled for', scheduledFor(a)], ['Published', a.sentAt], ['delivered', a.deliveredAt], ['read', a.readAt]].filter(([, at]) => at);
  return element('p', { className: 'soft' }, ...times.flatMap(([what, at], i) => [`${i ? ' · ' : ''}${what} `, time(Number(at))]));
}

/** @param {Answer} a */
function link(a) {
  const reference = a.id ?? a.broadcast ?? a.scheduled;
  if (!reference) return 'not stored';
  return element('a', { href: `user?${new URLSearchParams({ user: a.userId, notification: String(reference) })}` }, String(reference));
}

/**
 * ids returns a line with what a developer asks for.
 * @param {Answer} a
 */
export function ids(a) {
  const given = Object.entries({ kind: a.kind, workspace: a.workspace, about: a.about, ref: a.ref }).filter(([, value]) => value);
  const parts = given.flatMap(([name, value]) => [` · ${name} `, element('code', {}, element('bdi', {}, String(value)))]);
  return element('small', { className: 'ids' }, 'Notification ', link(a), ...parts);
}

/**
 * earlier lists the notifications that a group's newest one has replaced.
 * @param {Answer[]} older @param {KindLabels} [kindLabels]
 */
function earlier(older, kindLabels) {
  if (!older.length) return [];

  const items = older.map((a) => element('li', {}, ...(a.sentAt ? [time(a.sentAt), ' · '] : []), a.kind ? `${kindLabel(a.kind, kindLabels)} · ` : '', link(a),
    ...channelsOf(a).map(([name, s]) => ` · ${channelName(name)}: ${s.state}. ${detailOf(s)}`), ...messageId(a.channels?.email)));
  return [element('p', {}, element('b', {}, 'Earlier in this group:')), element('ul', { className: 'list' }, ...items)];
}

/** @param {Answer[]} group newest first; most have one notification @param {string[]} channels @param {KindLabels} [kindLabels] */
function item([a, ...older], channels, kindLabels) {
  const kind = kindLabel(a.kind, kindLabels);
  const name = element('button', { type: 'button', className: 'subject', ariaExpanded: 'false' }, a.title ? element('bdi', {}, a.title) : kind || 'Notification');
  const size = Math.max(a.groupCount ?? 0, older.length + 1);
  const facts = [a.title && kind, size > 1 && `a group of ${size}`, a.workspace && `workspace ${a.workspaceName ?? a.workspace}`].filter(Boolean);
  const seen = a.readAt ?? a.deliveredAt;
  /** @param {string} channel */
  const state = (channel) => {
    const newest = [a, ...older].find((member) => member.channels?.[channel])?.channels?.[channel];
    const sentEarlier = newest?.state !== 'sent' && older.some((member) => member.channels?.[channel]?.state === 'sent');
    return newest ? [...step(newest), ...(sentEarlier ? [element('small', {}, 'earlier events were sent')] : [])] : [];
  };
  const body = element('tbody', { role: 'rowgroup' }, element('tr', { role: 'row' },
    cell('Time', ...(scheduledFor(a) ? ['scheduled for ', time(scheduledFor(a))] : [a.sentAt ? time(a.sentAt) : ''])),
    element('th', { scope: 'row', role: 'rowheader' }, name,
      element('small', {}, ...facts.flatMap((fact, i) => [i ? ' · ' : '', element('bdi', {}, String(fact))]))),
    cell('Inbox', badge(levelOf(a.cause), causeWords[a.cause] ?? words(a.cause)), element('small', {}, seen ? time(seen) : '')),
    ...channels.map((channel) => cell(channelName(channel), ...state(channel)))));
  name.onclick = () => {
    name.ariaExpanded = String(body.rows.length === 1);
    if (body.rows.length > 1) body.deleteRow(1);
    else body.append(element('tr', { role: 'row' }, element('td', { role: 'cell', className: 'reasons', colSpan: channels.length + 3 }, ...reasons(a), history(a), ids(a), ...earlier(older, kindLabels))));
  };
  return body;
}

/**
 * timeline returns the parts of the table. It has a column for each channel that occurs.
 * @param {Answer[]} notifications @param {KindLabels} [kindLabels]
 */
export function timeline(notifications, kindLabels) {
  const channels = [...new Set(notifications.flatMap((a) => Object.keys(a.channels ?? {})))].sort(channelOrder);
  const head = ['Time', 'Notification', 'Inbox', ...channels.map(channelName)].map((title) => element('th', { scope: 'col', role: 'columnheader' }, title));
  const groups = group(notifications, (a) => a.group ?? a);
  return [element('thead', { role: 'rowgroup' }, element('tr', { role: 'row' }, ...head)), ...groups.map((members) => item(members, channels, kindLabels))];
}
