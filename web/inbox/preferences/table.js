import {h, say} from '../dom.js';
import {arrange} from './arrange.js';
import {labelOf} from './label.js';
import {nameOf} from './row-name.js';
import {ALL, CHANNELS, wishes} from './rules.js';
import {scheduleOf} from './schedules.js';

/**
 * @typedef {import('./rules.js').Row} Row
 * @typedef {import('./store.js').Store} Store
 */

/** In pixels. A taller header would cover the focused checkbox: see scroll-margin-block in preferences.css. */
const MAX_HEAD_HEIGHT = 72;

/**
 * The channels in which a workspace differs from the general preferences, by the row whose own choice causes that.
 *
 * @param {Store|undefined} store
 * @param {string[]} channels
 * @returns {Map<string, string[]>}
 */
function differences(store, channels) {
  if (!store?.general) return new Map();

  const {rows, preferences: {muted, channels: switches, emailSchedule}, kinds, options} = store.snapshot;
  const own = new Set([...muted ?? [], ...Object.keys({...switches, ...emailSchedule})]);
  const {offBy, schedule} = wishes(store.general.snapshot.preferences, kinds, {options});

  /** @type {(row: Row, channel: string) => boolean} */
  const differs = (row, channel) => {
    const {on, mixed, disabled, inherited} = row.channels[channel];
    const timed = channel === 'email' && Boolean(row.schedule?.chosen) && scheduleOf(row) !== schedule(row.kind);

    return timed || (!disabled && !inherited && (on || mixed) === Boolean(offBy(row.kind, channel)));
  };

  /** @type {(channel: string) => boolean} the first row sums up the others, so it is compared by its own choices */
  const differsForAll = (channel) => {
    const chosen = channel === 'inbox' && muted?.includes(ALL) ? false : switches?.[ALL]?.[channel];
    if (chosen !== undefined && rows.some((row) => differs(row, channel))) return true;

    return channel === 'email' && Boolean(rows[0].schedule?.chosen) && scheduleOf(rows[0]) !== schedule(ALL);
  };

  const changed = rows.filter(({kind}) => own.has(kind));
  return new Map(changed.map((row) => [row.kind, channels.filter((name) => (row.kind === ALL ? differsForAll(name) : differs(row, name)))]));
}

/** Kinds by channels, with a checkbox in each cell. */
export class Table {
  #head = h('tr', 'columns');
  #body = h('tbody', '');
  node = h('table', 'kinds', {}, h('thead', '', {}, this.#head), this.#body);
  #text;
  #names = /** @type {Record<string, string>} */ ({}); // what the user calls each channel
  #fitted = ''; // the width and the texts at the last measurement
  #drawn = /** @type {Map<string, ReturnType<typeof newRow>>} */ (new Map());

  /** @param {(name: string) => string} text */
  constructor(text) {
    this.#text = text;
    // In the next frame: browsers report it as an error if an observer resizes what it observes.
    new ResizeObserver(() => requestAnimationFrame(() => this.#fit())).observe(this.node);
  }

  /**
   * Rows and cells that remain keep their nodes, and so the focus.
   *
   * @param {Store|undefined} store is shown and edited
   * @param {string[]} channels
   * @param {string} lang
   * @param {Store} [scoped] the workspace's, which may be `store`
   */
  draw(store, channels, lang, scoped) {
    const {rows = [], kinds = [], options} = store?.snapshot ?? {};
    const changed = differences(scoped, channels);

    // An unsubscribe has its own note, and ends with the banner's button.
    for (const {kind} of rows.filter((row) => row.unsubscribed)) {
      changed.set(kind, changed.get(kind)?.filter((channel) => channel !== 'email') ?? []);
    }

    // A custom channel can have the name of one of the panel's texts, such as `title`.
    const names = channels.map((name) => (CHANNELS.includes(name)
      ? this.#text(name)
      : labelOf({kind: name[0].toUpperCase() + name.slice(1), label: options?.labels?.[name]}, lang)));
    this.#names = Object.fromEntries(channels.map((name, i) => [name, names[i]]));

    this.node.style.setProperty('--_columns', String(channels.length));
    this.#head.replaceChildren(...[this.#text('kind'), ...names].map((name) => h('th', 'column', {scope: 'col'}, name)));
    this.#drawn = new Map(rows.map(({kind}) => [kind, this.#drawn.get(kind) ?? newRow(kind)]));

    for (const row of rows) {
      const nodes = /** @type {ReturnType<typeof newRow>} */ (this.#drawn.get(row.kind));
      const label = row.kind === ALL ? this.#text('all') : nameOf(row, kinds, lang);
      const marked = changed.get(row.kind) ?? [];
      const resettable = row.kind === ALL ? [...changed.values()].flat() : marked;

      this.#drawLabel(nodes, row, label, channels, marked);
      this.#drawControls(nodes, row, label, channels, /** @type {Store} */ (store));

      const resetText = this.#text(row.kind === ALL && !marked.length ? 'reset-all' : 'reset');
      say(nodes.reset, resetText);
      nodes.reset.ariaLabel = `${resetText}: ${label}`;
      nodes.reset.hidden = store !== scoped || !resettable.length;
    }

    arrange(this.#body, [...this.#drawn.values()].map(({node}) => node));
    this.#fit();
  }

  /**
   * @param {ReturnType<typeof newRow>} nodes
   * @param {Row} row
   * @param {string} label
   * @param {string[]} channels
   * @param {string[]} marked the channels that differ in the workspace
   */
  #drawLabel({header, name, hint, origin}, row, label, channels, marked) {
    const text = this.#text;
    say(name, label);
    header.ariaLabel = label; // without the controls in it

    const locks = row.kind === ALL ? [] : channels.filter((channel) => {
      const {on, disabled, offered} = row.channels[channel];
      return on && disabled && offered;
    });
    const reasons = [locks.length && 'required', row.locked && row.kind !== ALL && row.channels.inbox.offered && 'locked', locks.includes('email') && 'locked-email'];
    say(hint, reasons.flatMap((key) => (key ? text(key) : [])).join(' · '));

    const changed = marked.map((channel) => this.#names[channel]).join(', ');
    const notes = [row.unsubscribed && text('unsubscribed'), changed && `${text('overridden')} (${changed})`];
    say(origin, notes.filter(Boolean).join(' · '));
  }

  /**
   * @param {ReturnType<typeof newRow>} nodes
   * @param {Row} row
   * @param {string} label
   * @param {string[]} channels
   * @param {Store} store
   */
  #drawControls({node, header, reset, cells}, row, label, channels, store) {
    const text = this.#text;
    const {kind} = row;

    reset.onclick = () => {
      /** @type {HTMLElement|null} */ (node.querySelector('input:enabled'))?.focus(); // the button disappears
      store.reset(kind);
      if (store.snapshot.preferences.emailSchedule) store.update({emailSchedule: kind === ALL ? null : {[kind]: null}});
    };

    const shownCells = channels.map((channel) => {
      const {cell, area, box} = cells[channel] ??= newCell(kind, channel);
      const {on, mixed, disabled, offered, inherited} = row.channels[channel];
      const own = Boolean(store.general) && !inherited;

      Object.assign(box, {checked: on, indeterminate: mixed, disabled, ariaLabel: `${label}: ${this.#names[channel]}`});
      area.dataset.name = this.#names[channel];
      box.ariaDescription = on && disabled ? text('required') : store.general ? text(own ? 'overridden' : 'inherited') : null;
      box.onchange = () => store.setChannel(kind, channel, box.checked);
      box.part.toggle('inherited', inherited);
      box.part.toggle('overridden', own);
      arrange(area, offered ? [box] : []);

      return cell;
    });
    arrange(node, [header, ...shownCells]);
  }

  /**
   * Puts the labels above their checkboxes if a word would have to be broken beside them. If the channels' names don't
   * fit even then, each checkbox gets its name beside it.
   */
  #fit() {
    const {node} = this;
    const now = `${node.offsetWidth} ${node.textContent}`;
    if (now === this.#fitted) return; // measuring may move the scroll position
    this.#fitted = now;
    node.className = '';
    const room = node.parentElement?.clientWidth ?? 0;
    node.className = 'measured';
    node.className = node.offsetWidth > room + 1 ? 'stacked' : '';
    if (!node.className) return;

    const head = this.#head;
    const [, ...columns] = head.children;
    const overflows = [head, ...columns].some((each) => each.scrollWidth > each.clientWidth + 1);
    if (overflows || head.offsetHeight > MAX_HEAD_HEIGHT) node.className = 'stacked listed';
  }
}

/** @param {string} kind */
function newRow(kind) {
  const name = h('bdi', 'kind-label');
  const hint = h('span', 'locked');
  const origin = h('span', 'origin');
  const reset = h('button', 'reset', {type: 'button'});
  const header = h('th', '', {scope: 'row'}, name, hint, h('div', '', {className: 'notes'}, origin, reset));
  const node = h('tr', kind === ALL ? 'kind all' : 'kind');

  return {node, header, name, hint, origin, reset, cells: /** @type {Record<string, ReturnType<typeof newCell>>} */ ({})};
}

/**
 * @param {string} kind
 * @param {string} channel
 */
function newCell(kind, channel) {
  const area = h('label', '');
  return {cell: h('td', '', {}, area), area, box: h('input', 'channel', {type: 'checkbox', name: channel, value: kind})};
}
