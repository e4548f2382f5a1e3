import {now} from './clock.js';

const RECENT = 256; // notifications kept, for counts that were taken before they were published
const PAUSE = 1_000; // ms at least between requests
const PAUSE_MAX = 300_000; // ms, after failures
const LATE = 5_000; // ms by which the network may have delayed the news of when a notification ends
const MAX_TIMER = 2 ** 31 - 1; // ms; a longer setTimeout fires at once

/**
 * What the gateway says of an inbox: in hello, in a page, and in part in other frames.
 *
 * @typedef {import('./types.js').Lifetimes & {last?: number, unread?: number, unseen?: number}} Told
 */

/**
 * The numbers of unread and unseen notifications. The gateway sends them with each change, but no frame
 * announces that a notification has expired or was trimmed. So they are fetched when that is due.
 */
export class Counts {
  unread = 0;
  unseen = 0;
  /** The gateway's last counts cover the ids up to this one, received or not. */
  last = 0;

  #owner;
  #recent = /** @type {{id: number, ts: number, expiresAt?: number, counts: boolean}[]} */ ([]);
  #told = 0; // how often counts have arrived

  #retention = Infinity; // ms
  #planned = 0; // #room and #due cover the ids up to this one
  #room = Infinity; // notifications until the oldest is trimmed
  #soonest = Infinity; // when the first of those after #planned ends, by the gateway's clock
  #due = Infinity; // now() when the next one ends
  #pause = PAUSE;
  #notBefore = 0; // now()
  #timer = /** @type {any} */ (0);
  #timerAt = Infinity; // now(); 0 during a request
  #run = {}; // replaced when a request is no longer wanted

  /**
   * @param {object} owner
   * @param {typeof globalThis} owner.env
   * @param {(name: 'unread'|'unseen', count: number) => void} owner.changed
   * @param {() => Promise<Told>|undefined} owner.fetch undefined: not now, or another tab does it
   * @param {(frame: Told & {type: 'counts', expired: boolean}) => void} owner.fetched passes the frame to `take`, in each tab
   */
  constructor(owner) { this.#owner = owner; }

  /** @param {import('./types.js').Hello} hello */
  begin(hello) {
    this.stop();
    this.#recent = [];
    this.#pause = PAUSE;
    this.#notBefore = Math.min(this.#notBefore, now() + PAUSE);
    this.#retention = hello.retention ?? Infinity;
    this.take(hello);
  }

  /** Fetches nothing until the next `begin`. */
  stop() {
    this.#run = {};
    this.#owner.env.clearTimeout(this.#timer);
    this.#timerAt = this.#room = this.#due = this.#retention = this.#soonest = Infinity;
  }

  /** @param {Told} told */
  take({last, unread, unseen = unread, room, expiresIn = Infinity}) {
    const newer = this.#recent.filter(({id}) => id > (last ?? Infinity));
    if (room !== undefined) {
      [this.#planned, this.#room, this.#due, this.#soonest] = [last ?? 0, room, now() + expiresIn, Infinity];
      for (const n of newer) this.#expect(n);
      this.#plan();
    }
    if (unread === undefined) return;
    this.#told++;
    this.last = last ?? this.last;
    const more = newer.filter((n) => n.counts).length;
    this.set(unread + more, Number(unseen) + more);
  }

  /**
   * @param {number} id
   * @param {import('./types.js').Notification} n
   */
  add(id, {ts, expiresAt, read, archived}) {
    const n = {id, ts, expiresAt, counts: !read && !archived};
    if (this.#recent.push(n) > RECENT) this.#recent.shift();
    if (id > this.#planned && this.#room < Infinity) {
      this.#expect(n);
      this.#plan();
    }
    if (id > this.last && n.counts) this.set(this.unread + 1, this.unseen + 1);
  }

  /** Notifications were left out, so the counts may be wrong. */
  doubt() {
    if (this.#room < Infinity) this.#room = -1;
    this.#plan();
  }

  /**
   * @param {number} unread
   * @param {number} unseen
   */
  set(unread, unseen) {
    const [unreadBefore, unseenBefore] = [this.unread, this.unseen];
    this.unread = unread;
    this.unseen = unseen;
    if (unread !== unreadBefore) this.#owner.changed('unread', unread);
    if (this.unseen !== unseenBefore) this.#owner.changed('unseen', this.unseen); // a listener may have called seen()
  }

  /**
   * The device's clock may be wrong, so the newest `ts` stands for the gateway's time. A notification
   * that quiet hours held back is late, but a new one follows it.
   *
   * @param {{ts: number, expiresAt?: number}} n
   */
  #expect({ts, expiresAt = Infinity}) {
    this.#room--;
    this.#soonest = Math.min(this.#soonest, expiresAt, ts + this.#retention);
    this.#due = Math.min(this.#due, now() + this.#soonest - ts);
  }

  get #next() { return Math.max(this.#room < 0 ? 0 : this.#due, this.#notBefore); }

  #plan() {
    const {env} = this.#owner;
    if (!(this.#next < this.#timerAt)) return;
    env.clearTimeout(this.#timer);
    this.#timerAt = this.#next;
    this.#timer = env.setTimeout(() => this.#refresh(), Math.min(Math.max(0, this.#timerAt - now()), MAX_TIMER));
  }

  async #refresh() {
    const [run, told] = [this.#run, this.#told];
    const due = this.#next <= now();
    this.#timerAt = 0;
    const request = due ? this.#owner.fetch() : undefined;
    const page = request && await request.catch(() => undefined);
    if (run !== this.#run) return;
    this.#timerAt = Infinity;
    if (due) {
      this.#pause = request && page?.room === undefined ? Math.min(2 * this.#pause, PAUSE_MAX) : PAUSE;
      this.#notBefore = now() + this.#pause;
    }
    if (page?.room !== undefined) {
      const {last, unread, unseen, room, oldest, expiresIn} = page;
      const overtaken = told !== this.#told; // by a frame, whose counts may be newer or older
      const expired = this.#due <= now() + LATE;
      this.#owner.fetched({type: 'counts', expired, last, room, oldest, expiresIn, ...(!overtaken && {unread, unseen})});
      if (overtaken) this.doubt();
    }
    this.#plan();
  }
}

// No frame announces an expiry, so one tab refreshes the counts with GET /inbox?limit=1, at most once a second. It
// then emits the client's own frame counts, whose expired is false if items can only have been trimmed. Visible
// counts by kind or workspace are fetched after a change: a short burst, then at most every two seconds. A failure
// keeps the last counts and is retried. If all tabs close before one can show a toast, the next page shows it.
