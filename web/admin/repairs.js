// The buttons on the page about a user: turn e-mail back on, resend what was missed, and download the export.
import { confirm, dismiss, progress } from './confirm.js';
import { $, element, plural } from './format.js';
import { may } from './key.js';
import { load } from './load.js';
import { kindsName, workspaceName } from './profile.js';
import { kindLabel } from './timeline.js';

/**
 * @typedef {{workspace?: string, kind: string, at?: number, how: string}} Unsubscribe
 * @typedef {{id: number, kind?: string, title?: string, reason: string, declined: boolean, count: number}} Missed
 * @typedef {{resubscribe: {ends: Unsubscribe[], needsConsent: boolean},
 *   resend: {missed: Missed[], withDeclined: Missed[], discarded?: Missed[], suppressed: boolean, noAddress: boolean, stillOff?: number}}} Plan
 * @typedef {import('./profile.js').User & {userId: string, summary?: {email: {reason: string}},
 *   notifications: import('./timeline.js').Answer[]}} User
 * @typedef {(path: string, body?: object) => Promise<any>} Call a request about one user; with a body it is a POST
 */

const maxMissed = 20; // in each list of a Plan
const pollDelays = [1000, 2000, 4000, 8000]; // in milliseconds, for resent emails that are still queued
const nothingEnded = 'Nothing was changed: this user is no longer unsubscribed.';

/** @type {Record<string, string>} */
const origins = {
  link: 'by the link in an email',
  panel: 'in their settings',
  complaint: 'by reporting an email as spam',
  backend: 'through your app',
  import: 'in imported data',
};

/** @type {User | null} the one on the page */
let user = null;
/** @type {() => Promise<User | null>} reads the page's user again */
let refresh;

/** @param {string} userId @returns {Call} */
const about = (userId) => (path, body) => load(`${path}?${new URLSearchParams({ user: userId })}`, { method: body && 'POST', body, timeout: 30_000 });

/** @param {(Node | string)[]} content */
const paragraph = (...content) => element('p', {}, ...content);

/** @param {string} id @param {boolean} required @param {string} text */
function checkbox(id, required, text) {
  const input = element('input', { type: 'checkbox', id, required });
  return { input, label: element('label', {}, input, text) };
}

/** @param {User} u @param {Unsubscribe} unsubscribe */
function describe(u, { workspace, kind, at, how }) {
  const what = kind === '*' ? 'All email' : `Email about “${kindsName(u, kind)}”`;
  const where = workspace ? ` from ${workspaceName(u, workspace)}` : '';
  const when = at ? ` on ${new Date(at).toLocaleDateString('en-GB', { dateStyle: 'long', timeZone: 'UTC' })}` : '';
  return element('li', {}, `${what}${where}, turned off${when}${origins[how] ? ` ${origins[how]}` : '; how is not known'}`);
}

/** @param {User} u @param {Call} call @returns {Promise<string>} what has happened, or nothing if it was cancelled */
async function resubscribe(u, call) {
  const { ends, needsConsent } = /** @type {Plan} */ (await call('repairs.json')).resubscribe;
  if (u.userId !== user?.userId) return '';
  if (!ends.length) return nothingEnded;

  const consent = checkbox('user-asked', true, 'The user has asked to get these emails again. Without that, you must not undo a spam report or an unsubscribe of unknown origin.');
  const agreed = await confirm(`Turn email back on for ${u.contact?.email ?? u.userId}?`, 'Turn email back on', [
    paragraph(`This ends ${plural(ends.length, 'unsubscribe')}:`),
    element('ul', {}, ...ends.map((end) => describe(u, end))),
    paragraph('Their earlier choices apply again, and mutes stay. Nothing is sent now. The timeline will show that you did this.'),
    ...(needsConsent ? [consent.label] : []),
  ]);
  if (!agreed) return '';

  // Somebody else may have ended these meanwhile, and the user may then have unsubscribed again.
  const latest = /** @type {Plan} */ (await call('repairs.json')).resubscribe.ends;
  if (latest.length && JSON.stringify(latest) !== JSON.stringify(ends)) throw new Error('the user’s unsubscribes have changed since you saw them');

  const { ended } = await call('resubscribe.json', { userAsked: consent.input.checked });
  if (!ended.length) return nothingEnded;

  return `${plural(ended.length, 'unsubscribe')} ${ended.length === 1 ? 'has' : 'have'} ended, so email is back on.`;
}

/** @param {Missed[]} list @param {boolean} partial */
function preview(list, partial) {
  if (!list.length) return [paragraph('Nothing has failed, so there is nothing to resend unless you tick a box.')];

  const items = list.map((m) => element('li', {}, m.count > 1 ? `Digest of ${m.count.toLocaleString()}, with ` : '', element('bdi', {}, m.title || kindLabel(m.kind, user?.kindLabels) || `Notification ${m.id}`), m.declined ? ' (declined)' : '', m.reason === 'discarded' ? ' (discarded by the operator)' : ''));
  const limit = partial ? ' These are the newest; resend again for any older ones.' : '';
  return [paragraph(`This sends ${plural(list.length, 'email')}, one for each unread notification, group or failed digest.${limit}`), element('ul', { tabIndex: 0 }, ...items)];
}

/** @param {User} u @param {Call} call @returns {Promise<string>} what has happened, or nothing if it was cancelled */
async function resend(u, call) {
  const { missed, withDeclined, discarded = [], suppressed } = /** @type {Plan} */ (await call('repairs.json')).resend;
  if (u.userId !== user?.userId) return '';
  if (!withDeclined.length && !discarded.length) return 'Nothing is left to resend.';

  const declined = withDeclined.filter((m) => m.declined).length;
  const includeDeclined = checkbox('include-declined', false, `Also send ${plural(declined, 'notification')} that the user had declined, by turning email off. They have asked for that.`);
  const includeDiscarded = checkbox('include-discarded', false, `Also send ${discarded.length === maxMissed ? 'the newest ' : ''}${plural(discarded.length, 'email')} that an operator has discarded, for example to stop a flood.`);
  const lift = checkbox('lift-suppression', true, 'Try this address again, although it has bounced. I have checked that it works now; further bounces harm all your email.');

  const list = element('div', {});
  const chosen = () => [includeDeclined.input.checked ? withDeclined : missed, includeDiscarded.input.checked ? discarded : []];
  const update = () => {
    const all = chosen().flat();
    list.replaceChildren(...preview(all, chosen().some((part) => part.length === maxMissed)));
    includeDeclined.input.required = !all.length;
    includeDiscarded.input.required = !all.length;
  };
  includeDeclined.input.onchange = update;
  includeDiscarded.input.onchange = update;
  update();

  const agreed = await confirm(`Resend to ${u.contact?.email ?? u.userId}?`, 'Resend', [
    list,
    paragraph('Their preferences and quiet hours apply, and nothing is added to their inbox. The timeline will show that you did this.'),
    ...(declined ? [includeDeclined.label] : []),
    ...(discarded.length ? [includeDiscarded.label] : []),
    ...(suppressed ? [lift.label] : []),
  ]);
  if (!agreed) return '';

  const { resent } = await call('resend-missed.json', {
    ids: chosen().flat().map((m) => m.id),
    includeDeclined: includeDeclined.input.checked,
    includeDiscarded: includeDiscarded.input.checked,
    liftSuppression: lift.input.checked,
  });
  if (!resent.length) return 'Nothing is left to resend: these are queued, sent or read already.';

  follow(u.userId, new Set(resent.map((/** @type {Missed} */ m) => m.id)));
  return `${plural(resent.length, 'email')} ${resent.length === 1 ? 'was' : 'were'} queued. The rows below show the result.`;
}

/**
 * follow reads the page again while resent e-mails are queued, but only a few times, because each read is audited.
 * @param {string} userId @param {Set<number | undefined>} ids
 */
async function follow(userId, ids) {
  for (const delay of pollDelays) {
    await new Promise((resolve) => { setTimeout(resolve, delay); });
    if (user?.userId !== userId) return;

    const u = await refresh();
    if (!u?.notifications.some((a) => ids.has(a.id) && a.channels?.email?.state === 'pending')) return;
  }
}

/** @param {User} u @param {Call} call */
async function download(u, call) {
  const text = JSON.stringify(await call('export.json'), null, 2);
  const name = `herald-${u.userId.replace(/[^\w.-]/g, '_')}.json`;
  const link = element('a', { href: URL.createObjectURL(new Blob([text], { type: 'application/json' })), download: name });
  link.click();
  setTimeout(() => URL.revokeObjectURL(link.href), 60_000); // the browser may still be asking where to save it

  return `Your browser saves the user’s data as ${name}. It is personal, so give it only to them.`;
}

/**
 * bind makes a button run an action, one at a time, and report the result.
 * @param {string} id @param {string[]} scopes @param {(u: User, call: Call) => Promise<string>} action
 */
function bind(id, scopes, action) {
  $(id).onclick = async () => {
    const u = user;
    if (!u || $('actions').ariaBusy === 'true') return;
    if (!may(...scopes)) {
      progress('wait', 'Your key lacks the scope support. Ask whoever runs Herald for one that has it.');
      return;
    }

    $('actions').ariaBusy = 'true';
    progress('none', '');
    const [level, result] = await action(u, about(u.userId)).then(
      (text) => ['ok', text],
      (error) => ['bad', `That did not work: ${error.message}. You can try again.`]);

    if (result && action !== download && user?.userId === u.userId) await refresh();
    $('actions').ariaBusy = 'false';
    if (!result || user?.userId !== u.userId) return;

    progress(level, result);
    $('progress').focus(); // the button may be gone
  };
}

/** @param {boolean} canResubscribe @param {boolean} canResend @param {string} note */
function offer(canResubscribe, canResend, note) {
  $('resubscribe').hidden = !canResubscribe;
  $('resend-missed').hidden = !canResend;
  $('actions-note').textContent = note;
}

/** @param {Plan} plan */
function offerPlan({ resubscribe: { ends }, resend: { withDeclined, discarded = [], noAddress, stillOff } }) {
  const hasMissed = withDeclined.length + discarded.length > 0;

  let note = '';
  if (noAddress && hasMissed) note = 'Once your app has stored an address, you can resend what was missed.';
  else if (ends.length && stillOff) note = 'After that, you can resend what was missed.';
  offer(ends.length > 0, hasMissed && !noAddress, note);
}

/**
 * showRepairs shows the buttons that would help a user. Without a user it takes them off the page.
 * @param {User | null} u @param {typeof refresh} read
 */
export async function showRepairs(u, read) {
  user = u;
  refresh = read;
  $('actions').hidden = !u;
  if (!u) {
    dismiss();
    progress('none', '');
    offer(false, false, '');
    return;
  }

  if (!may('support', 'publish')) { // such a key gets no plan, so the summary decides
    const reason = u.summary?.email.reason ?? '';
    const [off, failed] = [reason === 'turned_off', ['failed', 'suppressed'].includes(reason)];
    offer(off, failed, off || failed ? 'Enter a support key to use these buttons.' : 'Enter a support key to download.');
    return;
  }

  try {
    const plan = await about(u.userId)('repairs.json');
    if (user === u) offerPlan(plan);
  } catch (error) {
    if (user === u) offer(false, false, `Repairs are not available: ${/** @type {Error} */ (error).message}`);
  }
}

bind('resubscribe', ['support', 'publish'], resubscribe);
bind('resend-missed', ['support', 'publish'], resend);
bind('export', ['support'], download);
