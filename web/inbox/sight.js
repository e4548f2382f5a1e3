// Which notifications must not go unseen, and which of them a thing's row shows.

/**
 * @typedef {import('./list.js').Item} Item
 * @typedef {import('./feed.js').Row} Row
 * @typedef {import('./mutable-kinds.js').MutableKinds} MutableKinds
 */

/**
 * Whether it has buttons that wait for the user.
 *
 * @param {Item} n
 */
export const isRequest = ({action, message}) => !action && Array.isArray(message?.actions)
  && message.actions.some((/** @type {any} */ button) => button?.id && typeof button.id === 'string');

/**
 * The member that a row shows.
 *
 * @param {Row[]} members newest first
 * @param {MutableKinds} catalogue
 */
export function leadOf(members, catalogue) {
  return members.find(({n}) => isRequest(n)) ?? members.find(({n, read}) => !read && catalogue.ready && !catalogue.has(n.kind)) ?? members[0];
}

/**
 * The kinds whose labels a row shows.
 *
 * @param {Row} row
 */
export const kindsShownBy = ({chips = []}) => chips.flatMap(({kinds}) => kinds);

/**
 * Whether a row's actions leave a notification of its thing alone. Without the catalogue, any kind may be a mention.
 *
 * @param {Row} row as it was drawn
 * @param {Item} n with its `read` mark
 * @param {MutableKinds} catalogue
 */
export function spares(row, n, catalogue) {
  if (n.id === row.n.id || row.nested?.includes(n.id)) return false;

  const labelled = kindsShownBy(row).includes(n.kind ?? '');
  if (isRequest(n)) return !labelled || !row.members?.some((member) => member.n.id === n.id);

  return !n.read && !labelled && !(catalogue.known && catalogue.has(n.kind));
}

/**
 * Whether a request or mention has come to the front of a row.
 *
 * @param {Row} was
 * @param {Row} is
 * @param {MutableKinds} catalogue
 */
export function surprises(was, is, catalogue) {
  return was.n.id !== is.n.id && (isRequest(is.n) || (catalogue.ready && !catalogue.has(is.n.kind)));
}
