// What the demo's live pages share. demo.js loads board.js, answer.js or price.js when that page is opened.

/**
 * @typedef {{id: string, herald: any}} User
 *
 * @typedef {object} LiveStage what a live page works with
 * @property {User[]} users
 * @property {() => any} connectVisitor returns a new client without a user
 * @property {(path: string, body: object) => Promise<any>} post calls the HTTP API
 * @property {(path: string, body: object, explanation?: string) => Promise<any>} postAndShow also lists the request. With
 *   an explanation, it replaces the earlier ones.
 * @property {() => void} showButton updates the page's button after its `action` has changed
 * @property {(error: Error) => void} fail
 *
 * @typedef {object} LivePage
 * @property {string} hint
 * @property {string} action the label of the page's button
 * @property {Pane[]} panes
 * @property {() => Promise<void>} start
 * @property {() => Promise<void>} act handles a click on the button
 * @property {() => void} [close]
 */

/**
 * @param {string} tag
 * @param {object} properties
 * @param {(Node|string)[]} children
 */
export function element(tag, properties, ...children) {
  const node = Object.assign(document.createElement(tag), properties);
  node.append(...children);

  return node;
}

/** The page of one user or visitor, which watches one resource. */
export class Pane {
  node = element('section', {className: 'pane'});
  content;
  viewers = element('p', {className: 'viewers'});
  note = element('p', {className: 'note'}, 'Connecting…');

  #user;
  #offline = element('span', {className: 'pill', hidden: true}, 'offline');
  #stops = /** @type {(() => void)[]} */ ([]);
  #closed = false;

  /** @param {User} user @param {string} className of the content */
  constructor(user, className) {
    this.#user = user;
    this.content = element('div', {className});

    const title = `${user.id}’s page`;
    this.node.ariaLabel = title;
    this.node.append(element('header', {}, element('h3', {}, title), this.#offline, this.viewers), this.content, this.note);
  }

  /** Ends the previous watch, and shows when the user is offline or logged out. Returns whether the pane can watch. */
  followUser() {
    const {id, herald} = this.#user;
    if (this.#closed) return false;

    this.#stop();

    const loggedOut = () => this.clear(`${id} is logged out.`);
    if (!herald || herald.state === 'closed') {
      loggedOut();
      return false;
    }

    const showState = () => { this.#offline.hidden = herald.state !== 'waiting'; };
    showState();

    this.#stops.push(herald.on('clear', loggedOut), herald.on('state', showState));
    return true;
  }

  /**
   * Takes the arguments of `herald.live()`, and ends the previous watch.
   *
   * @param {string} about
   * @param {(update: any) => void} handler
   * @param {object} [options]
   */
  watch(about, handler, options) {
    if (this.followUser()) this.#stops.push(this.#user.herald.live(about, handler, options));
  }

  #stop() {
    for (const stop of this.#stops.splice(0)) stop();
  }

  /** @param {string} reason */
  clear(reason) {
    this.viewers.replaceChildren();
    this.content.replaceChildren();
    this.note.textContent = reason;
  }

  close() {
    this.#closed = true;
    this.#stop();
  }
}
