// The cards of the demo's board. Each is a thing that can be opened, commented on and muted. Both workspaces have
// cards of the same names, which are different things.
//
// The demo has no database. A card shows the comments in its user's inbox, that user's own in the other one's inbox,
// and those that this page has posted, which a mute may have kept out of both.
import {showList} from './redraw.js';
import {avatarOf, emailPerTask, link} from './scenes.js';

/**
 * @typedef {object} App what the cards work with
 * @property {() => {id: string, loggedIn: boolean, herald: any, other: {id: string, loggedIn: boolean, herald: any}}} user who uses the app
 * @property {() => string} workspace the id of the one that the app shows
 * @property {(about: string) => void} view sets the bell's `viewing`
 * @property {(explanation: string, body: object) => Promise<unknown>} publish shows a request, and sends it; rejects if that fails
 * @property {(button: Element, work: () => Promise<void>) => Promise<void>} busy runs one request of a button at a time
 *
 * @typedef {{id?: number, ref?: string, about?: string, workspace?: string, ts: number, message: any}} Comment
 */

const MAX_COMMENTS = 100; // in one page of an inbox
const REPLIES = ['I will take this one.', 'Could you have a look?', 'Done, apart from the tests.'];

/** @param {string} id */
const $ = (id) => /** @type {HTMLElement} */ (document.getElementById(id));

/** @param {Element} card */
const aboutOf = (card) => `task:${card.id}`;

/** @param {Element} card */
const titleOf = (card) => card.querySelector('b')?.textContent ?? '';

/** @param {any} message can be any JSON, because a terminal can send one too */
const textOf = (message) => String(message?.text ?? message?.title ?? JSON.stringify(message));

/** @param {Error} err */
function showError(err) {
  $('task-error').textContent = err.message;
}

export class Cards {
  #app;
  #cards = [...document.querySelectorAll('.board li')];
  #open = /** @type {Element|undefined} */ (undefined);
  #received = /** @type {Comment[]} */ ([]); // on the open card
  #posted = /** @type {(Comment & {key: string})[]} */ ([]);
  #loads = 0; // counts requests, so that only the last one's response is shown
  #replies = 0;
  #muted = false; // the open card

  /** @param {App} app */
  constructor(app) {
    this.#app = app;

    for (const card of this.#cards) card.querySelector('a')?.setAttribute('href', link(card.id));
    addEventListener('hashchange', () => {
      this.#follow();
      if (this.#open) $('task').focus();
    });
    $('task-close').addEventListener('click', () => {
      const title = this.#open?.querySelector('a');
      this.close();
      title?.focus();
    });
    this.#on($('task-reply'), 'click', (card) => this.#reply(card));
    this.#on($('task-mute'), 'click', (card) => this.#toggleMute(card));
    this.#on($('task-form'), 'submit', (card) => this.#submit(card));

    const dialogs = new MutationObserver(() => this.#view());
    for (const dialog of document.querySelectorAll('dialog')) dialogs.observe(dialog, {attributeFilter: ['open']});
  }

  /**
   * @param {Element|null} node
   * @param {string} type
   * @param {(open: Element) => Promise<void>} work its error is shown on the open card
   */
  #on(node, type, work) {
    node?.addEventListener(type, (event) => {
      event.preventDefault();
      $('task-error').textContent = '';
      this.#app.busy(node, () => work(/** @type {Element} */ (this.#open)).catch(showError));
    });
  }

  /** @param {any} herald the app's new client */
  connect(herald) {
    herald.on('open', () => this.#follow());
    herald.on('frame', (/** @type {{type: string}} */ {type}) => type === 'mute' && this.load());
    herald.on('notification', (/** @type {Comment} */ notification) => this.#receive(notification), () => false);
  }

  /** Shows a comment at once, because it becomes read even if loading the card fails. @param {Comment} comment */
  #receive(comment) {
    const {about, workspace = this.#app.workspace()} = comment;
    if (!this.#open || about !== aboutOf(this.#open) || workspace !== this.#app.workspace()) return;

    this.#received.push(comment);
    this.#drawComments();
    this.load();
  }

  /** Lets the open card's notifications become read, unless a dialog covers it. */
  #view() {
    const covered = document.querySelector('dialog[open]');
    this.#app.view(this.#open && !covered ? aboutOf(this.#open) : '');
  }

  /** Shows the board again. */
  close() {
    if (!this.#open) return;

    history.pushState(null, '', '#app'); // unlike a navigation, it leaves the focus where it is
    this.#follow();
  }

  /** Opens the card that the address names. */
  #follow() {
    const card = this.#cards.find(({id}) => location.hash === link(id) && this.#app.user().loggedIn);
    if (card !== this.#open) {
      /** @type {HTMLFormElement} */ ($('task-form')).reset();
      this.#received = [];
    }

    this.#open = card;
    this.#view();

    $('task').hidden = !card;
    $('task-title').textContent = card ? titleOf(card) : '';
    $('task-error').textContent = '';
    this.#drawComments();
    this.load();
  }

  /** @param {Element} card */
  #keyOf(card) {
    return JSON.stringify([this.#app.user().id, this.#app.workspace(), card.id]);
  }

  #drawComments() {
    const posted = this.#posted.filter(({key}) => this.#open && key === this.#keyOf(this.#open));
    const byRef = new Map([...posted, ...this.#received].map((comment) => [comment.ref ?? comment.id, comment]));
    const lines = [...byRef.values()].sort((a, b) => a.ts - b.ts).map(({message}) => textOf(message));

    const list = $('task-comments');
    const wasAtEnd = list.scrollHeight - list.scrollTop - list.clientHeight < 2;

    showList(list, lines, (line) => Object.assign(document.createElement('li'), {textContent: line}));
    if (wasAtEnd) list.scrollTop = list.scrollHeight;
  }

  /** Fetches the open card's comments, and whether it is muted. */
  async load() {
    const load = ++this.#loads;
    if (!this.#open) return;

    const {id, herald, other} = this.#app.user();
    const query = {about: aboutOf(this.#open), workspace: this.#app.workspace()};
    const page = {...query, limit: MAX_COMMENTS};
    const sent = other.loggedIn ? other.herald.inbox(page).catch(showError) : undefined;
    const pages = await Promise.all([herald.inbox(page), herald.mutes(query), sent]).catch(showError);
    if (!pages || load !== this.#loads) return;

    const own = pages[2]?.items.filter((/** @type {Comment} */ {message}) => String(message?.text).startsWith(`${id}: `)) ?? [];
    this.#received = [...pages[0].items, ...own].reverse();
    this.#drawComments();

    this.#muted = pages[1].mutes.length > 0;
    $('task-mute').textContent = this.#muted ? 'Unmute' : 'Mute';
  }

  /** @param {Element} card */
  async #toggleMute(card) {
    await this.#app.user().herald[this.#muted ? 'unmute' : 'mute'](aboutOf(card), {workspace: this.#app.workspace()});
    await this.load();
  }

  /** @param {Element} card */
  async #submit(card) {
    const input = /** @type {HTMLInputElement} */ ($('task-text'));
    const text = input.value.trim();
    const {id, other} = this.#app.user();
    if (!text) return;

    await this.#comment(card, id, other.id, text);
    if (input.value.trim() === text) input.value = '';
  }

  /** @param {Element} card on which the other user comments */
  #reply(card) {
    const {id, other} = this.#app.user();
    return this.#comment(card, other.id, id, REPLIES[this.#replies++ % REPLIES.length]);
  }

  /**
   * @param {Element} card
   * @param {string} author
   * @param {string} userId who is notified
   * @param {string} text
   */
  async #comment(card, author, userId, text) {
    const key = this.#keyOf(card);
    const ts = Date.now();
    const ref = `comment:${ts}`;
    const message = {title: `Comments on “${titleOf(card)}”`, text: `${author}: ${text}`, avatar: avatarOf(author), url: link(card.id)};

    await this.#app.publish('The notification names its card. It is read at once while that card is open, and skipped if it is muted.', {
      userId, workspace: this.#app.workspace(), kind: 'comment', about: aboutOf(card), ref, fallback: emailPerTask, message,
    });

    this.#posted.push({key, ref, ts, message});
    this.#drawComments();
  }
}
