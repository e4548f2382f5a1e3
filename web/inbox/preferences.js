import {Push} from 'herald-client/push';
import {closest} from './closest.js';
import {h, say} from './dom.js';
import {guardDoubleClicks} from './double-click.js';
import {languageOf, watchLanguage} from './language.js';
import noticeCSS from './pause-notice.css';
import {Banners} from './preferences/banners.js';
import {resumeEmail} from './preferences/causes.js';
import {Link} from './preferences/link.js';
import {MuteList} from './preferences/mute-list.js';
import {Pause} from './preferences/pause.js';
import css from './preferences/preferences.css';
import {Quiet} from './preferences/quiet.js';
import {Schedules} from './preferences/schedules.js';
import {Scope} from './preferences/scope.js';
import {Store, unknown} from './preferences/store.js';
import {Table} from './preferences/table.js';
import english from './preferences/texts/en.js';
import {showUnsaved} from './preferences/unsaved.js';
import {WorkspaceNotes} from './preferences/workspace-notes.js';
import {Zone} from './preferences/zone.js';
import {PushSwitch, works} from './push-switch.js';
import {retryLater} from './retry.js';
import theme from './theme.css';
import {loadOwnWords} from './own-words.js';

// Each import is spelled out, so that an app's bundler finds the files. The build leaves out of the panel's file the
// texts that the inbox's file has too.
const translations = new Map(Object.entries({
  ar: () => [import('herald-client/inbox-ar'), import('./preferences/texts/ar.js')],
  de: () => [import('herald-client/inbox-de'), import('./preferences/texts/de.js')],
  es: () => [import('herald-client/inbox-es'), import('./preferences/texts/es.js')],
  fr: () => [import('herald-client/inbox-fr'), import('./preferences/texts/fr.js')],
  ja: () => [import('herald-client/inbox-ja'), import('./preferences/texts/ja.js')],
  pt: () => [import('herald-client/inbox-pt'), import('./preferences/texts/pt.js')],
  zh: () => [import('herald-client/inbox-zh'), import('./preferences/texts/zh.js')],
  'zh-Hant': () => [import('herald-client/inbox-zh-Hant'), import('./preferences/texts/zh-Hant.js')],
}));

// A server that renders React imports this file too.
const Base = /** @type {typeof HTMLElement} */ (globalThis.HTMLElement ?? class {});

/**
 * `<herald-preferences>` is the ready-made preferences panel. In it, users choose which kinds of notification they get
 * on each channel, pause notifications, set an email schedule and quiet hours, unmute resources, and turn on Web Push.
 *
 * @attr src The address of the gateway, with or without `/ws` at the end. The default is `/ws`.
 * @attr token-url A URL in your app that returns the user's JWT, either as plain text or as `{"token": "…"}`. Without
 *   this attribute, the page's cookies identify the user.
 * @attr channels The channels that have a column in the table, separated by spaces, as in `inbox email`. By default,
 *   the panel shows all available channels, including the custom channels that can reach the user.
 * @attr push The path of the service worker for Web Push. The default is `/herald-sw.js`. Set it to `off` to hide the
 *   Web Push switch.
 * @attr workspace Lets the user switch from their general preferences, on which the panel opens, to their preferences
 *   for this workspace.
 * @attr workspace-name The name to show for that workspace if the gateway doesn't supply a registered name.
 * @attr lang The language of the panel. The default is the page's language.
 * @attr words The URLs of words files, separated by spaces, as in `/words.pl.json /words.cs.json`. The panel loads the
 *   file whose name has the element's language, and uses its texts. A file without a language in its name is used if no
 *   other one matches.
 * @attr text-… Replaces one of the panel's texts, as in `text-title="Notifications"`.
 * @cssprop --herald-accent The accent color.
 * @cssprop --herald-radius How round the corners are. The default is `14px`.
 * @cssprop --herald-font The font, written as for the CSS `font` property.
 * @cssprop --herald-surface The background color, which can be light or dark.
 * @cssprop --herald-ink The color of text.
 * @cssprop --herald-soft The color of secondary text.
 * @cssprop --herald-line The color of borders and dividing lines.
 * @cssprop --herald-hover The background of highlighted rows, such as the row under the pointer.
 * @cssprop --herald-error The color of error messages.
 * @cssprop --herald-badge If you set it, the notice that a change wasn't saved has this color instead of
 *   `--herald-error`.
 * @slot title Replaces the panel's heading.
 * @slot footer Adds content at the end of the panel.
 * @csspart panel The whole panel.
 * @csspart title The panel's heading.
 * @csspart notice,retry The line that says that the panel is loading or has a problem, and its "Try again" button.
 * @csspart error That line while it says that a change wasn't saved.
 * @csspart unsaved The container of the notice that appears when a change fails after the panel was closed or hidden.
 *   It is outside this element, in the inbox or in the page's `body`.
 * @csspart paused,resume The line that says "Paused until …", and its "Resume" button.
 * @csspart pause,pause-title The section for pausing notifications, and the heading that opens it.
 * @csspart pause-summary The list of paused weekdays in that heading.
 * @csspart pause-hint Each explanation in that section.
 * @csspart pause-choices,pause-choice The container of the buttons that start a pause, and each button.
 * @csspart pause-date The field for the date on which the pause ends.
 * @csspart pause-days,pause-day The group of weekdays, and each day.
 * @csspart scopes,scope The choice between "Everywhere" and the current workspace, and each of the two options.
 * @csspart scope-hint In a workspace, the note that notifications without a workspace follow "Everywhere".
 * @csspart scope-title A heading that says that the preferences below it apply to all workspaces.
 * @csspart email-off,email-off-text A banner that explains why the user isn't getting email, and its text.
 * @csspart turn-on The "Turn on" button in that banner.
 * @csspart kinds The table of kinds and channels.
 * @csspart columns,column The table's header row, and each heading in it.
 * @csspart kind,all Each row of the table, and the first row, "All notifications".
 * @csspart kind-label The name of a row's kind.
 * @csspart locked The note in a row that says that the user can't turn off a channel.
 * @csspart origin The note in a row that says "Unsubscribed" or "Changed in this workspace".
 * @csspart reset The button that removes a row's choices for the workspace.
 * @csspart channel Each checkbox in the table.
 * @csspart inherited In a workspace, a checkbox that follows the user's general preferences.
 * @csspart overridden In a workspace, a checkbox that has its own value there.
 * @csspart schedules The section for email schedules.
 * @csspart schedules-title,schedules-hint That section's heading, and each of its explanations.
 * @csspart schedule-row A row in that section, with a label and a menu or time field.
 * @csspart schedule A menu for choosing a schedule.
 * @csspart digest-at,digest-zone The field for the time of daily and weekly digests, and the note that names its time
 *   zone.
 * @csspart exceptions The "Make an exception" button, which shows a menu for each kind.
 * @csspart workspace-notes The list of workspaces in which the user has different preferences.
 * @csspart workspace-note,workspace-note-text Each entry in that list, and its text.
 * @csspart workspace-button Each button in such an entry.
 * @csspart zone The row with the menu for the time zone of digests and paused days. The menu has the part `timezone`.
 * @csspart quiet The section for quiet hours.
 * @csspart quiet-label,quiet-switch The label of the switch for quiet hours, and the switch itself.
 * @csspart quiet-hint The explanation of quiet hours.
 * @csspart quiet-fields The container of the fields for quiet hours.
 * @csspart from,to,timezone The fields for the start, the end and the time zone.
 * @csspart quiet-said The error message that appears if the start and the end are the same.
 * @csspart push The section with the Web Push switch.
 * @csspart push-label,push-switch The switch's label, and the switch itself.
 * @csspart push-said The message that explains why Web Push couldn't be turned on or off.
 * @csspart push-hint The explanation of how the switch relates to the "Browser" column.
 * @csspart mutes The section that lists muted resources.
 * @csspart mutes-title That section's heading.
 * @csspart mutes-hint The note that names the kinds that ignore mutes.
 * @csspart mutes-list,mute The list of muted resources, and each entry in it.
 * @csspart mute-name,mute-date The name of a muted resource, and the date on which it was muted.
 * @csspart unmute The "Unmute" button.
 * @csspart mute-said The error message in an entry that couldn't be unmuted.
 * @csspart mutes-said The message that says that nothing is muted, or that the list couldn't be loaded.
 * @csspart mutes-more The button that loads more entries, or tries again after an error.
 */
export class HeraldPreferences extends Base {
  static observedAttributes = ['lang', 'words', 'src', 'token-url', 'channels', 'push', 'workspace', 'workspace-name',
    ...Object.keys(english).map((name) => `text-${name}`)];

  #link = new Link(this, (herald) => this.#use(herald));
  #store = /** @type {Store|undefined} */ (undefined); // the workspace's, if there is one
  #mutes = /** @type {MuteList|undefined} */ (undefined);
  #lang = 'en';
  #locale = 'en'; // of dates in sentences: the language of the texts
  #files = /** @type {string|null} */ (null); // the `words` attribute
  #words = /** @type {Record<string, string>} */ (english);
  #langs = /** @type {MutationObserver|undefined} */ (undefined);
  #switch = /** @type {PushSwitch|undefined} */ (undefined);
  #offered = /** @type {object|undefined} */ (undefined); // stands for the newest check of Web Push
  #due = false; // a draw
  #saving = false; // at the last draw
  #elsewhere = /** @type {Set<Store>} */ (new Set()); // they are saving in workspaces that the table does not show
  #unsaved = false; // since the user last began to change something
  #visited = /** @type {string|undefined} */ (undefined); // the workspace that the user has asked to see
  #root = /** @type {Node|undefined} */ (undefined); // also after the element has left it
  #sheet = new CSSStyleSheet();

  #text = (/** @type {string} */ name) => this.getAttribute(`text-${name}`) ?? this.#words[name];
  #title = h('h2', 'title');
  #pause = new Pause(this.#text, (patch) => this.#general?.update(patch), () => this.#later());
  #scope = new Scope(this.#text, () => this.#later());
  #banners = new Banners(this.#text, (cause) => this.#turnOn(cause));
  #defaults = h('h3', 'scope-title');
  #table = new Table(this.#text);
  #shared = h('h3', 'scope-title');
  #schedules = new Schedules(this.#text, (digestAt) => this.#general?.update({digestAt}), () => this.#later());
  #notes = new WorkspaceNotes(this.#text, {
    endSchedule: (id) => this.#changeIn(id, (store) => store.update({emailSchedule: null})),
    show: (id) => this.#visit(id),
  });
  #end = h('div', '');
  #quiet = new Quiet(this.#text, (quietHours) => this.#general?.update({quietHours}));
  #zone = new Zone((timezone) => this.#general?.update({timezone}));
  #pushHint = h('p', 'push-hint');
  #problem = h('span', '', {role: 'status'});
  #retry = h('button', 'retry', {type: 'button', hidden: true, onclick: () => this.#again()});
  #notice = h('div', 'notice', {}, this.#problem, this.#retry);
  #said = h('p', 'said', {role: 'status'});
  #panel = h('div', 'panel', {role: 'group', tabIndex: -1},
    h('slot', '', {name: 'title'}, this.#title), this.#notice, this.#pause.node, this.#scope.node, this.#scope.hint, this.#banners.node,
    this.#defaults, this.#table.node, this.#schedules.node, this.#notes.node, this.#shared, this.#zone.node, this.#quiet.node, this.#end,
    h('slot', '', {name: 'footer'}), this.#said);

  constructor() {
    super();
    this.#sheet.replaceSync(theme + css + noticeCSS);
    Object.assign(this.attachShadow({mode: 'open'}), {adoptedStyleSheets: [this.#sheet]}).append(this.#panel);
    guardDoubleClicks(this.#panel);
    this.#quiet.node.addEventListener('input', () => say(this.#said, '')); // the new times may be invalid
  }

  /**
   * The client that the element uses. By default, the element creates its own. To share a client that you have created,
   * assign it to this property. If your client isn't ready yet, assign `null`, and the element waits for it.
   */
  get herald() { return this.#link.herald; }
  set herald(herald) {
    if (herald === this.herald) return;
    this.#link.shared = herald;
    this.#link.follow();
  }

  /**
   * The options for the client that the element creates. If you change `user`, or change a `token` that is a string,
   * the element creates a new client.
   */
  get options() { return this.#link.options; }
  set options(options) {
    this.#link.setOptions(options ?? {});
    this.#later();
  }

  /**
   * The workspace whose preferences the user can switch to. It reflects the `workspace` attribute.
   */
  get workspace() { return this.getAttribute('workspace') || undefined; }
  set workspace(workspace) {
    if (workspace) this.setAttribute('workspace', workspace);
    else this.removeAttribute('workspace');
  }

  get #general() { return this.#store?.general ?? this.#store; }

  get #edited() { return this.#scope.inWorkspace ? this.#store : this.#general; }

  connectedCallback() {
    // What a page sets before the element is defined hides the accessors.
    for (const name of ['options', 'workspace', 'herald']) {
      const early = Object.getOwnPropertyDescriptor(this, name);
      if (early && Reflect.deleteProperty(this, name)) Reflect.set(this, name, early.value);
    }
    this.#root = this.getRootNode();
    this.#langs = watchLanguage(this, () => this.#translate());
    this.attributeChangedCallback();
  }

  disconnectedCallback() {
    this.#langs?.disconnect();
    this.#link.follow();
  }

  /**
   * @param {string} [name]
   * @param {string|null} [was]
   * @param {string|null} [value]
   */
  attributeChangedCallback(name, was, value) {
    if (name === 'workspace' && was !== value && this.#store) this.#use(this.herald ?? undefined, this.#scope.inWorkspace && !this.#visited);
    if (name === 'push') this.#withdrawPush();
    this.#translate();
    this.#link.follow();
    this.#later();
  }

  /**
   * @param {import('herald-client').Herald} [herald]
   * @param {boolean} [inWorkspace] shows the workspace's preferences, and not the general ones
   * @param {string} [visited] is shown in place of the element's workspace
   */
  #use(herald, inWorkspace = false, visited = undefined) {
    this.#visited = visited;
    this.#store?.close();
    this.#store = herald && new Store(herald, () => this.#later(), visited ?? this.workspace, this.#lost, () => { this.#unsaved = false; });
    this.#mutes?.close();
    this.#mutes = herald && new MuteList(herald, this.#text, () => this.#later(), this.#lost);
    if (this.#mutes) this.#end.append(this.#mutes.node);
    this.#scope.choose(inWorkspace);
    this.#withdrawPush();
    this.#draw();
  }

  /** @param {string} workspace */
  #visit(workspace) {
    const herald = this.herald ?? undefined;
    this.#use(herald, true, workspace);
    this.#panel.focus();

    // The next user may not belong there.
    const store = this.#store;
    const off = herald?.on('clear', () => {
      off?.();
      if (store === this.#store) this.#use(herald);
    });
  }

  /** Tells the user that a change was not saved, wherever the panel is by now. */
  #lost = () => {
    this.#unsaved = true;
    if (!this.checkVisibility() || !this.#general?.snapshot.loaded) showUnsaved(this.#root, this.#sheet, this.#text, this.#lang);

    this.#later();
  };

  #translate() {
    const lang = languageOf(this);
    const files = this.getAttribute('words');
    if (lang === this.#lang && files === this.#files) return;

    this.#lang = lang;
    this.#files = files;
    this.#loadTexts(lang, files);
  }

  /**
   * @param {string} lang
   * @param {string|null} files
   */
  async #loadTexts(lang, files) {
    const wanted = () => lang === this.#lang && files === this.#files;
    const failures = /** @type {unknown[]} */ ([]);
    const failed = (/** @type {unknown} */ error) => { failures.push(error); };

    const builtIn = translations.get(closest([...translations.keys()], lang) ?? '');
    const [loaded, own] = await Promise.all([
      builtIn && Promise.all(builtIn()).catch((error) => {
        reportError(error);
        failed(error);
      }),
      loadOwnWords(this, lang, 'preferences', async () => english, failed),
    ]);
    if (!wanted()) return;
    if (failures.length) retryLater(this.herald, () => this.isConnected && wanted() && this.#loadTexts(lang, files), failures[0]);

    // After an update of the gateway, the texts may be another version's.
    this.#words = {...english, ...loaded?.[0].default, ...loaded?.[1].default, ...own};
    this.#locale = loaded || own || lang.startsWith('en-') || this.hasAttribute('text-paused') ? lang : 'en';
    this.#later();
  }

  #later() {
    if (!this.#due) queueMicrotask(() => this.#draw());
    this.#due = true;
  }

  #draw() {
    this.#due = false;
    const focused = this.shadowRoot?.activeElement;
    const {preferences, options, kinds, loaded} = this.#general?.snapshot ?? unknown;
    const ownName = this.getAttribute('workspace-name');
    const scoped = this.#store?.general && options ? this.#store : undefined;
    const workspaceName = scoped?.snapshot.options?.workspaceName || this.#visited || ownName;
    this.#scope.draw(Boolean(scoped), workspaceName);

    const edited = this.#edited?.snapshot ?? unknown;
    const {offline, connection} = edited;
    const both = [this.#store?.snapshot ?? unknown, this.#general?.snapshot ?? unknown];
    const saving = this.#elsewhere.size > 0 || both.some((snapshot) => snapshot.saving);
    if (!loaded || (saving && !this.#saving)) this.#unsaved = false;

    const problem = both.find((snapshot) => snapshot.failed) ?? edited;
    const unsaved = this.#unsaved;
    const channels = this.#columns(edited);
    const mailed = channels.includes('email');
    const {inWorkspace} = this.#scope;

    say(this.#title, this.#panel.ariaLabel = this.#text('title'));
    say(this.#defaults, this.#text('defaults'));
    say(this.#shared, this.#text('all-workspaces'));
    this.#defaults.hidden = !channels.length || inWorkspace || !(scoped || options?.workspacesOff?.length);
    this.#shared.hidden = !inWorkspace;

    this.#pause.draw(this.#general?.snapshot ?? unknown, mailed, this.#locale);
    this.#banners.draw(mailed ? this.#edited : undefined, this.#lang, this.#visited ?? this.workspace, workspaceName);
    this.#table.node.hidden = !channels.length;
    this.#table.draw(this.#edited, channels, this.#lang, scoped);
    this.#schedules.draw(mailed ? this.#edited : undefined, this.#lang);
    this.#notes.draw(inWorkspace ? undefined : options, this.#lang, {id: this.workspace, name: ownName}, edited.kinds);
    this.#zone.draw(this.#general?.snapshot ?? unknown, this.#text('timezone'));
    this.#quiet.draw(preferences.quietHours, loaded, this.#general?.snapshot.options);
    this.#mutes?.draw(this.#lang, kinds);
    if (this.#mutes && !loaded) this.#mutes.node.hidden = true; // the panel's notice says why
    if (!loaded) this.#withdrawPush();
    else if (!this.#switch && connection.state !== 'open') this.#offered = undefined; // the check may have failed for that reason
    else if (!this.#offered) this.#offerPush();
    this.#switch?.draw();
    say(this.#pushHint, channels.includes('webpush') ? this.#text('push-hint') : '');

    const closed = connection.state === 'closed' || !this.#store && this.options.user === null;
    const state = closed ? 'closed' : offline ? 'offline' : edited.failed === 'load' ? 'failed' : edited.loaded ? '' : 'loading';
    say(this.#problem, [state, unsaved && 'save-failed'].flatMap((name) => (name ? this.#text(name) : [])).join(' '));
    this.#problem.title = problem.error?.message ?? connection.reason ?? '';
    this.#notice.part.toggle('error', unsaved);
    this.#notice.classList.toggle('warning', Boolean(state) && state !== 'loading');
    say(this.#retry, this.#text('retry'));
    this.#retry.hidden = !this.#store || state !== 'closed' && state !== 'failed';
    if (saving || this.#saving || !loaded) say(this.#said, loaded && !saving && !unsaved ? this.#text('saved') : '');
    this.#saving = saving;

    // Also a change on another device can take away what had the focus.
    if (focused && !focused.getClientRects().length) this.#panel.focus({preventScroll: true});
  }

  /**
   * The table's channels. Unless the page asks for it, Web Push needs a browser that has or can get a subscription.
   *
   * @param {import('./preferences/store.js').Snapshot} snapshot
   */
  #columns({channels, rows}) {
    const offered = channels.filter((name) => rows.some((row) => row.channels[name].offered));
    const wanted = this.getAttribute('channels')?.toLowerCase().split(/[\s,]+/).filter((name) => offered.includes(name));
    if (wanted) return [...new Set(wanted)];

    const pushes = this.#switch || this.#general?.snapshot.options?.browsers !== 0;
    return offered.filter((name) => name !== 'webpush' || pushes);
  }

  async #offerPush() {
    const offered = this.#offered = {};
    const herald = /** @type {import('herald-client').Herald & {push?: Push}} */ (this.herald);
    const worker = this.getAttribute('push');
    if (!herald || worker === 'off') return;
    const push = herald.push ??= new Push(herald, {worker: worker || undefined});
    if (!await works(push, worker) || offered !== this.#offered) return;
    this.#switch = new PushSwitch(push, this.#text);
    this.#switch.draw();
    this.#switch.node.append(this.#pushHint);
    this.#quiet.node.after(this.#switch.node);
    this.#later(); // its column
  }

  #withdrawPush() {
    this.#switch?.node.remove();
    this.#switch = this.#offered = undefined;
  }

  /** @param {import('./preferences/causes.js').Cause} cause */
  #turnOn({store, row, workspace}) {
    if (workspace) return this.#changeIn(workspace.id, async (other) => await other.reload() && resumeEmail(other));

    return store && (row ? store.resubscribe(row.kind) : resumeEmail(store));
  }

  /**
   * Changes the preferences for a workspace that the table does not show.
   *
   * @param {string} workspace
   * @param {(store: Store) => Promise<boolean>} change resolves to whether it was saved
   */
  async #changeIn(workspace, change) {
    const {herald} = this;
    if (!herald) return;

    const {userId} = herald;
    const store = new Store(herald, () => {}, workspace);
    this.#elsewhere.add(store);
    this.#later();

    const saved = await change(store);
    store.close();
    if (saved) await this.#general?.reload();

    this.#elsewhere.delete(store);
    if (!saved && herald.userId === userId) this.#lost();
    this.#later();
  }

  #again() {
    this.#panel.focus({preventScroll: true}); // the button disappears
    if (this.herald?.state === 'closed') this.herald.reconnect();
    else this.#store?.reload();
  }
}

if (globalThis.customElements && !customElements.get('herald-preferences')) customElements.define('herald-preferences', HeraldPreferences);
