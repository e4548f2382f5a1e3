import {ALL, CHANNELS, merge, resetPatch, rowsOf, switchPatch, USUAL} from './rules.js';

// The settings panel saves merge patches, and reads everything again after a reconnect. To turn on a kind that
// muted covers, it replaces that pattern with "inbox":false in channels, so that the other kinds stay muted.

const TIMEOUT = 10_000; // ms for a request

/**
 * @typedef {import('./rules.js').Stored} Stored
 * @typedef {import('./rules.js').Patch} Patch
 *
 * @typedef {object} Snapshot Each change makes a new object, so React can compare them.
 * @property {Stored} preferences including the changes that are being saved
 * @property {import('./rules.js').Kind[]} kinds the catalogue
 * @property {import('./rules.js').Options} [options] what the gateway can do; absent with release 0.6.0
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
const storedIn = ({muted, channels, quietHours, emailSchedule, digestAt, unsubscribed}) =>
  merge({}, {muted, channels, quietHours, emailSchedule, digestAt, unsubscribed});

/**
 * One user's preferences, kept up to date, for `<herald-preferences>` and `usePreferences`. A change shows
 * at once and is undone if it cannot be saved.
 */
export class Store {
  #herald;
  #changed;
  #offs;
  #path;
  #state = unknown; // of this document alone
  #user = /** @type {string|undefined} */ (undefined);
  #login = new AbortController(); // ends the requests for that user, sent or queued
  #stored = /** @type {Stored} */ ({});
  #frames = 0; // so far
  // Functions, because a patch must not build on an earlier one that has failed.
  #pending = /** @type {Set<(stored: Stored) => Patch>} */ (new Set());
  #queue = Promise.resolve(true);

  snapshot = unknown;

  /** For a workspace: the general preferences, from which it inherits. */
  general = /** @type {Store|undefined} */ (undefined);

  /**
   * @param {import('herald-client').Herald} herald
   * @param {() => void} changed is called after each change
   * @param {string} [workspace] edits the preferences for this workspace
   */
  constructor(herald, changed, workspace) {
    this.#herald = herald;
    this.#changed = changed;
    this.#path = workspace ? `preferences/workspaces/${encodeURIComponent(workspace)}` : 'preferences';
    if (workspace) this.general = new Store(herald, () => this.#redo());

    this.#offs = [
      herald.on('state', (connection) => this.#turn(connection)),
      herald.on('open', () => this.#open()),
      herald.on('clear', () => this.#clear()),
      herald.on(workspace ? 'frame' : 'preferences', (/** @type {any} */ frame) => {
        if (workspace && (frame.type !== 'workspace' || frame.workspace !== String(workspace))) return;

        this.#frames++;
        this.#take(storedIn(workspace ? frame.preferences : frame));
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
  update(patch) { return this.#request(() => patch); }

  /**
   * Switches a channel for a row, and resolves to whether that was saved.
   *
   * @param {string} kind
   * @param {string} channel
   * @param {boolean} on
   */
  setChannel(kind, channel, on) { return this.#request((stored) => switchPatch(stored, this.snapshot.kinds, kind, channel, on, this.#context)); }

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
    // An unsubscribe survives its removal unless it is turned on first.
    const ended = this.snapshot.preferences.unsubscribed?.filter((pattern) => kind === ALL || pattern === kind) ?? [];
    if (ended.length) this.update({channels: Object.fromEntries(ended.map((pattern) => [pattern, {email: true}]))});

    return this.#request((stored) => resetPatch(stored, kind));
  }

  /** The options list the workspaces that are off, so they are read again when one changes. */
  #followWorkspaces() {
    return this.#herald.on('frame', ({type}) => {
      if (type === 'workspace' && this.#state.options?.workspacesOff) this.#request();
    });
  }

  /** @returns {import('./rules.js').Context} */
  get #context() { return {general: this.general?.snapshot.preferences, options: this.#state.options}; }

  /** @param {Stored} stored */
  #take(stored) {
    // The time zone of digests may be that of the quiet hours.
    if (this.#state.options && stored.quietHours?.timezone !== this.#stored.quietHours?.timezone) this.#request();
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
    this.#state = {...unknown, connection: this.#state.connection};
    this.#redo();
  }

  /**
   * Sends one request at a time, so that the gateway applies changes in the user's order.
   *
   * @param {(stored: Stored) => Patch} [change] without it, the request reads
   * @returns {Promise<boolean>}
   */
  async #request(change) {
    if (this.#user === undefined) return false;
    const {signal} = this.#login;
    if (change) {
      this.#pending.add(change);
      this.#redo({failed: '', error: undefined});
    }
    return this.#queue = this.#queue.then(async () => {
      if (signal.aborted) return false;
      const outcome = await this.#exchange(signal, change).catch((error) => /** @type {Partial<Snapshot>} */ ({failed: change ? 'save' : 'load', error}));
      if (signal.aborted) return false;
      if (change) this.#pending.delete(change);
      this.#redo(outcome);
      return !outcome.failed;
    });
  }

  /**
   * @param {AbortSignal} login
   * @param {(stored: Stored) => Patch} [change]
   * @returns {Promise<Partial<Snapshot>>}
   */
  async #exchange(login, change) {
    const frames = this.#frames;
    const end = 'view' in this.#herald ? '' : '&'; // up to 0.6.0, a client appends its own query with another `?`
    const response = await this.#herald.request(change ? this.#path : `${this.#path}?include=options${end}`, {
      signal: AbortSignal.any([login, AbortSignal.timeout(TIMEOUT)]),
      ...(change && {method: 'PATCH', body: JSON.stringify(change(this.#stored))}),
    });
    if (!response.ok) {
      const problem = await response.json().catch(() => null);
      throw Object.assign(new Error(problem?.detail || `The gateway returned HTTP ${response.status}.`), {status: response.status});
    }
    const document = await response.json();
    login.throwIfAborted();
    const stored = storedIn(document);
    // Nothing tells whether the response or a frame that came meanwhile is newer.
    if (frames !== this.#frames && JSON.stringify(stored) !== JSON.stringify(this.#stored)) this.#request();
    this.#take(stored);
    if (change) return {};
    const channels = CHANNELS.filter((name) => USUAL.includes(name) || document.extraChannels?.includes(name));
    return {kinds: document.kinds ?? [], channels, options: document.options, loaded: true, ...(this.#state.failed === 'load' && {failed: '', error: undefined})};
  }

  /**
   * Applies the pending changes to what is stored.
   *
   * @param {Partial<Snapshot>} [fields]
   */
  #redo(fields) {
    this.#state = {...this.#state, ...fields};
    const general = this.general?.snapshot;
    const {kinds, channels} = general ?? this.#state;
    const {failed, error} = general?.failed === 'load' ? general : this.#state;
    const loaded = this.#state.loaded && (general?.loaded ?? true);

    const preferences = [...this.#pending].reduce((stored, change) => merge(stored, change(stored)), this.#stored);
    const rows = loaded ? rowsOf(preferences, kinds, channels, this.#context) : [];

    this.snapshot = {...this.#state, kinds, channels, failed, error, loaded, preferences, rows, saving: this.#pending.size > 0};
    this.#changed();
  }
}
