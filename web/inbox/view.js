import {Announcer, openViews} from './announcer.js';
import {BELL, h, icon} from './dom.js';
import {nothing} from './list.js';
import {Opener} from './opener.js';
import {Panel} from './panel.js';
import {present} from './place.js';
import {Presenter} from './presenter.js';
import {retryLater} from './retry.js';
import {figureFor, words} from './words.js';

// Last, because the scripts compress better when no styles lie between them.
import theme from './theme.css';
import css from './inbox.css';

// Limit: Browsers without CSS relative colours show a muted accent. If you set --herald-surface, also set
// --herald-ink and --herald-soft for them.

/** @typedef {import('./content.js').Notification} Notification */

const FRAME = 16; // ms; a burst of notifications is drawn once

/** The element's shadow tree: the bell, and the panel that it opens. It decides when they are drawn. */
export class View {
  /** Undefined while the element has no client. */
  binding = /** @type {import('./binding.js').Binding|undefined} */ (undefined);

  /** Whether the panel is open as a popover. */
  shown = false;

  host;
  presenter;
  items; // what the list's items and the toasts need
  panel;
  announcer = new Announcer(this);
  #badge = h('span', 'badge', {ariaHidden: 'true'});
  #paused = h('span', 'bell-paused', {hidden: true});
  bell = h('button', 'bell', {ariaHasPopup: 'dialog'}, h('slot', '', {name: 'bell'}, icon(BELL)), this.#badge, this.#paused);

  #root;
  #timer = /** @type {any} */ (0);
  #missedLoads = /** @type {(() => unknown)[]} */ ([]); // while the element was not in the page
  #placing = new AbortController(); // while the panel is open

  /** @param {import('./inbox.js').HeraldInbox} host */
  constructor(host) {
    const presenter = new Presenter(host);
    this.host = host;
    this.presenter = presenter;
    this.items = {
      text: presenter.text,
      opener: new Opener(host, presenter.translate, (id) => this.binding?.list.markOpened(id)),
      draw: (/** @type {Notification} */ n, /** @type {string} */ slot) => presenter.draw(n, slot, (action, elsewhere) => this.#act(n, action, elsewhere)),
    };

    this.panel = new Panel(this);
    this.panel.node.onbeforetoggle = (e) => this.#toggle(/** @type {ToggleEvent} */ (e).newState === 'open');
    this.bell.popoverTargetElement = this.panel.node;

    const style = new CSSStyleSheet(); // no Content-Security-Policy forbids it
    style.replaceSync(theme + css);
    this.#root = host.attachShadow({mode: 'open'});
    this.#root.adoptedStyleSheets = [style];
    this.#root.append(this.bell, this.panel.node, this.announcer.node, this.panel.outcome);
  }

  /** What the list is to show. */
  get scope() {
    const {view, kinds} = this.panel.tabs.current;
    return {view, filter: {workspace: this.host.workspace, kinds}};
  }

  /** Loads on-demand.js once, and its styles. */
  async onDemand() {
    const all = await import('herald-client/on-demand');
    this.#root.adoptedStyleSheets[1] = all.style;
    Object.assign(words.en, all.triageWords.en);

    return all;
  }

  /** @param {() => unknown} load has failed to load a script, and is called again once the element is in the page */
  retry(load) { retryLater(this.host.herald, () => (this.host.isConnected ? load() : this.#missedLoads.push(load))); }

  /** Draws soon. */
  later = () => {
    if (!this.#timer) this.#timer = setTimeout(() => this.draw(), FRAME);
  };

  /** Draws soon, also the items and toasts that have not changed. */
  redraw = () => {
    this.panel.feed.outdate();
    this.announcer.toasts?.revise((n) => ({...n}));
    this.later();
  };

  /** Removes what the page has of a user's notifications, visible or not. */
  wipe() {
    this.panel.clear();
    this.announcer.clear();
    this.later();
  }

  /** The element has left the page, which closes the panel without an event. */
  removed() {
    this.shown = false;
    this.#placing.abort();
  }

  draw() {
    const {host, binding, panel, presenter: {text, format}} = this;
    const {workspace} = host;
    const snapshot = binding?.list.snapshot ?? {...nothing, loading: host.options.user !== null};
    const unread = (/** @type {string[]|undefined} */ kinds) => (workspace || kinds ? binding?.unread(kinds) ?? 0 : snapshot.unread);
    this.#timer = 0;
    if (host.isConnected) for (const load of this.#missedLoads.splice(0)) load();
    if (binding && host.open) openViews.add(this);
    else openViews.delete(this);

    binding?.count(Boolean(workspace) || (host.open && panel.tabs.byKind));

    // The gateway has one "seen" position for all workspaces, so opening one would clear the others' badges.
    const fresh = workspace ? unread(undefined) : snapshot.unseen;
    const figure = figureFor(fresh, format);
    this.#badge.textContent = figure;
    this.#badge.hidden = !fresh;
    const paused = Date.parse(binding?.pausedUntil ?? '') > Date.now();
    this.#paused.hidden = !paused;
    this.bell.title = paused ? text('bell-paused') : '';
    this.bell.ariaLabel = text(paused ? 'bell-paused' : 'title') + (fresh ? `, ${text('new', figure)}` : '');

    // The other parts must not delay the badge.
    const counts = workspace ? binding?.tally : snapshot;
    // oxlint-disable-next-line no-undef -- gateway.d.ts declares it
    if (counts?.loaded && typeof $$preload !== 'undefined') $$preload(words);

    if (host.hasAttribute('search') && (host.open || counts?.loaded)) panel.offerSearch();
    if (snapshot.loaded && location.hash === '#herald-settings') {
      this.onDemand().then((loaded) => loaded.followLink(host, panel.settings)).catch(reportError);
    }
    binding?.offerPush().catch(() => {}); // then there is no switch
    if (!host.open) return;

    const partial = workspace || snapshot.q || (host.inline && panel.tabs.current.kinds); // a bell's badge counts every kind
    if (snapshot.unseen && !partial && !document.hidden && host.checkVisibility()) binding?.list.seen();

    // The search field would move the items, and a stack has other rows.
    panel.offerTriage();
    const waits = panel.searchLoading || (host.stack && panel.triageLoading);
    panel.draw(waits ? nothing : snapshot, unread);
    binding?.pushSwitch?.draw();
  }

  /** @param {boolean} opens */
  #toggle(opens) {
    const {panel} = this;
    this.shown = opens;
    this.bell.ariaExpanded = String(opens);
    this.#placing.abort();

    if (!opens) {
      if (panel.node.contains(this.#root.activeElement)) this.bell.focus();
      panel.closing();
      this.later();
      return;
    }

    this.announcer.toasts?.clear();
    panel.opening();

    this.#placing = new AbortController();
    const {signal} = this.#placing;
    present(panel.node, this.bell, signal);
    panel.node.addEventListener('toggle', () => panel.node.focus({preventScroll: true}), {signal, once: true});
  }

  /**
   * Rejects if the gateway has not stored the action. An ephemeral notification has nothing to store it in.
   *
   * @param {Notification} n
   * @param {import('./content.js').Action} action whose `url` is safe
   * @param {string} [elsewhere] the URL, if the user wants it in a new tab
   */
  async #act(n, action, elsewhere) {
    if (n.id) await this.binding?.list.act(n.id, action.id);

    this.announcer.node.textContent = `${this.presenter.text('action-chosen')} ${action.label}`;
    this.announcer.toasts?.revise((shown) => (shown === n || (n.id && shown.id === n.id) ? undefined : shown));
    this.items.opener.follow(n, action, elsewhere);
  }
}
