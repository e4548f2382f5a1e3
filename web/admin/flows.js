// The dashboard's table of the largest flows. A flow has one row with its course and a bar for each queue, because a
// discard covers all channels.
import { burstText, charts, scalesOf } from './course.js';
import { $, channelName, element, fill } from './format.js';

/**
 * @typedef {{workspace: string | null, kind: string | null, allWorkspaces?: boolean, allKinds?: boolean, digest?: boolean, discarded?: boolean, locked?: boolean}} Labels
 * @typedef {{name: string, waiting: number, oldestAgeMs: number, discarded?: number, flows?: (Labels & {waiting: number, since?: number})[]}} Queue
 * @typedef {Labels & import('./course.js').Recent} Recent
 * @typedef {Recent & {waiting: Record<string, number>, since?: number}} Wide the sum of several flows
 * @typedef {Labels & {id: string, total: number, waiting: Map<string, number>, since?: number, recent?: Recent}} Flow waiting is by channel
 * @typedef {{flow: Flow, node: HTMLElement, head: HTMLElement, course: HTMLElement, bars: HTMLElement, button: HTMLButtonElement}} Row
 */

const maxRows = 50; // rows pile up while they are held
const list = $('flows');

/** @type {Map<string, Row>} by the flow's id, in the order of the page */
const rows = new Map();
let isPointedAt = false; // :hover would stay true after a tap

/**
 * flowsOf merges the recent flows and those of all queues: surges first, and then the largest.
 * @param {Queue[]} queues @param {Recent[]} recent @returns {Flow[]}
 */
export function flowsOf(queues, recent = []) {
  /** @type {Map<string, Flow>} */
  const flows = new Map();

  /** @param {Labels} labels */
  function flowOf({ workspace, kind, digest = false, discarded = false, locked = false }) {
    const id = JSON.stringify([workspace, kind, digest]);
    /** @type {Flow} */
    const flow = flows.get(id) ?? { id, workspace, kind, digest, discarded, locked, total: 0, waiting: new Map() };
    flow.locked ||= locked;
    flows.set(id, flow);
    return flow;
  }

  for (const queue of queues) {
    for (const queued of queue.flows ?? []) {
      const flow = flowOf(queued);
      flow.discarded &&= Boolean(queued.discarded);
      flow.total += queued.waiting;
      flow.waiting.set(queue.name, queued.waiting);
      if (queued.since) flow.since = Math.min(flow.since ?? Infinity, queued.since);
    }
  }

  for (const one of recent) flowOf(one).recent = one;

  /** @param {Flow} flow */
  const sizes = (flow) => [flow.recent?.surge ? flow.recent.burst.count : 0, flow.total, flow.recent?.count ?? 0];
  return [...flows.values()].sort((a, b) => sizes(b).map((size, i) => size - sizes(a)[i]).find(Boolean) ?? a.id.localeCompare(b.id));
}

/** @param {Labels} flow */
export const isWide = (flow) => Boolean(flow.allWorkspaces || flow.allKinds);

/**
 * withWide puts the sums of several flows first. A sum gets a row if it is a spike, or has messages that the other
 * rows lack.
 * @param {Flow[]} flows @param {Wide[]} sums @returns {Flow[]}
 */
export function withWide(flows, sums) {
  const wide = sums.map((sum) => {
    const { workspace, kind, allWorkspaces, allKinds, since } = sum;
    const waiting = new Map(Object.entries(sum.waiting));
    const total = [...waiting.values()].reduce((a, b) => a + b, 0);
    const id = JSON.stringify([workspace, kind, allWorkspaces ? 'allWorkspaces' : 'allKinds']);
    return { id, workspace, kind, allWorkspaces, allKinds, discarded: false, since, waiting, total, recent: sum.count ? sum : undefined };
  });

  /** @param {Flow} sum */
  function isNeeded(sum) {
    const parts = flows.filter((flow) => !flow.digest && !flow.discarded && (sum.allKinds ? flow.workspace === sum.workspace : flow.kind === sum.kind));
    const queued = parts.reduce((listed, flow) => listed + flow.total, 0);
    const published = parts.reduce((listed, flow) => listed + (flow.recent?.count ?? 0), 0);

    return sum.recent?.surge || sum.total > queued || (sum.recent?.count ?? 0) > published;
  }

  return [...wide.filter(isNeeded), ...flows];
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
export function flowName({ workspace, kind, allWorkspaces, allKinds, digest }) {
  const where = allWorkspaces ? 'all workspaces' : label('workspace', workspace);
  const what = allKinds ? 'all kinds' : label('kind', kind);
  return element('span', { className: 'flow' }, where, ', ', digest ? 'digests' : what);
}

/**
 * shortName is a row's heading, such as "assigned · acme". Sentences and the dialog use flowName, which is unambiguous.
 * @param {Labels} flow
 */
function shortName(flow) {
  const name = element('span', { className: 'flow', title: flowName(flow).textContent });
  if (flow.digest) name.append('Digests');
  else if (flow.allKinds) name.append('All kinds');
  else name.append(flow.kind === null ? 'No kind' : element('bdi', {}, flow.kind));

  if (flow.allWorkspaces) name.append(' in all workspaces');
  else if (flow.workspace !== null) name.append(' · ', element('bdi', { className: 'workspace' }, flow.workspace));
  return name;
}

/** @param {string} level @param {string} text */
const badge = (level, text) => element('span', { className: 'level', data: { level } }, text);

/** @param {Flow} flow */
function badges({ discarded, locked, recent }) {
  const surge = recent?.surge ? [badge('wait', 'spike')] : [];
  const burst = recent?.surge || (discarded && recent?.discarded) ? [element('small', {}, burstText(recent.burst))] : [];
  return [...(discarded ? [badge('ok', 'discarded')] : []), ...(locked ? [badge('none', 'locked')] : []), ...surge, ...burst];
}

/** @param {string} channel @param {number} waiting @param {number} largest */
function bar(channel, waiting, largest) {
  const filled = element('div');
  filled.style.width = `${100 * waiting / largest}%`;

  const figure = element('p', {}, element('span', { className: 'soft' }, `${channelName(channel)} queued`), ' ', element('b', {}, waiting ? waiting.toLocaleString() : '–'));
  return element('div', { className: waiting ? '' : 'zero' }, figure, element('div', { className: 'bar' }, filled));
}

/** @param {Flow} flow @param {(flow: Flow) => void} discard @returns {Row} */
function newRow(flow, discard) {
  const head = element('p', { className: 'head' });
  const course = element('div', { className: 'course' });
  const bars = element('div', { className: 'bars' });
  const button = element('button', { type: 'button', className: 'action', ariaLabel: `Discard ${flowName(flow).textContent}` }, 'Discard…');
  const node = element('li', {}, head, course, bars, flow.digest ? '' : button);

  const row = { flow, node, head, course, bars, button };
  button.onclick = () => discard(row.flow);
  return row;
}

/** isHeld reports whether the reader may be about to use a row. */
const isHeld = () => isPointedAt || list.querySelector(':focus-visible') !== null || $('confirm').hasAttribute('open');

/**
 * showFlows updates the table. A row belongs to one flow for good. While the rows are held, none moves or goes, and new
 * ones are added below.
 * @param {Queue[]} queues @param {Flow[]} all @param {(flow: Flow) => void} discard is called by a row's button
 */
export function showFlows(queues, all, discard) {
  const flows = new Map(all.map((flow) => [flow.id, flow]));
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

  const scales = scalesOf(all.flatMap((flow) => flow.recent ?? []));
  const busy = queues.filter((queue) => queue.flows?.length);
  const largest = Math.max(1, ...[...flows.values()].flatMap((flow) => [...flow.waiting.values()]));
  for (const [id, row] of rows) {
    row.flow = flows.get(id) ?? { ...row.flow, total: 0, waiting: new Map(), recent: undefined };
    row.node.classList.toggle('discarded', row.flow.discarded);
    row.button.disabled = !row.flow.total && !row.flow.recent;
    row.node.classList.toggle('surge', Boolean(row.flow.recent?.surge));
    row.button.classList.toggle('danger', Boolean(row.flow.recent?.surge));
    fill(row.course, ...(row.flow.recent ? charts(row.flow.recent, scales) : []));
    fill(row.head, shortName(row.flow), ...badges(row.flow));
    fill(row.bars, ...busy.map(({ name }) => bar(name, row.flow.waiting.get(name) ?? 0, largest)));
  }

  list.hidden = rows.size === 0;
}

list.onpointerenter = () => { isPointedAt = true; };
list.onpointerleave = () => { isPointedAt = false; };
