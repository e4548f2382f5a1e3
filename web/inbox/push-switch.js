import {Push} from 'herald-client/push';
import {h, say} from './dom.js';

/** What the switch says, as in words.js. The other languages are in lang/. */
export const words = /** @type {Record<string, Record<string, string>>} */ ({
  en: {
    push: 'Notify me when this page is closed',
    'push-denied': 'Your browser blocks notifications from this site. You can allow them in its settings for the site.',
    'push-asked': 'Your browser needs your permission first. Switch this on again to be asked.',
    'push-failed': 'That did not work. Please try again later.',
  },
});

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
 * Returns the switch, or undefined if `Push.available()` says that it would fail.
 *
 * @param {any} herald `push` is the page's own `Push`, if it has one
 * @param {string|null} worker where the site has herald-sw.js; null or '': /herald-sw.js
 * @param {typeof words} all the inbox's texts, to which those of the switch are added
 * @param {(name: string) => string} text
 */
export async function pushSwitch(herald, worker, all, text) {
  const push = herald.push ??= new Push(herald, {worker: worker || undefined});
  if (!await push.available()) return undefined;
  for (const [lang, more] of Object.entries(words)) Object.assign(all[lang], more);
  return new PushSwitch(push, text);
}
