// What the dashboard's buttons do to sending: pause, resume and discard. Each action says how it went.
import { confirm, dismiss, progress } from './confirm.js';
import { countBetween } from './course.js';
import { spanChooser } from './discard-span.js';
import { flowName, isWide } from './flows.js';
import { $, channelName, element, fill, plural } from './format.js';
import { load } from './load.js';
import { remainder, remainderOfQueues } from './remainder.js';

/** @typedef {import('./flows.js').Flow} Flow */

const namedFlows = 5; // in the question whether to resume

/** @type {Flow[]} as last read */
let flows = [];
/** @type {import('./flows.js').Queue[]} as last read */
let queues = [];
let notDue = 0; // as last read
/** @type {(() => void) | undefined} updates the open dialog */
let redraw;

/**
 * showInDialog keeps the open dialog current, because the flood may go on, and another operator may act.
 * @param {Flow[]} latestFlows @param {typeof queues} latestQueues @param {number} [latestNotDue]
 */
export function showInDialog(latestFlows, latestQueues, latestNotDue = notDue) {
  notDue = latestNotDue;
  flows = latestFlows;
  queues = latestQueues;
  redraw?.();
}

/**
 * confirmLive is like confirm, and calls draw at once and after each poll.
 * @param {() => void} draw @param {Parameters<typeof confirm>} dialog
 */
async function confirmLive(draw, ...dialog) {
  const agreed = confirm(...dialog);
  redraw = draw;
  draw();

  await agreed;
  redraw = undefined;
  return agreed;
}

/** @param {Flow} flow */
const current = (flow) => flows.find(({ id }) => id === flow.id) ?? { ...flow, total: 0, waiting: new Map() };

/** @param {(Node | string)[]} content */
const paragraph = (...content) => element('p', {}, ...content);

/** @param {{waiting: Map<string, number>}} flow */
const counts = ({ waiting }) => [...waiting].map(([channel, n]) => `${channelName(channel)} ${n.toLocaleString()}`).join(', ');

/**
 * post returns the response to an action. If that fails, it says why and returns null.
 * @param {'pause' | 'resume' | 'discard'} action @param {object} [body]
 */
async function post(action, body) {
  try {
    return await load(`sending/${action}`, { method: 'POST', body, timeout: 30_000 });
  } catch (error) {
    const { status = 500, message } = /** @type {import('./load.js').LoadError} */ (error);
    const outcome = status < 500 ? 'was rejected' : 'was not confirmed, so try again';
    progress('bad', `The request to ${action} ${outcome}: ${message}`);
    return null;
  }
}

export async function pause() {
  if (await post('pause')) progress('wait', 'Paused for everybody. Discard what should not go out, and then resume.');
}

/** @param {string} outcome what to say if the request succeeds, without a period */
export async function resume(outcome) {
  const response = await post('resume');
  if (!response) return;

  const { warnings = [] } = response;
  if (warnings.length) progress('wait', `${outcome}, with a warning: ${warnings.join('; ')}`);
  else progress('ok', `${outcome}.`);
}

/** @param {Flow} flow */
const thisSource = (flow) => (isWide(flow) ? 'these sources' : 'this source');

/** @param {Flow} flow @param {ReturnType<typeof remainder>} left */
function remainderText(flow, left) {
  const queued = left.total
    ? `About ${plural(left.total, 'queued message')} from ${thisSource(flow)} will still go out (${counts(left)}).`
    : `No queued message from ${thisSource(flow)} will go out.`;
  const unqueued = ` Up to ${plural(left.unqueued, 'other message')} from the last 24 hours will go out if not yet due, in a digest or waiting for a retry.`;

  return [element('b', {}, queued), left.unqueued ? unqueued : ''];
}

/** @param {Flow} flow @param {number} since @param {number} before */
function discardQuestion(flow, since, before) {
  if (!since) return `Discard all messages from ${thisSource(flow)}?`;

  const isCounted = flow.recent && (flow.since ?? Infinity) >= flow.recent.course[0].from;
  const published = Math.round(countBetween(flow.recent?.course ?? [], since, before));
  return `Discard about ${plural(isCounted ? published : Math.max(published, flow.total), 'message')}?`;
}

/** @param {Flow} flow */
function discardPlan(flow) {
  const locked = element('b', {}, 'This kind’s email is locked, so users cannot turn it off. It is discarded too.');

  return [
    paragraph('The unsent emails, push notifications, webhook fallbacks and messages on custom channels from that time will not go out, including those that are not due yet or wait in digests. You cannot undo that, but support can resend a user’s emails.'),
    ...(flow.locked ? [paragraph(locked)] : []),
    ...(flow.allKinds ? [paragraph('Locked email, which users cannot turn off, still goes out. To discard it, use its kind’s own row.')] : []),
    paragraph('Inbox items and other webhook events stay, and other sources are not affected.'),
    paragraph('What is published from now on, or is scheduled for later, still goes out. If your backend is in a loop, stop that first.'),
  ];
}

/**
 * discard asks first, and reports whether the flow was discarded.
 * @param {Flow} flow
 */
export async function discard(flow) {
  const { node, span } = spanChooser(flow);
  const target = element('p', { className: 'target' });
  const left = element('p', { id: 'remainder' });

  function draw() {
    const latest = current(flow);
    const { since = 0, before = Infinity } = span();

    $('question').textContent = discardQuestion(latest, since, before);
    fill(target, flowName(flow), element('br'), latest.total ? `Queued: ${counts(latest)}` : '');
    fill(left, ...remainderText(flow, remainder(latest, { from: since, to: before - 1 })));
  }
  node.oninput = draw;

  const agreed = await confirmLive(draw, '', 'Discard', [target, node, left, ...discardPlan(flow)], { irreversible: true });
  if (!agreed) return false;

  const where = flow.allWorkspaces ? { allWorkspaces: true } : { workspace: flow.workspace };
  const what = flow.allKinds ? { allKinds: true } : { kind: flow.kind };
  const response = await post('discard', { ...where, ...what, ...span() });
  if (!response) return false;

  // A discarded source may leave the list, so the next dialog describes it from this copy.
  const { since = 0 } = span();
  if (flow.recent) flow.recent.discards = [...(flow.recent.discards ?? []), { from: since, to: response.before - 1, count: 0 }];

  progress('ok', `${discarded(flow)} Those messages will not be sent.`);
  return true;
}

/** @param {Flow} flow */
const discarded = (flow) => `Discarded: ${flowName(flow).textContent}.`;

/**
 * offerResume follows a discard during a pause, so that nobody leaves with everybody's e-mail on hold.
 * @param {Flow} flow the discarded one @param {() => boolean} isPaused
 */
export async function offerResume(flow, isPaused) {
  progress('wait', `${discarded(flow)} Sending is still paused for everybody, so resume it when you are done.`);

  const left = element('p', { id: 'remainder' });
  const inAll = element('p', { id: 'remainder-in-all' });
  const largest = element('div');

  function draw() {
    if (!isPaused()) {
      dismiss();
      progress('ok', `${discarded(flow)} Somebody else has resumed sending.`);
    }

    const others = flows.filter(({ id }) => id !== flow.id).map((other) => ({ ...other, ...remainder(other) }));
    const named = others.filter(({ total }) => total).sort((a, b) => b.total - a.total).slice(0, namedFlows);
    const list = element('ul', { tabIndex: 0 }, ...named.map((other) => element('li', {}, flowName(other), `: ${counts(other)}`)));

    const all = remainderOfQueues(queues, flows.filter((other) => !isWide(other)));
    fill(inAll, element('b', {}, all.total ? `In all, up to ${plural(all.total, 'queued message')} will go out (${counts(all)}).` : 'No other queued message will go out.'),
      flows.some(({ digest }) => digest) ? ' That number falls while Herald removes the digests that have only discarded items, so wait until it stays the same.' : '',
      notDue ? ` About ${notDue.toLocaleString()} more ${notDue === 1 ? 'is' : 'are'} not due yet, and will go out later unless you have discarded them.` : '');

    // A sum leaves the list once it has fewer than two sources, so what is left of it appears among the other sources.
    const own = remainder(current(flow));
    left.hidden = isWide(flow) && !flows.some(({ id }) => id === flow.id);
    fill(left, ...(own.total ? [flowName(flow), element('br')] : []), ...remainderText(flow, own));
    if (list.textContent !== largest.lastChild?.textContent) { // otherwise the list would lose the focus at each poll
      fill(largest, ...(named.length ? [paragraph('The largest other sources that will then go out:'), list] : []));
    }
  }

  const agreed = await confirmLive(draw, 'Discarded. Resume sending now?', 'Resume sending', [
    paragraph('Sending is still paused, so no email, push notification, webhook fallback or message on a custom channel goes out until you resume.'),
    left,
    inAll,
    largest,
  ], { refusal: 'Stay paused' });

  if (agreed) await resume(`${discarded(flow)} Sending has resumed`);
}
