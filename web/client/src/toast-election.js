import {now} from './clock.js';
import {MESSAGE_TIME, RESPONSE_TIME} from './channel.js';
import {pause} from './pause.js';

const VISIBLE = 10_000; // ms since a visible tab was heard, after which there may be none
const DELAY = 1_000; // ms that a hidden tab leaves a toast to the visible one
const DELAY_MAX = 30_000; // ms between requests for a toast that another tab has locked
const LOCKED = 10_000; // ms that a toast stays locked
const KNOWN = 1_000; // toasts that a tab remembers, for notifications that it gets late
const STORED = 300; // ids of toasts that are stored, for tabs that have not heard of them
const DUE = 100; // ids of pending toasts that are stored, for the next page if all tabs end first
const AT_ONCE = 20; // requests for locks

/** @typedef {import('./types.js').Notification} Notification */

/**
 * Decides which tab of a group toasts a notification: a visible one, if there is one. All tabs get the
 * notification. The first to lock its key tells the others and shows it, in one task. So a tab that
 * is closed has done both or neither; if neither, the lock is free again, and another tab shows it.
 * Only a tab that the browser kills within the task may have told, and shown nothing.
 */
export class ToastElection {
  /** The keys of what any tab has toasted. */
  toasted = /** @type {Set<string>} */ (new Set());

  #tab;
  #name;
  #user;
  #channel;

  #pending = /** @type {Map<string, Notification>} */ (new Map()); // received, and toasted by no tab, by key
  #forgotten = 0; // the newest id that is no longer in `toasted`
  #held = /** @type {Notification[]} */ ([]); // received just after joining or taking the lead
  #holds = 0; // reasons why they wait
  #lockQueue = /** @type {(() => void)[]} */ ([]); // requests that are not made yet
  #lockRequests = 0; // without a response
  #saveTimer = /** @type {any} */ (0);
  #recovery = /** @type {Promise<void>|undefined} */ (undefined);

  /**
   * @param {import('./tab.js').Tab} tab
   * @param {string} name the group's
   * @param {import('./channel.js').Channel} channel
   */
  constructor(tab, name, channel) {
    this.#tab = tab;
    this.#name = name;
    this.#user = tab.login.user;
    this.#channel = channel;

    // This tab has missed the messages about the last toasts, and their ids may not be stored yet.
    this.#hold(this.#sleep(MESSAGE_TIME));
  }

  /** The notifications that no tab has toasted. */
  get undecided() { return [...this.#pending.values(), ...this.#held]; }

  /** @param {Notification} n */
  offer(n) {
    const {id = 0} = n;
    const due = this.#load('due');
    if (id && !due.includes(id)) this.#save('due', [...due, id].slice(-DUE));

    if (this.#holds) {
      this.#held.push(n);
      return;
    }

    // What is older than all that this tab remembers was toasted while the page slept. That is no longer
    // true once the notification is pending: the others may toast a thousand newer ones before this tab
    // runs again, and it may have locked this one.
    const key = String(id || JSON.stringify(n).slice(0, 500));
    const old = id && (id <= this.#forgotten || covers(this.#load('toasted'), id));
    if (old || this.toasted.has(key)) return;

    this.#pending.set(key, n);
    const leaveToVisibleTab = !this.#channel.visible && now() - this.#channel.visibleAt <= VISIBLE;
    const leaveToAnyTab = this.#channel.heardAny && !this.#tab.toaster.shows(n); // another may show its workspace
    this.#compete(key, n, leaveToAnyTab ? 3 * DELAY : leaveToVisibleTab ? DELAY : 0);
  }

  /** @param {string} key of what this tab or another has toasted */
  remember(key) {
    this.#pending.delete(key);
    this.toasted.add(key);
    if (this.toasted.size <= KNOWN) return;

    const [oldest] = this.toasted;
    this.toasted.delete(oldest);
    this.#forgotten = Math.max(this.#forgotten, Number(oldest) || 0);
  }

  /**
   * Stores what this tab has toasted or heard of. Two tabs that write at once may overwrite each other, so
   * the leader writes again when it hears of a toast. A page that has slept must hear all before it writes.
   */
  saveLater() {
    if (this.#saveTimer) return;

    this.#saveTimer = this.#tab.env.setTimeout(() => {
      this.#saveTimer = 0;
      const ids = new Set([...this.#load('toasted'), ...[...this.toasted].map(Number).filter(Boolean)]);
      this.#save('toasted', [...ids].sort((a, b) => a - b).slice(-STORED));
    });
  }

  /** The last leader may have toasted what this tab gets next, and not stored that. */
  tookLead() {
    this.saveLater();
    if (this.#channel.heardAny) this.#hold(this.#hearOthers());
  }

  /** Offers, once, what earlier pages had received but were closed or reloaded before they could show it. */
  recover() {
    if (!this.#recovery) this.#recovery = this.#offerDue().catch(() => {});
  }

  async #offerDue() {
    const {toaster, client} = this.#tab;
    const due = this.#stillDue();
    if (!due.length || !toaster.listeners.size) return;

    const {items} = await client.inbox({after: Math.min(...due) - 1, limit: DUE, unread: true});
    if (this.#channel.closed) return;

    this.#save('due', this.#stillDue().filter((id) => !due.includes(id)));
    for (const n of items) {
      if (due.includes(n.id ?? 0)) this.offer({...n, missed: true});
    }
  }

  #stillDue() {
    const toasted = this.#load('toasted');
    return this.#load('due').filter((id) => !covers(toasted, id));
  }

  /**
   * Requests a toast's lock after a delay, and again until some tab has shown it.
   *
   * @param {string} key
   * @param {Notification} n
   * @param {number} delay ms
   */
  #compete(key, n, delay) {
    const {env, toaster} = this.#tab;

    // A page lives on for some milliseconds after it has left. No tab would hear of its toast.
    const decided = () => this.#channel.closed || !this.#pending.has(key) || this.#load('toasted').includes(n.id ?? 0);

    const withLock = async (/** @type {Lock|null} */ lock) => {
      this.#lockRequests--;
      this.#requestLocks();
      if (lock && (delay || !this.#tab.leads)) await this.#hearOthers();
      if (decided()) return;
      if (!lock) return this.#compete(key, n, Math.min(delay + DELAY, DELAY_MAX));

      this.#channel.post({toasts: [key]});
      this.remember(key);
      if (n.id) this.#save('toasted', [...this.#load('toasted'), n.id]);
      this.saveLater();
      toaster.show(n);
      await this.#sleep(LOCKED);
    };

    const request = () => {
      if (decided()) return;

      this.#lockRequests++;
      env.navigator.locks.request(`${this.#name} ${key}`, {ifAvailable: true}, withLock)
        .catch(() => this.#channel.closed || this.#tab.stopSharing());
    };

    const enqueue = () => {
      this.#lockQueue.push(request);
      this.#requestLocks();
    };

    if (delay) env.setTimeout(enqueue, delay);
    else enqueue();
  }

  /** Browsers may respond to all requests in one task, so there are never many. */
  #requestLocks() {
    while (this.#lockRequests < AT_ONCE && this.#lockQueue.length) this.#lockQueue.shift()?.();
  }

  /**
   * Waits until this tab has heard what others have toasted. The lock of a toast may be free because its
   * tab was closed, or because this one has slept, and messages take longer than locks. If no tab returns
   * the echo, there is only the clock. Timers are not counted, because one of a hidden page takes a second
   * or more.
   */
  async #hearOthers() {
    const deadline = now() + RESPONSE_TIME;
    const echo = this.#channel.echo();
    const returned = () => this.#channel.echoReturned >= echo;

    do await this.#sleep(MESSAGE_TIME);
    while (!returned() && now() < deadline);

    if (!returned()) await this.#sleep(0); // after a sleep the time is over, but the messages are still queued
  }

  /** @param {Promise<unknown>} until */
  async #hold(until) {
    this.#holds++;
    await until;
    this.#holds--;
    if (this.#holds || this.#channel.closed) return;

    for (const n of this.#held.splice(0)) this.offer(n);
  }

  /** @param {number} ms */
  #sleep(ms) { return pause(this.#tab.env, ms); }

  /** @param {'toasted'|'due'} list of ids that all tabs share */
  #load(list) { return (this.#tab.store?.note(`${list} ${this.#user}`) || '').split(' ').filter(Boolean).map(Number); }

  /**
   * @param {'toasted'|'due'} list
   * @param {number[]} ids
   */
  #save(list, ids) { this.#tab.store?.note(`${list} ${this.#user}`, ids.join(' ')); }
}

/**
 * Whether an id counts as toasted. A full list stands for all older ids too.
 *
 * @param {number[]} stored ascending
 * @param {number} id
 */
function covers(stored, id) { return stored.includes(id) || (stored.length >= STORED && id < stored[0]); }
