// The demo's live board, which both users watch side by side. demo.js loads this file when the board is opened.

const ABOUT = 'demo:board';
const COLUMNS = {todo: 'To do', doing: 'Doing', done: 'Done'};
const MAX_CARDS = 20; // shown in a column

/**
 * @typedef {Record<string, string[]>} Cards the titles in each column
 * @typedef {{id: string, herald: any}} User
 * @typedef {(path: string, body: object, explanation?: string) => Promise<any>} Post calls the HTTP API, and shows the
 *   request if it has an explanation
 */

/** @type {Cards} */
const FIRST_CARDS = {todo: ['Pricing page', 'Help articles'], doing: ['Launch post'], done: ['New logo']};

/**
 * @param {string} tag
 * @param {object} properties
 * @param {(Node|string)[]} children
 */
function element(tag, properties, ...children) {
  const node = Object.assign(document.createElement(tag), properties);
  node.append(...children);

  return node;
}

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

/** One user's page. */
class Pane {
  allowed = true; // by the app
  node = element('section', {className: 'pane'});

  #user;
  #board;
  #viewers = element('p', {className: 'viewers'});
  #offline = element('span', {className: 'pill', hidden: true}, 'offline');
  #columns = element('div', {className: 'columns'});
  #note = element('p', {className: 'note', role: 'status'}, 'Connecting…');
  #stop = () => {};

  /** @param {User} user @param {Board} board */
  constructor(user, board) {
    this.#user = user;
    this.#board = board;

    const title = `${user.id}’s page`;
    this.node.ariaLabel = title;
    this.node.append(element('header', {}, element('h3', {}, title), this.#offline, this.#viewers), this.#columns, this.#note);
  }

  watch() {
    const {id, herald} = this.#user;
    this.stop();

    const loggedOut = () => this.#clear(`${id} is logged out.`);
    if (herald.state === 'closed') return loggedOut();

    const showState = () => { this.#offline.hidden = herald.state !== 'waiting'; };
    showState();

    const listeners = [herald.on('clear', loggedOut), herald.on('state', showState)];
    const stopWatching = herald.live(ABOUT, (/** @type {any} */ update) => this.#show(update), {
      renew: () => this.allowed && this.#board.renew(id),
      denied: () => this.#clear(this.allowed ? 'Herald refuses new grants for ten seconds after a denial.' : `${id} has no access, and gets no more updates.`),
      viewers: (/** @type {{users: string[]}} */ {users}) => this.#showViewers(users),
    });

    this.#stop = () => {
      for (const remove of listeners) remove();
      stopWatching();
    };
  }

  stop() {
    this.#stop();
    this.#stop = () => {};
  }

  /** @param {{message: unknown, missed: boolean}} update */
  #show({message, missed}) {
    const cards = cardsOf(message);
    const caughtUp = missed && this.#columns.hasChildNodes();
    const focused = this.#columns.querySelector(':focus')?.textContent;

    this.#board.received(cards);
    this.#columns.replaceChildren(...Object.entries(COLUMNS).map(([column, name]) => (
      element('div', {}, element('h4', {}, name), ...cards[column].map((title) => this.#card(column, title))))));
    this.#note.textContent = caughtUp ? 'This is the newest board. The page may have skipped updates.' : '';

    [...this.#columns.querySelectorAll('button')].find((card) => card.textContent === focused)?.focus();
  }

  /** @param {string} column @param {string} title */
  #card(column, title) {
    return element('button', {type: 'button', onclick: () => this.#board.move(title, column)}, title);
  }

  /** @param {string[]} users */
  #showViewers(users) {
    this.#viewers.replaceChildren('Viewing: ', ...users.flatMap((id) => [element('span', {className: 'face'}, id), ' ']));
  }

  /** @param {string} reason */
  #clear(reason) {
    this.#viewers.replaceChildren();
    this.#columns.replaceChildren();
    this.#note.textContent = reason;
  }
}

/** Shows a pane for each user, and makes the requests that an app's backend would make. */
export class Board {
  #users;
  #post;
  #fail;
  #panes;
  #button = /** @type {HTMLButtonElement} */ (document.getElementById('live-access'));
  #cards = FIRST_CARDS; // in place of a database
  #moves = Promise.resolve();
  #closed = false;

  /** @param {User[]} users @param {Post} post @param {(error: Error) => void} fail */
  constructor(users, post, fail) {
    this.#users = users;
    this.#post = post;
    this.#fail = fail;
    this.#panes = users.map((user) => new Pane(user, this));

    document.getElementById('live-body')?.replaceChildren(...this.#panes.map(({node}) => node));
    this.#button.onclick = () => this.#toggleAccess().catch(fail);
    this.#labelButton();
  }

  watch() {
    if (this.#closed) return;

    for (const pane of this.#panes) pane.watch();
  }

  close() {
    this.#closed = true;

    for (const pane of this.#panes) pane.stop();
  }

  /** @param {string[]} ids */
  grant(...ids) {
    return {about: ABOUT, allow: ids, viewers: true};
  }

  /** @param {string} id */
  renew(id) {
    return this.#post('live/access', this.grant(id));
  }

  /** @param {Cards} cards */
  received(cards) {
    this.#cards = cards;
  }

  /**
   * Moves a card to the next column. Moves wait for each other, so that a later one builds on an earlier one.
   *
   * @param {string} title
   * @param {string} from
   */
  move(title, from) {
    const names = Object.keys(COLUMNS);
    const to = names[(names.indexOf(from) + 1) % names.length];

    this.#moves = this.#moves.then(async () => {
      const message = Object.fromEntries(names.map((name) => [name, this.#cards[name].filter((other) => other !== title)]));
      message[to].push(title);

      await this.#post('live', {about: ABOUT, message}, 'One request updates every page that is watching. Nothing goes into an inbox.');
      this.#cards = message;
    }).catch(this.#fail);
  }

  async #toggleAccess() {
    const pane = this.#panes[1];
    const {id} = this.#users[1];
    const allow = !pane.allowed;
    pane.allowed = allow; // first, because the pane may hear of a denial before the response arrives

    try {
      if (allow) await this.#post('live/access', this.grant(id), 'With a new grant, the page catches up.');
      else await this.#post('live/access', {about: ABOUT, deny: [id]}, `No later update reaches ${id}, on any node.`);
    } catch (err) {
      pane.allowed = !allow;
      throw err;
    }

    if (this.#closed) return;

    this.#labelButton();
    if (allow) pane.watch();
  }

  #labelButton() {
    this.#button.textContent = `${this.#panes[1].allowed ? 'Deny' : 'Allow'} ${this.#users[1].id}`;
  }
}
