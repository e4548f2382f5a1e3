const SOON = 1_000; // ms between acks
const LATER = 10_000; // ms, in a hidden tab without the connection: the tab with it acks nearly the same
const RANGES = 32; // kept; each gap begins one

/**
 * What one page has received, and how much of that the gateway knows. Nothing else is acknowledged:
 * neither what came before the page's first position, nor what a gap left out.
 */
export class Acks {
  #env;
  #send;
  #leads;
  #visible;
  #ranges = /** @type {{after: number, upTo: number}[]} */ ([]); // ascending
  #shown = 0; // the page has been visible since it received the ids up to this one
  #noticed = 0; // the user could notice the ids up to this one; later ones came in quiet hours
  #sent = 0; // acknowledged up to this id, perhaps as hidden
  #sentShown = 0; // the same, not as hidden
  #timer = /** @type {any} */ (0);
  #due = Infinity; // Date.now() of the timer

  /**
   * @param {typeof globalThis} env
   * @param {(frame: {type: 'ack', upTo: number, after?: number, hidden?: boolean}) => void} send
   * @param {() => boolean} leads whether this tab has the connection
   * @param {() => boolean|undefined} visible undefined, as in Node, counts as visible
   */
  constructor(env, send, leads, visible) {
    this.#env = env;
    this.#send = send;
    this.#leads = leads;
    this.#visible = visible;
  }

  /**
   * The page has received a notification.
   *
   * @param {number} after the position before it
   * @param {number} id
   * @param {boolean} [quiet] without toast or sound: it counts as hidden, so that its e-mail or push still follows
   */
  add(after, id, quiet) {
    if (!quiet) this.#noticed = id;
    const newest = this.#ranges[this.#ranges.length - 1];
    if (newest?.upTo === after) newest.upTo = id;
    else if (this.#ranges.push({after, upTo: id}) > RANGES) this.#ranges.shift();
    this.plan();
  }

  /** There is a new connection. The last one may have died with acks on their way. */
  repeat() {
    this.#sent = this.#sentShown = 0;
    this.plan();
  }

  /** The user looks at the page or the inbox, and so at what came in quiet hours too. */
  look() {
    this.#noticed = this.#ranges[this.#ranges.length - 1]?.upTo ?? 0;
    this.plan();
  }

  /** Sends what is new after a while. */
  plan() {
    if (!this.#ranges.length) return;
    const hidden = this.#visible() === false;
    if (!hidden) this.#shown = this.#noticed;
    const wait = hidden && !this.#leads() ? LATER : SOON;
    if (Date.now() + wait >= this.#due) return;
    this.#stop();
    this.#due = Date.now() + wait;
    this.#timer = this.#env.setTimeout(() => this.flush(), wait);
  }

  /** Sends what is new, now. */
  flush() {
    this.#stop();
    this.#sentShown = this.#between(this.#sentShown, this.#shown, false);
    this.#sent = this.#between(Math.max(this.#sent, this.#shown), Infinity, true);
  }

  /** Forgets everything: the user has logged out. */
  clear() {
    this.#stop();
    this.#ranges = [];
    this.#shown = this.#noticed = this.#sent = this.#sentShown = 0;
  }

  #stop() {
    this.#env.clearTimeout(this.#timer);
    this.#due = Infinity;
  }

  /**
   * Acknowledges what was received between two ids, and returns how far that was.
   *
   * @param {number} from
   * @param {number} to
   * @param {boolean} hidden
   */
  #between(from, to, hidden) {
    for (const range of this.#ranges) {
      const [after, upTo] = [Math.max(range.after, from), Math.min(range.upTo, to)];
      if (after >= upTo) continue;
      this.#send({type: 'ack', upTo, ...(after > 0 && {after}), ...(hidden && {hidden})});
      from = upTo;
    }
    return from;
  }
}
