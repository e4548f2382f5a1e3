// The search box of the dashboard and the user's page. It takes a user id or an e-mail address. What may be an
// address travels only in request bodies, so that it stays out of the browser's history and a proxy's log.
import { $, element, pasted } from './format.js';
import { may, onKey } from './key.js';
import { load } from './load.js';

const field = /** @type {HTMLInputElement} */ ($('user'));
const maxMatches = 100; // of a response

let requests = 0; // a response to an earlier one is dropped
let pending = ''; // an address that waits for a key
/** @type {{open: (userId: string) => void, leave?: () => void}} */
let page;

// An @ as package mailaddr reads it: also full-width, escaped or disguised.
const atSign = /[@＠﹫]|%(25)?40|&(#0*64|#x0*40|commat);|\\(u0040|x40|100)|[[(]at[\])]/i;

/** @param {string} text */
export const isAddress = (text) => atSign.test(text);

/** @param {(Node | string)[]} lines */
function say(...lines) {
  $('found').replaceChildren(...lines.map((line) => (typeof line === 'string' ? element('p', {}, line) : line)));
}

export function clearSearch() {
  requests++;
  pending = '';
  say();
}

/** @param {{userIds: string[], complete: boolean}} matches */
function showMatches({ userIds, complete }) {
  const caveat = complete ? [] : ['This search may have missed users, because Herald is still indexing addresses. Try again in a few minutes, or search for the user’s id.'];
  if (!userIds.length) {
    if (complete) say('No user has this address or id.', 'Check the spelling. Only a user’s current address is found, so ask whether they have another one, or search for their id.');
    else say('No user with this address was found so far.', ...caveat);
    return;
  }

  const items = userIds.map((user) => element('li', {}, element('a', { href: `user?${new URLSearchParams({ user })}` }, element('bdi', {}, user))));
  const number = userIds.length < maxMatches ? userIds.length : `At least ${maxMatches}`;
  say(userIds.length === 1 ? 'One user has this address.' : `${number} users match. Choose one.`, element('ul', {}, ...items), ...caveat);
}

/**
 * search opens the user whose id is the text, or else the only one who has it as an address.
 * @param {string} text
 */
export async function search(text) {
  clearSearch();
  if (!isAddress(text)) {
    page.open(text);
    return;
  }

  const request = requests;
  page.leave?.();
  if (!may('support', 'timeline')) {
    pending = text;
    say('Searching for an address needs a key with the scope support or timeline.',
      'Enter yours at the top of the page, and the search goes on. If you have none, please ask whoever runs Herald.');
    return;
  }

  say('Searching…');

  try {
    const { userId } = await load('known.json', { method: 'POST', body: { text }, timeout: 30_000 });
    const matches = !userId && await load('search.json', { method: 'POST', body: { email: pasted(text) }, timeout: 30_000 });
    if (request !== requests) return;

    if (userId || (matches?.complete && matches.userIds.length === 1)) {
      clearSearch();
      page.open(userId || matches.userIds[0]);
    } else {
      showMatches(matches);
    }
  } catch (error) {
    if (request === requests) say('The search has failed.', /** @type {Error} */ (error).message);
  }
}

/**
 * onSearch makes the search box work.
 * @param {(userId: string) => void} open shows a user
 * @param {() => void} [leave] is called before an address is looked up
 */
export function onSearch(open, leave) {
  page = { open, leave };
  $('search').onsubmit = (event) => {
    event.preventDefault();
    search(field.value);
  };
  onKey(() => pending && search(pending));
}
