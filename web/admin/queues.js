// The pause, and the sources of queued messages below the dashboard's table of channels. The sources name workspaces and
// kinds, so they need a key.
import { progress } from './confirm.js';
import { burstText } from './course.js';
import { flowName, flowsOf, showFlows, withWide } from './flows.js';
import { $, channelName, channelOrder, plural, span } from './format.js';
import { hasKey, may, onKey } from './key.js';
import { load } from './load.js';
import { report } from './nodes.js';
import { discard, offerResume, pause, resume, showInDialog } from './sending.js';

/**
 * @typedef {import('./flows.js').Queue} Queue
 * @typedef {import('./flows.js').Recent} Recent
 * @typedef {import('./flows.js').Wide} Wide
 * @typedef {{paused?: boolean, restored?: boolean, wentBack?: boolean, channelPaused?: boolean, notDue?: number, channels?: Record<string, Omit<Queue, 'name'>>, recent?: Recent[], wide?: Wide[], surging?: boolean, problem?: string}} Sending
 */

const oldAgeMs = 5 * 60_000; // as in the alert HeraldQueueOld
const listedSources = 10; // at least, if the gateway has more

/** @type {Sending | undefined} from /channels.json */
let withoutFlows;
/** @type {Queue[]} */
let queues = [];
/** @type {Recent[]} */
let recent = [];
/** @type {Wide[]} */
let wide = [];
let paused = false; // as last known
let requests = 0;
let shownRequest = 0;

const maySeeFlows = () => may('sending', 'timeline', 'support');
const isBusy = () => $('queues-section').ariaBusy === 'true';

/** @param {{oldestAgeMs: number}} queue */
export const isOld = (queue) => queue.oldestAgeMs > oldAgeMs;

/**
 * isInUse is false for the empty queue of a channel that no node has, which only /sending.json lists.
 * @param {Queue} queue
 */
const isInUse = (queue) => queue.waiting > 0 || Boolean(withoutFlows?.channels?.[queue.name]);

/** @param {number} [count] undefined while it is not known */
function notDueText(count) {
  if (count === undefined) return '';
  if (count === 0) return 'No fallbacks or digests are due later.';

  return count === 1 ? '1 fallback or digest is not due yet.' : `About ${count.toLocaleString()} fallbacks and digests are not due yet.`;
}

// unlistedNote says how many queued messages no row has.
function unlistedNote() {
  const listed = queues.filter((queue) => queue.flows?.length);
  const rest = listed.reduce((sum, { waiting, flows = [] }) => sum + flows.reduce((left, flow) => left - flow.waiting, waiting), 0);
  if (rest <= 0 && recent.length >= listedSources) return `Only the largest sources have their own row.${paused ? '' : ' Pause sending to see the sums of the others too.'} `;
  if (rest <= 0) return '';

  return `Only each queue’s ten largest sources have their own row. Smaller or discarded sources, retries and resends have ${plural(rest, 'more queued message')}. `;
}

/** @param {string} [problem] */
function note(problem) {
  if (problem) return maySeeFlows() ? `The sources of messages cannot be read: ${problem}.${queues.length ? ' What is shown may be old.' : ''}` : '';
  if (recent.length) return unlistedNote() + 'A source is one kind in one workspace. The charts count each notification that has a fallback at the time when your backend sent it, even if its messages have not gone out yet.';
  if (!queues.some((queue) => queue.waiting) && !withoutFlows?.surging) return '';
  if (!maySeeFlows()) return 'To see whose messages these are, and to discard a flood, enter your key at the top of the page.';
  if (!flowsOf(queues).length) return 'These are retries, resends, webhook events that wait for your endpoint, or messages that an older release has queued, which are not listed by source.';
  return unlistedNote() + 'A source is one kind in one workspace, and the sources in a queue take turns.';
}

function surges() {
  if (!maySeeFlows() && withoutFlows?.surging) return [['A possible flood:', 'one source has far more recipients than usual. Enter your key to see it below.', 'warn']];

  return [...wide, ...recent].filter((flow) => flow.surge).map((flow) =>
    ['A possible flood:', `${flowName(flow).textContent} has ${burstText(flow.burst)}. If that is a mistake, discard it below.`, 'warn']);
}

/** cause names the flow that fills the queues, before any advice to send faster. */
function cause() {
  const [first] = withWide(flowsOf(queues), wide).filter((flow) => !flow.discarded && !flow.digest);
  const waiting = queues.reduce((sum, queue) => sum + queue.waiting, 0);

  if (!$('rates').textContent) return '';
  if (!maySeeFlows()) return 'Before you raise a rate, enter your key to see whether one source has caused the backlog.';
  return first && 2 * first.total > waiting ? `Most of the backlog is ${flowName(first).textContent}. If that is a flood, discard it instead of raising the rate.` : '';
}

function problems() {
  const found = queues.filter(isOld).map(({ name, oldestAgeMs }) =>
    [`${channelName(name)}:`, `the oldest message has waited ${span(oldestAgeMs / 1000)}. Look for a flood below.`, 'warn']);
  if (paused && withoutFlows?.wentBack) found.unshift(['Sending is paused because Redis went back to an earlier state', 'No message or webhook goes out until you click “Resume sending” below. First repeat the unsubscribes and erasures that were lost, and discard the messages that were already sent.', 'warn']);
  else if (paused && withoutFlows?.restored) found.unshift(['Sending is paused because a backup was restored', 'No message or webhook goes out until you click “Resume sending” below. First run the repair that the restore printed, so that nobody gets what they have turned off since the backup.', 'warn']);
  else if (paused) found.unshift(['Sending is paused on all nodes', 'No email, push notification, webhook fallback or message on a custom channel goes out until you click “Resume sending” below.', 'warn']);

  return [...surges(), ...found];
}

/**
 * show keeps what could not be read, because a gateway may be slow just when there is a flood to discard.
 * @param {Sending} sending
 */
function show({ paused: isPaused = paused, notDue, channels, recent: counted = [], wide: sums = [], problem }) {
  if (isPaused !== paused && !isBusy()) progress('none', ''); // somebody else has acted, so the last result is outdated
  paused = isPaused;
  if (channels) queues = Object.entries(channels).map(([name, queue]) => ({ name, ...queue })).filter(isInUse);
  if (!problem) recent = counted;
  if (!problem) wide = sums;
  queues.sort((a, b) => channelOrder(a.name, b.name));

  $('pause').toggleAttribute('disabled', paused);
  $('resume').hidden = !paused && !withoutFlows?.channelPaused; // resuming also makes a paused channel probe
  $('not-due').textContent = notDueText(notDue ?? withoutFlows?.notDue);
  $('backlog-cause').textContent = cause();

  const flows = withWide(flowsOf(queues, recent), wide);
  showFlows(queues, flows, (flow) => act(() => discardAndOfferResume(flow)));
  showInDialog(flows, queues, notDue);
  $('queues-note').textContent = note(problem);
  report('queues', problems());
}

/** @returns {Promise<Sending | undefined>} */
async function read() {
  if (!maySeeFlows()) return withoutFlows;

  try {
    return await load('sending.json');
  } catch (error) {
    const channels = flowsOf(queues).length ? undefined : withoutFlows?.channels;
    return { paused: withoutFlows?.paused, channels, problem: /** @type {Error} */ (error).message };
  }
}

async function refresh() {
  const request = ++requests;
  const sending = await read();
  if (!sending || request < shownRequest) return;

  shownRequest = request;
  show(sending);
}

/** @param {import('./flows.js').Flow} flow */
async function discardAndOfferResume(flow) {
  if (!await discard(flow)) return;

  await refresh();
  if (paused) await offerResume(flow, () => paused);
}

/**
 * act runs a button's action, one at a time.
 * @param {() => Promise<void>} action
 */
async function act(action) {
  if (isBusy()) return;

  const previous = $('progress').textContent;
  if (may('sending')) {
    $('queues-section').ariaBusy = 'true';
    await action();
    await refresh();
    $('queues-section').ariaBusy = 'false';
  } else if (hasKey()) {
    progress('wait', 'Your key lacks the scope sending. Ask whoever runs Herald for one that has it.');
  } else {
    progress('wait', 'This needs a key with the scope sending. Enter yours at the top of the page.');
  }

  if ($('progress').textContent !== previous) $('progress').focus(); // the button may be gone
}

/**
 * showQueues is called at each poll of /channels.json.
 * @param {Sending} sending what is known without a key
 */
export function showQueues(sending) {
  withoutFlows = sending;
  refresh();
}

$('pause').onclick = () => act(pause);
$('resume').onclick = () => act(() => resume(paused ? 'Sending has resumed' : 'Asked each paused channel to try again'));
onKey(() => {
  progress('none', '');
  refresh();
});
