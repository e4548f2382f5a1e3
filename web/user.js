// The page about one user: why notifications did not arrive. It reads explain.json for each search; what it
// shows stays as it is until the next one.
import { $, element } from './format.js';
import { onKey } from './key.js';
import { load } from './load.js';
import { showProfile } from './profile.js';
import { levelOf, reasons, timeline } from './timeline.js';

const heading = $('title').textContent;

let searches = 0; // a response to an earlier one is dropped

const ask = (parameters) => load(`explain.json?${new URLSearchParams(parameters)}`, { timeout: 30_000 });

function verdict(level, ...lines) {
  $('verdict').dataset.level = level;
  $('verdict').replaceChildren(...lines.map((line) => (typeof line === 'string' ? element('p', {}, line) : line)));
}

const fail = (error) => verdict('bad', error.status === 400 ? `The ${error.message}` : `The gateway did not respond: ${error.message}`);

// upcoming returns the rows of the scheduled notifications, the latest first.
const upcoming = ({ userId, scheduled }) => scheduled.map(({ id, deliverAt, kind, title, workspace, about, ref }) => ({
  userId, scheduled: id, kind, title, workspace, about, ref, cause: 'scheduled', text: 'It has not been published yet.', sentAt: 0, at: deliverAt,
})).reverse();

function showNotifications({ userId, next, note, problem }, list, search) {
  $('notifications').replaceChildren(...timeline(list));
  $('notifications').hidden = !list.length;
  $('nothing').hidden = list.length > 0 && !note;
  $('nothing').textContent = problem ? 'They cannot be read.' : note ?? 'None.';
  $('older').hidden = !next;
  $('older').onclick = () => ask({ user: userId, before: next }).then((u) => {
    if (u.problem) verdict('bad', u.text);
    else if (search === searches) showNotifications(u, [...list, ...u.notifications], search);
  }, fail);
}

// show reads what the page's URL asks for.
async function show() {
  const query = new URLSearchParams(location.search);
  const [user, notification, search] = [query.get('user') ?? '', query.get('notification')?.trim() ?? '', ++searches];
  $('user').value = user;
  $('notification').value = notification;
  $('about').hidden = true;
  for (const id of ['notifications', 'contact']) $(id).replaceChildren(); // they may be from a key that is forgotten now
  $('title').replaceChildren(element('span', {}, (notification && user ? `${notification} for ${user}` : user) || heading));
  document.title = `${user || 'A user'} · Herald`;
  if (!user) return verdict('none', 'Enter the id of the user. Without the id of a notification you see all recent ones.');
  verdict('wait', 'Asking the gateways…');
  try {
    const one = notification && await ask({ user, notification });
    const u = await ask({ user });
    if (search !== searches) return;
    if (one) verdict(levelOf(one.cause), ...reasons(one));
    else if (u.newestFailure) verdict('bad', u.newestFailure.text, u.newestFailure.advice ?? '', u.text);
    else verdict(u.problem ? 'bad' : 'none', u.text);
    $('about').hidden = !u.known && !u.problem;
    showNotifications(u, [...upcoming(u), ...u.notifications], search);
    showProfile(u);
  } catch (error) {
    if (search === searches) fail(error);
  }
}

function go(event, query) {
  event.preventDefault();
  history.pushState(null, '', query);
  scrollTo(0, 0);
  show();
}

$('search').onsubmit = (event) => go(event, `?${new URLSearchParams(new FormData(event.target))}`);
$('notifications').onclick = (event) => {
  if (event.target.matches('a') && !event.ctrlKey && !event.metaKey && !event.shiftKey) go(event, event.target.search);
};
addEventListener('popstate', show);

await onKey(show);
if (!$('user').value) $('user').focus();
