import {Push} from 'herald-client/push';
import {h, say} from './dom.js';

const SILENT_WORKER = 3_000; // ms; the site's own script at that path may not report

/** A switch for Web Push. The browser asks for permission only when the user turns it on. */
export class PushSwitch {
  #push;
  #text;
  #problem = ''; // name of a text
  #label = h('span', '');
  #input = h('input', 'push-switch', {type: 'checkbox', role: 'switch', onchange: () => this.#change()});
  #said = h('p', 'push-said', {role: 'status'});
  node = h('div', 'push', {}, h('label', 'push-label', {}, this.#label, this.#input), this.#said);

  /**
   * @param {Push} push
   * @param {(name: string) => string} text
   */
  constructor(push, text) {
    this.#push = push;
    this.#text = text;
    PushSwitch.#follow(push, new WeakRef(this));
  }

  /**
   * @param {Push} push outlives its switches
   * @param {WeakRef<PushSwitch>} ref
   */
  static #follow(push, ref) {
    push.addEventListener('change', () => {
      const pushSwitch = ref.deref();
      if (!pushSwitch) return;

      pushSwitch.#problem = '';
      pushSwitch.draw();
    });
  }

  draw() {
    this.#label.textContent = this.#text('push');
    this.#input.checked = this.#push.state === 'on';
    say(this.#said, this.#problem && this.#text(this.#problem));
  }

  async #change() {
    const on = this.#input.checked;
    this.#problem = '';
    try {
      const state = await (on ? this.#push.enable() : this.#push.disable());
      if (on && state !== 'on') this.#problem = state === 'denied' ? 'push-denied' : 'push-asked';
    } catch {
      this.#problem = 'push-failed';
    }
    this.draw();
  }
}

/**
 * Whether the site lacks the worker. A 404 of `fetch` is an error in the console, and that of a worker's
 * script is not, so the script is started as a plain worker, where it only reports that it is there.
 *
 * @param {Push} push
 * @returns {Promise<boolean>} false if in doubt
 */
function lacksWorker({workerURL}) {
  const worker = new Worker(workerURL);
  return new Promise((done) => {
    worker.onmessage = worker.onerror = (/** @type {Event} */ e) => {
      e.preventDefault();
      done(e.constructor === Event); // an ErrorEvent is from a script that has loaded
    };
    setTimeout(done, SILENT_WORKER, false);
  }).finally(() => worker.terminate());
}

/**
 * Whether a switch would work. A page that names its worker expects it, so there a 404 is worth logging.
 *
 * @param {Push} push
 * @param {string|null} named the attribute `push`
 */
export async function works(push, named) {
  try {
    if (push.state === 'unsupported' || !named && push.state !== 'on' && await lacksWorker(push)) return false;
  } catch {
    // The page's Content-Security-Policy forbids the attempt.
  }
  return push.available();
}

/**
 * Returns the switch, or undefined if it would fail.
 *
 * @param {any} herald `push` is the page's own `Push`, if it has one
 * @param {string|null} worker where the site has herald-sw.js; null or '': /herald-sw.js
 * @param {(name: string) => string} text
 */
export async function pushSwitch(herald, worker, text) {
  const push = herald.push ??= new Push(herald, {worker: worker || undefined});
  if (!await works(push, worker)) return undefined;
  return new PushSwitch(push, text);
}
