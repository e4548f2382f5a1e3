// The page of failed messages: who was missed, what the service said, and sending again. It needs a key.
import { confirm, progress } from './confirm.js';
import { canResend, header, isMissed, isSuppressed, messageId, messages, resentByRow, row, rowId } from './failurerows.js';
import { $, channelName, channelNames, element, group, pasted, plural } from './format.js';
import { onKey } from './key.js';
import { load } from './load.js';
import { searchMissed, searchStart } from './missed.js';

/** @typedef {import('./failurerows.js').Failure} Failure */
/** @typedef {import('./load.js').LoadError} LoadError */

const textField = /** @type {HTMLInputElement} */ ($('text'));
const channel = /** @type {HTMLSelectElement} */ ($('channel'));

let requests = 0; // a response to an earlier one is dropped
let mayResend = false;
let partial = false; // older failures may have been dropped
let resending = false;
let held = ''; // says which channels are not sending, so that their messages are not listed yet
let pollTimer = 0;
/** @type {string | null} where the search of the timelines goes on: '' at its end, and null while the list is shown instead */
let position = null;

/** @type {Failure[]} */
let failures = [];
/** @type {Map<string, HTMLElement>} the table's rows by their content, so that an unchanged one stays open and focused */
let rendered = new Map();
/** @type {Set<string>} the failures that were left out of a resend, as JSON. A colleague's resend may not show yet. */
const contested = new Set();

/** @param {string} level @param {string} text */
function verdict(level, text) {
  $('verdict').dataset.level = level;
  $('verdict').replaceChildren(element('p', {}, text));
}

/**
 * offer adds a channel to the filter. The page learns of custom channels from its URL and from the failures.
 * @param {string} value
 */
function offer(value) {
  if ([...channel.options].some((option) => option.value === value)) return;

  channel.append(element('option', { value }, channelName(value)));
}

// shown returns the failures that match the filter.
function shown() {
  const text = pasted(textField.value).toLowerCase();
  return failures.filter((f) => [f.userId, f.notification, f.title, f.kind, f.detail].some((field) => pasted(`${field ?? ''}`).toLowerCase().includes(text)));
}

/** @param {number} n */
const is = (n) => (n === 1 ? 'is' : 'are');

/** @param {number} matching */
function searchSummary(matching) {
  const missed = messages(failures.filter(isMissed)).length;
  const queued = messages(failures.filter((f) => f.state === 'pending')).length;

  const sentences = [
    `The search has found ${plural(missed + queued, 'message')} that had not been sent.`,
    queued && `${queued.toLocaleString()} ${is(queued)} queued now.`,
    position ? 'There may be more: “Search further” shows the next ones.' : 'It has reached the end.',
    matching < failures.length && `The filter matches ${matching.toLocaleString()}.`,
    '“Refresh” returns to the list.',
  ];
  return sentences.filter(Boolean).join(' ');
}

/** @param {number} matching */
function summarize(matching) {
  const where = channel.value ? `for ${channelName(channel.value)}` : 'on all channels';
  if (position !== null) {
    verdict('none', searchSummary(matching));
    return;
  }

  if (!failures.length) {
    verdict(held ? 'wait' : 'ok', `${held}No failures are recorded ${where}. Messages that are still being retried are not listed.`);
    return;
  }

  const suppressed = failures.filter(isSuppressed).length;
  const failed = failures.length - suppressed;
  const missed = messages(failures.filter(isMissed)).length;
  const queued = failures.filter((f) => f.state === 'pending').length;
  const discarded = messages(failures.filter((f) => f.state === 'discarded')).length;
  const sent = failures.filter((f) => f.state === 'sent').length;

  const sentences = [
    missed && `${plural(missed, 'message')} ${is(missed)} still not sent.`,
    `${plural(failed, 'failure')} ${is(failed)} recorded ${where}.`,
    suppressed && `${plural(suppressed, 'more email')} ${suppressed === 1 ? 'was' : 'were'} skipped, because a bounce had blocked the address.`,
    sent && `${sent.toLocaleString()} ${sent === 1 ? 'has' : 'have'} been sent since.`,
    queued && `${queued.toLocaleString()} ${is(queued)} queued.`,
    discarded && `${discarded.toLocaleString()} ${discarded === 1 ? 'was' : 'were'} discarded, so “Resend all shown” leaves ${discarded === 1 ? 'it' : 'them'} out.`,
    partial && 'There may be more: this list has only the newest 1,000 failures of each channel, and as many skipped emails. “Search all timelines” finds the rest.',
    matching < failures.length && `The filter matches ${matching.toLocaleString()}.`,
  ];
  const level = sent === failures.length && !partial ? 'ok' : 'none';
  verdict(held ? 'wait' : level, held + sentences.filter(Boolean).join(' '));
}

function render() {
  const matching = shown();
  const previous = rendered;
  rendered = new Map();
  for (const repeats of group(matching, rowId)) {
    const content = JSON.stringify(repeats);
    const resendRow = mayResend ? () => resend(resentByRow(repeats), false) : null;
    rendered.set(content, previous.get(content) ?? row(repeats, resendRow));
  }

  const focused = /** @type {HTMLElement | null} */ ($('failures').querySelector(':focus'));
  $('failures').replaceChildren(header(), ...rendered.values());
  if (focused) (focused.isConnected ? focused : $('progress')).focus({ preventScroll: true });

  $('list').hidden = !failures.length;
  $('failures').hidden = !matching.length;
  $('read-only').hidden = mayResend;
  $('resend-all').hidden = !mayResend;
  $('search').hidden = position === null ? !partial : !position;
  $('search').textContent = position ? 'Search further' : 'Search all timelines';
  $('resend-all').toggleAttribute('disabled', !matching.some(isMissed));
  summarize(matching.length);
}

function clear() {
  clearTimeout(pollTimer);
  failures = [];
  position = null;
  rendered.clear();
  contested.clear();
  progress('none', '');
  $('failures').replaceChildren();
  $('list').hidden = true;
}

// heldText returns a sentence for each chosen channel on which messages wait because of a failure or a pause.
async function heldText() {
  /** @type {import('./channels.js').List} */
  const { channels = [], sendingPaused } = await load('channels.json');

  const sentences = channels.filter((c) => c.waiting && (!channel.value || c.name === channel.value)).map((c) => {
    const waiting = `${channelName(c.name)} has ${plural(c.waiting ?? 0, 'waiting message')}`;
    if (c.paused || c.failing) return `${waiting}, and its attempts fail. Last error: ${c.lastError?.text ?? 'not known'}. `;
    return sendingPaused ? `${waiting}, and sending is paused. ` : '';
  });

  return sentences.join('');
}

/**
 * refresh reads the whole list and reports whether it could. While messages wait it polls, with backoff.
 * @param {number} [pollDelay] in milliseconds
 */
async function refresh(pollDelay = 1000) {
  const request = ++requests;
  clearTimeout(pollTimer);

  try {
    const all = [];
    let before = '';
    do {
      const query = new URLSearchParams({ channel: channel.value, before, limit: '100' });
      const page = await load(`failures.json?${query}`, { timeout: 30_000 });
      if (request !== requests) return false;

      all.push(...page.failures);
      mayResend = page.mayResend;
      partial = page.partial;
      before = page.next;
    } while (before);

    const text = await heldText();
    if (request !== requests) return false;

    held = text;
    failures = all;
    for (const f of failures) offer(f.channel);
    render();
    return true;
  } catch (error) {
    if (request === requests) verdict('bad', `The failures cannot be read: ${/** @type {LoadError} */ (error).message}`);
    return false;
  } finally {
    if (request === requests && (held || failures.some((f) => f.state === 'pending' || contested.has(JSON.stringify(f))))) {
      pollTimer = window.setTimeout(refresh, pollDelay, Math.min(pollDelay * 1.5, 60_000));
    }
  }
}

// search shows the next messages that the timelines have as not sent. They stay as they are until the next search.
async function search() {
  if (resending) return;
  const request = ++requests;
  clearTimeout(pollTimer);

  try {
    const { found, next } = await searchMissed(channel.value, position || searchStart, (n) => {
      if (request === requests) progress('wait', `Searching the timelines. Found so far: ${n.toLocaleString()}.`);
      return request === requests;
    });
    if (request !== requests) return;

    failures = found;
    position = next;
    progress('none', '');
    render();
  } catch (error) {
    if (request === requests) progress('bad', `The search has failed: ${/** @type {LoadError} */ (error).message}`);
  }
}

/** @param {Failure[]} list @returns {Promise<boolean>} */
function confirmResend(list) {
  const users = new Set(list.map((f) => f.userId));
  const bounces = list.some((f) => f.channel === 'email') ? ' Addresses that have bounced are tried again.' : '';
  return confirm(`Resend ${plural(list.length, 'message')} to ${plural(users.size, 'user')}?`, 'Resend', [element('p', {},
    `Messages that are queued, or have been sent, read or discarded since, are left out. A digest goes out as one message. Preferences and quiet hours apply, and nothing is added to an inbox.${bounces}`)]);
}

/** @param {Failure[]} list @returns {Promise<boolean>} */
function confirmDiscarded(list) {
  return confirm(`Resend ${plural(list.length, 'discarded message')} to ${list[0].userId}?`, 'Resend', [element('p', {},
    'An operator has discarded this source’s messages from that time, for example to stop a flood.')]);
}

/**
 * queue resends one message, and reports whether it was still missing. The gateway decides that, because a colleague may be
 * resending it too. If that needs a suppression to be lifted, it asks, unless the operator has agreed already.
 * @param {Failure} f @param {{liftSuppression: boolean, includeDiscarded: boolean, seenAt: number}} consent what the operator has agreed to, and has seen
 * @returns {Promise<boolean>}
 */
async function queue(f, consent) {
  const query = new URLSearchParams({ user: f.userId, notification: String(f.resendAs), channel: f.channel, seenAt: String(consent.seenAt) });
  if (consent.liftSuppression && f.channel === 'email') query.set('liftSuppression', 'true');
  if (consent.includeDiscarded) query.set('includeDiscarded', 'true');

  try {
    const response = await load(`resend?${query}`, { method: 'POST', timeout: 30_000 });
    return response.queued;
  } catch (error) {
    if (/** @type {LoadError} */ (error).status !== 409 || consent.liftSuppression) throw error;
  }

  const warning = element('p', {}, 'It has bounced, so Herald sends nothing to it. Go on only if it works now, because further bounces harm all your email.');
  consent.liftSuppression = await confirm(`Try the address of ${f.userId} again?`, 'Try it again', [warning]);
  if (!consent.liftSuppression) throw new Error('the address stays blocked.');

  return queue(f, consent);
}

/**
 * queueEach resends messages, oldest first. It stops at an error that the rest would meet too.
 * @param {Failure[]} list @param {Parameters<typeof queue>[1]} consent
 */
async function queueEach(list, consent) {
  const done = new Set();
  let queued = 0;
  let leftOut = 0;
  let problem = '';

  for (const f of [...list].reverse()) {
    progress('wait', `Queued ${queued} of ${list.length}. Keep this page open.`);

    try {
      if (await queue(f, consent)) {
        queued++;
        done.add(messageId(f));
      } else {
        leftOut++;
        contested.add(JSON.stringify(f));
      }
    } catch (error) {
      const { status, message } = /** @type {LoadError} */ (error);
      problem = message;
      if (status !== 400 && status !== 404) break;
    }
  }

  failures = failures.map((f) => (done.has(messageId(f)) ? { ...f, state: 'pending' } : f));

  const others = leftOut ? ` ${leftOut.toLocaleString()} ${is(leftOut)} queued, sent, read or discarded already.` : '';
  if (problem) progress('bad', `Queued ${queued} of ${plural(list.length, 'message')}.${others} The rest could not be queued: ${problem}`);
  else if (queued) progress('none', `Queued ${plural(queued, 'message')}.${others}${position === null ? ' Each row shows the result.' : ''}`);
  else progress('none', `Nothing is left to resend.${others}`);
}

/**
 * resend reads the list again first, which saves the requests for messages that a colleague has resent.
 * @param {Failure[]} chosen @param {boolean} all whether they are all rows, which needs a confirmation
 */
async function resend(chosen, all) {
  if (resending) return;
  resending = true;
  $('failures').ariaBusy = 'true';

  const ids = new Set(chosen.map(messageId));
  const remaining = () => messages(failures.filter(all ? isMissed : canResend).filter((f) => ids.has(messageId(f))));
  const seenAt = all ? 0 : Math.max(...chosen.map((f) => f.stateAt));
  const includeDiscarded = chosen.every((f) => f.state === 'discarded');

  try {
    if (all && !await confirmResend(remaining())) return;
    if (includeDiscarded && !await confirmDiscarded(remaining())) return;

    const consent = { liftSuppression: all, includeDiscarded, seenAt };

    if (position !== null) {
      await queueEach(remaining(), consent);
      render();
    } else if (await refresh()) {
      await queueEach(remaining(), consent);
      await refresh();
    } else {
      progress('bad', 'Nothing was resent, because the list could not be read.');
    }
  } finally {
    resending = false;
    $('failures').ariaBusy = 'false';
  }
}

// show reads what the page's URL asks for.
function show() {
  const name = new URLSearchParams(location.search).get('channel') ?? '';
  if (/^[a-z]{2,16}$/.test(name)) offer(name);
  channel.value = name;
  requests++;
  clear();
  verdict('wait', 'Loading…');
  refresh();
}

channelNames.forEach(offer);
channel.onchange = $('filter').onsubmit = (/** @type {Event} */ event) => {
  event.preventDefault();
  history.replaceState(null, '', `?${new URLSearchParams({ channel: channel.value })}`);
  show();
};
textField.oninput = render;
$('search').onclick = search;
$('resend-all').onclick = () => resend(shown().filter(isMissed), true);
addEventListener('beforeunload', (event) => {
  if (resending) event.preventDefault();
});

onKey(show);
