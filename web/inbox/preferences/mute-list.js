import {translate} from 'herald-client';
import {h, say} from '../dom.js';
import {keyOf} from '../mutes.js';
import {retryLater} from '../retry.js';
import {labelsOf, withName} from './label.js';
import {ignoringMutes} from './rules.js';

const PAGE = 20; // mutes fetched at once

/**
 * @typedef {import('herald-client').Mute} Mute
 * @typedef {{mute: Mute, node: HTMLElement, name: HTMLElement, date: HTMLElement, button: HTMLElement, problem: HTMLElement, failed?: boolean}} Row
 */

/**
 * The title of a mute's newest notification, or else the name of its thing.
 *
 * @param {Mute} mute
 * @param {string} lang
 */
function nameOf({about, notification}, lang) {
  const message = translate(notification?.message, lang);
  return [message, message?.title, message?.text, message?.body].find((text) => text && typeof text === 'string') ?? about;
}

/** The things that one client's user has muted, each with a button that undoes that. It is hidden until there is one. */
export class MuteList {
  #herald;
  #text;
  #changed;
  #lost;
  #offs;
  #rows = /** @type {Map<string, Row>} */ (new Map());
  #next = /** @type {string|undefined} */ (undefined); // `after` of the next page, or of the one that failed
  #request = /** @type {{unmuted: Set<string>}|undefined} */ (undefined); // the running one; other responses are ignored
  #failed = false;
  #hadRows = false;

  #title = h('h3', 'mutes-title', {id: 'mutes-title'});
  #hint = h('p', 'mutes-hint');
  #list = h('ul', 'mutes-list');
  #status = h('p', 'mutes-said', {role: 'status'});
  #more = h('button', 'mutes-more', {type: 'button', onclick: () => this.#showMore()});
  node = h('div', 'mutes', {role: 'group', tabIndex: -1, hidden: true}, this.#title, this.#hint, this.#list, this.#status, this.#more);

  /**
   * @param {import('herald-client').Herald} herald
   * @param {(name: string) => string} text
   * @param {() => void} changed
   * @param {() => void} lost is called when an unmute has failed and its row cannot be seen
   */
  constructor(herald, text, changed, lost) {
    this.#herald = herald;
    this.#text = text;
    this.#changed = changed;
    this.#lost = lost;
    this.node.setAttribute('aria-labelledby', this.#title.id);

    this.#offs = [
      herald.on('open', () => this.#load()), // frames are not replayed
      herald.on('clear', () => this.#clear()),
      herald.on('frame', ({type, id, about, workspace, muted}) => {
        if (type === 'mute' && !muted) this.#remove(keyOf({about, workspace}));
        else if (type === 'mute' || this.#quotes(id)) this.#load();
      }),
    ];
    if (herald.state === 'open') this.#load();
  }

  close() {
    for (const off of this.#offs) off();
    this.#request = undefined;
    this.#failed = false; // so that it is not fetched again
    this.node.remove();
  }

  /**
   * @param {string} lang
   * @param {import('./rules.js').Kind[]} kinds
   */
  draw(lang, kinds) {
    const text = this.#text;
    this.node.hidden = !this.#hadRows && !this.#failed;
    if (this.node.hidden) return;

    const empty = !this.#rows.size && !this.#next;
    say(this.#title, text('mutes'));
    say(this.#status, this.#failed ? text('failed') : empty ? text('mutes-empty') : '');
    say(this.#more, text(this.#failed ? 'retry' : 'mutes-more'));
    this.#more.hidden = !this.#failed && !this.#next;

    const exempt = empty ? [] : ignoringMutes(kinds);
    this.#hint.replaceChildren(...(exempt.length ? withName(text('mutes-except'), labelsOf(exempt, lang)) : []));

    const dates = new Intl.DateTimeFormat(lang, {dateStyle: 'medium'});
    for (const {mute, name, date, button, problem, failed} of this.#rows.values()) {
      say(name, nameOf(mute, lang));
      say(date, text('muted-on').replace('{date}', dates.format(mute.mutedAt)));
      say(button, text('unmute'));
      say(problem, failed ? text('push-failed') : '');
      button.ariaLabel = `${text('unmute')}: ${name.textContent}`;
    }
  }

  /** @param {number} [id] of a notification that has changed or was recalled */
  #quotes(id) { return id && [...this.#rows.values()].some(({mute}) => mute.notification?.id === id); }

  #clear() {
    this.#request = undefined;
    this.#next = undefined;
    this.#failed = false;
    this.#hadRows = false;
    this.#rows.clear();
    this.#list.replaceChildren();
    this.#changed();
  }

  /** @param {string} [after] without it, the first page replaces the list */
  async #load(after) {
    const request = {unmuted: /** @type {Set<string>} */ (new Set())};
    this.#request = request;

    let failure;
    const page = await this.#herald.mutes({after, limit: PAGE}).catch((error) => void (failure = error));
    if (request !== this.#request) return;

    this.#request = undefined;
    this.#failed = !page;
    this.#next = page ? page.next ?? undefined : after;
    if (!page) retryLater(this.#herald, () => this.#failed && !this.#request && this.#load(this.#next), failure);
    if (page) this.#show(page.mutes.filter((mute) => !request.unmuted.has(keyOf(mute))), Boolean(after));
    this.#changed();
  }

  /**
   * Rows that stay keep their nodes, and so the focus.
   *
   * @param {Mute[]} mutes
   * @param {boolean} append
   */
  #show(mutes, append) {
    const keys = mutes.map(keyOf);
    for (const key of this.#rows.keys()) {
      if (!append && !keys.includes(key)) this.#remove(key);
    }

    let next = append ? null : this.#list.firstElementChild;
    mutes.forEach((mute, i) => {
      const row = this.#rows.get(keys[i]) ?? this.#row(mute);
      row.mute = mute;
      this.#rows.set(keys[i], row);
      this.#hadRows = true;

      if (row.node === next) next = next.nextElementSibling;
      else this.#list.insertBefore(row.node, next);
    });
  }

  /**
   * @param {Mute} mute
   * @returns {Row}
   */
  #row(mute) {
    const name = h('p', 'mute-name', {dir: 'auto'});
    const date = h('p', 'mute-date');
    const problem = h('p', 'mute-said', {role: 'alert'});
    const button = h('button', 'unmute', {type: 'button', onclick: () => this.#unmute(row)});
    const row = {mute, name, date, problem, button, node: h('li', 'mute', {}, h('div', '', {}, name, date, problem), button)};
    return row;
  }

  /** @param {Row} row */
  async #unmute(row) {
    const {about, workspace} = row.mute;
    row.failed = false;
    this.#changed();

    try {
      await this.#herald.unmute(about, {workspace});
      if (row.node.parentNode) this.#remove(keyOf(row.mute));
    } catch {
      row.failed = true;
      this.#changed();
      if (row.node.parentNode && !row.node.checkVisibility()) this.#lost();
    }
  }

  /**
   * If the row had the focus, its neighbour gets it.
   *
   * @param {string} key
   */
  #remove(key) {
    this.#request?.unmuted.add(key);
    const node = this.#rows.get(key)?.node;
    if (!node) return;

    const neighbour = node.nextElementSibling ?? node.previousElementSibling;
    if (node.matches(':focus-within')) (neighbour?.querySelector('button') ?? this.node).focus();
    node.remove();
    this.#rows.delete(key);
    this.#changed();
  }

  /** Moves the focus to the first new row, because the button may disappear. */
  async #showMore() {
    const before = this.#next ? this.#rows.size : 0;
    await this.#load(this.#next);
    if (!this.#failed) (this.#list.children[before]?.querySelector('button') ?? this.node).focus();
  }
}
