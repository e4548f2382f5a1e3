// The page's own badge and toast, as docs/real-time.md shows them, and then the controls of the example.
// @ts-expect-error nginx serves this file from the nodes.
import { Herald } from '/herald/herald.js';

/** @type {(id: string) => any} */
const $ = (id) => document.getElementById(id);
/** @type {import('../../../web/client/src/herald.js').Herald} */
const herald = new Herald('/herald');
let toastTimer = 0;

herald.on('unread', (count) => {
  $('badge').textContent = count ? String(count) : '';
});

herald.toast(({ message, missed }) => {
  if (missed) return;

  $('toast').textContent = message.title;
  clearTimeout(toastTimer);
  toastTimer = window.setTimeout(() => $('toast').replaceChildren(), 3000);
});

$('read').onclick = () => herald.readAll();

herald.on('clear', () => $('toast').replaceChildren());

let lastBeforeConnecting = 0;

/** @param {string} status @param {boolean} loggedIn */
function show(status, loggedIn) {
  $('status').textContent = status;
  $('user').hidden = !loggedIn;
  $('login').hidden = loggedIn;
}

herald.on('open', (hello) => {
  lastBeforeConnecting = hello.last;

  // nginx sets this cookie when it passes a WebSocket on (start.js).
  const node = /\bnode=(\d)/.exec(document.cookie)?.[1];
  show(`Connected to node ${node}`, true);
});

herald.on('state', ({ state }) => {
  if (state === 'waiting' && herald.userId) show('Reconnecting…', true);
});

herald.on('notification', ({ id = 0, message }) => {
  const item = document.createElement('li');
  item.textContent = message.number;
  item.classList.toggle('missed', id <= lastBeforeConnecting);
  $('received').append(item);
});

herald.on('clear', () => {
  $('received').replaceChildren();
  show('You are logged out.', false);
});

/** @param {string} path */
async function post(path) {
  const response = await fetch(path, { method: 'POST' }).catch(() => undefined);
  $('error').textContent = response?.ok ? '' : `The request to ${path} has failed.`;

  return response?.ok;
}

$('login').onclick = async () => await post('/login') && herald.reconnect();
$('send').onclick = () => post('/send');
$('logout').onclick = () => post('/logout-everywhere');
