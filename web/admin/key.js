// The header of all admin pages, and the API key in it. The key is entered once for a tab and kept in
// sessionStorage. It travels in a header of its own, because a login proxy may use Authorization.
import './doubleclick.js';
import { element, pasted, setChannelLabels } from './format.js';

const base = new URL('./', location.origin + location.pathname); // fetch rejects a page's URL that has a proxy's login
const slot = `herald-key ${base.pathname}`; // a proxy may serve several gateways under one origin
const otherTabs = new BroadcastChannel(slot);

/**
 * storage returns the previous value of an item, and sets it if a value is given. A browser that blocks storage has none.
 * @param {string} name @param {string} [value]
 */
function storage(name, value) {
  try {
    const previous = sessionStorage.getItem(name) ?? '';
    if (value) sessionStorage.setItem(name, value);
    else if (value === '') sessionStorage.removeItem(name);
    return previous;
  } catch {
    return '';
  }
}

let secret = storage(slot);
/** @type {{name?: string, scopes?: string[] | null, keyless?: boolean, loginRequired?: boolean, channelLabels?: Record<string, string>}} */
let holder = {};
/** @type {(() => void)[]} */
const listeners = [];

export const hasKey = () => Boolean(secret || holder.name); // a proxy may add a key of its own, and the demo has one

const isDashboard = location.pathname === base.pathname; // all other pages are about users
const pageScopes = isDashboard ? ['support', 'timeline', 'sending'] : ['support', 'timeline'];
const scopesText = isDashboard ? 'support, timeline or sending' : 'support or timeline';

/** @param {string[]} scopes @param {typeof holder} key */
const allows = (scopes, key) => !key.scopes?.length || scopes.some((scope) => key.scopes?.includes(scope));

/**
 * may reports whether the key has one of the scopes.
 * @param {string[]} scopes
 */
export const may = (...scopes) => hasKey() && allows(scopes, holder);

/**
 * send makes a request with the key. The path is relative, because a proxy may serve the pages under a path of its own.
 * @param {string} path @param {{method?: string, body?: object, timeout?: number}} [options]
 */
export function send(path, { method, body, timeout = 5000 } = {}, key = secret) {
  const headers = { ...(key && { 'Herald-Key': key }), ...(body && { 'Content-Type': 'application/json' }) };
  return fetch(new URL(path, base), { method, headers, body: JSON.stringify(body), signal: AbortSignal.timeout(timeout), cache: 'no-store' });
}

const field = element('input', { type: 'password', id: 'key', maxLength: 8192, autocomplete: 'off', placeholder: 'API key' });
const help = element('p', { id: 'key-help' }, 'With an API key, you can see users’ details, pause and resend.');
const label = element('label', { id: 'key-label', title: help.textContent }, 'Your key', field);
const owner = element('p', { id: 'key-name' });
const button = element('button', { id: 'key-button' });
const note = element('p', { id: 'key-note', role: 'status' }, storage(`${slot} note`, ''));
const form = element('form', { id: 'unlock' }, help, label, owner, button, note);
const content = /** @type {HTMLElement} */ (document.querySelector('main'));
const header = /** @type {HTMLElement} */ (document.querySelector('header'));
const login = element('main', { id: 'login', className: 'card', hidden: true },
  element('h1', {}, 'Enter your key'),
  element('p', {}, `${isDashboard ? 'This dashboard needs' : 'This page shows users’ data, so it needs'} an API key with the scope ${scopesText}, or one without scopes. `,
    'If you have none, please ask whoever runs Herald.'),
  element('p', { className: 'soft' }, 'If you run Herald, use the secret of a key in ', element('code', {}, 'HERALD_API_KEYS'),
    '. If that setting is empty or has no such key, add ', element('code', {}, 'yourname:secret:support'), ' and restart Herald. ',
    element('code', {}, 'openssl rand -hex 16'), ' prints a good secret.'),
  element('p', { className: 'soft' }, 'This tab keeps the key until you close it or choose “Remove”.'));

/** isLocked reports whether the page must ask for a key. That is not known until the gateway has responded. */
function isLocked() {
  const isOpen = holder.loginRequired === undefined || (isDashboard && !holder.loginRequired);
  return !isOpen && !may(...pageScopes);
}

function render() {
  setChannelLabels(holder.channelLabels);

  const locked = isLocked();
  const isRemovable = secret !== '' && !locked;
  content.hidden = locked;
  login.hidden = !locked;
  const place = locked ? login : header;
  if (form.parentNode !== place) place.append(form);
  if (locked) field.focus();

  document.body.classList.toggle('login-required', Boolean(holder.loginRequired));
  document.body.classList.toggle('keyless', Boolean(holder.keyless));
  label.hidden = isRemovable;
  help.hidden = hasKey();
  owner.hidden = !hasKey();
  owner.replaceChildren(...ownerText(locked));
  button.textContent = isRemovable ? 'Remove' : 'Use the key';
  button.ariaLabel = isRemovable ? 'Remove the key from this tab' : null;
}

/** @param {boolean} locked */
function ownerText(locked) {
  if (holder.keyless) return [may('support') ? 'The demo needs no key.' : 'The demo needs a key only to resend, export or pause.'];
  if (!holder.name) return [];

  const name = element('b', {}, holder.name);
  return locked ? ['Your key ', name, ' can’t look users up. Please enter another one.'] : ['API key: ', name];
}

/** forget loads the page again, so that nothing is left of what the key has revealed. */
function forget(reason = '') {
  secret = '';
  storage(slot, '');
  storage(`${slot} note`, reason);
  content.hidden = true;
  location.reload();
}

/**
 * identify returns whose key it is, or why the pages cannot use it. It throws if the gateway does not say.
 * @param {string} key @returns {Promise<typeof holder & {rejection?: string}>}
 */
async function identify(key) {
  const response = await send('key.json', {}, key);
  if (response.status === 429) return { rejection: 'The key was rejected, and too many wrong ones were tried. Check that you copied all of it.' };
  if (response.status === 403) return { rejection: 'The key was rejected: Herald does not know it. Check that you copied all of it, and that it is an API key and not a JWT.' };
  if (!response.ok) throw new Error(`HTTP ${response.status}`);

  const found = await response.json();
  if (allows(['support', 'timeline', 'sending'], found)) return found;
  return { loginRequired: found.loginRequired, rejection: 'The key was rejected: it has none of the scopes support, timeline and sending.' };
}

/** checkKey asks whether the key is still valid, and whether one is required. */
export async function checkKey() {
  const key = secret;
  const found = await identify(key).catch(() => null); // the page's own requests report an outage
  if (!found || key !== secret) return;

  if (found.rejection && key) {
    forget(found.rejection);
    return;
  }
  holder = found;
  render();
}

/** @param {string} key @returns {Promise<string>} why it was not accepted */
async function enter(key) {
  if (!key) return 'Enter a key first.';
  if (/[^!-~]/.test(key)) return 'A key has only ASCII characters, and no spaces.';

  const found = await identify(key);
  if (found.rejection) return found.rejection;
  if (!allows(pageScopes, found)) return `This key opens only the dashboard. To look users up, a key needs the scope ${scopesText}.`;

  secret = key;
  holder = found;
  storage(slot, key);
  render();
  (document.getElementById('user') ?? button).focus();
  for (const listener of listeners) listener();
  return '';
}

/** @type {Promise<void>} admitted resolves when the page may read data: at once, or after the key that it needs is entered. */
export const admitted = new Promise((resolve) => {
  listeners.push(resolve);
  checkKey().then(() => login.hidden && resolve());
});

/**
 * onKey calls show when the page may read data, and again when a key is entered later.
 * @param {() => void} show
 */
export async function onKey(show) {
  await admitted;
  listeners.push(show);
  show();
}

form.onsubmit = async (/** @type {Event} */ event) => {
  event.preventDefault();
  if (secret && login.hidden) {
    otherTabs.postMessage('forget');
    forget();
    return;
  }

  const key = pasted(field.value);
  field.value = '';
  note.textContent = await enter(key).catch((error) => `The key cannot be checked, because the gateway does not respond (${error.message}).`);
};
otherTabs.onmessage = () => secret && forget();
addEventListener('pageshow', (event) => { // the Back button restores a page as it was
  if (event.persisted && storage(slot) !== secret) location.reload();
});

const pages = [['./', 'Dashboard'], ['user', 'Users'], ['failures', 'Failures'], ['kinds', 'Kinds']];
const links = pages.map(([href, name]) => element('a', { href, ariaCurrent: new URL(href, base).pathname === location.pathname ? 'page' : null }, name));
header.firstElementChild?.append(element('nav', {}, ...links));
content.after(login);
render();
field.setAttribute('aria-describedby', `${help.id} ${note.id}`);
