// What useInbox needs to mark a list that has a filter or a search.
import {LARGEST_PAGE, NO_WORKSPACE, pages, post} from './requests.js';

/** @typedef {import('./list.js').List} List */

/**
 * Marks the notifications that match the list's filter and search as read, including those that aren't loaded.
 *
 * @param {List} list
 * @param {number} [upTo] default: the newest that has arrived
 */
export async function readSelected(list, upTo) {
  const selection = list.selection();
  upTo ??= selection.upTo;

  if (selection.filtered) await storeRead(selection, upTo);
  else list.read(upTo);
}

/**
 * @param {import('./list.js').Selection} selection
 * @param {number} upTo
 */
async function storeRead({herald, query}, upTo) {
  const {workspace, kind: kinds, about, q} = query;
  if (!q && about === undefined) return post(herald, 'inbox/read', {workspace, kinds, upTo}, true);

  const {userId} = herald;
  const {archived: _, ...inInbox} = query;
  const selected = q ? query : inInbox; // a search marks only its view's results, but a resource is marked as a whole

  for await (const {items} of pages(herald, {...selected, unread: true}, upTo)) {
    if (herald.userId !== (userId ?? herald.userId)) throw new Error('The user has changed.');

    if (items.length) await post(herald, 'inbox/state', {ids: items.map((n) => n.id), read: true});
  }
}

/**
 * Marks as seen what a list shows. The gateway has one position for the whole inbox, so that stops before
 * the oldest unseen notification that the list leaves out.
 *
 * @param {List} list
 */
export async function seeShown(list) {
  const {herald, filtered} = list.selection();
  if (!filtered) return list.seen();

  const {userId} = herald;
  const {items, unseen = 0} = await herald.inbox({unread: true, limit: LARGEST_PAGE, workspace: NO_WORKSPACE});
  if (unseen > items.length || herald.userId !== (userId ?? herald.userId)) return;

  let upTo;
  for (const n of items.slice(0, unseen).reverse()) {
    if (!list.shows(n)) break;
    upTo = n.id;
  }

  if (upTo) herald.seen(upTo);
}
