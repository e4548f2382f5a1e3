// The cards of the demo's board. Each is a thing that can be opened, commented on and muted. Both workspaces have
// cards of the same names, which are different things.
import {avatarOf, emailPerTask} from './scenes.js';

/**
 * @typedef {object} App what the cards work with
 * @property {() => {id: string, herald: any, other: {id: string}}} user who uses the app
 * @property {() => string} workspace the id of the one that the app shows
 * @property {(about: string) => void} view sets the bell's `viewing`
 * @property {(explanation: string, body: object) => Promise<unknown>} publish shows a request, and sends it
 */

const REPLIES = ['I will take this one.', 'Could you have a look?', 'Done, apart from the tests.'];

/** @param {string} id */
const $ = (id) => /** @type {HTMLElement} */ (document.getElementById(id));

/** @param {Element} card */
const aboutOf = (card) => `task:${card.id}`;

/** @param {Element} card */
const titleOf = (card) => card.querySelector('b')?.textContent ?? '';

export class Cards {
  #app;
  #cards = [...document.querySelectorAll('.board li')];
  #open = /** @type {Element|undefined} */ (undefined);
  #comments = /** @type {{card: Element, workspace: string, line: string}[]} */ ([]);
  #muted = false; // the open card

  /** @param {App} app */
  constructor(app) {
    this.#app = app;

    for (const card of this.#cards) {
      card.querySelector('a')?.setAttribute('href', `#${card.id}`);
      card.querySelector('button')?.addEventListener('click', () => this.#reply(card));
    }
    addEventListener('hashchange', () => {
      this.#follow();
      if (this.#open) $('task').focus();
    });
    $('task-close').addEventListener('click', () => {
      const link = this.#open?.querySelector('a');
      this.close();
      link?.focus();
    });
    $('task-reply').addEventListener('click', () => this.#open && this.#reply(this.#open));
    $('task-mute').addEventListener('click', () => this.#toggleMute());
    $('task-form').addEventListener('submit', (event) => {
      event.preventDefault();
      this.#submit();
    });
  }

  /** @param {any} herald the app's new client */
  connect(herald) {
    herald.on('open', () => this.#follow());
    herald.on('frame', (/** @type {{type: string}} */ {type}) => type === 'mute' && this.#loadMute());
  }

  /** Shows the board again. */
  close() {
    if (!this.#open) return;

    history.pushState(null, '', '#app'); // unlike a navigation, it leaves the focus where it is
    this.#follow();
  }

  /** Opens the card that the address names. */
  #follow() {
    const card = this.#cards.find(({id}) => location.hash === `#${id}`);
    this.#open = card;
    this.#app.view(card ? aboutOf(card) : '');

    $('task').hidden = !card;
    $('task-title').textContent = card ? titleOf(card) : '';
    $('task-error').textContent = '';
    this.#drawComments();
    this.#loadMute();
  }

  #drawComments() {
    const lines = this.#comments.filter(({card, workspace}) => card === this.#open && workspace === this.#app.workspace());
    $('task-comments').replaceChildren(...lines.map(({line}) => Object.assign(document.createElement('li'), {textContent: line})));
  }

  async #loadMute() {
    const card = this.#open;
    if (!card) return;

    const page = await this.#app.user().herald.mutes({about: aboutOf(card), workspace: this.#app.workspace()}).catch(() => undefined);
    if (card !== this.#open) return;

    this.#muted = page?.mutes.length > 0;
    $('task-mute').textContent = this.#muted ? 'Unmute' : 'Mute';
  }

  async #toggleMute() {
    if (!this.#open) return;

    try {
      await this.#app.user().herald[this.#muted ? 'unmute' : 'mute'](aboutOf(this.#open), {workspace: this.#app.workspace()});
      $('task-error').textContent = '';
    } catch (err) {
      $('task-error').textContent = /** @type {Error} */ (err).message;
    }
  }

  #submit() {
    const input = /** @type {HTMLInputElement} */ ($('task-text'));
    const text = input.value.trim();
    const {id, other} = this.#app.user();
    if (!text || !this.#open) return;

    input.value = '';
    this.#comment(this.#open, id, other.id, text);
  }

  /** @param {Element} card on which the other user comments */
  #reply(card) {
    const {id, other} = this.#app.user();
    this.#comment(card, other.id, id, REPLIES[this.#comments.length % REPLIES.length]);
  }

  /**
   * @param {Element} card
   * @param {string} author
   * @param {string} userId who is notified
   * @param {string} text
   */
  #comment(card, author, userId, text) {
    const workspace = this.#app.workspace();
    this.#comments.push({card, workspace, line: `${author}: ${text}`});
    this.#drawComments();

    this.#app.publish('The notification names its card. It is read at once while that card is open, and skipped if it is muted.', {
      userId, workspace, kind: 'comment', about: aboutOf(card), ref: `comment:${Date.now()}`,
      fallback: emailPerTask,
      message: {
        title: `Comments on “${titleOf(card)}”`, text: `${author}: ${text}`,
        avatar: avatarOf(author), url: `${location.origin}${location.pathname}#${card.id}`,
      },
    });
  }
}
