import {now} from './clock.js';

const SOON = 1_000; // ms between acks
const LATER = 10_000; // ms, in a hidden tab without the connection: the tab with it acks nearly the same
const KEPT = 1_000; // entries; older ones are merged
const AT_ONCE = 100; // frames of each sort in one flush; the gateway queues 128

/**
 * The ids above `after`, up to `upTo`: usually one notification.
 *
 * @typedef {object} Entry
 * @property {number} after
 * @property {number} upTo
 * @property {import('./types.js').Labels} labels
 * @property {boolean} [quiet] it came in quiet hours, and the user has not looked since
 * @property {boolean} [shown] the page has shown it while it was visible
 * @property {number} sent 0: no ack was sent, 1: a hidden one, 2: a full one
 */

/**
 * What one page has received, what it has shown of that, and how much the gateway knows. Nothing else is
 * acknowledged: neither what came before the page's first position, nor what a gap left out.
 */
export class Acks {
  #tab;
  #send;
  #entries = /** @type {Entry[]} */ ([]); // the oldest first
  #timer = /** @type {any} */ (0);
  #due = Infinity; // now() of the timer
  #sentAt = 0; // now() of the last ack
  #openedAt = 0; // now() of the last connection

  /**
   * @param {import('./tab.js').Tab} tab
   * @param {(frame: import('./outbox.js').Frame) => void} send
   */
  constructor(tab, send) {
    this.#tab = tab;
    this.#send = send;
  }

  /**
   * The page has received a notification.
   *
   * @param {number} after the position before it
   * @param {number} id
   * @param {import('./types.js').Notification} n
   */
  add(after, id, {quiet, workspace, kind, about, ref}) {
    const entry = {after, upTo: id, labels: {id, workspace, kind, about, ref}, quiet, sent: 0};
    this.#judge(entry);
    this.#entries.push(entry);
    if (this.#entries.length > KEPT) this.#mergeOldest();

    this.plan();
  }

  /** There is a new connection. The last one may have died with acks on their way. */
  repeat() {
    this.#openedAt = now();
    for (const entry of this.#entries) entry.sent = 0;

    // A repeat that went at once would make the notifications of the replay wait for a second.
    this.plan(SOON);
  }

  /** The user looks at the page or the inbox, and so at what came in quiet hours too. */
  look() {
    for (const entry of this.#entries) {
      entry.quiet = false;
      this.#judge(entry);
    }

    this.plan();
  }

  /**
   * Sends what is new when it is due. A visible page hurries, because a fallback may be due after a second. Even then
   * it uses a timer, so that the page's listeners run first.
   *
   * @param {number} [minWait] ms
   */
  plan(minWait = 0) {
    const tab = this.#tab;
    const time = now();
    const [oldest] = this.#entries;
    if (!oldest) return;

    // A page that has just connected may still be loading its listener, whose filter decides what it shows.
    const waitingSince = Math.max(this.#sentAt, oldest.shown === undefined ? this.#openedAt : 0);
    const visibleWait = Math.max(minWait, SOON - (time - waitingSince));
    const hiddenWait = tab.leads ? SOON : LATER;
    const wait = tab.visible() === false ? hiddenWait : visibleWait;
    if (time + wait >= this.#due) return;

    this.#stop();
    this.#due = time + wait;
    this.#timer = tab.env.setTimeout(() => this.flush(), wait);
  }

  /** Sends what is new, now. */
  flush() {
    this.#stop();
    for (const entry of this.#entries) this.#judge(entry, true);

    this.#acknowledge(false);
    this.#acknowledge(true);
  }

  /** Forgets everything: the user has logged out. */
  clear() {
    this.#stop();
    this.#entries = [];
  }

  #stop() {
    this.#tab.env.clearTimeout(this.#timer);
    this.#due = Infinity;
  }

  /**
   * Notes if the page shows an entry now. Where there is no page, as in Node, it counts as visible.
   *
   * @param {Entry} entry
   * @param {boolean} [byDefault] for a page that has never had a filter, and has no listener; one may still be loading
   */
  #judge(entry, byDefault) {
    if (entry.shown || entry.quiet || this.#tab.visible() === false) return;

    entry.shown = this.#tab.client.shows(entry.labels) ?? byDefault;
  }

  /** The merged entry claims only what holds for both. */
  #mergeOldest() {
    const oldest = /** @type {Entry} */ (this.#entries.shift());
    const [next] = this.#entries;
    if (oldest.upTo !== next.after) return;

    next.after = oldest.after;
    next.labels = {workspace: '*'};
    next.quiet ||= oldest.quiet;
    next.shown &&= oldest.shown;
    next.sent = Math.min(next.sent, oldest.sent);
  }

  /**
   * Sends the full acks or the hidden ones that are due. A full ack ends before each entry that was not shown.
   * A hidden one takes nothing back, so it may span entries that were.
   *
   * @param {boolean} hidden
   */
  #acknowledge(hidden) {
    const sent = hidden ? 1 : 2;
    const ranges = /** @type {{after: number, upTo: number}[]} */ ([]);
    let reach; // the id up to which the last range may be extended

    for (const entry of this.#entries) {
      const {after, upTo} = entry;
      const allowed = hidden || entry.shown;
      const due = allowed && entry.sent < sent;

      if (due && reach !== after) {
        if (ranges.length === AT_ONCE) {
          this.plan();
          break;
        }
        ranges.push({after, upTo});
        this.#sentAt = now();
      }
      if (due) {
        ranges[ranges.length - 1].upTo = upTo;
        entry.sent = sent;
      }
      if (due || (allowed && reach === after)) reach = upTo;
    }

    for (const {after, upTo} of ranges) this.#send({type: 'ack', upTo, ...(after > 0 && {after}), ...(hidden && {hidden})});
  }
}
