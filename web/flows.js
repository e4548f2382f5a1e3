// The dashboard's table of the largest flows. A flow has one row with a bar for each queue, because a discard covers
// all channels.
import { $, channelName, element, fill } from './format.js';

/**
 * @typedef {{workspace: string | null, kind: string | null, digest?: boolean, discarded?: boolean, locked?: boolean}} Labels
 * @typedef {{name: string, waiting: number, oldestAgeMs: number, flows?: (Labels & {waiting: number})[]}} Queue
 * @typedef {Labels & {id: string, total: number, waiting: Map<string, number>}} Flow waiting is by channel
 * @typedef {{flow: Flow, node: HTMLElement, head: HTMLElement, bars: HTMLElement, button: HTMLButtonElement}} Row
 */

const maxRows = 50; // rows pile up while they are held
const list = $('flows');

/** @type {Map<string, Row>} by the flow's id, in the order of the page */
const rows = new Map();
let isPointedAt = false; // :hover would stay true after a tap

/**
 * flowsOf merges the flows of all queues, largest first.
 * @param {Queue[]} queues @returns {Flow[]}
 */
export function flowsOf(queues) {
  /** @type {Map<string, Flow>} */
  const flows = new Map();

  for (const queue of queues) {
    for (const { workspace, kind, digest = false, discarded = false, locked = false, waiting } of queue.flows ?? []) {
      const id = JSON.stringify([workspace, kind, digest]);
      const flow = flows.get(id) ?? { id, workspace, kind, digest, discarded, locked, total: 0, waiting: new Map() };
      flow.discarded &&= discarded;
      flow.locked ||= locked;
      flow.total += waiting;
      flow.waiting.set(queue.name, waiting);
      flows.set(id, flow);
    }
  }

  return [...flows.values()].sort((a, b) => b.total - a.total || a.id.localeCompare(b.id));
}

/**
 * label quotes a name, so that no name looks like the absence of one.
 * @param {string} noun @param {string | null} name
 */
function label(noun, name) {
  if (name === null) return element('span', {}, `no ${noun}`);
  return element('span', {}, `${noun} “`, element('bdi', {}, name), '”');
}

/** @param {Labels} flow */
export function flowName({ workspace, kind, digest }) {
  return element('span', { className: 'flow' }, label('workspace', workspace), ', ', digest ? 'digests' : label('kind', kind));
}

/** @param {string} level @param {string} text */
const badge = (level, text) => element('span', { className: 'level', data: { level } }, text);

/** @param {Flow} flow */
function badges({ discarded, locked }) {
  return [...(discarded ? [badge('ok', 'discarded')] : []), ...(locked ? [badge('none', 'locked')] : [])];
}

/** @param {string} channel @param {number} waiting @param {number} largest */
function bar(channel, waiting, largest) {
  const filled = element('div');
  filled.style.width = `${100 * waiting / largest}%`;

  const figure = element('p', {}, element('span', { className: 'soft' }, channelName(channel)), ' ', element('b', {}, waiting ? waiting.toLocaleString() : '–'));
  return element('div', { className: waiting ? '' : 'zero' }, figure, element('div', { className: 'bar' }, filled));
}

/** @param {Flow} flow @param {(flow: Flow) => void} discard @returns {Row} */
function newRow(flow, discard) {
  const head = element('p', { className: 'head' });
  const bars = element('div', { className: 'bars' });
  const button = element('button', { type: 'button', className: 'action', ariaLabel: `Discard ${flowName(flow).textContent}` }, 'Discard…');
  const node = element('li', {}, head, bars, flow.digest ? '' : button);

  const row = { flow, node, head, bars, button };
  button.onclick = () => discard(row.flow);
  return row;
}

/** isHeld reports whether the reader may be about to use a row. */
const isHeld = () => isPointedAt || list.querySelector(':focus-visible') !== null || $('confirm').hasAttribute('open');

/**
 * showFlows updates the table. A row belongs to one flow for good. While the rows are held, none moves or goes, and new
 * ones are added below.
 * @param {Queue[]} queues @param {(flow: Flow) => void} discard is called by a row's button
 */
export function showFlows(queues, discard) {
  const flows = new Map(flowsOf(queues).map((flow) => [flow.id, flow]));
  const isInOrder = [...flows.keys()].join() === [...rows.keys()].join();
  if (!isInOrder && !isHeld()) {
    rows.clear();
    list.replaceChildren();
  }

  for (const [id, flow] of flows) {
    if (rows.has(id) || rows.size >= maxRows) continue;

    const row = newRow(flow, discard);
    rows.set(id, row);
    list.append(row.node);
  }

  const largest = Math.max(1, ...[...flows.values()].flatMap((flow) => [...flow.waiting.values()]));
  for (const [id, row] of rows) {
    row.flow = flows.get(id) ?? { ...row.flow, total: 0, waiting: new Map() };
    row.node.classList.toggle('discarded', row.flow.discarded);
    row.button.disabled = !row.flow.total;
    fill(row.head, flowName(row.flow), ...badges(row.flow));
    fill(row.bars, ...queues.map(({ name }) => bar(name, row.flow.waiting.get(name) ?? 0, largest)));
  }

  list.hidden = rows.size === 0;
}

list.onpointerenter = () => { isPointedAt = true; };
list.onpointerleave = () => { isPointedAt = false; };
