import {h, icon, say} from './dom.js';

const BARS = 'M9 7v10M15 7v10';

/** The line that says "Paused until …" in the inbox and in the preferences panel, with the button that resumes. */
export class PauseNotice {
  #sentence = h('p', '', {role: 'status', dir: 'auto'});
  #button = h('button', 'resume', {type: 'button'});
  #timer = /** @type {any} */ (0);
  #ended;

  node = h('div', 'paused', {hidden: true}, icon(BARS), this.#sentence, this.#button);

  /**
   * @param {() => void} resume
   * @param {() => void} ended is called when the pause's time is over
   */
  constructor(resume, ended) {
    this.#button.onclick = resume;
    this.#ended = ended;
  }

  /**
   * @param {string|undefined} pausedUntil
   * @param {(name: string, date?: string) => string} text
   * @param {string} locale
   * @param {string} [problem] is added to the sentence
   */
  draw(pausedUntil, text, locale, problem = '') {
    const until = new Date(pausedUntil ?? 0);
    const left = Number(until) - Date.now();

    clearTimeout(this.#timer);
    this.node.hidden = left <= 0;
    if (this.node.hidden) {
      say(this.#sentence, '');
      return;
    }

    const date = until.toLocaleString(locale, {weekday: 'short', day: 'numeric', month: 'short', hour: 'numeric', minute: '2-digit'})
      .replace(/ /g, '\u00a0'); // it stays on one line
    say(this.#sentence, `${text('paused', date).replace('{date}', date)}\n${problem}`.trim());
    say(this.#button, text('resume'));

    this.#timer = setTimeout(this.#ended, Math.min(left, 2 ** 30)); // a longer delay would overflow
  }
}
