import {keyOf} from './mutes.js';
import {labelOf} from './preferences/label.js';
import {leadOf} from './sight.js';

/**
 * @typedef {import('./mutable-kinds.js').MutableKinds} MutableKinds
 * @typedef {import('./feed.js').Row} Row
 * @typedef {{label: string, kinds: string[], count: number, unread: boolean, urgent: boolean}} Chip a label; without
 *   `kinds` if the row only counts it
 */

const WINDOW = 40; // rows that are drawn at first, and added at the end of the list
const NAMED = 3; // kinds that a row names

/** Puts the list's items into one row for each thing. */
export class Stack {
  #open = /** @type {Set<Row['key']>} */ (new Set());
  #limit = WINDOW;
  #ranks = /** @type {Map<Row['key'], number>} */ (new Map()); // the id by which each row was last sorted

  /** Whether there are rows beyond the drawn ones. */
  hasMore = false;

  /** Starts from the top, with all rows closed. */
  collapse() {
    this.#open.clear();
    this.#limit = WINDOW;
  }

  extend() { this.#limit += WINDOW; }

  /** @param {Row['key']} key */
  toggle(key) { if (!this.#open.delete(key)) this.#open.add(key); }

  /**
   * Sorts rows by their newest items.
   *
   * @param {Row[]} rows
   * @param {(key: Row['key']) => boolean} stays whether a row keeps its place, although it has a new item
   */
  sort(rows, stays) {
    const ranked = rows.map((row) => ({row, rank: (stays(row.key) && this.#ranks.get(row.key)) || (row.members?.[0] ?? row).n.id}));
    ranked.sort((a, b) => b.rank - a.rank);
    this.#ranks = new Map(ranked.map(({row, rank}) => [row.key, rank]));

    return ranked.map(({row}) => row);
  }

  /**
   * The rows to draw. An open row is followed by its other items.
   *
   * @param {Row[]} single a row for each item, newest first
   * @param {object} state
   * @param {MutableKinds} state.catalogue
   * @param {string} state.lang
   * @param {(key: Row['key']) => boolean} state.stays as for `sort`
   * @param {number} [state.pinned] the id of an item that stays in front, because the user is in its field or below it
   */
  rows(single, {catalogue, lang, stays, pinned}) {
    const byThing = /** @type {Map<Row['key'], Row[]>} */ (new Map());
    for (const row of single) {
      const {about, workspace} = row.n;
      const key = about ? keyOf({about, workspace}) : row.key;

      if (!byThing.has(key)) byThing.set(key, []);
      byThing.get(key)?.push(row);
    }

    const things = [...byThing].map(([key, members]) => ({key, members, n: members[0].n, read: members.every((row) => row.read)}));
    const rows = /** @type {Row[]} */ ([]);

    // Arrivals must not push the user's row out of the window.
    const before = this.#ranks;
    const sorted = this.sort(things, stays);
    if (sorted.some(({key}) => stays(key))) this.#limit += Math.max(0, sorted.findIndex(({key}) => before.has(key) && before.get(key) === this.#ranks.get(key)));

    for (const {key, members = [], read} of sorted) {
      if (rows.length > this.#limit) break;

      const {n} = members.find((row) => row.n.id === pinned) ?? leadOf(members, catalogue);
      const open = members.length > 1 && this.#open.has(key);
      const others = open ? members.filter((row) => row.n !== n).slice(0, this.#limit - rows.length) : [];
      const nested = others.slice(0, this.#limit - rows.length - 1).map((row) => row.n.id);
      const chips = chipsOf(members, catalogue, lang);

      rows.push({key, n, members, open, nested, chips, read, stacked: Boolean(n.about), part: 'stack'});
      for (const row of others) {
        rows.push({...row, members: [row], chips: chips.length > 1 ? chipsOf([row], catalogue, lang) : [], parent: key, part: 'nested'});
      }
    }

    for (const key of this.#open) if (!byThing.has(key)) this.#open.delete(key);
    this.hasMore = rows.length > this.#limit;

    return rows.slice(0, this.#limit);
  }
}

/**
 * The labels of a row's kinds. The unread ones come first, among them those that ignore mutes, and then the rarest.
 * So many comments cannot push a mention out. The name of a kind without a label serves only to tell it from others.
 *
 * @param {Row[]} members
 * @param {MutableKinds} catalogue
 * @param {string} lang
 */
function chipsOf(members, catalogue, lang) {
  const first = members[0].n.kind;
  const nameless = members.every(({n}) => n.kind === first) && !catalogue.entryFor(first ?? '').label;
  if (nameless || !catalogue.ready) return [];

  const byKind = new Map();
  const byLabel = /** @type {Map<string, Chip>} */ (new Map());

  for (const {n: {kind}, read} of members) {
    if (!kind) continue;

    const label = byKind.get(kind) ?? labelOf(catalogue.entryFor(kind), lang);
    /** @type {Chip} */
    const found = byLabel.get(label) ?? {label, kinds: [], count: 0, unread: false, urgent: false};
    if (!byKind.has(kind)) found.kinds.push(kind);
    byKind.set(kind, label);
    byLabel.set(label, found);

    found.count++;
    found.unread ||= !read;
    found.urgent ||= !read && !catalogue.has(kind);
  }

  return [...byLabel.values()]
    .sort((a, b) => Number(b.unread) - Number(a.unread) || Number(b.urgent) - Number(a.urgent) || a.count - b.count)
    .map((chip, i) => (i < NAMED ? chip : {...chip, kinds: []}));
}
