import {Herald} from 'herald-client';
import {adapt} from 'herald-client/adapt';
import {Binding} from './binding.js';
import {h} from './dom.js';
import {watchLanguage} from './language.js';
import {fetchToken} from './token.js';
import {View} from './view.js';
import {words} from './words.js';

// In web/inbox, inbox.js is the element's API, binding.js holds what it has from one client, view.js and panel.js
// draw it, and announcer.js tells of new notifications.

/**
 * @typedef {import('./content.js').Notification} Notification
 * @typedef {import('./content.js').Content} Content
 * @typedef {import('./content.js').Renderer} Renderer
 */

// Importing the file where there is no page, as servers that render React do, does nothing.
const Base = /** @type {typeof HTMLElement} */ (globalThis.HTMLElement ?? class {});

/**
 * `<herald-inbox src="/ws">`: a bell with a badge, and a panel with the user's notifications.
 *
 * It fires `notificationclick` with the notification as `detail`, before it marks it as read and
 * follows its link; `preventDefault()` prevents both. It fires `notificationaction` with
 * `{notification, action}` once the gateway has stored an action; `preventDefault()` prevents following its link.
 * A click that asks for a new tab fires `notificationopen` instead. Each event's `url` is where the click leads.
 *
 * It ignores a message's values of the wrong type, and requests images without a referrer. A group's actors without a
 * `name` count among the others. Without a picture in the message, it shows the newest two avatars or initials. If
 * the names do not tell how many events there are, it adds "2 updates".
 *
 * @attr src the gateway's address or its `/ws`. Default: `/ws`.
 * @attr token-url returns the user's JWT, as text or `{"token":…}`. Default: the page's cookies decide.
 * @attr inline shows the panel in the page, without a bell
 * @attr stack shows one row for each thing, with one of its items, its unread count and its kinds. It loads up to 2,000
 *   notifications while the panel is open, and others on scrolling.
 * @attr search shows a search field, which takes 85 characters. Escape clears it. A user who opens a result finds the
 *   search again when the panel reopens, unless a notification has arrived since.
 * @attr toasts `off` disables them
 * @attr sound plays two notes, or the given file
 * @attr push `off`, or the path of your service worker. Default: `/herald-sw.js`. To use a `Push` of your own, assign
 *   it to `herald.push`.
 * @attr tabs the tabs, as JSON. Default: all, unread, archived.
 * @attr workspace shows one workspace. Default: all of them.
 * @attr viewing the thing that the page shows, for the client's `view` with the element's `workspace`
 * @attr settings `off` hides the settings button. Otherwise `#herald-settings` in the page's URL opens the settings.
 * @attr channels the columns of the settings, as in `inbox email`. Default: all.
 * @attr lang the language. Default: the page's. Where English is the fallback, times and numbers are English too,
 *   unless you set `text-now`.
 * @attr text-… replaces a text, as in `text-title="Updates"`. `{n}` is a count, and `{text}` the notification.
 *   `others-…` and `events-…` take every category of `Intl.PluralRules`, such as `text-others-few`.
 * @fires notificationclick the user clicked an item, a toast or a push, or pressed Enter. `detail` is the
 *   notification. `url` is the absolute URL of the clicked link or button, or else the message's. It is undefined if
 *   there is none, and for a plain click on a link with `target="_blank"` or `download`. After `preventDefault()`,
 *   `markRead()` marks what the click would have, which with `stack` is the row.
 * @fires notificationaction the gateway has stored an action. `detail` is `{notification, action}`.
 * @fires notificationopen instead of either, if there is a URL and the user used the middle button, Ctrl, ⌘, Shift or
 *   Alt. The panel stays open, and the event cannot be cancelled. `detail` is `{notification}`, with `action` for a
 *   button.
 * @cssprop --herald-accent the accent colour. Text on it is black or white, and accent-coloured text stays readable.
 *   The bell inherits `color`.
 * @cssprop --herald-radius the corners
 * @cssprop --herald-font the font
 * @cssprop --herald-surface the background, light or dark
 * @cssprop --herald-ink,--herald-soft text, and secondary text
 * @cssprop --herald-line,--herald-hover,--herald-unread,--herald-shadow lines, highlights and the shadow
 * @cssprop --herald-badge,--herald-on-badge the badge, and its text
 * @cssprop --herald-width,--herald-height the panel's size. By default, its height follows the window's.
 * @cssprop --herald-success,--herald-warning,--herald-error the severities
 * @slot bell the bell's icon
 * @slot title the panel's heading
 * @slot actions extra buttons in the header
 * @slot empty,empty-search what an empty list, or a search without results, shows
 * @slot footer below the list
 * @csspart bell,icon,badge,toasts,toast the bell and toasts
 * @csspart header,title,settings,back,close,search,search-input the header
 * @csspart bulk,read-all,archive-read its buttons for the whole list
 * @csspart view,tab,selected,count the tabs; `view` is their row
 * @csspart panel,notice,retry,scroller,list,day,older,empty,empty-title,empty-hint,preferences the panel
 * @csspart item,unread,content,actors,item-title,item-text,link,more the item
 * @csspart progress,progress-bar,time,events,read,archive,mute,muted an item's details
 * @csspart stack,nested with `stack`: a row, and an item of an open row; both are also an `item`
 * @csspart stack-summary,stack-count,stack-toggle,kinds,kind,urgent a row's details; `urgent` is an unread kind that ignores mutes
 * @csspart arrivals,workspace the button "2 new"; a row's workspace, if another has a thing of the same name
 * @csspart status,undo-notice,undo-subject,undo,dismiss below the list: what the user has just done, and its buttons
 * @csspart mute-notice,mute-undo the same notice and its button, after a mute
 * @csspart keys,keys-button,key the list of the keys
 * @csspart figure,avatar,picture,severity,info,success,warning,error the picture
 * @csspart item-actions,action,primary,action-taken,action-said the actions
 * @csspart push,push-label,push-switch,push-said the push switch
 */
export class HeraldInbox extends Base {
  static observedAttributes = ['lang', 'inline', 'stack', 'src', 'token-url', 'workspace', 'viewing', 'tabs', 'settings', 'search',
    ...[...Object.keys(words.en), 'mute', 'mute-hint', 'unmute', 'muted', 'unmuted', 'undo', 'keys', 'push', 'push-denied', 'push-asked', 'push-failed'].map((name) => `text-${name}`)];

  #herald = /** @type {Herald|null|undefined} */ (undefined);
  #madeFor = ''; // what #identity was when the element created the client; '' if it has not
  #options = /** @type {import('herald-client').Options} */ ({});
  #langs = /** @type {MutationObserver|undefined} */ (undefined);
  #view;

  constructor() {
    super();
    this.#view = new View(this);
  }

  /** The client. By default the element creates one; set it to share yours. `null`: wait for it. */
  get herald() { return this.#herald; }
  set herald(herald) {
    if (herald === this.#herald) return;
    this.#end();
    this.#herald = herald;
    if (this.isConnected) this.#begin();
  }

  /**
   * The options of the client that the element creates. Another `user`, or another `token` that is a
   * string, makes a new client. Set the others in the task that adds the element to the page.
   */
  get options() { return this.#options; }
  set options(options) {
    this.#options = options ?? {};
    this.#follow();
  }

  /**
   * How to draw the notifications of a kind: `{'order.shipped': (n) => ({title: …})}`. Links in a node that it
   * returns behave like the inbox's own, and its buttons and fields keep their clicks. If a renderer throws, the
   * error is reported and the default is shown. Renderers run again when the language changes.
   */
  get renderers() { return this.#view.presenter.renderers; }
  set renderers(renderers) {
    this.#view.presenter.renderers = renderers ?? {};
    this.#view.redraw();
  }

  /**
   * The tabs: `['all', {label: 'Mentions', kinds: ['mention.*']}, 'archived']`. The attribute takes the same as JSON.
   * A tab has 1–100 `kinds`, each with an optional final `*`. With a single tab, the row is hidden. An invalid value
   * is reported to the console and changes nothing. Tabs show their unread count, except `archived`, and `all` if
   * there is an `unread` tab.
   */
  get tabs() { return this.#view.panel.tabs.given; }
  set tabs(tabs) {
    this.#view.panel.tabs.given = tabs;
    this.#follow();
    this.#view.later();
  }

  /** Limits the list, the badge, toasts and "mark all read" to this workspace, and to what has none. */
  get workspace() { return this.getAttribute('workspace') || undefined; }
  set workspace(workspace) {
    if (workspace) this.setAttribute('workspace', workspace);
    else this.removeAttribute('workspace');
  }

  /** The thing that the page shows: its notifications become read while the user looks at the page. */
  get viewing() { return this.getAttribute('viewing') || undefined; }
  set viewing(viewing) {
    if (viewing) this.setAttribute('viewing', viewing);
    else this.removeAttribute('viewing');
  }

  /** Whether the panel is shown. */
  get open() { return this.inline || this.#view.shown; }

  /** The panel is a part of the page, without a bell. */
  get inline() { return this.hasAttribute('inline'); }
  set inline(inline) { this.toggleAttribute('inline', Boolean(inline)); }

  /** The list has one row for each thing. */
  get stack() { return this.hasAttribute('stack'); }
  set stack(stack) { this.toggleAttribute('stack', Boolean(stack)); }

  /** Opens the panel. */
  show() { if (!this.open) this.#view.panel.node.showPopover(); }

  /** Closes the panel. */
  hide() { if (!this.inline && this.open) this.#view.panel.node.hidePopover(); }

  connectedCallback() {
    const self = /** @type {any} */ (this);
    for (const name of ['options', 'renderers', 'tabs', 'workspace', 'viewing', 'stack', 'herald']) {
      if (!Object.hasOwn(this, name)) continue;
      const value = self[name];
      delete self[name]; // it was set before the element was defined, and hides the accessor
      self[name] = value;
    }
    this.#langs = watchLanguage(this, () => this.#translate());
    this.attributeChangedCallback();
  }

  disconnectedCallback() {
    this.#view.removed();
    this.#langs?.disconnect();
    queueMicrotask(() => { if (!this.isConnected) this.#end(); });
  }

  /**
   * @param {string} [name]
   * @param {string|null} [was]
   * @param {string|null} [value]
   */
  attributeChangedCallback(name, was, value) {
    if (name === 'tabs') this.#view.panel.tabs.given = value;
    if (name === 'search' && value === null) this.#view.panel.search?.clear();
    if (name === 'workspace' && was !== value) this.#view.wipe();
    if (name === 'stack' && was !== value) this.#view.panel.feed.clear();
    if (name?.startsWith('text-') && was !== value) this.#view.redraw();
    this.#view.panel.node.popover = this.inline ? null : 'auto';
    this.#view.panel.node.role = this.inline ? 'group' : 'dialog';
    this.#translate();
    this.#follow();
    this.#view.later();
  }

  #translate() { this.#view.presenter.followLanguage(this.#view.redraw); }

  /** Whom a client would connect to, and as whom. */
  get #identity() {
    const {token, user} = this.#options;
    return JSON.stringify([this.getAttribute('src'), this.getAttribute('token-url'), typeof token === 'function' || token, {user}]);
  }

  /**
   * Begins, or begins again as another user. Later, so that a script can set several properties first,
   * and a move within the page ends nothing.
   */
  #follow() {
    queueMicrotask(() => {
      if (!this.isConnected) return;

      if (this.#madeFor && this.#madeFor !== this.#identity) {
        if (this.#options.user === null) this.#herald?.logout();
        this.#end();
      }

      const {binding, panel} = this.#view;
      if (!binding) this.#begin();
      else if (binding.outdated) panel.select();
      binding?.followViewing();
    });
  }

  #begin() {
    const src = this.getAttribute('src') ?? '/ws';

    if (this.#herald === undefined && this.#options.user !== null) {
      const tokens = this.getAttribute('token-url');
      const options = tokens ? {token: () => fetchToken(tokens), ...this.options} : this.options;
      this.#herald = new Herald(src, options);
      this.#madeFor = this.#identity;

      // Requests with credentials cannot use the scripts' connection. Theirs opens while the token is fetched.
      document.head.appendChild(h('link', '', {rel: 'preconnect', href: src.replace(/^ws/, 'http')})).remove();
    }

    const herald = adapt(this.#herald, () => this.#follow());
    if (!herald) return;

    this.#view.binding = new Binding(herald, this.#view);
    this.#view.later();
  }

  #end() {
    const view = this.#view;
    view.binding?.close();
    view.binding = undefined;
    view.panel.settings.close();
    view.wipe();
    if (!this.#madeFor) return;

    this.#herald?.close();
    this.#herald = undefined;
    this.#madeFor = '';
  }
}

if (globalThis.customElements && !customElements.get('herald-inbox')) customElements.define('herald-inbox', HeraldInbox);
