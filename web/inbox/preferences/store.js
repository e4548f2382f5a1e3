import {retryLater} from '../retry.js';
import {ALL, CHANNELS, compose, merge, optionsAfter, resetPatch, rowsOf, switchPatch, USUAL, wishes} from './rules.js';
import {ownZone} from './zone.js';

// The settings panel saves merge patches, and reads everything again after a reconnect. To turn on a kind that
// muted covers, it replaces that pattern with "inbox":false in channels, so that the other kinds stay muted.

const TIMEOUT = 10_000; // ms for a request
const MAX_KEEPALIVE = 8_000; // characters; browsers reject such requests beyond 64 KiB in all
const RESUBSCRIBE = 'preferences/resubscribe';

/**
 * @typedef {import('./rules.js').Stored} Stored
 * @typedef {import('./rules.js').Patch} Patch
 *
 * @typedef {object} Change one of the first two
 * @property {(stored: Stored) => Patch} [patch] a function, because it must not build on an earlier one that has failed
 * @property {{kind?: string, workspace?: string}} [ends] an unsubscribe
 * @property {boolean} [flushed] it was sent ahead of its turn
 *
 * @typedef {object} Snapshot Each change makes a new object, so React can compare them.
 * @property {Stored} preferences including the changes that are being saved
 * @property {import('./rules.js').Kind[]} kinds the catalogue
 * @property {import('./rules.js').Options} [options] what the gateway can do; absent until the preferences have loaded
 * @property {string[]} channels those of each row: with `mobile` if the gateway has it
 * @property {import('./rules.js').Row[]} rows
 * @property {boolean} loaded
 * @property {boolean} saving
 * @property {''|'load'|'save'} failed
 * @property {(Error & {status?: number})|undefined} error why it failed
 * @property {boolean} offline the client is trying to reconnect
 * @property {import('herald-client').StateChange} connection
 */

/** @type {Snapshot} before anything has arrived */
export const unknown = {
  preferences: {}, kinds: [], channels: USUAL, rows: [], loaded: false, saving: false, failed: '', error: undefined, offline: false, connection: {state: 'connecting'},
};

/** @type {(document: Stored) => Stored} without the fields that only a frame or a GET has */
const storedIn = ({muted, channels, quietHours, emailSchedule, digestAt, unsubscribed, pausedUntil, pausedDays, timezone}) =>
  merge({}, {muted, channels, quietHours, emailSchedule, digestAt, unsubscribed, pausedUntil, pausedDays, timezone});

/** @type {(workspace: string) => string} */
const pathOf = (workspace) => `preferences/workspaces/${encodeURIComponent(workspace)}`;

/**
 * Calls a function when the page may be about to end. A phone ends a hidden page without any further event.
 *
 * @param {() => void} leave
 * @returns {() => void} stops that
 */
function onLeaving(leave) {
  const listening = new AbortController();
  const {signal} = listening;

  // Chromium fails the running requests between these two events.
  for (const type of ['beforeunload', 'pagehide']) globalThis.addEventListener?.(type, leave, {signal});
  globalThis.document?.addEventListener('visibilitychange', () => document.hidden && leave(), {signal});

  return () => listening.abort();
}

/**
 * One user's preferences, kept up to date, for `<herald-preferences>` and `usePreferences`. A change shows
 * at once and is undone if it cannot be saved.
 */
export class Store {
  #herald;
  #changed;
  #lost;
  #found;
  #workspace;
  #offs;
  #path;
  #state = unknown; // of this document alone
  #user = /** @type {string|undefined} */ (undefined);
  #login = new AbortController(); // ends the requests for that user, sent or queued
  #stored = /** @type {Stored} */ ({});
  #frames = 0; // so far
  #pending = /** @type {Set<Change>} */ (new Set());
  #queue = Promise.resolve(true);
  #unsaved = /** @type {(() => boolean)[]} */ ([]); // for each change that has failed since the user last made one: whether it is stored after all

  snapshot = unknown;

  /** For a workspace: the general preferences, from which it inherits. */
  general = /** @type {Store|undefined} */ (undefined);

  /**
   * @param {import('herald-client').Herald} herald
   * @param {() => void} changed is called after each change
   * @param {string} [workspace] edits the preferences for this workspace
   * @param {() => void} [lost] is called when a change could not be saved, also after `close`
   * @param {() => void} [found] is called when those changes have gone through after all
   */
  constructor(herald, changed, workspace, lost, found) {
    this.#herald = herald;
    this.#changed = changed;
    this.#lost = lost;
    this.#found = found;
    this.#workspace = workspace;
    this.#path = workspace ? pathOf(workspace) : 'preferences';
    if (workspace) this.general = new Store(herald, () => this.#redo(), undefined, lost, found);

    this.#offs = [
      herald.on('state', (connection) => this.#turn(connection)),
      herald.on('open', () => this.#open()),
      herald.on('clear', () => this.#clear()),
      onLeaving(() => this.#flush()),
      herald.on(workspace ? 'frame' : 'preferences', (/** @type {any} */ frame) => {
        if (workspace && (frame.type !== 'workspace' || frame.workspace !== String(workspace))) return;

        const stored = storedIn(workspace ? frame.preferences : frame);
        if (this.#mayExempt(stored) || (!workspace && this.#changesChannels(frame))) this.#request();

        this.#frames++;
        this.#take(stored);
        this.#redo();
      }),
    ];
    if (!workspace) this.#offs.push(this.#followWorkspaces());

    this.#turn({state: herald.state});
    if (herald.state === 'open') this.#open();
  }

  /** Stops following the client. Changes that were already made are still saved, unless the user changes. */
  close() {
    this.#changed = () => {};
    this.general?.close();
    this.#queue.then(() => { for (const off of this.#offs.splice(0)) off(); });
  }

  /**
   * Reads the preferences again, and resolves to whether that worked.
   *
   * @returns {Promise<boolean>}
   */
  async reload() { return !(await Promise.all([this.general?.reload(), this.#request()])).includes(false); }

  /**
   * Saves a merge patch, and resolves to whether that worked.
   *
   * @param {Patch} patch
   */
  update(patch) {
    const schedules = Object.values(patch.emailSchedule ?? {});
    const needsZone = patch.pausedDays?.length || patch.digestAt || schedules.includes('daily') || schedules.includes('weekly');
    if (needsZone && !patch.timezone) (this.general ?? this).#offerZone();

    return this.#request({patch: () => patch});
  }

  /**
   * Switches a channel for a row, and resolves to whether that was saved.
   *
   * @param {string} kind
   * @param {string} channel
   * @param {boolean} on
   */
  setChannel(kind, channel, on) {
    return this.#request({patch: (stored) => switchPatch(stored, this.snapshot.kinds, kind, channel, on, this.#context)});
  }

  /**
   * Sets when a row's e-mail is sent, and resolves to whether that was saved.
   *
   * @param {string} kind
   * @param {import('./rules.js').Schedule|''} schedule `''` removes the row's choice
   */
  setSchedule(kind, schedule) { return this.update({emailSchedule: {[kind]: schedule || null}}); }

  /**
   * Removes a row's switches, or with `*` those of all rows, and resolves to whether that was saved.
   *
   * @param {string} kind
   */
  async reset(kind) {
    // An unsubscribe survives the removal of its switch.
    const ended = this.snapshot.preferences.unsubscribed?.filter((pattern) => kind === ALL || pattern === kind) ?? [];

    // No request names a workspace's unsubscribe from one kind. Waiting keeps #flush from merging the two patches.
    const imported = ended.filter((pattern) => this.general && pattern !== ALL);
    if (imported.length && !await this.update({channels: Object.fromEntries(imported.map((pattern) => [pattern, {email: true}]))})) return false;

    const steps = ended.filter((pattern) => !imported.includes(pattern)).map((pattern) => this.#request(this.#ending(pattern)));
    steps.push(this.#request({patch: (stored) => resetPatch(stored, kind)}));

    return !(await Promise.all(steps)).includes(false);
  }

  /**
   * Ends one unsubscribe, restores the switches that it has replaced, and resolves to whether that was saved.
   *
   * @param {string} [kind] by default, that from all e-mail or from the store's workspace
   * @returns {Promise<boolean>}
   */
  async resubscribe(kind = ALL) {
    if (kind === ALL) return this.#request(this.#ending(kind));

    const isOwn = this.snapshot.preferences.unsubscribed?.includes(kind);
    const general = isOwn ? this : this.general ?? this;
    if (!await general.#request(general.#ending(kind))) return false;
    if (this.general && !await this.#request()) return false;

    // A wider switch or a default may still have it off. That is as the user had it, if a workspace has it on.
    const {preferences, kinds} = this.snapshot;
    const offBy = wishes(preferences, kinds, this.#context).offBy(kind, 'email');
    if (!offBy || offBy === 'workspace' || await this.#onInAWorkspace(kind)) return true;

    return this.setChannel(kind, 'email', true);
  }

  /**
   * @param {string} kind
   * @returns {Change}
   */
  #ending(kind) {
    return {ends: this.general ? {workspace: String(this.#workspace), kind} : {kind}};
  }

  /**
   * Whether a workspace turns on a kind's e-mail. One that cannot be read may do so. A workspace's store knows none.
   *
   * @param {string} kind
   */
  async #onInAWorkspace(kind) {
    const {preferences: general, kinds, options} = this.snapshot;
    const changed = this.general ? [] : options?.workspacesChanged?.filter(({switches}) => switches) ?? [];

    const reads = changed.map(({id}) => this.#send(this.#login.signal, pathOf(id))
      .then((stored) => !wishes(stored, kinds, {general}).offBy(kind, 'email'), () => true));

    return (await Promise.all(reads)).includes(true);
  }

  /**
   * Whether a frame may change `asPublished`, which only the options have.
   *
   * @param {Stored} stored
   */
  #mayExempt({emailSchedule = {}}) {
    const added = Object.keys(emailSchedule).filter((pattern) => !this.snapshot.preferences.emailSchedule?.[pattern]);

    return added.some((pattern) => emailSchedule[pattern] === 'immediate') || Boolean(this.snapshot.options?.asPublished?.length);
  }

  /**
   * Stores the browser's time zone if the user has none. It is a separate request whose failure is ignored, because a
   * gateway rejects it during an update, or if it does not know the zone.
   */
  #offerZone() {
    if (this.snapshot.options?.timezoneSource !== 'default' || this.#stored.timezone) return;

    this.#send(this.#login.signal, this.#path, 'PATCH', {timezone: ownZone()}).catch(() => {});
  }

  /**
   * Whether the user has been linked to a custom channel that has no column, or is not linked to one that has.
   *
   * @param {{linkedChannels?: string[]}} frame
   */
  #changesChannels({linkedChannels = []}) {
    const shown = this.#state.channels.filter((name) => !CHANNELS.includes(name));

    return this.#state.loaded && String(shown.sort()) !== String(linkedChannels);
  }

  /** The options list the workspaces that have preferences, so they are read again when one changes. */
  #followWorkspaces() {
    return this.#herald.on('frame', ({type}) => {
      if (type === 'workspace' && this.#state.options?.workspacesOff) this.#request();
    });
  }

  /** @returns {import('./rules.js').Context} */
  get #context() {
    const general = this.general?.snapshot;

    return {general: general?.preferences, options: this.#state.options, generalOptions: general?.options};
  }

  /** @param {Stored} stored */
  #take(stored) {
    // The options name the time zone of digests, which may be one of these.
    const zones = (/** @type {Stored} */ {quietHours, timezone}) => `${quietHours?.timezone} ${timezone}`;
    if (this.#state.options && zones(stored) !== zones(this.#stored)) this.#request();
    this.#stored = stored;
  }

  /** @param {import('herald-client').StateChange} connection */
  #turn(connection) {
    const {state} = connection;
    this.#redo({connection, offline: state === 'waiting' || (state === 'connecting' && this.#state.offline)});
  }

  #open() {
    if (this.#user !== undefined && this.#user !== this.#herald.userId) this.#clear();
    this.#user = this.#herald.userId;
    this.#request(); // frames are not replayed
  }

  #clear() {
    this.#login.abort();
    this.#login = new AbortController();
    this.#user = undefined;
    this.#stored = {};
    this.#pending.clear();
    this.#unsaved = [];
    this.#state = {...unknown, connection: this.#state.connection};
    this.#redo();
  }

  /**
   * Sends one request at a time, so that the gateway applies changes in the user's order.
   *
   * @param {Change} [change] without it, the request reads
   * @returns {Promise<boolean>}
   */
  async #request(change) {
    if (this.#user === undefined) return false;
    const {signal} = this.#login;
    if (change) {
      this.#pending.add(change);
      this.#unsaved = [];
      this.#redo({failed: '', error: undefined});
    }
    return this.#queue = this.#queue.then(async () => {
      if (signal.aborted) return false;
      const before = this.#stored;
      const outcome = await this.#exchange(signal, change).catch((error) => /** @type {Partial<Snapshot>} */ ({failed: change ? 'save' : 'load', error}));
      if (signal.aborted) return false;
      if (change) this.#pending.delete(change);
      if (change && outcome.failed) this.#unsaved.push(() => this.#hasStored(change, before));
      this.#redo(outcome);

      if (outcome.failed === 'load') retryLater(this.#herald, () => this.#reloadIfFailed(), outcome.error);
      if (outcome.failed !== 'save') return !outcome.failed;

      const lost = this.#unsaved.length > 0;
      if (lost) this.#lost?.();
      return !lost;
    });
  }

  #reloadIfFailed() { if (this.#offs.length && this.#state.failed === 'load') this.#request(); }

  /**
   * Whether the gateway has since sent preferences that include a change.
   *
   * @param {Change} change
   * @param {Stored} before what was stored when it was sent
   */
  #hasStored({patch}, before) {
    const stored = this.#stored;
    if (!patch || stored === before) return false;

    return JSON.stringify(merge(stored, patch(before))) === JSON.stringify(stored);
  }

  /** A request that has failed in the browser may have reached the gateway. Ends the failure if all changes are stored. */
  #checkUnsaved() {
    if (!this.#unsaved.length || !this.#unsaved.every((isStored) => isStored())) return;

    this.#unsaved = [];
    this.#found?.();
    if (this.#state.failed === 'save') this.#state = {...this.#state, failed: '', error: undefined};
  }

  /**
   * Sends the pending changes at once, because the page may not live until their turn. If it does, they are sent again.
   * The request includes the change that is under way, which may not have left the browser yet.
   */
  #flush() {
    const changes = [...this.#pending];
    if (changes.every(({flushed}) => flushed)) return;

    /** @type {(path: string, method: string, body: object) => void} */
    const send = (path, method, body) => { this.#send(this.#login.signal, path, method, body, true).catch(() => {}); };

    for (const change of changes) {
      change.flushed = true;
      if (change.ends) send(RESUBSCRIBE, 'POST', change.ends);
    }

    if (changes.some(({patch}) => patch)) send(this.#path, 'PATCH', this.#flushedPatch());
  }

  /** All flushed changes in one patch. Each of them is sent again as this, or the page's last request could undo a later one. */
  #flushedPatch() {
    let sum = /** @type {Patch} */ ({});
    for (const {patch, flushed} of this.#pending) {
      if (patch && flushed) sum = compose(this.#stored, sum, patch(merge(this.#stored, sum)));
    }

    return sum;
  }

  /**
   * Returns the response's JSON, or rejects with its `status`.
   *
   * @param {AbortSignal} login
   * @param {string} path
   * @param {string} [method]
   * @param {object} [json]
   * @param {boolean} [leaving] the page may be ending
   */
  async #send(login, path, method, json, leaving) {
    const body = JSON.stringify(json);
    const signal = AbortSignal.any([login, AbortSignal.timeout(TIMEOUT)]);
    const init = {signal, ...(json && {method, body, keepalive: body.length < MAX_KEEPALIVE, leaving})};

    const response = await this.#herald.request(path, init);
    if (response.ok) return response.json();

    const problem = await response.json().catch(() => null);
    throw Object.assign(new Error(problem?.detail || `The gateway returned HTTP ${response.status}.`), {status: response.status});
  }

  /**
   * @param {AbortSignal} login
   * @param {Change} [change]
   * @returns {Promise<Partial<Snapshot>>}
   */
  async #exchange(login, change) {
    if (change?.ends) await this.#send(login, RESUBSCRIBE, 'POST', change.ends);

    const frames = this.#frames;
    const patch = change?.patch && (change.flushed ? this.#flushedPatch() : change.patch(this.#stored));
    const document = await (patch ? this.#send(login, this.#path, 'PATCH', patch) : this.#send(login, `${this.#path}?include=options`));
    login.throwIfAborted();

    const stored = storedIn(document);
    // Nothing tells whether the response or a frame that came meanwhile is newer.
    if (frames !== this.#frames && JSON.stringify(stored) !== JSON.stringify(this.#stored)) this.#request();
    this.#take(stored);
    if (patch) return {options: optionsAfter(this.#state.options, patch)};

    const offered = [...USUAL, ...document.extraChannels ?? []];
    const channels = [...new Set([...CHANNELS, ...offered])].filter((name) => offered.includes(name));

    return {kinds: document.kinds ?? [], channels, options: document.options, loaded: true, ...(this.#state.failed === 'load' && {failed: '', error: undefined})};
  }

  /**
   * Applies the pending changes to what is stored.
   *
   * @param {Partial<Snapshot>} [fields]
   */
  #redo(fields) {
    this.#state = {...this.#state, ...fields};
    this.#checkUnsaved();
    const general = this.general?.snapshot;
    const {kinds, channels} = general ?? this.#state;
    const {failed, error} = general?.failed === 'load' ? general : this.#state;
    const loaded = this.#state.loaded && (general?.loaded ?? true);

    let preferences = this.#stored;
    let {options} = this.#state;
    for (const change of this.#pending) {
      const patch = change.patch?.(preferences) ?? {};
      preferences = merge(preferences, patch);
      options = optionsAfter(options, patch);
    }

    const rows = loaded ? rowsOf(preferences, kinds, channels, {...this.#context, options}) : [];

    this.snapshot = {...this.#state, kinds, channels, failed, error, loaded, preferences, options, rows, saving: this.#pending.size > 0};
    this.#changed();
  }
}
