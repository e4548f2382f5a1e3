import {retryLater} from './retry.js';

const TIMEOUT = 10_000; // ms for the request

/** @typedef {{kind: string, label?: string|Record<string, string>, locked?: boolean, ignoreMutes?: boolean}} Entry of the catalogue; a final `*` makes `kind` a prefix */

/**
 * The closest entry that has a field, which by the gateway's rule decides it for a kind.
 *
 * @param {Entry[]} entries
 * @param {string} kind
 * @param {keyof Entry} field
 */
function entryWith(entries, kind, field) {
  const rank = (/** @type {Entry} */ entry) => (entry.kind.endsWith('*') ? entry.kind.length : Number.MAX_SAFE_INTEGER);

  return entries
    .filter((entry) => (entry.kind.endsWith('*') ? kind.startsWith(entry.kind.slice(0, -1)) : entry.kind === kind))
    .sort((a, b) => rank(b) - rank(a))
    .find((entry) => entry[field] !== undefined);
}

/**
 * Whether a mute stops a kind.
 *
 * @param {Entry[]} entries
 * @param {string} [kind]
 */
export function obeysMutes(entries, kind = '') {
  return !entryWith(entries, kind, 'locked')?.locked && !entryWith(entries, kind, 'ignoreMutes')?.ignoreMutes;
}

const byClient = /** @type {WeakMap<object, MutableKinds>} */ (new WeakMap());

/**
 * Knows from the gateway's catalogue which kinds can be muted, and their labels. It is fetched once for each connection.
 * The same response says whether the user has paused notifications.
 */
export class MutableKinds {
  #herald;
  #entries = /** @type {Entry[]|undefined} */ (undefined);
  #request = Promise.resolve();
  #fetched = false; // a request has succeeded
  #due = true; // the next `watch` fetches it
  #watchers = /** @type {Set<() => void>} */ (new Set()); // wait for the catalogue
  #changes = 0; // of the pause, which a response that was requested earlier must not undo

  pausedUntil = /** @type {string|undefined} */ (undefined);
  pausedDays = /** @type {string[]|undefined} */ (undefined);
  timezone = /** @type {string|undefined} */ (undefined); // of those days

  /** @param {import('herald-client').Herald} herald */
  static of(herald) {
    const kinds = byClient.get(herald) ?? new MutableKinds(herald);
    byClient.set(herald, kinds);
    return kinds;
  }

  /** @param {import('herald-client').Herald} herald */
  constructor(herald) {
    this.#herald = herald;
    herald.on('open', () => { this.#due = true; });
    herald.on('preferences', ({pausedUntil, pausedDays}) => {
      this.notePause(pausedUntil);
      this.pausedDays = pausedDays;
      if (pausedDays) this.#due = true; // for their time zone
    });
    herald.on('clear', () => {
      this.notePause(undefined);
      this.pausedDays = undefined;
    });
  }

  /** @param {string|undefined} until */
  notePause(until) {
    this.pausedUntil = until;
    this.#changes++;
  }

  /**
   * It is false until the first request has ended. If that has failed, every kind counts as mutable.
   *
   * @param {string} [kind]
   */
  has(kind) { return this.#entries !== undefined && obeysMutes(this.#entries, kind); }

  /** Whether a request has succeeded. */
  get known() { return this.#fetched; }

  /** Whether the first request has ended. */
  get ready() { return this.#entries !== undefined; }

  /**
   * The entry whose label names a kind, or else the kind by itself. A label for `*` would name all kinds alike.
   *
   * @param {string} kind
   */
  entryFor(kind) { return entryWith(this.#entries?.filter((entry) => entry.kind !== '*') ?? [], kind, 'label') ?? {kind}; }

  /** Resolves to whether the catalogue is known, after another try if it was not. */
  async load() {
    await this.#request;
    if (!this.#fetched) await this.#fetch();

    return this.#fetched;
  }

  /** The entries that a mute does not stop. */
  get exempt() { return this.#entries?.filter(({kind}) => !this.has(kind)) ?? []; }

  /** @param {() => void} changed is called if a request brings the catalogue, or is to be repeated */
  watch(changed) {
    if (this.#herald.userId && this.#due) this.#request = this.#fetch();
    if (!this.#fetched) this.#watchers.add(changed);

    const before = this.#entries;
    this.#request.then(() => this.#entries === before || changed());
  }

  /** @param {string} path */
  async #get(path) {
    const response = await this.#herald.request(path, {signal: AbortSignal.timeout(TIMEOUT)});
    if (!response.ok) throw new Error(); // it only leads to the retry

    return response.json();
  }

  async #fetch() {
    const changes = this.#changes;
    this.#due = false;

    try {
      const {kinds, pausedUntil, pausedDays} = await this.#get('preferences');
      if (changes === this.#changes) Object.assign(this, {pausedUntil, pausedDays});
      if (pausedDays) this.timezone = (await this.#get('preferences?include=options')).options.timezone;

      this.#entries = kinds ?? [];
      this.#fetched = true;
      this.#watchers.clear();
    } catch (error) {
      this.#entries ??= [];
      retryLater(this.#herald, () => this.#outdate(), error);
    }
  }

  /** Whoever still shows the catalogue calls `watch` again. */
  #outdate() {
    const watchers = this.#watchers;
    this.#watchers = new Set();
    this.#due = true;

    for (const changed of watchers) changed();
  }
}
