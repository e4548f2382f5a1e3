import {report} from './target.js';

const MAX_NAME = 128; // bytes in `about` and in `workspace`
const RENEW_TIME = 15_000; // ms that the `renew` function may take
const RETRY_MIN = 1_000; // ms
const RETRY_MAX = 30_000; // ms
const SAME_END = 250; // ms by which two estimates of one grant's end may differ
const JITTER = 2_000; // ms, at most, that are added to a denial's `retryIn`
const VIEWERS_INTERVAL = 1_000; // ms

/**
 * Returns a random part of a time that doubles with each attempt, in ms.
 *
 * @param {number} attempts how many have failed before
 */
export const backoff = (attempts) => Math.min(RETRY_MIN * 2 ** attempts, RETRY_MAX) * (0.5 + Math.random() / 2);

/**
 * Whether the gateway accepts a name. It would reject a whole event stream for one invalid name.
 *
 * @param {string} name
 */
function isValidName(name) {
  try {
    return !/%[01]|%7F|%C2%[89]/.test(encodeURIComponent(name)) && unescape(encodeURIComponent(name)).length <= MAX_NAME;
  } catch {
    return false; // half of a surrogate pair
  }
}

/** One call of `live()`. It decides what the page's functions are told, and keeps the grant alive. */
export class Watcher {
  #tab;
  #call;
  #changed;
  #about;
  #workspace;
  #user = /** @type {string|undefined} */ (undefined); // for whom it first watched

  #wishId = Math.random(); // a new one asks the gateway again; 0 after a denial
  #answered = false; // it has got the resource's state, and every frame since
  #seq; // of the last update that the page has
  #failed = false; // the page has been told of an error

  /**
   * After a denial: `renewing` while the page has not been told. Once it has, `lastTry` after a withdrawal, and
   * `retrying` if the grant has ended while `renew` kept failing.
   */
  #recovery = /** @type {'renewing'|'lastTry'|'retrying'|undefined} */ (undefined);
  #grantEnd = 0; // Date.now()
  #renewAt = Infinity; // Date.now()
  #mayRenew = false; // the one try after a denial waits for a connection
  #renewals = 0; // calls of `renew` that have not extended the grant
  #renewFailed = false; // its last call threw, timed out or returned a server error
  #plans = 0; // grows with each change of #renewAt, so that a late `renew` changes nothing

  #viewers = /** @type {import('./types.js').Viewers|undefined} */ (undefined); // that the page has yet to get
  #lastViewers = ''; // that it has got, as JSON
  #viewersAt = 0; // Date.now() from which it may get more

  /**
   * @param {import('./tab.js').Tab} tab
   * @param {import('./tab.js').LiveCall} call
   * @param {() => void} changed is called when `wish` or `dueAt` may have changed
   */
  constructor(tab, call, changed) {
    const [about, , {workspace, since}] = call;
    this.#tab = tab;
    this.#call = call;
    this.#changed = changed;
    this.#about = String(about ?? '');
    this.#workspace = workspace ? String(workspace) : undefined;
    this.#seq = Number(since);

    if (this.#about && isValidName(this.#about) && isValidName(this.#workspace ?? '')) return;

    this.#fail(`about must not be empty, and about and workspace must be at most ${MAX_NAME} bytes without control characters`);
    this.#stop();
  }

  /** @returns {import('./live-watches.js').Wish|undefined} */
  get wish() { return this.#wishId && this.#running ? {id: this.#wishId, about: this.#about, workspace: this.#workspace} : undefined; }

  /** The Date.now() at which `advance` has something to do. */
  get dueAt() { return Math.min(this.#mayRenew ? this.#renewAt : Infinity, this.#viewers ? this.#viewersAt : Infinity); }

  get #running() { return this.#tab.liveCalls.has(this.#call); }

  get #options() { return this.#call[2]; }

  /**
   * Does what is due.
   *
   * @param {boolean} awake the client is not closed, and the page has not been hidden for long
   * @param {boolean} watching it is also connected
   */
  advance(awake, watching) {
    const {userId} = this.#tab.login;
    this.#user ??= userId;
    if (userId && userId !== this.#user) this.#stop();
    if (!this.#running) return;

    // An outage may have made `renew` fail, or may outlast the new grant. So the next denial gets another try.
    if (!watching && userId && this.#recovery === 'renewing') {
      this.#recovery = undefined;
      this.#wishId = Math.random();
      this.#planRenewal(Infinity);
    }

    if (!watching) this.#interrupt();
    if (!awake && this.#wishId) this.#planRenewal(Infinity); // the next answer says when the grant ends

    this.#mayRenew = this.#recovery ? watching : awake;
    if (this.#mayRenew && Date.now() >= this.#renewAt) this.#renew();
    this.#tellViewers();
  }

  /** The page has dropped its data, so it needs the resource's state again. */
  forget() {
    if (!this.#user) return; // it began after the page had been cleared

    this.#interrupt();
    this.#seq = NaN;
    this.#lastViewers = '';
  }

  /** @param {import('./live-watches.js').Report} report */
  take({about, workspace, frame, answers, repeated, viewers, error}) {
    if (about !== this.#about || workspace !== this.#workspace || !this.#tab.login.userId || !this.#running) return;

    // Frames that were under way when this watcher began may be older than its `since`.
    if (!this.#answered && !answers?.includes(this.#wishId)) return;

    if (error) this.#fail(error);
    else if (frame?.denied) this.#deny(frame.retryIn);
    else if (frame) this.#accept(frame, repeated);

    if (viewers) {
      this.#viewers = viewers;
      this.#tellViewers();
      this.#changed();
    }
  }

  /**
   * @param {{seq: number, prev?: number, message?: unknown, expiresIn?: number}} frame
   * @param {boolean} [repeated]
   */
  #accept(frame, repeated) {
    const {seq, prev, expiresIn} = frame;

    // 0 proves nothing, because an update may have come and expired. Only an unbroken watch rules that out.
    const known = seq === this.#seq && (seq > 0 || (repeated && this.#answered));
    const missed = !seq || !prev || prev !== this.#seq;
    const recovered = this.#failed || (this.#recovery ?? 'renewing') !== 'renewing'; // after `denied`, the page may have dropped its data

    this.#answered = true;
    this.#failed = false;
    this.#recovery = undefined;
    if (expiresIn !== undefined) this.#noteGrant(expiresIn);
    if (known && !recovered) return;

    // Each handler gets its own copy, which it may change.
    this.#seq = seq;
    this.#tell(this.#call[1], JSON.parse(JSON.stringify({message: frame.message, seq, missed})));
  }

  /** @param {number} expiresIn ms */
  #noteGrant(expiresIn) {
    const end = Date.now() + expiresIn;
    if (!this.#options['renew'] || end <= this.#grantEnd + SAME_END) return;

    // With the jitter, one tab usually renews first, and the answer that it gets postpones the others.
    this.#grantEnd = end;
    this.#renewals = 0;
    this.#planRenewal(expiresIn * (0.6 + Math.random() * 0.15));
    this.#changed();
  }

  /** @param {number} [retryIn] ms */
  #deny(retryIn) {
    const recovery = this.#recovery;
    this.#wishId = 0;
    this.#interrupt();
    this.#lastViewers = '';
    this.#changed();

    if (recovery === 'lastTry') {
      this.#stop();
      return;
    }

    if (!retryIn && this.#options['renew'] && !recovery) {
      this.#recovery = 'renewing';
      this.#planRenewal(0);
      return;
    }

    if (recovery !== 'retrying') this.#tell(this.#options.denied);

    if (retryIn) {
      this.#recovery = 'lastTry';
      this.#planRenewal(retryIn + Math.random() * JITTER);
    } else if (this.#renewFailed && this.#renewals) {
      this.#recovery = 'retrying';
      this.#planRenewal(backoff(this.#renewals++));
    } else {
      this.#stop();
    }
  }

  /** Calls `renew`, and then asks the gateway, because only its answer shows whether that has worked. */
  async #renew() {
    const {env} = this.#tab;
    const renew = this.#options['renew'];
    this.#planRenewal(Infinity);
    const plans = this.#plans;

    const failed = await new Promise((/** @type {(failed: boolean) => void} */ resolve) => {
      const timer = env.setTimeout(() => resolve(true), RENEW_TIME);
      Promise.resolve().then(() => renew?.())
        .then((result) => resolve(Object(result).status >= 500), () => resolve(true))
        .then(() => env.clearTimeout(timer));
    });
    if (plans !== this.#plans) return;

    this.#renewFailed = failed;
    if (!this.#recovery) this.#planRenewal(RETRY_MIN / 2 + backoff(this.#renewals++));
    this.#wishId = Math.random();
    this.#changed();
  }

  /** @param {number} ms from now */
  #planRenewal(ms) {
    this.#renewAt = Date.now() + ms;
    this.#plans++;
  }

  /** Frames may be lost from now on, so the watcher needs a new answer. */
  #interrupt() {
    this.#wishId &&= Math.random();
    this.#answered = false;
    this.#grantEnd = 0;
    this.#viewers = undefined;
  }

  #tellViewers() {
    const viewers = this.#viewers;
    if (!viewers || Date.now() < this.#viewersAt) return;

    const text = JSON.stringify(viewers);
    this.#viewers = undefined;
    if (text === this.#lastViewers) return;

    this.#lastViewers = text;
    this.#viewersAt = Date.now() + VIEWERS_INTERVAL;
    this.#tell(this.#options.viewers, JSON.parse(text));
  }

  /** @param {string} reason why the resource cannot be watched */
  #fail(reason) {
    if (this.#failed) return;

    const error = new Error(`Cannot watch ${JSON.stringify(this.#about)}: ${reason}.`);
    this.#failed = true;
    console.error(error);
    this.#tell(this.#options.denied, error);
  }

  /**
   * Calls one of the page's functions, unless the page has stopped this watcher.
   *
   * @param {((value: any) => void)|undefined} listener
   * @param {unknown} [value]
   */
  #tell(listener, value) {
    try {
      if (this.#running) listener?.(value);
    } catch (err) {
      report(err);
    }
  }

  #stop() {
    this.#tab.liveCalls.delete(this.#call);
    this.#changed();
  }
}
