// The page about one user: why notifications did not arrive. It reads explain.json for each search and
// after a repair; otherwise what it shows stays as it is.
import { $, element, pasted, sentence, withChannelLabels, withCode } from './format.js';
import { onKey } from './key.js';
import { isUnanswered, load } from './load.js';
import { showProfile } from './profile.js';
import { showRepairs } from './repairs.js';
import { clearSearch, isAddress, onSearch, search } from './search.js';
import { ids, levelOf, reasons, timeline } from './timeline.js';

const heading = $('title').textContent;

let requests = 0; // a response to an earlier one is dropped

const ask = (parameters) => load(`explain.json?${new URLSearchParams(parameters)}`, { timeout: 30_000 });

const prose = (text) => withCode(withChannelLabels(text));

// splitFirstSentence returns a text's first sentence and the rest. A period inside a quoted name ends no sentence.
function splitFirstSentence(text) {
  const first = /^(?:“[^”]*”|[^“])*?\.(?= [\p{Lu}\d])/u.exec(text)?.[0] ?? text;
  return [first, text.slice(first.length).trim()];
}

function verdict(level, ...lines) {
  $('verdict').dataset.level = level;
  $('verdict').replaceChildren(...lines.map((line) => (typeof line === 'string' ? element('p', {}, ...prose(line)) : line)));
}

function fail(error) {
  if (isUnanswered(error)) verdict('bad', `The gateway did not respond: ${error.message}`);
  else verdict('bad', error.status === 400 ? `The ${error.message}` : sentence(error.message));
}

// upcoming returns the rows of the scheduled notifications, the latest first.
const upcoming = ({ userId, scheduled }) => scheduled.map(({ id, deliverAt, kind, title, workspace, workspaceName, about, ref, attachments }) => ({
  userId, scheduled: id, kind, title, workspace, workspaceName, about, ref, attachments,
  cause: 'scheduled', text: 'It has not been published yet.', sentAt: 0, at: deliverAt,
})).reverse();

function showNotifications({ userId, next, note, problem, kindLabels }, list, request) {
  $('notifications').replaceChildren(...timeline(list, kindLabels));
  $('notifications').hidden = !list.length;
  $('nothing').hidden = list.length > 0 && !note;
  $('nothing').textContent = problem ? 'They cannot be read.' : note ?? 'None.';
  $('older').hidden = !next;
  $('older').onclick = () => ask({ user: userId, before: next }).then((u) => {
    if (u.problem) verdict('bad', u.text);
    else if (request === requests) showNotifications({ ...u, kindLabels: { ...kindLabels, ...u.kindLabels } }, [...list, ...u.notifications], request);
  }, fail);
}

// The other reasons need no action, or are what the user or the backend wanted.
const emailLevels = { ok: 'ok', seen_in_app: 'ok', turned_off: 'wait', paused: 'wait', no_receiver: 'bad', suppressed: 'bad', failed: 'bad' };

// headline shows the first sentence of the worst news, and lists everything else below it. A failure on any channel is
// worse than the finding about email, unless emails were wanted and cannot be delivered at all.
function headline({ summary, known, problem, text, plainText, newestFailure, notifications }) {
  if (problem) return verdict('bad', text);
  if (!known) return verdict('none', text, 'You can also search for the user’s whole email address.');

  const { email } = summary;
  const failure = ['failed', 'suppressed'].includes(email.reason) ? null : newestFailure;
  const level = emailLevels[email.reason] ?? 'none';
  const [cause, schedule] = email.plainText.split(/(?<=\.) (?=The next email is due)/); // so that the advice follows its cause
  const aboutEmail = [cause, email.plainAdvice ?? email.advice, schedule];
  const aboutFailure = failure ? [failure.plainText ?? failure.text, failure.plainAdvice] : [];
  const emailIsWorst = level === 'bad' && notifications.some((a) => a.channels?.email);
  const [worst, ...others] = emailIsWorst ? [...aboutEmail, ...aboutFailure] : [...aboutFailure, ...aboutEmail];

  const [first, rest] = splitFirstSentence(worst);
  const items = [rest, ...others, plainText].filter(Boolean).map((line) => element('li', {}, ...prose(line)));
  return verdict(failure && level !== 'bad' ? 'wait' : level, first, element('ul', {}, ...items));
}

// showAnswer explains one notification. As in headline, only the first sentence is bold.
function showAnswer(answer) {
  const [first, rest] = splitFirstSentence(answer.plainText ?? answer.text);
  verdict(levelOf(answer.cause), first, ...reasons({ ...answer, plainText: rest }), ids(answer));
}

// showHeading names the user by the address, if the report has one, and otherwise by the id.
function showHeading(user, notification, u) {
  const address = u?.contact?.email;
  const named = ['User ', element('bdi', {}, user === user.trim() ? user : `“${user}”`)];
  const below = [address ? named : [u?.known && !u.problem ? 'No email address' : ''], [user && notification ? `Notification ${notification}` : '']].filter(([first]) => first);

  if (address) $('title').replaceChildren(element('bdi', {}, address));
  else $('title').replaceChildren(...(user ? named : [heading]));
  $('subtitle').replaceChildren(...below.map((parts, i) => element('span', {}, i ? ' · ' : '', ...parts)));
}

const asked = () => new URLSearchParams(location.search);
const askedNotification = () => pasted(asked().get('notification') ?? '');

// read shows the user of the page's URL, and returns the report unless it has failed or is outdated.
async function read() {
  const [user, notification, request] = [asked().get('user'), askedNotification(), ++requests];
  try {
    const one = notification && await ask({ user, notification });
    const u = await ask({ user });
    if (request !== requests) return null;

    if (!u.known && !u.problem && isAddress(user)) { // a link with an address in place of the id
      history.replaceState(null, '', 'user');
      reset();
      $('user').value = user;
      search(user);
      return null;
    }

    showHeading(u.userId, notification, u); // the gateway has removed what pasting added to the id
    if (one) showAnswer(one);
    else headline(u);
    $('about').hidden = !u.known && !u.problem;
    showNotifications(u, [...upcoming(u), ...u.notifications], request);
    showProfile(u);
    showRepairs(u.known && !u.problem ? u : null, read);
    return u;
  } catch (error) {
    if (request === requests) fail(error);
    return null;
  }
}

// reset takes the previous user off the page.
function reset(user = '', notification = '') {
  requests++;
  $('about').hidden = true;
  showRepairs(null, read);
  showHeading(user, notification);
  document.title = `${user || 'A user'} · Herald`; // not the address, because the browser's history keeps it
  verdict('none', 'Enter the user’s email address or id. Without the id of a notification you see all recent ones.');
}

function show() {
  const [user, notification] = [asked().get('user') ?? '', askedNotification()];
  reset(user, notification);
  if (!user) return;

  clearSearch();
  $('user').value = user;
  $('notification').value = notification;
  verdict('wait', 'Loading…');
  read();
}

function go(query) {
  history.pushState(null, '', query);
  scrollTo(0, 0);
  show();
}

onSearch((user) => {
  // A notification's id means nothing for another user, unless it was just entered.
  const notification = pasted($('notification').value);
  const stale = user !== asked().get('user') && notification === asked().get('notification');
  go(`?${new URLSearchParams(notification && !stale ? { user, notification } : { user })}`);
}, () => {
  if ($('notification').value === asked().get('notification')) $('notification').value = '';
  if (location.search) history.pushState(null, '', 'user');
  reset();
});
$('notifications').onclick = (event) => {
  if (!event.target.matches('a') || event.ctrlKey || event.metaKey || event.shiftKey) return;
  event.preventDefault();
  go(event.target.search);
};
addEventListener('popstate', () => {
  clearSearch();
  show();
});

await onKey(show);
if (!$('user').value) $('user').focus();
