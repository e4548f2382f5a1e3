import {h, say} from '../dom.js';
import {ALL, labelOf} from './rules.js';

/** Kinds by channels, with a checkbox in each cell. */
export class Table {
  #head = h('tr', 'columns');
  #body = h('tbody', '');
  node = h('table', 'kinds', {}, h('thead', '', {}, this.#head), this.#body);
  #text;
  #change;
  #columns = ''; // as drawn
  #drawn = /** @type {Map<string, {node: HTMLElement, name: HTMLElement, hint: HTMLElement, boxes: HTMLInputElement[]}>} */ (new Map());

  /**
   * @param {(name: string) => string} text
   * @param {(kind: string, channel: string, on: boolean) => void} change
   */
  constructor(text, change) {
    this.#text = text;
    this.#change = change;
  }

  /**
   * Rows that remain keep their nodes, and so the focus.
   *
   * @param {import('./rules.js').Row[]} rows
   * @param {string[]} channels
   * @param {string} lang
   */
  draw(rows, channels, lang) {
    const text = this.#text;
    const kept = new Set(this.#columns === channels.join() ? rows.map(({kind}) => kind) : []);
    this.#columns = channels.join();
    for (const [kind, {node}] of this.#drawn) if (!kept.has(kind) && this.#drawn.delete(kind)) node.remove();
    this.#head.replaceChildren(...['kind', ...channels].map((name) => h('th', 'column', {scope: 'col'}, text(name))));
    let next = this.#body.firstElementChild;
    for (const row of rows) {
      const {node, name, hint, boxes} = this.#drawn.get(row.kind) ?? this.#add(row.kind, channels);
      const label = row.kind === ALL ? text('all') : labelOf(row, lang);
      say(name, label);
      say(hint, row.locked && row.kind !== ALL ? text('locked') : '');
      boxes.forEach((box, i) => {
        const {on, mixed, disabled} = row.channels[channels[i]];
        Object.assign(box, {checked: on, indeterminate: mixed, disabled, ariaLabel: `${label}: ${text(channels[i])}`});
      });
      if (node === next) next = next.nextElementSibling;
      else this.#body.insertBefore(node, next);
    }
  }

  /**
   * @param {string} kind
   * @param {string[]} channels
   */
  #add(kind, channels) {
    const name = h('bdi', 'kind-label');
    const hint = h('span', 'locked');
    const boxes = channels.map((channel) => {
      const box = h('input', 'channel', {type: 'checkbox', name: channel, value: kind});
      box.onchange = () => this.#change(kind, channel, box.checked);
      return box;
    });
    const node = h('tr', kind === ALL ? 'kind all' : 'kind', {}, h('th', '', {scope: 'row'}, name, hint), ...boxes.map((box) => h('td', '', {}, h('label', '', {}, box))));
    const drawn = {node, name, hint, boxes};
    this.#drawn.set(kind, drawn);
    return drawn;
  }
}
