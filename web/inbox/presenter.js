import {contentOf, languagesIn, put, translated} from './content.js';
import {languageOf} from './language.js';
import {loadOwnWords} from './own-words.js';
import {retryLater} from './retry.js';
import {formatFor, loadWords, ownWords, wordFor, words, wordsIn} from './words.js';

/** @typedef {import('./content.js').Notification} Notification */

/** Returns all English texts of the inbox, including those of the parts that load on demand. */
async function allWords() {
  const {triageWords} = await import('herald-client/on-demand');
  return {...words.en, ...triageWords.en};
}

/** Puts the inbox's texts and the notifications into the element's language, with its renderers. */
export class Presenter {
  renderers = /** @type {Record<string, import('./content.js').Renderer>} */ ({});
  #host;
  #lang = 'en';
  #files = /** @type {string|null} */ (null); // the `words` attribute

  /** @param {HTMLElement & {herald?: import('herald-client').Herald|null}} host */
  constructor(host) { this.#host = host; }

  /** The locale of numbers and times. */
  get format() { return formatFor(this.#host, this.#lang); }

  /**
   * @param {string} name
   * @param {string|number} [filled]
   */
  text = (name, filled) => wordFor(this.#host, this.#lang, name, filled);

  /** @param {Notification} n */
  translate = (n) => translated(n, this.#lang);

  /** @param {Notification} n */
  contentOf(n) { return contentOf(this.translate(n), this.renderers); }

  /**
   * Draws the content of an item or a toast.
   *
   * @param {Notification} n
   * @param {string} slot for a renderer's own nodes
   * @param {(action: import('./content.js').Action, elsewhere?: string) => Promise<void>} act
   */
  draw(n, slot, act) {
    return put(this.contentOf(n), this.#host, slot, {
      lang: this.format, languageOf: languagesIn(n.message, this.#lang), taken: n.action, text: this.text, act,
    });
  }

  /** @param {() => void} redraw is called if the language has changed, and again once its texts are loaded */
  followLanguage(redraw) {
    const lang = languageOf(this.#host);
    const files = this.#host.getAttribute('words');
    if (lang === this.#lang && files === this.#files) return;

    this.#lang = lang;
    this.#files = files;
    ownWords.delete(this.#host);
    redraw(); // messages and renderers have languages too
    this.#loadTexts(lang, files, redraw);
  }

  /**
   * @param {string} lang
   * @param {string|null} files
   * @param {() => void} redraw
   */
  async #loadTexts(lang, files, redraw) {
    const host = this.#host;
    const wanted = () => lang === this.#lang && files === this.#files;
    const failures = /** @type {unknown[]} */ ([]);
    const failed = (/** @type {unknown} */ error) => failures.push(error);

    const known = wordsIn(lang);
    const [own] = await Promise.all([loadOwnWords(host, lang, 'inbox', allWords, failed), loadWords(lang, failed)]);
    if (!wanted()) return;
    const retry = () => {
      if (!wanted()) return;
      if (host.isConnected) this.#loadTexts(lang, files, redraw);
      else this.#files = ''; // so followLanguage loads them when the element is back
    };
    if (failures.length) retryLater(host.herald, retry, failures[0]);

    ownWords.set(host, own);
    if (own || known !== wordsIn(lang)) redraw();
  }
}
