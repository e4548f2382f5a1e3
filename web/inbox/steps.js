// What the user can do to a row or to the whole list. Each function starts its work, and returns a step to undo.
import {Change} from './change.js';
import {until} from './confirmations.js';
import {MutableKinds} from './mutable-kinds.js';
import {Mutes} from './mutes.js';
import {NO_WORKSPACE, post} from './requests.js';
import {kindsShownBy, spares} from './sight.js';

/**
 * @typedef {import('./list.js').Item} Item
 * @typedef {import('./list.js').Selection} Selection
 * @typedef {import('./feed.js').Row} Row
 *
 * @typedef {object} Step
 * @property {string} name of the text that says what it did
 * @property {() => number} count how many marks and mutes it has changed so far
 * @property {Promise<boolean>} outcome resolves to whether all of it was stored
 * @property {(outdated: Set<number>) => Promise<boolean>} undo call it after `outcome`; likewise resolves to whether it was stored
 * @property {Change['recover']} recover call it after `outcome` or `undo` has failed
 * @property {string} [subject] the title of its row
 * @property {Row['key']} [key] of the row that gets the focus after an undo
 * @property {() => boolean} [holds] false if another device has taken it back
 */

const BY_SOCKET = 10; // marks of an opened row that also go through the connection

/**
 * Whether two notifications are about the same thing, which belongs to exactly one workspace, or to none.
 *
 * @param {Item} a
 * @param {Item} b
 */
const sameThing = (a, b) => a.about === b.about && a.workspace === b.workspace;

/** @param {Item} n */
const thingQuery = ({about, workspace}) => ({about, workspace: workspace ?? NO_WORKSPACE});

/** @param {Change} change */
const stored = (change) => change.finished.then(() => !change.failed);

/**
 * @param {string} name
 * @param {Change} change
 * @returns {Step}
 */
function stepOf(name, change) {
  let last = change;

  return {
    name,
    count: () => Math.max(0, change.ids.size - change.archived),
    outcome: stored(change),
    undo(outdated) {
      last = change.undo(outdated);
      return stored(last);
    },
    recover: (wanted) => last.recover(wanted),
  };
}

/** @param {Row} row */
const oldestIn = (row) => (row.members?.at(-1) ?? row).n.id;

/**
 * Marks a row. That of a thing covers the items that it had when it was drawn and the older ones in the tab, except
 * those that it spares. "Unread" marks only the one that it shows, which is enough to bring the user back.
 *
 * @param {Selection} selection
 * @param {Row} row
 * @param {import('./change.js').Mark} mark
 * @returns {Step}
 */
export function markRow(selection, row, mark) {
  const {key, n: lead, stacked, members = []} = row;
  const kinds = MutableKinds.of(selection.herald);
  const whole = stacked && mark.read !== false;
  const ids = new Set(members.map(({n}) => n.id));

  const ofThing = (/** @type {Item} */ n) => sameThing(n, lead) && (ids.has(n.id) || n.id < oldestIn(row));
  const covered = (/** @type {Item} */ n) => (whole ? ofThing(n) && (mark.archived === false || !spares(row, n, kinds)) : n.id === lead.id);
  const query = {...selection.query, ...thingQuery(lead), ...(mark.read && {unread: true})};

  const change = new Change(selection, mark).markEach({
    matches: (n) => covered(n) && n.read !== mark.read,
    queries: whole && !selection.complete ? [query] : [],
    about: lead.about,
    informed: whole && !kinds.known && (members.length > 1 || !selection.complete) ? kinds.load() : undefined,
  });

  const names = mark.read === undefined ? ['did-restore', 'did-archive'] : ['did-unread', 'did-read'];
  return {...stepOf(names[Number(mark.read ?? mark.archived)], change), key};
}

/**
 * Reads a thing's row that the user has opened. The page may end at once, so nothing here waits for a response: the
 * gateway selects what the list has not loaded.
 *
 * @param {Selection} selection
 * @param {Row} row
 */
export function openRow(selection, row) {
  const {herald, query, complete} = selection;
  const {n: {about, workspace}, members = [row]} = row;
  const kinds = MutableKinds.of(herald);

  // The connection needs no token.
  const unread = members.filter(({n, read}) => !read && n !== row.n && !spares(row, {...n, read}, kinds));
  const queued = unread.slice(0, BY_SOCKET).map(({n}) => n);
  for (const {id} of queued) herald.mark(id, {read: true});

  if (!(complete && kinds.known) && !query.q && !query.archived) {
    const upTo = Math.min(selection.upTo, kinds.known ? oldestIn(row) : members[0].n.id);
    const body = {about, workspace, kinds: query.kind, upTo, shownKinds: kindsShownBy(row)};

    post(herald, 'inbox/read', body, true).catch(() => {}); // the marks below still read what is loaded
  }

  // If the request fails, the client still stores those that it has queued. The others show as unread again.
  const step = markRow(selection, row, {read: true});
  step.outcome.then((saved) => saved || selection.assume(queued, {read: true}));

  return step;
}

/** @param {Selection} selection */
export function readAll(selection) {
  const {query} = selection;
  const change = new Change(selection, {read: true});

  if (query.q) change.markEach({matches: (n) => !n.read, queries: [{...query, unread: true}]});
  else change.readAll();

  return stepOf('did-read', change);
}

/** @param {Selection} selection */
export function archiveRead(selection) {
  const {query, complete} = selection;

  const change = new Change(selection, {archived: true}).markEach({
    matches: (n) => Boolean(n.read),
    queries: complete && !query.unread ? [] : [{...query, unread: false}],
  });

  return stepOf('did-archive', change);
}

/**
 * Mutes or unmutes a row's thing. Muting a thing's own row also marks as read what a mute would have stopped, in
 * every tab.
 *
 * @param {Selection} selection
 * @param {Row} row
 * @param {boolean} muted
 * @returns {Step}
 */
export function muteRow(selection, row, muted) {
  const {key, n: lead, stacked} = row;
  const mutes = Mutes.of(selection.herald);
  const kinds = MutableKinds.of(selection.herald);
  const thing = {about: String(lead.about), workspace: lead.workspace};
  const change = new Change(selection, {read: true});
  let last = change;
  let saved = false;
  let finishLate = /** @type {((wanted: () => boolean) => Promise<boolean>)|undefined} */ (undefined);

  /**
   * Sets the mute, and then changes the marks.
   *
   * @param {boolean} value
   * @param {() => Promise<boolean>} mark
   */
  const set = async (value, mark) => {
    finishLate = undefined;
    if (await mutes.set(thing, value)) return mark();

    finishLate = async (wanted) => {
      await until(() => !wanted() || mutes.get(thing).muted === value, (check) => mutes.follow(check));
      return wanted() && mark();
    };

    return false;
  };

  const read = async () => {
    saved = true;
    if (!muted || !stacked) return true;
    if (!await kinds.load()) return false; // without the catalogue, a mention would be read too

    const unread = {...thingQuery(lead), unread: true};
    return stored(change.markEach({
      matches: (n) => sameThing(n, lead) && !n.read && kinds.has(n.kind) && !spares(row, n, kinds),
      queries: [unread, {...unread, archived: true}],
      about: lead.about,
    }));
  };

  return {
    key,
    name: muted ? 'muted' : 'unmuted',
    count: () => Number(saved) + change.ids.size,
    outcome: set(muted, read),
    undo: (outdated) => set(!muted, () => {
      last = change.undo(outdated);
      return stored(last);
    }),
    recover: (wanted) => finishLate?.(wanted) ?? last.recover(wanted),
    holds: () => mutes.get(thing).muted === muted,
  };
}
