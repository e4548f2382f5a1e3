// The marks of useInbox. Reading and archiving go by HTTP, so that the app can tell whether the gateway has stored them.
import {LARGEST_PAGE, NO_WORKSPACE, pages, post} from './requests.js';

/** @typedef {import('./list.js').List} List */

const running = /** @type {Map<number, Promise<boolean>>} */ (new Map()); // the newest mark of each id

/**
 * Marks one notification, after its earlier marks, because requests may overtake each other.
 *
 * @type {typeof storeMark}
 */
export async function markOne(list, id, as) {
  const {herald} = list.selection();
  const {userId} = herald;
  const stored = running.get(id)?.then(() => herald.userId === userId && storeMark(list, id, as)) ?? storeMark(list, id, as);
  running.set(id, stored);

  await stored;
  if (running.get(id) === stored) running.delete(id);

  return stored;
}

/**
 * The list shows the mark at once, and takes it back if the gateway does not store it.
 *
 * @param {List} list
 * @param {number} id
 * @param {{read?: boolean, archived?: boolean}} as
 */
async function storeMark(list, id, as) {
  const {herald, items, assume} = list.selection();
  const listed = items.filter((n) => n.id === id);
  const mark = Object.fromEntries(Object.entries(as).filter(([, value]) => value !== undefined));
  assume(listed, mark);

  try {
    await post(herald, 'inbox/state', {ids: [id], ...mark}, true);
    return true;
  } catch {
    for (const n of listed) assume([n], {read: n.read, archived: Boolean(n.archived)});
    return false;
  }
}

/**
 * Marks the notifications that match the list's filter and search as read, including those that aren't loaded.
 *
 * @param {List} list
 * @param {number} [upTo] default: the newest that has arrived
 */
export function readSelected(list, upTo) {
  const selection = list.selection();

  return storeRead(selection, upTo ?? selection.upTo).then(() => true, () => false);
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
