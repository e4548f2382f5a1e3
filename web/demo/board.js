// The demo's live board, which both users watch side by side.
import {Denials} from './denials.js';
import {element, Pane} from './pane.js';
import {showList} from './redraw.js';

const ABOUT = 'demo:board';
const COLUMNS = {todo: 'To do', doing: 'Doing', done: 'Done'};
const MAX_CARDS = 20; // shown in a column

/** @typedef {Record<string, string[]>} Cards the titles in each column */

/** @type {Cards} */
const FIRST_CARDS = {todo: ['Pricing page', 'Help articles'], doing: ['Launch post'], done: ['New logo']};

/**
 * Returns the cards of a message, which can be any JSON, because a terminal can send one too.
 *
 * @param {any} message
 * @returns {Cards}
 */
function cardsOf(message) {
  if (message === undefined) return FIRST_CARDS;

  return Object.fromEntries(Object.keys(COLUMNS).map((column) => {
    const titles = Array.isArray(message?.[column]) ? message[column] : [];
    return [column, titles.filter((/** @type {unknown} */ title) => typeof title === 'string').slice(0, MAX_CARDS)];
  }));
}

/** @param {string[]} ids */
const grant = (...ids) => ({about: ABOUT, allow: ids, viewers: true});

/** Shows a pane for each user, and makes the requests that an app's backend would make. */
export default class Board {
  hint = 'Click a card to move it. Each page watches the board on its user’s own connection.';
  panes;

  #stage;
  #denials;
  #allowed = /** @type {boolean[]|undefined} */ (undefined); // by the app, for each user, once that is known
  #cards = FIRST_CARDS; // in place of a database
  #moves = Promise.resolve();

  /** @param {import('./pane.js').LiveStage} stage */
  constructor(stage) {
    this.#stage = stage;
    this.#denials = new Denials(stage, () => this.#followDenials());
    this.panes = stage.users.map((user) => new Pane(user, 'columns'));

    for (const {note} of this.panes) note.role = 'status';
  }

  get action() {
    const [, {id}] = this.#stage.users;
    return `${this.#denials.has(id) ? 'Allow' : 'Deny'} ${id}`;
  }

  /** The panes begin to watch once it is known who is denied. */
  start() {
    for (const pane of this.panes) pane.followUser();

    return this.#denials.watch();
  }

  /** Denies the second user, or allows them again. */
  async act() {
    const {users: [, {id}], postAndShow} = this.#stage;
    const allow = this.#denials.has(id);
    await this.#denials.set(id, !allow); // first, because a pane that is denied asks for a new grant

    try {
      if (allow) await postAndShow('live/access', grant(id), 'With a new grant, the page catches up.');
      else await postAndShow('live/access', {about: ABOUT, deny: [id]}, `No later update reaches ${id}, on any node.`);
    } catch (error) {
      await this.#denials.set(id, allow);
      throw error;
    }
  }

  close() {
    this.#denials.close();
  }

  async #followDenials() {
    const {users, postAndShow, showButton, fail} = this.#stage;
    const before = this.#allowed;
    const allowed = users.map(({id}) => !this.#denials.has(id));

    this.#allowed = allowed;
    showButton();

    // If this grant fails, each pane asks for its own.
    const ids = users.filter((_, index) => allowed[index]).map(({id}) => id);
    if (!before && ids.length) await postAndShow('live/access', grant(...ids)).catch(fail);

    for (const index of users.keys()) {
      if (!before || (allowed[index] && !before[index])) this.#watch(index);
    }
  }

  /** @param {number} index of a user */
  #watch(index) {
    const pane = this.panes[index];
    const {id} = this.#stage.users[index];

    pane.watch(ABOUT, (update) => this.#show(pane, update), {
      renew: () => !this.#denials.has(id) && this.#stage.post('live/access', grant(id)),
      denied: () => pane.clear(this.#denials.has(id) ? `${id} has no access, and gets no more updates.` : 'Herald refuses new grants for ten seconds after a denial.'),
      viewers: (/** @type {{users: string[]}} */ {users}) => {
        pane.viewers.replaceChildren('Viewing: ', ...users.flatMap((viewer) => [element('span', {className: 'face'}, viewer), ' ']));
      },
    });
  }

  /** @param {Pane} pane @param {{message: unknown, missed: boolean}} update */
  #show({content, note}, {message, missed}) {
    const caughtUp = missed && content.hasChildNodes();
    const focused = content.contains(document.activeElement) ? document.activeElement : null;

    if (!content.hasChildNodes()) {
      content.append(...Object.values(COLUMNS).map((name) => element('div', {}, element('h4', {}, name), element('div', {}))));
    }

    this.#cards = cardsOf(message);
    for (const [index, column] of Object.keys(COLUMNS).entries()) {
      showList(content.querySelectorAll('h4 + div')[index], this.#cards[column], (title) => this.#card(column, title));
    }
    note.textContent = caughtUp ? 'This is the newest board. The page may have skipped updates.' : '';

    // The focus follows a card that has moved.
    if (focused && focused !== document.activeElement) {
      [...content.querySelectorAll('button')].find((card) => card.textContent === focused.textContent)?.focus({preventScroll: true});
    }
  }

  /** @param {string} column @param {string} title */
  #card(column, title) {
    return element('button', {type: 'button', onclick: () => this.#move(title, column)}, title);
  }

  /**
   * Moves a card to the next column. Moves wait for each other, so that a later one builds on an earlier one.
   *
   * @param {string} title
   * @param {string} from
   */
  #move(title, from) {
    const names = Object.keys(COLUMNS);
    const to = names[(names.indexOf(from) + 1) % names.length];

    this.#moves = this.#moves.then(async () => {
      const message = Object.fromEntries(names.map((name) => [name, this.#cards[name].filter((other) => other !== title)]));
      message[to].push(title);

      await this.#stage.postAndShow('live', {about: ABOUT, message}, 'One request updates every page that is watching. Nothing goes into an inbox.');
      this.#cards = message;
    }).catch(this.#stage.fail);
  }
}
