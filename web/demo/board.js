// The demo's live board, which both users watch side by side.
import {element, Pane} from './pane.js';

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
  #allowed = [true, true]; // by the app, for each user
  #cards = FIRST_CARDS; // in place of a database
  #moves = Promise.resolve();

  /** @param {import('./pane.js').LiveStage} stage */
  constructor(stage) {
    this.#stage = stage;
    this.panes = stage.users.map((user) => new Pane(user, 'columns'));

    for (const {note} of this.panes) note.role = 'status';
  }

  get action() { return `${this.#allowed[1] ? 'Deny' : 'Allow'} ${this.#stage.users[1].id}`; }

  async start() {
    const {users, postAndShow} = this.#stage;

    try {
      await postAndShow('live/access', grant(...users.map(({id}) => id)));
    } finally {
      for (const index of users.keys()) this.#watch(index); // without the grant, each page asks for its own
    }
  }

  /** Denies the second user, or allows them again. */
  async act() {
    const {users: [, {id}], postAndShow} = this.#stage;
    const allow = !this.#allowed[1];
    this.#allowed[1] = allow; // first, because the pane may hear of a denial before the response arrives

    try {
      if (allow) await postAndShow('live/access', grant(id), 'With a new grant, the page catches up.');
      else await postAndShow('live/access', {about: ABOUT, deny: [id]}, `No later update reaches ${id}, on any node.`);
    } catch (err) {
      this.#allowed[1] = !allow;
      throw err;
    }

    if (allow) this.#watch(1);
  }

  /** @param {number} index of a user */
  #watch(index) {
    const pane = this.panes[index];
    const {id} = this.#stage.users[index];

    pane.watch(ABOUT, (update) => this.#show(pane, update), {
      renew: () => this.#allowed[index] && this.#stage.post('live/access', grant(id)),
      denied: () => pane.clear(this.#allowed[index] ? 'Herald refuses new grants for ten seconds after a denial.' : `${id} has no access, and gets no more updates.`),
      viewers: (/** @type {{users: string[]}} */ {users}) => {
        pane.viewers.replaceChildren('Viewing: ', ...users.flatMap((viewer) => [element('span', {className: 'face'}, viewer), ' ']));
      },
    });
  }

  /** @param {Pane} pane @param {{message: unknown, missed: boolean}} update */
  #show({content, note}, {message, missed}) {
    const caughtUp = missed && content.hasChildNodes();
    const focused = content.querySelector(':focus')?.textContent;

    this.#cards = cardsOf(message);
    content.replaceChildren(...Object.entries(COLUMNS).map(([column, name]) => (
      element('div', {}, element('h4', {}, name), ...this.#cards[column].map((title) => this.#card(column, title))))));
    note.textContent = caughtUp ? 'This is the newest board. The page may have skipped updates.' : '';

    [...content.querySelectorAll('button')].find((card) => card.textContent === focused)?.focus();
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
