// The ticket page's buttons, which only call the app.
import { herald } from './ticket.js';

/** @type {(id: string) => any} */
const $ = (id) => document.getElementById(id);

/** @param {string} method @param {string} path @param {object} [body] */
async function send(method, path, body) {
  const headers = { 'Content-Type': 'application/json' };
  const response = await fetch(path, { method, headers, body: JSON.stringify(body) }).catch(() => undefined);

  const problem = response?.status === 403 ? 'You may not do that.' : 'That has not worked. Please try again.';
  $('error').textContent = response?.ok ? '' : problem;
  $('notice').textContent = '';

  return response?.ok;
}

function showConnection() {
  const { state, userId } = herald;
  const connected = state === 'open' ? `You are ${userId}.` : 'Connecting…';

  $('status').textContent = state === 'closed' ? 'You are logged out.' : connected;
  $('edit').hidden = state === 'closed' || !userId;
  $('owner').hidden = state === 'closed' || userId !== 'ana';
}

herald.on('state', showConnection);
herald.on('open', showConnection);
showConnection();

// After a login, the other tabs may belong to another user.
const logins = new BroadcastChannel('logins');
logins.onmessage = () => herald.reconnect();

for (const userId of ['ana', 'bo']) {
  $(`login-${userId}`).onclick = async () => {
    if (!await send('POST', '/login', { userId })) return;

    logins.postMessage(userId);
    location.reload();
  };
}

$('edit').onsubmit = async (/** @type {Event} */ event) => {
  event.preventDefault();

  const changes = { title: $('title').value, status: $('state').value };
  if (!await send('PUT', '/tickets/17', changes)) return;

  // The user may have gone on editing while the request was under way.
  if ($('title').value === changes.title) $('title').value = '';
  if ($('state').value === changes.status) $('state').value = '';

  $('notice').textContent = 'Saved.';
};

$('withdraw').onclick = async () => {
  if (await send('DELETE', '/tickets/17/members/bo')) $('notice').textContent = 'Bo can no longer see this ticket.';
};

$('restore').onclick = async () => {
  if (await send('PUT', '/tickets/17/members/bo')) $('notice').textContent = 'Bo can open this ticket again.';
};
