import {h, icon, say} from './dom.js';

const BARS = 'M9 7v10M15 7v10';
const MINUTE = 60_000; // ms

/**
 * Whether today is one of the weekdays on which the user pauses notifications.
 *
 * @param {string[]|undefined} pausedDays
 * @param {string|undefined} timeZone of those days
 */
export function isPausedDay(pausedDays, timeZone) {
  if (!pausedDays || !timeZone) return false;

  try {
    return pausedDays.includes(new Date().toLocaleDateString('en', {weekday: 'short', timeZone}).toLowerCase());
  } catch {
    return false; // this browser does not know the zone
  }
}

/**
 * The line that says "Paused until …" in the inbox and in the preferences panel, with the button that resumes. On a
 * paused day it says so instead, and has no button, because resuming would not end that.
 */
export class PauseNotice {
  #sentence = h('p', '', {role: 'status', dir: 'auto'});
  #button = h('button', 'resume', {type: 'button'});
  #timer = /** @type {any} */ (0);
  #ended;

  node = h('div', 'paused', {hidden: true}, icon(BARS), this.#sentence, this.#button);

  /**
   * @param {() => void} resume
   * @param {() => void} ended is called when the pause may be over
   */
  constructor(resume, ended) {
    this.#button.onclick = resume;
    this.#ended = ended;
  }

  /**
   * @param {string|undefined} pausedUntil
   * @param {boolean} pausedToday
   * @param {(name: string, date?: string) => string} text
   * @param {string} locale
   * @param {string} [problem] is added to the sentence
   */
  draw(pausedUntil, pausedToday, text, locale, problem = '') {
    const until = new Date(pausedUntil ?? 0);
    const left = Number(until) - Date.now();

    clearTimeout(this.#timer);
    this.node.hidden = left <= 0 && !pausedToday;
    this.#button.hidden = left <= 0;

    // A day ends on a full minute in every time zone. A longer timer would also stand still while the computer sleeps.
    if (!this.node.hidden) this.#timer = setTimeout(this.#ended, Math.min(left > 0 ? left : MINUTE, MINUTE - Date.now() % MINUTE));

    if (left <= 0) {
      say(this.#sentence, pausedToday ? text('paused-today') : '');
      return;
    }

    const date = until.toLocaleString(locale, {weekday: 'short', day: 'numeric', month: 'short', hour: 'numeric', minute: '2-digit'})
      .replace(/ /g, '\u00a0'); // it stays on one line
    say(this.#sentence, `${text('paused', date).replace('{date}', date)}\n${problem}`.trim());
    say(this.#button, text('resume'));
  }
}
