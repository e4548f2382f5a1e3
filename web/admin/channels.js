// The dashboard's table of channels: what is waiting, what has failed, and what all nodes have sent.
import { $, channelName, channelOrder, element, fill, moment, span, withCode } from './format.js';
import { watch } from './load.js';
import { pausedBySetting, report } from './nodes.js';
import { isOld, showQueues } from './queues.js';

/**
 * @typedef {{name: string, sent: number, waiting: number | null, failed: number, listed: number | null,
 *   listedAtLeast?: boolean, suppressed?: number, paused: boolean, failing: boolean,
 *   nodes: number, pausedNodes: number, lastError?: {at: string, text: string}, trouble?: {reply: string, run?: boolean},
 *   queue?: {waiting: number, oldestAgeMs: number}, held?: string}} Channel held is a label that the page sets during a pause of all nodes
 * @typedef {{channels?: Channel[], unreported?: number, atLeast?: boolean, sendingPaused?: boolean, restored?: boolean, wentBack?: boolean, notDue?: number, surging?: boolean, problem?: string}} List
 */

/** @type {Record<string, string>} */
const settings = { email: 'HERALD_SMTP_URL', mobile: 'HERALD_MOBILE_APPS_FILE', webhook: 'HERALD_WEBHOOK_URL' };

/** @param {number} n @param {unknown} isPartial */
const lowerBound = (n, isPartial) => n.toLocaleString() + (isPartial ? '+' : '');

/** @param {number} paused @param {number} nodes */
const pausedOn = (paused, nodes) => (paused < nodes ? `paused on ${paused} of ${nodes} nodes` : 'paused');

/**
 * state returns a channel's label and its level.
 * @param {Channel} channel @param {number} [unreported]
 */
function state({ name, nodes, pausedNodes, failing, trouble, held }, unreported) {
  if (!nodes) return [unreported ? 'unknown' : 'off', 'none'];
  if (pausedNodes) return [pausedOn(pausedNodes, nodes), 'bad'];
  if (trouble?.run) return ['failing', 'bad'];
  if (held) return [held, 'wait'];
  if (pausedBySetting(name)) return [pausedOn(pausedBySetting(name), nodes), 'wait'];
  return failing ? ['retrying', 'wait'] : ['on', 'ok'];
}

/** @param {string} title @param {(Node | string)[]} content */
const cell = (title, ...content) => element('td', { role: 'cell', data: { title } }, ...content);

/** @param {Channel} c @param {number} [unreported] */
function details(c, unreported) {
  const run = c.trouble?.run ? [element('p', {}, element('b', {}, 'All recent messages have failed.'))] : [];
  if (run.length && !c.lastError) return cell('Details', ...run);
  if (c.lastError) return cell('Details', ...run, element('p', { className: 'soft' }, `Last error: ${moment(c.lastError.at)}`), element('p', {}, c.lastError.text));
  if (pausedBySetting(c.name)) return cell('Details', ...withCode('Paused by HERALD_SENDING=paused.'));
  const unset = !c.nodes && !unreported && settings[c.name];
  return Object.assign(cell('Details', ...(unset ? withCode(`Set ${unset} to use it.`) : [])), { className: 'soft' });
}

/**
 * failedLink counts the failures on the page that it opens, except those that were resent. That list outlasts the nodes' counters.
 * @param {Channel} c
 */
function failedLink({ name, listed, listedAtLeast }) {
  const count = listed === null ? '?' : lowerBound(listed, listedAtLeast);
  const label = `${channelName(name)}: ${count} failed. Show who was missed`;
  return element('a', { id: `failed-${name}`, className: String(count) === '0' ? 'soft' : '', href: `failures?${new URLSearchParams({ channel: name })}`, title: label, ariaLabel: label }, count);
}

/**
 * failedCell adds the nodes' counter where it is higher: the list has a limit, and has only notifications.
 * @param {Channel} c @param {number} [unreported]
 */
function failedCell(c, unreported) {
  if (!c.nodes && !c.listed && !c.suppressed) return cell('Failed', '');

  const notes = [];
  if (c.suppressed) notes.push(`${lowerBound(c.suppressed, c.listedAtLeast)} more skipped after bounces`);
  if (c.failed > (c.listed ?? 0)) notes.push(`${lowerBound(c.failed, unreported)} since the nodes started`);
  return cell('Failed', failedLink(c), ...notes.map((text) => element('small', {}, text)));
}

/**
 * waitingCell adds the age of the queue. The number also includes messages that wait outside it, for a digest.
 * @param {Channel} c @param {boolean} [atLeast]
 */
function waitingCell({ nodes, waiting, queue }, atLeast) {
  if (!nodes && !waiting) return cell('Waiting', '');

  const count = waiting === null ? '?' : lowerBound(waiting, atLeast && waiting);
  if (!queue?.waiting) return cell('Waiting', count);

  const queued = queue.waiting === waiting ? '' : `${queue.waiting.toLocaleString()} queued, `;
  const age = queue.oldestAgeMs ? `oldest ${span(queue.oldestAgeMs / 1000)}` : 'none is due';
  return cell('Waiting', count, element('small', { className: isOld(queue) ? 'late' : '' }, queued + age));
}

/** @param {Channel} c @param {List} list */
function row(c, { unreported, atLeast }) {
  const [label, level] = state(c, unreported);
  return element('tbody', { role: 'rowgroup', data: { channel: c.name } }, element('tr', { role: 'row' },
    element('th', { scope: 'row', role: 'rowheader' }, element('b', {}, channelName(c.name))),
    cell('State', element('span', { className: 'level', data: { level } }, label)),
    waitingCell(c, atLeast), failedCell(c, unreported), cell('Sent', c.nodes ? lowerBound(c.sent, unreported) : ''),
    details(c, unreported)));
}

/**
 * isUnused reports whether a channel has nothing to show in a row. Web Push needs no setting, so it is never off.
 * @param {Channel} c @param {List} list
 */
function isUnused(c, { unreported }) {
  const hasFigures = c.sent || c.waiting || c.failed || c.listed || c.suppressed || c.lastError || c.paused || c.trouble;
  return !hasFigures && !unreported && (!c.nodes || (c.name === 'webpush' && state(c)[0] === 'on'));
}

/** @param {Channel[]} unused */
function unusedText(unused) {
  const off = unused.filter((c) => !c.nodes).map((c) => channelName(c.name) + (settings[c.name] ? ` (${settings[c.name]})` : ''));
  const sentences = off.length ? [`Off: ${off.join(', ')}.`] : [];
  if (unused.some((c) => c.nodes)) sentences.push('Web Push has sent nothing since the nodes started.');

  return sentences.join(' ');
}

/** @param {List} list */
function note({ channels, unreported, atLeast, problem }) {
  if (!channels) return `The channels cannot be read: ${problem}`;
  return [
    unreported ? `${unreported === 1 ? '1 node is' : `${unreported} nodes are`} not counted: no response.` : '',
    atLeast ? 'More messages wait than can be counted.' : '',
    problem ? `Waiting messages cannot be counted: ${problem}.` : '',
  ].join(' ').trim();
}

/**
 * problemOf says what is wrong with a channel, for the top of the page.
 * @param {Channel} c @param {List} list
 */
function problemOf(c, { atLeast }) {
  const facts = [state(c)[0], c.trouble?.run && 'all recent messages have failed', c.waiting && `${lowerBound(c.waiting, atLeast)} waiting`];
  return facts.filter(Boolean).join(', ') + (c.lastError ? `. Last error: ${c.lastError.text}` : '');
}

/**
 * update leaves a table alone that has not changed, and keeps the focus on its link otherwise.
 * @param {HTMLElement} table @param {HTMLElement[]} parts
 */
function update(table, ...parts) {
  if (parts.every((part, i) => part.isEqualNode(table.children.item(i)))) return;
  const focused = table.querySelector(':focus');
  fill(table, ...parts);
  if (focused) $(focused.id)?.focus({ preventScroll: true });
}

/**
 * sendingOf returns what a list says about the queues, in the form of /sending.json.
 * @param {List} list
 */
function sendingOf({ channels = [], sendingPaused, restored, wentBack, notDue, surging, problem }) {
  const channelPaused = channels.some((c) => c.paused || (c.name === 'webhook' && c.failing && c.waiting));
  if (problem) return { paused: sendingPaused, restored, wentBack, channelPaused, problem };

  const queues = channels.flatMap(({ name, queue }) => (queue ? [[name, queue]] : []));
  return { paused: Boolean(sendingPaused), restored, wentBack, channelPaused, notDue, surging, channels: Object.fromEntries(queues) };
}

/** @param {List} list */
function show(list) {
  const channels = (list.channels ?? []).sort((a, b) => channelOrder(a.name, b.name));
  for (const c of channels) {
    if (list.sendingPaused) c.held = list.restored || c.name !== 'webhook' ? 'paused' : 'fallbacks paused';
  }

  const used = channels.filter((c) => !isUnused(c, list));
  const head = ['Channel', 'State', 'Waiting', 'Failed', 'Sent', 'Details'].map((title) => element('th', { scope: 'col', role: 'columnheader' }, title));
  update($('channels'), element('thead', { role: 'rowgroup' }, element('tr', { role: 'row' }, ...head)), ...used.map((c) => row(c, list)));
  $('channels').hidden = !used.length;
  $('channels-legend').hidden = !used.length;
  $('not-due').hidden = !used.length && !list.notDue;
  fill($('channels-off'), ...withCode(unusedText(channels.filter((c) => isUnused(c, list)))));
  $('channels-note').textContent = note(list);
  report('channels', channels.filter((c) => c.paused || c.trouble?.run).map((c) => [`${channelName(c.name)}:`, problemOf(c, list)]),
    list.problem ? [['Waiting messages cannot be counted', 'channels-note']] : []);
  showQueues(sendingOf(list));
}

watch(() => 'channels.json', 2000, show);
