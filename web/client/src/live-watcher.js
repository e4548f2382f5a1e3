import {now} from './clock.js';
import {byteLength, LIMITS, MAX_WORKSPACE} from './live-limits.js';
import {dueAt, initial, isAnswered, isWanted, MAX_MESSAGES, next, positionOf} from './live-machine.js';
import {report} from './target.js';

const RENEW_TIME = 15_000; // ms that the `renew` function may take
const VIEWERS_INTERVAL = 1_000; // ms
const NO_VIEWERS = '{"count":0,"users":[]}';

/**
 * Whether the gateway accepts a name. It would reject a whole event stream for one invalid name.
 *
 * @param {string} name
 * @param {number} maxBytes
 */
function isValidName(name, maxBytes) {
  try {
    return !/%[01]|%7F|%C2%[89]/.test(encodeURIComponent(name)) && byteLength(name) <= maxBytes;
  } catch {
    return false; // half of a surrogate pair
  }
}

/** Whether an HTTP status says that the request may work later. @param {number} status */
const isPassing = (status) => status === 408 || status === 429 || status >= 500;

/** One call of `live()`. It connects the state machine in live-machine.js with the tab and the page's functions. */
export class Watcher {
  #tab;
  #call;
  #changed;
  #about;
  #workspace;
  #state;
  #messages = /** @type {unknown[]} */ ([]); // the page's list; the page gets copies of this array
  #user = /** @type {string|undefined} */ (undefined); // for whom it first watched
  #wishId = Math.random(); // a new one asks the gateway again

  #abortRenewal = () => {}; // does nothing unless `renew` is running
  #unsettled = 0; // calls of `renew` that have not returned

  #viewers = ''; // that the page should have, as JSON; '' if it has dropped them, or never had any
  #toldViewers = '';
  #viewersAt = 0; // from which it may get more

  /**
   * @param {import('./tab.js').Tab} tab
   * @param {import('./tab.js').LiveCall} call
   * @param {() => void} changed is called when `wish` or `dueAt` may have changed
   */
  constructor(tab, call, changed) {
    const [about, , options] = call;
    this.#tab = tab;
    this.#call = call;
    this.#changed = changed;
    this.#about = String(about ?? '');
    this.#workspace = options.workspace ? String(options.workspace) : undefined;
    this.#state = initial(options);

    if (this.#about && isValidName(this.#about, LIMITS.aboutBytes) && isValidName(this.#workspace ?? '', MAX_WORKSPACE)) return;

    this.#fail(`about must not be empty and must be at most ${LIMITS.aboutBytes} bytes, and workspace at most ${MAX_WORKSPACE} bytes, without control characters`);
    tab.liveCalls.delete(call);
  }

  /** @returns {import('./live-watches.js').Wish|undefined} */
  get wish() {
    if (!isWanted(this.#state) || !this.#running) return undefined;

    return {
      id: this.#wishId, about: this.#about, workspace: this.#workspace, slow: this.inBackground,
      seq: positionOf(this.#state) || undefined, unbroken: isAnswered(this.#state),
    };
  }

  /** When `advance` has something to do. */
  get dueAt() { return Math.min(dueAt(this.#state), this.#viewers === this.#toldViewers ? Infinity : this.#viewersAt); }

  get inBackground() { return Boolean(this.#options['background']); }

  get #running() { return this.#tab.liveCalls.has(this.#call); }

  get #options() { return this.#call[2]; }

  /**
   * Does what is due.
   *
   * @param {import('./live-machine.js').Link} network
   */
  advance(network) {
    const {login: {userId}, status, liveCalls} = this.#tab;
    this.#user ??= userId;

    // An ended watch stays for as long as a `renew` may still draw something.
    const finished = this.#state.phase === 'ended' && !this.#unsettled;
    if (finished || (userId && userId !== this.#user)) liveCalls.delete(this.#call);
    if (!this.#running) return this.end();

    if (network !== this.#state.network) this.#apply({type: 'network', network});
    if (status.code === 401 || (status.state === 'closed' && !userId)) this.#apply({type: 'unauthorized'});
    this.#apply({type: 'tick'});
    this.#tellViewers();
  }

  /** The page has dropped its data, so it needs the resource's state again. */
  forget() {
    if (!this.#user) return; // it began after the page had been cleared

    this.#dropData();
    this.#apply({type: 'cleared'});
  }

  /** The page or the login has stopped this watcher. */
  end() { this.#abortRenewal(); }

  /** @param {import('./live-watches.js').Report} report */
  take({about, workspace, frame, answers, repeated, viewers, error}) {
    if (about !== this.#about || workspace !== this.#workspace || !this.#tab.login.userId || !this.wish) return;

    // Frames that were under way when this watcher began may be older than its `since`.
    if (!isAnswered(this.#state) && !answers?.includes(this.#wishId)) return;

    if (error) this.#fail(error);
    else if (frame?.denied) this.#apply({type: 'denial', retryIn: frame.retryIn});
    else if (frame) this.#apply({type: 'frame', frame, repeated});

    if (!viewers && !(frame?.viewers === false && this.#viewers)) return;

    this.#viewers = viewers ? JSON.stringify(viewers) : NO_VIEWERS;
    this.#tellViewers();
    this.#changed();
  }

  /** @param {import('./live-machine.js').Event} event */
  #apply(event) {
    const before = this.#state;
    const [state, ...effects] = next(before, event, now(), Math.random());
    this.#state = state;

    for (const effect of effects) this.#perform(effect);
    if (state.phase !== before.phase || dueAt(state) !== dueAt(before)) this.#changed();
  }

  /** @param {import('./live-machine.js').Effect} effect */
  #perform(effect) {
    switch (effect.type) {
      case 'ask':
        this.#wishId = Math.random();
        return this.#changed();

      case 'renew':
        return this.#renew();

      case 'abort':
        return this.#abortRenewal();

      case 'update':
        return this.#tellUpdate(effect.change);

      case 'denied':
        this.#dropData();
        return this.#tell(this.#options.denied, effect.error);
    }
  }

  async #renew() {
    const {env} = this.#tab;
    const request = new AbortController();
    const {signal} = request;

    const abort = this.#abortRenewal = () => {
      env.clearTimeout(timer);
      request.abort();
    };
    const timer = env.setTimeout(() => {
      abort();
      this.#apply({type: 'renewed', failed: true});
    }, RENEW_TIME);

    let status;
    let stoppedInTime = false;
    this.#unsettled++;

    try {
      status = Object(await this.#options['renew']?.({signal})).status;
    } catch (err) {
      status = Number(Object(err).status) || 500;
      stoppedInTime = Object(err).name === 'AbortError';
    }

    if (signal.aborted && !stoppedInTime) this.#apply({type: 'late'});
    this.#unsettled--;
    if (signal.aborted) return this.#changed();

    env.clearTimeout(timer);
    this.#abortRenewal = () => {}; // the page may still be reading a response that it has returned
    this.#apply({type: 'renewed', failed: isPassing(status)});
  }

  #dropData() {
    this.#messages = [];
    this.#viewers = this.#toldViewers = '';
  }

  /**
   * Each handler gets its own copy of a message, which it may change. That copy is made once, when the message arrives.
   *
   * @param {import('./live-machine.js').Change} change
   */
  #tellUpdate({seq, missed, added: shared, replaces, plain}) {
    const added = /** @type {unknown[]} */ (JSON.parse(JSON.stringify(shared.slice(-MAX_MESSAGES))));
    if (replaces) this.#messages = [];
    for (const message of added) this.#messages.push(message);

    const dropped = this.#messages.splice(0, this.#messages.length - MAX_MESSAGES);
    const messages = replaces ? added : this.#messages.slice();

    this.#tell(this.#call[1], {...(plain && {message: added[0]}), messages, added, seq, missed: missed || dropped.length > 0});
  }

  #tellViewers() {
    if (this.#viewers === this.#toldViewers || now() < this.#viewersAt) return;

    this.#toldViewers = this.#viewers;
    this.#viewersAt = now() + VIEWERS_INTERVAL;
    this.#tell(this.#options.viewers, JSON.parse(this.#viewers));
  }

  /** @param {string} reason why the resource cannot be watched */
  #fail(reason) {
    const error = new Error(`Cannot watch ${JSON.stringify(this.#about)}: ${reason}.`);
    console.error(error);
    this.#apply({type: 'error', error});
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
}
