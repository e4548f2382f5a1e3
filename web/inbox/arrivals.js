/** @typedef {import('./feed.js').Row} Row */

/**
 * What a notification shares with one that replaces it. Each group has a collapse key of its own.
 *
 * @param {import('./list.js').Item} n
 */
const lineageOf = ({collapseKey, workspace}) => collapseKey && JSON.stringify([collapseKey, workspace]);

/** Holds new notifications back while rows must not move, and counts those that the user has yet to come to. */
export class Arrivals {
  /** How many have arrived since the list was last free to move. */
  count = 0;

  /** The notifications above this id are held back. */
  upTo = Infinity;

  #drawn = /** @type {Map<number, Row>} */ (new Map());
  #vacant = /** @type {Map<string, Row>} */ (new Map()); // the rows of replaced items, by lineage
  #inherited = /** @type {Map<number, Row['key']>} */ (new Map()); // by id; an undo brings such a row back
  #admitted = 0; // the newest id when none was held back
  #known = 0; // the newest id when the list was free

  /** @param {number} id of a notification that was recalled or replaced */
  recalled(id) {
    const row = this.#drawn.get(id);
    const lineage = row && lineageOf(row.n);
    if (lineage) this.#vacant.set(lineage, row);

    this.#inherited.delete(id);
  }

  /**
   * The rows to draw. An item that replaces a drawn one takes over its row, and so its place and the focus.
   *
   * @param {Row[]} single a row for each item, newest first
   * @param {{pointed: boolean, scrolled: boolean}} held why rows must not move
   */
  admit(single, {pointed, scrolled}) {
    const newest = Math.max(this.#admitted, single[0]?.n.id ?? 0);
    const blank = !this.#drawn.size && !this.count;
    if (blank || !pointed) this.#admitted = newest;
    if (blank || !(pointed || scrolled)) this.#known = newest;

    const rows = single.flatMap((row) => {
      const key = this.#drawn.get(row.n.id)?.key ?? this.#inherit(row);
      return key || row.n.id <= this.#admitted ? {...row, key: key ?? row.key} : [];
    });

    this.#vacant.clear();
    this.#drawn = new Map(rows.map((row) => [row.n.id, row]));
    this.upTo = rows.length < single.length ? this.#admitted : Infinity;
    this.count = single.filter(({n, read}) => n.id > this.#known && !(read && this.#drawn.has(n.id))).length;

    return rows;
  }

  /**
   * Leaves out what is held back, so that no action covers it.
   *
   * @param {import('./list.js').Selection} selection
   */
  limit(selection) {
    const upTo = Math.min(selection.upTo, this.upTo);
    return {...selection, upTo, items: selection.items.filter((n) => n.id <= upTo || this.#drawn.has(n.id))};
  }

  /** @param {Row} row */
  #inherit({n}) {
    const lineage = lineageOf(n) ?? '';
    const replaced = this.#vacant.get(lineage);

    if (replaced && replaced.n.id < n.id) {
      this.#inherited.set(n.id, replaced.key);
      this.#vacant.delete(lineage);
    }

    return this.#inherited.get(n.id);
  }
}
