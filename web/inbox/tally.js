import {now} from '../client/src/clock.js';
import {selects} from './filter.js';

const SETTLE = 100; // ms; a burst of frames costs one request
const PACE = 2_000; // ms between requests while changes keep coming
const BURST = 5; // requests before the pace applies
const PAUSE_MAX = 300_000; // ms, after failures

/** @typedef {{unread: number, kinds: Record<string, number>, workspaces?: Record<string, number>, about?: Record<string, number>}} Counts */

/**
 * Unread counts by workspace, kind and thing. Frames carry only the total, so the others are fetched after
 * a change: one request at a time, and only while somebody can see them.
 */
export class Tally {
  #herald;
  #changed;
  #offs;
  #workspace = /** @type {string|undefined} */ (undefined);
  #about;
  #wanted = false;
  #counts = /** @type {Counts|undefined} */ (undefined);
  #earlier = /** @type {Map<string|undefined, Counts>} */ (new Map()); // the last counts of other workspaces
  #stale = true;
  #run = {}; // replaced when a response is no longer wanted
  #timer = /** @type {any} */ (0); // also set during the request
  #due = 0; // now() from which the next request is within the pace
  #pause = 0; // ms, after a failure

  /**
   * @param {import('herald-client').Herald} herald
   * @param {() => void} changed
   * @param {(string|number)[]} [about] up to 100 things
   */
  constructor(herald, changed, about) {
    this.#about = about;
    this.#herald = herald;
    this.#changed = changed;
    const plan = () => this.#plan();
    const doubt = () => {
      this.#stale = true;
      plan();
    };
    /** @type {import('herald-client').Shows} */
    const shows = (n) => about?.some((thing) => selects({workspace: this.#workspace, about: thing}, n));
    globalThis.document?.addEventListener('visibilitychange', plan);
    this.#offs = [
      () => globalThis.document?.removeEventListener('visibilitychange', plan),
      herald.on('open', () => {
        if (this.#pause) this.#restart(); // a new connection ends the wait after a failure
        doubt();
      }),
      herald.on('read', doubt),
      herald.on('gap', doubt),
      herald.on('frame', ({type, action, group}) => { if (action || group || ['state', 'recall', 'counts'].includes(type)) doubt(); }),
      herald.on('notification', (n) => { if (n.id && selects({workspace: this.#workspace}, n)) doubt(); }, shows),
      herald.on('clear', () => {
        this.#restart();
        this.#counts = undefined;
        this.#earlier.clear();
        changed();
      }),
    ];
  }

  /**
   * @param {string|undefined} workspace
   * @param {boolean} wanted whether anything shows counts that frames do not carry
   */
  follow(workspace, wanted) {
    if (workspace !== this.#workspace) {
      this.#restart();
      this.#counts = this.#lastCountsOf(workspace);
    }

    this.#workspace = workspace;
    this.#wanted = wanted;
    this.#plan();
  }

  /**
   * How many of the workspace's notifications are unread; 0 until that is known.
   *
   * @param {string[]} [kinds] default: of any kind
   */
  unread(kinds) {
    if (!kinds || kinds.includes('*')) return this.#workspace ? this.#counts?.unread ?? 0 : this.#herald.unread;
    return Object.entries(this.#counts?.kinds ?? {}).reduce((sum, [kind, n]) => sum + (selects({kinds}, {kind}) ? n : 0), 0);
  }

  get loaded() { return Boolean(this.#counts); }

  /** The things' unread counts, without zeros; undefined until they are known. */
  get things() { return this.#counts?.about; }

  close() {
    for (const off of this.#offs.splice(0)) off();
    this.follow(undefined, false);
    this.#restart();
  }

  /**
   * What is known of another workspace until its counts are fetched, which takes long if the page is offline. Each
   * response has the totals of all workspaces, but only its own workspace's kinds and things.
   *
   * @param {string|undefined} workspace
   * @returns {Counts|undefined}
   */
  #lastCountsOf(workspace) {
    const counts = this.#counts;
    if (!counts?.workspaces) return undefined;

    const {unread, workspaces} = counts;
    const totalOf = (/** @type {string|undefined} */ name) =>
      Object.entries(workspaces).reduce((sum, [id, n]) => sum + (!name || id === String(name) ? n : 0), 0);
    const withoutWorkspace = unread - totalOf(this.#workspace);
    this.#earlier.set(this.#workspace, counts);

    return {kinds: {}, ...this.#earlier.get(workspace), workspaces, unread: withoutWorkspace + totalOf(workspace)};
  }

  #restart() {
    clearTimeout(this.#timer);
    this.#timer = this.#pause = 0;
    this.#run = {};
    this.#stale = true;
  }

  #plan() {
    if (this.#timer || !this.#stale || !this.#wanted || this.#herald.state !== 'open' || globalThis.document?.hidden) return;
    const time = now();
    this.#due = Math.min(Math.max(this.#due, time - BURST * PACE), time) + PACE;
    this.#timer = setTimeout(() => this.#fetch(), Math.max(SETTLE, this.#pause, this.#due - time));
  }

  async #fetch() {
    const run = this.#run;
    this.#stale = false;
    const counts = await this.#herald.counts({workspace: this.#workspace, ...(this.#about && {about: this.#about})}).catch(() => undefined);
    if (run !== this.#run) return;
    this.#timer = 0;
    this.#counts = counts ?? this.#counts;
    this.#stale ||= !counts;
    this.#pause = counts ? 0 : Math.min(2 * this.#pause || PACE, PAUSE_MAX);
    this.#changed();
    this.#plan();
  }
}
