import {Herald} from 'herald-client';
import {Binding} from './binding.js';
import {h} from './dom.js';
import {watchLanguage} from './language.js';
import {clientOptions} from './token.js';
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
 * `<herald-inbox>` is the ready-made inbox. It shows a bell with a badge, which opens a panel with the user's
 * notifications.
 *
 * When the inbox displays a message, it follows these rules:
 *
 * - It ignores any field whose value has the wrong type.
 * - It loads images without sending a referrer.
 * - For a group, it names the people involved, as in "Ana, Bo and 3 others". People who have no `name` are counted
 *   among the others.
 * - If a group's message has no picture, it shows the avatars or initials of the two most recent people.
 * - If the names don't reveal how many events a group has, it adds a count such as "2 updates".
 *
 * @attr src The address of the gateway, with or without `/ws` at the end. The default is `/ws`.
 * @attr token-url A URL in your app that returns the user's JWT, either as plain text or as `{"token": "…"}`. Without
 *   this attribute, the page's cookies identify the user.
 * @attr inline Shows the panel directly in the page, without a bell.
 * @attr stack Shows one row for each resource, instead of one for each notification. A row shows one of the resource's
 *   notifications, the number that are unread, and their kinds. While the panel is open, the inbox loads up to 2,000
 *   notifications to fill the rows, and it loads more as the user scrolls.
 * @attr search Shows a search field, which accepts up to 85 characters. The Escape key clears it. If the user opens a
 *   result and later reopens the panel, their search is still there, unless a notification has arrived in the meantime.
 * @attr toasts Set it to `off` to stop the inbox from showing toasts for new notifications.
 * @attr sound Plays a sound when a notification arrives. Without a value, the inbox plays two short notes. To use your
 *   own sound, set it to the URL of an audio file.
 * @attr push The path of the service worker for Web Push. The default is `/herald-sw.js`. Set it to `off` to hide the
 *   Web Push switch. If you have created your own `Push` object, assign it to `herald.push` so that the switch uses it.
 * @attr tabs The inbox's tabs, as JSON in the same format as the `tabs` property. The default is
 *   `["all", "unread", "archived"]`.
 * @attr workspace Shows only this workspace's notifications, and notifications that have no workspace. By default, the
 *   inbox shows all workspaces.
 * @attr viewing The resource that the page is showing, such as `issue:17`. Its notifications are marked as read while
 *   the user looks at the page. The element calls the client's `view()` method with this value and its own `workspace`.
 * @attr settings Set it to `off` to hide the settings button, which opens the preferences panel. Unless it is `off`,
 *   the preferences panel also opens when the page's URL ends in `#herald-settings`.
 * @attr channels The channels that have a column in the preferences panel, separated by spaces, as in `inbox email`. By
 *   default, the panel shows all available channels.
 * @attr lang The language of the inbox. The default is the page's language. If Herald doesn't have that language, the
 *   inbox uses English for its texts, and also for times and numbers. To add the language, set `words`.
 * @attr words The URLs of words files, separated by spaces, as in `/words.pl.json /words.cs.json`. The inbox and its
 *   preferences panel load the file whose name has the element's language, and use its texts. A file without a language
 *   in its name is used if no other one matches.
 * @attr text-… Replaces one of the inbox's texts, as in `text-title="Updates"`. In a text, `{n}` stands for a number
 *   and `{text}` for the notification's text. The texts whose names start with `others-` and `events-` accept every
 *   plural category of `Intl.PluralRules`, as in `text-others-few`. If you set `text-now`, times and numbers are in the
 *   element's language even if Herald doesn't have it.
 * @fires notificationclick The user has clicked a notification in the list, a toast or a push notification, or has
 *   pressed Enter on a notification. `event.detail` is the notification.
 *
 *   `event.url` is the absolute URL of the link or button that was clicked, or otherwise the message's URL. It is
 *   `undefined` if there is no URL, and for a plain click on a link that has `target="_blank"` or `download`.
 *
 *   After the event, the inbox marks the notification as read and follows its link. Call `event.preventDefault()` to
 *   prevent both. You can then call `event.markRead()` to mark what the click would have marked: the notification or,
 *   with `stack`, its whole row.
 * @fires notificationaction The user has clicked one of a notification's buttons, and the gateway has saved that
 *   action. `event.detail` is `{notification, action}`, and `event.url` is the button's link. Call
 *   `event.preventDefault()` to stop the inbox from following the link.
 * @fires notificationopen The user has asked to open a link somewhere else, such as in a new tab, by clicking with the
 *   middle button or holding Ctrl, ⌘, Shift or Alt. If the notification or button has a URL, this event fires instead
 *   of `notificationclick` or `notificationaction`.
 *
 *   `event.detail` is `{notification}`, and also has `action` if the user clicked a button. `event.url` is the link.
 *   The panel stays open, and you can't cancel the event.
 * @cssprop --herald-accent The accent color. The inbox makes text on this color black or white, and adjusts text in
 *   this color so that it stays readable. The bell doesn't use it, and inherits your page's `color`.
 * @cssprop --herald-radius How round the corners are. The default is `14px`.
 * @cssprop --herald-font The font, written as for the CSS `font` property.
 * @cssprop --herald-surface The background color, which can be light or dark.
 * @cssprop --herald-ink The color of text.
 * @cssprop --herald-soft The color of secondary text.
 * @cssprop --herald-line The color of borders and dividing lines.
 * @cssprop --herald-hover The background of a notification or button under the pointer.
 * @cssprop --herald-unread The background of unread notifications.
 * @cssprop --herald-shadow The shadow of the panel and of toasts, written as for `box-shadow`.
 * @cssprop --herald-badge The background of the badge.
 * @cssprop --herald-on-badge The color of the number on the badge.
 * @cssprop --herald-width The width of the panel. The default is `400px`.
 * @cssprop --herald-height The height of the panel. By default, it adapts to the height of the window.
 * @cssprop --herald-success,--herald-warning,--herald-error The colors for messages with that `severity`.
 * @slot bell Replaces the bell icon.
 * @slot title Replaces the panel's heading.
 * @slot actions Adds your own buttons to the header.
 * @slot empty Replaces what the panel shows when the list is empty.
 * @slot empty-search Replaces what the panel shows when a search has no results.
 * @slot footer Adds content below the list.
 * @csspart bell The button that opens the panel.
 * @csspart badge The number on the bell.
 * @csspart icon Each built-in icon, including the bell's.
 * @csspart toasts The container of all toasts.
 * @csspart toast One toast.
 * @csspart panel The whole panel.
 * @csspart header The panel's header.
 * @csspart title The heading in the header.
 * @csspart settings The button that opens the preferences panel.
 * @csspart back The button that returns from the preferences panel to the list.
 * @csspart close The button that closes the panel or a toast.
 * @csspart search,search-input The search field, and the input element inside it.
 * @csspart bulk The container of the buttons that change the whole list.
 * @csspart read-all,archive-read The "Mark all read" and "Archive all read" buttons.
 * @csspart view The row of tabs.
 * @csspart tab,selected Each tab, and the selected tab.
 * @csspart count The unread count in a tab.
 * @csspart notice,retry The line that reports a problem, such as a lost connection, and its "Try again" button.
 * @csspart bell-paused The pause symbol on the bell, while the user has paused their notifications.
 * @csspart paused,resume The line that says "Paused until …", and its "Resume" button.
 * @csspart preferences The container of the preferences panel.
 * @csspart scroller The area that scrolls.
 * @csspart list The list of notifications.
 * @csspart day A date heading in the list, such as "Today".
 * @csspart arrivals The button that reveals new notifications, such as "2 new".
 * @csspart older The "Show older" button at the end of the list.
 * @csspart empty,empty-title,empty-hint What the panel shows when the list is empty, and its two lines of text.
 * @csspart item,unread Each notification in the list, and each unread one.
 * @csspart content The content of a notification or a toast.
 * @csspart item-title,item-text A message's title and text.
 * @csspart link The title, or the text if there is no title, when it links to the message's `url`.
 * @csspart more The "Show more" button that expands a long text.
 * @csspart actors The names of the people in a group.
 * @csspart events The number of events in a group, such as "2 updates".
 * @csspart progress,progress-bar A message's progress with its percentage, and the bar itself.
 * @csspart time The time of a notification.
 * @csspart workspace The name of a row's workspace. It appears if the list has a resource with the same name from
 *   another workspace.
 * @csspart read The button that marks a notification as read or unread.
 * @csspart archive The button that archives a notification, or moves it back to the inbox.
 * @csspart mute,muted The mute button, and that button while the resource is muted.
 * @csspart figure The container of the pictures beside a message.
 * @csspart avatar A person's picture or initial.
 * @csspart picture The message's `icon`, or the default picture.
 * @csspart severity The symbol for a message's `severity`.
 * @csspart info,success,warning,error The symbol for one particular severity.
 * @csspart item-actions The container of a notification's buttons.
 * @csspart action,primary Each of those buttons, and the first one.
 * @csspart action-taken The action that the user has chosen, which replaces the buttons.
 * @csspart action-said The error message that appears when an action or another change fails.
 * @csspart stack With the `stack` attribute, the row for a resource. It is also an `item`.
 * @csspart nested A notification inside an expanded row. It is also an `item`.
 * @csspart stack-summary The container of a row's kinds and its expand button.
 * @csspart stack-count The number of unread notifications in a row. If all of them are unread, a dot takes its place.
 * @csspart stack-toggle The button that expands or collapses a row.
 * @csspart kinds,kind The labels of the kinds in a row, and each label. They appear if the row has several kinds, or an
 *   urgent one.
 * @csspart urgent The label of a kind that ignores mutes, while the row has an unread notification of that kind.
 * @csspart status The area below the list that holds the notice of a pause, the undo notice and the keyboard shortcuts.
 * @csspart undo-notice The notice that says what the user has just done.
 * @csspart undo-subject The title of the row that was changed, in that notice.
 * @csspart undo The "Undo" button.
 * @csspart mute-notice,mute-undo The undo notice and its "Undo" button after the user has muted or unmuted a resource.
 * @csspart dismiss The button that closes the undo notice or the list of keyboard shortcuts.
 * @csspart keys,keys-button The list of keyboard shortcuts, and the button that opens it.
 * @csspart key The symbol for one key.
 * @csspart push The section with the Web Push switch.
 * @csspart push-label,push-switch The switch's label, and the switch itself.
 * @csspart push-said The message that explains why Web Push couldn't be turned on or off.
 */
export class HeraldInbox extends Base {
  static observedAttributes = ['lang', 'words', 'inline', 'stack', 'src', 'token-url', 'workspace', 'viewing', 'tabs', 'settings', 'search',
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

  /**
   * The client that the element uses. By default, the element creates its own. To share a client that you have created,
   * assign it to this property. If your client isn't ready yet, assign `null`, and the element waits for it.
   */
  get herald() { return this.#herald; }
  set herald(herald) {
    if (herald === this.#herald) return;
    this.#end();
    this.#herald = herald;
    if (this.isConnected) this.#begin();
  }

  /**
   * The options for the client that the element creates. If you change `user`, or change a `token` that is a string,
   * the element creates a new client. A new `token` function replaces the old one. The other options are only read when
   * a client is created, so set them before you add the element to the page, or immediately afterward in the same task.
   */
  get options() { return this.#options; }
  set options(options) {
    const {token} = this.#options;
    this.#options = options ?? {};
    this.#follow();

    // A new function may return another user's token. An app that sets `user` says so itself.
    if (this.#madeFor && token !== this.#options.token && !this.#options.user) this.#herald?.checkToken();
  }

  /**
   * Functions that decide how notifications are displayed, one for each kind. For example:
   * `{'order.shipped': (n) => ({title: …})}`.
   *
   * If a renderer returns a DOM node, links in that node behave like the inbox's own links, and clicking a button or
   * form field in it doesn't open the notification. If a renderer throws an error, the inbox reports the error and
   * displays the notification in the default way. Renderers run again when the language changes.
   */
  get renderers() { return this.#view.presenter.renderers; }
  set renderers(renderers) {
    this.#view.presenter.renderers = renderers ?? {};
    this.#view.redraw();
  }

  /**
   * The inbox's tabs, for example `['all', {label: 'Mentions', kinds: ['mention.*']}, 'archived']`. The `tabs`
   * attribute takes the same value as JSON.
   *
   * Each tab is `'all'`, `'unread'`, `'archived'`, or an object with a `label` and 1 to 100 `kinds`. End a kind with
   * `*` to match a prefix. If the value is invalid, the inbox reports an error in the console and keeps its current
   * tabs.
   *
   * Each tab shows its unread count, with two exceptions: `archived` never does, and `all` doesn't if there is also an
   * `unread` tab. If there is only one tab, the row of tabs is hidden.
   */
  get tabs() { return this.#view.panel.tabs.given; }
  set tabs(tabs) {
    this.#view.panel.tabs.given = tabs;
    this.#follow();
    this.#view.later();
  }

  /**
   * Limits the list, the badge, toasts and "Mark all read" to this workspace's notifications, and notifications that
   * have no workspace. It reflects the `workspace` attribute.
   */
  get workspace() { return this.getAttribute('workspace') || undefined; }
  set workspace(workspace) {
    if (workspace) this.setAttribute('workspace', workspace);
    else this.removeAttribute('workspace');
  }

  /**
   * The resource that the page is showing. Its notifications are marked as read while the user looks at the page. It
   * reflects the `viewing` attribute.
   */
  get viewing() { return this.getAttribute('viewing') || undefined; }
  set viewing(viewing) {
    if (viewing) this.setAttribute('viewing', viewing);
    else this.removeAttribute('viewing');
  }

  /** Whether the panel is open. This property is read-only: use `show()` and `hide()` to change it. */
  get open() { return this.inline || this.#view.shown; }

  /** Whether the panel appears directly in the page, without a bell. It reflects the `inline` attribute. */
  get inline() { return this.hasAttribute('inline'); }
  set inline(inline) { this.toggleAttribute('inline', Boolean(inline)); }

  /** Whether the list has one row for each resource. It reflects the `stack` attribute. */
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
      this.#herald = new Herald(src, clientOptions(this));
      this.#madeFor = this.#identity;

      // Requests with credentials cannot use the scripts' connection. Theirs opens while the token is fetched.
      document.head.appendChild(h('link', '', {rel: 'preconnect', href: src.replace(/^ws/, 'http')})).remove();
    }

    if (!this.#herald) return;

    this.#view.binding = new Binding(this.#herald, this.#view);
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
