// The dashboard's table of channels: what all nodes have sent, and what is in the way.
import { $, channelName, channelOrder, element, fill, moment } from './format.js';
import { watch } from './load.js';
import { report } from './nodes.js';

/**
 * @typedef {{name: string, sent: number, waiting: number | null, failed: number, paused: boolean, failing: boolean,
 *   nodes: number, pausedNodes: number, lastError?: {at: string, text: string}}} Channel
 * @typedef {{channels?: Channel[], unreported?: number, atLeast?: boolean, problem?: string}} List
 */

/** @type {Record<string, string>} */
const settings = { email: 'HERALD_SMTP_URL', mobile: 'HERALD_MOBILE_APPS_FILE', webhook: 'HERALD_WEBHOOK_URL' };

/**
 * state returns a channel's label and its level.
 * @param {Channel} channel @param {number} [unreported]
 */
function state({ nodes, pausedNodes, failing }, unreported) {
  if (!nodes) return [unreported ? 'unknown' : 'off', 'none'];
  if (pausedNodes) return [pausedNodes < nodes ? `paused on ${pausedNodes} of ${nodes} nodes` : 'paused', 'bad'];
  return failing ? ['retrying', 'wait'] : ['on', 'ok'];
}

/** @param {string} title @param {(Node | string)[]} content */
const cell = (title, ...content) => element('td', { role: 'cell', data: { title } }, ...content);

/** @param {Channel} c @param {number} [unreported] */
function details(c, unreported) {
  if (c.lastError) return cell('Details', element('p', { className: 'soft' }, `Last error: ${moment(c.lastError.at)}`), element('p', {}, c.lastError.text));
  const unset = !c.nodes && !unreported && settings[c.name];
  return Object.assign(cell('Details', unset ? `Set ${unset} to use it.` : ''), { className: 'soft' });
}

/** @param {Channel} c @param {List} list */
function row(c, { unreported, atLeast }) {
  const [label, level] = state(c, unreported);
  /** @param {string} title @param {number | null} n */
  const figure = (title, n, more = '') => cell(title, c.nodes || n ? (n === null ? '?' : n.toLocaleString() + more) : '');
  return element('tbody', { role: 'rowgroup', data: { channel: c.name } }, element('tr', { role: 'row' },
    element('th', { scope: 'row', role: 'rowheader' }, element('b', {}, channelName(c.name))),
    cell('State', element('span', { className: 'level', data: { level } }, label)),
    figure('Sent', c.sent), figure('Waiting', c.waiting, atLeast && c.waiting ? '+' : ''), figure('Failed', c.failed),
    details(c, unreported)));
}

/** @param {List} list */
function note({ channels, unreported, problem }) {
  if (!channels) return `The channels cannot be read: ${problem}`;
  return [
    unreported ? `${unreported === 1 ? '1 node is' : `${unreported} nodes are`} not counted: no response, or an older version.` : '',
    problem ? `Waiting messages cannot be counted: ${problem}.` : '',
  ].join(' ').trim();
}

/** @param {List} list */
function show(list) {
  const channels = (list.channels ?? []).sort((a, b) => channelOrder(a.name, b.name));
  const head = ['Channel', 'State', 'Sent', 'Waiting', 'Failed', 'Details'].map((title) => element('th', { scope: 'col', role: 'columnheader' }, title));
  fill($('channels'), element('thead', { role: 'rowgroup' }, element('tr', { role: 'row' }, ...head)), ...channels.map((c) => row(c, list)));
  $('channels').hidden = !channels.length;
  $('channels-note').textContent = note(list);
  $('channels-note').hidden = !note(list);
  report('channels', channels.filter((c) => c.paused).map((c) => [`${channelName(c.name)}:`, `${state(c)[0]}${c.waiting ? `, ${c.waiting.toLocaleString()} waiting` : ''}`]));
}

watch('channels.json', 2000, show);
