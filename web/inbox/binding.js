import {followChanges} from './changes.js';
import {selects} from './filter.js';
import {FirstCount} from './first-count.js';
import {List} from './list.js';
import {followPushes} from './pushes.js';

const MINUTE = 60_000; // ms between updates of "3 min. ago"

/** All that an element has from one client: the list, the counts, the listeners and the switch for Web Push. */
export class Binding {
  herald;
  list;
  tally = /** @type {import('./tally.js').Tally|null|undefined} */ (undefined); // null: its code is being loaded, or waits for another try
  pushSwitch = /** @type {import('./push-switch.js').PushSwitch|undefined} */ (undefined);

  pausedUntil = /** @type {string|undefined} */ (undefined);

  #view;
  #offs;
  #clock = /** @type {any} */ (0);
  #viewed = ''; // the element's `viewing` and workspace when the client was last told, as JSON
  #endView = /** @type {(() => void)|undefined} */ (undefined);
  #firstCount;
  #listed; // the view's scope when the list was last told, as JSON

  /** Whether Web Push would work. `whenConnected`: the check may have failed because of an outage, or before the login. */
  #pushCheck = /** @type {'due'|'started'|'whenConnected'} */ ('due');

  /**
   * @param {import('herald-client').Herald} herald
   * @param {import('./view.js').View} view
   */
  constructor(herald, view) {
    const {scope, announcer, later, items: {opener}} = view;
    this.herald = herald;
    this.#view = view;
    this.#listed = JSON.stringify(scope);
    this.#firstCount = new FirstCount(herald, view.host.workspace, later); // before the list, whose request can wait
    this.list = new List(herald, later, scope.filter, scope.view);

    followPushes(herald);
    herald.addEventListener('notificationclick', opener.offerPush);
    addEventListener('hashchange', later); // a link to the settings may open in this page

    const notePause = (/** @type {{pausedUntil?: string}} */ {pausedUntil}) => {
      this.pausedUntil = pausedUntil;
      this.#tick();
    };
    notePause({});
    if (herald.state === 'open') herald.ready().then(notePause, () => {}); // if it has closed meanwhile, a new hello follows

    this.#offs = [
      herald.on('open', notePause),
      herald.on('state', ({state}) => { if (state === 'waiting' && this.#pushCheck === 'started' && !this.pushSwitch) this.#pushCheck = 'whenConnected'; }),
      herald.on('preferences', notePause),
      herald.on('clear', () => notePause({})),
      this.#firstCount.close,
      () => this.#endView?.(),
      () => removeEventListener('hashchange', later),
      () => herald.removeEventListener('notificationclick', opener.offerPush),
      // An inline panel has neither badge nor toasts, so it shows only what its list does.
      herald.toast((n) => announcer.add(n), (n) => !view.host.inline && selects({workspace: view.host.workspace}, n)),
      herald.on('clear', () => view.wipe()),
      followChanges(herald, (revise) => announcer.revise(revise)),
    ];
    this.followViewing();
  }

  /** Whether the tab or the workspace has changed since the list was told. */
  get outdated() { return this.#listed !== JSON.stringify(this.#view.scope); }

  get #closed() { return this.#view.binding !== this; }

  /** Draws now, and again in a minute or when the pause ends. */
  #tick() {
    const left = Date.parse(this.pausedUntil ?? '') - Date.now();

    clearTimeout(this.#clock);
    this.#clock = setTimeout(() => this.#closed || this.#tick(), left > 0 && left < MINUTE ? left : MINUTE);
    this.#view.later();
  }

  #reloadTally() {
    this.tally = undefined;
    this.#view.later();
  }

  /** Tells the list what to show. */
  select() {
    const {scope} = this.#view;
    this.#listed = JSON.stringify(scope);
    this.list.show(scope.view, scope.filter);
  }

  /** Tells the client which thing the page shows. */
  followViewing() {
    const {viewing, workspace} = this.#view.host;
    const viewed = JSON.stringify([viewing, workspace]);
    if (viewed === this.#viewed) return;

    this.#viewed = viewed;
    this.#endView?.();
    this.#endView = viewing ? this.herald.view(viewing, {workspace}) : undefined;
  }

  close() {
    this.list.close();
    this.tally?.close();
    this.pushSwitch?.node.remove();
    for (const off of this.#offs) off();
  }

  /**
   * How many notifications of the element's workspace are unread; 0 until that is known.
   *
   * @param {string[]} [kinds] default: of any kind
   */
  unread(kinds) {
    if (this.tally?.loaded) return this.tally.unread(kinds);
    if (kinds) return 0;

    // Without the gateway, the listed ones are all that is known.
    const {offline, items, readUpTo} = this.list.snapshot;
    const listed = offline ? items.filter((n) => !n.archived && !(n.read ?? n.id <= readUpTo)) : [];

    return this.#firstCount.unread || listed.length;
  }

  /** @param {boolean} wanted whether counts by workspace or kind are shown; most pages never run their code */
  async count(wanted) {
    this.#firstCount.follow(this.#view.host.workspace);

    if (wanted && this.tally === undefined && !this.#firstCount.pending) {
      this.tally = null;
      const loaded = await import('herald-client/tally').catch(reportError);
      if (this.#closed) return;

      if (loaded) this.tally = new loaded.Tally(this.herald, this.#view.later);
      else this.#view.retry(() => this.#reloadTally());
    }

    this.tally?.follow(this.#view.host.workspace, wanted);
  }

  /**
   * Adds the switch for push messages when the panel is first shown, or at once if the user has allowed
   * notifications: then the page also answers the worker.
   */
  async offerPush() {
    const view = this.#view;
    const worker = view.host.getAttribute('push');
    const connected = this.herald.state === 'open';
    const due = this.#pushCheck === 'due' || (this.#pushCheck === 'whenConnected' && connected);
    const needed = view.host.open || globalThis.Notification?.permission === 'granted';
    if (!due || !needed || worker === 'off') return;

    this.#pushCheck = 'started';
    const loaded = await view.onDemand().catch(() => undefined);
    if (!loaded) {
      view.retry(() => {
        this.#pushCheck = 'due';
        view.later();
      });
      return;
    }

    const pushSwitch = await loaded.pushSwitch(this.herald, worker, view.presenter.text);
    if (this.#closed || this.pushSwitch) return;

    if (pushSwitch) {
      this.pushSwitch = pushSwitch;
      view.panel.scroller.after(pushSwitch.node);
      pushSwitch.draw();
    } else if (!connected) {
      this.#pushCheck = 'whenConnected';
      view.later();
    }
  }
}
