import {closest} from './closest.js';
import {h, icon, say} from './dom.js';
import {languageOf} from './language.js';
import {MutableKinds} from './mutable-kinds.js';
import {Mutes} from './mutes.js';
import {labelsOf, withName} from './preferences/label.js';

const CROSSED_BELL = 'M9.7 5.5A5 5 0 0 1 17 10c0 1 .1 2 .3 2.8M7.2 8.7C7 9.1 7 9.5 7 10c0 4.5-1.5 6-1.5 6H15M10.5 19a1.8 1.8 0 0 0 3 0M5 5l14 14';
const SOLID_CROSSED_BELL = 'M10.5 5.3A5 5 0 0 1 17 10l.1 1.9zM7 11.5C6.7 14.8 5.5 16 5.5 16h6zM10.5 19a1.8 1.8 0 0 0 3 0M5 5l14 14';

/** What the control says, as in words.js. The other languages are in lang/. */
export const muteWords = {
  en: {
    mute: 'Mute',
    'mute-hint': 'Stop notifications about this',
    unmute: 'Unmute',
    muted: 'Muted. No more notifications about this.',
    unmuted: 'Notifications about this are on again.',
    undo: 'Undo',
  },
};

/** What a mute does not stop. It is not in lang/, which a first visit loads. `text-muted-except` replaces it. */
const exceptWords = /** @type {Record<string, string>} */ ({
  en: 'These still arrive: {name}.',
  de: 'Weiterhin erhalten Sie: {name}.',
  fr: 'Vous recevrez toujours : {name}.',
  es: 'Seguirás recibiendo: {name}.',
  pt: 'Você continuará recebendo: {name}.',
  ja: '次の通知は引き続き届きます：{name}。',
  zh: '仍会收到：{name}。',
  'zh-Hant': '仍會收到：{name}。',
  ar: 'سيظل يصلك: {name}.',
});

/** An item's mute button, and the notice that says what it did. */
class MuteControl {
  #label = h('span', 'said');
  #icon = icon(CROSSED_BELL);
  #button = h('button', 'mute', {}, this.#icon, this.#label);
  #said = h('p', '', {role: 'status', dir: 'auto'}); // always there, because screen readers announce only changes
  #problem = h('p', 'action-said', {role: 'alert', dir: 'auto'});
  #undo = h('button', 'mute-undo');
  #notice = h('div', 'mute-notice', {onclick: (/** @type {Event} */ e) => e.stopPropagation()}, this.#said, this.#undo);

  /** The last change by this control, until the panel closes. */
  #change = /** @type {{muted: boolean, saved: boolean, isUndo: boolean}|undefined} */ (undefined);

  /** @param {HTMLElement} item */
  constructor(item) { item.append(this.#button, this.#notice); }

  remove() {
    this.#button.remove();
    this.#notice.remove();
  }

  /**
   * @param {Mutes} mutes
   * @param {MutableKinds} kinds
   * @param {import('./mutes.js').Thing} thing
   * @param {(name: string) => string} text
   * @param {() => void} changed
   */
  draw(mutes, kinds, thing, text, changed) {
    const {muted, saving, failed} = mutes.get(thing);
    const button = this.#button;

    /** @param {boolean} isUndo */
    const toggle = async (isUndo) => {
      if (mutes.get(thing).saving) return;

      button.focus(); // "Undo" disappears
      this.#change = undefined;
      const saved = await mutes.set(thing, !muted);

      this.#change = {muted: !muted, saved, isUndo};
      button.closest('[popover]')?.addEventListener('beforetoggle', () => { this.#change = undefined; }, {once: true});
      changed();
    };

    say(this.#label, text(muted ? 'unmute' : 'mute'));
    this.#icon.firstElementChild?.setAttribute('d', muted ? SOLID_CROSSED_BELL : CROSSED_BELL);
    button.title = text(muted ? 'unmute' : 'mute-hint');
    button.part.toggle('muted', Boolean(muted));
    button.hidden = muted === undefined && !failed && !saving;
    button.ariaDisabled = saving ? 'true' : null; // `disabled` would take the focus away
    button.onclick = () => toggle(false);
    this.#undo.onclick = () => toggle(true);

    this.#drawNotice(muted, kinds, text);
  }

  /**
   * The sentence that names the kinds that still arrive, if there are any.
   *
   * @param {MutableKinds} kinds
   */
  #exceptions({exempt}) {
    const {host} = /** @type {ShadowRoot} */ (this.#button.getRootNode());
    if (!exempt.length || !host) return [];

    const lang = languageOf(/** @type {HTMLElement} */ (host));
    const sentence = host.getAttribute('text-muted-except') ?? exceptWords[closest(Object.keys(exceptWords), lang) ?? 'en'];

    return [' ', ...withName(sentence, labelsOf(exempt, lang))];
  }

  /**
   * Another item or device may have changed the mute since, so the notice shows only while it is true.
   *
   * @param {boolean|undefined} muted
   * @param {MutableKinds} kinds
   * @param {(name: string) => string} text
   */
  #drawNotice(muted, kinds, text) {
    const change = this.#change;
    const confirmed = change?.saved && change.muted === muted;
    const failed = change && !change.saved && change.muted !== muted;

    const said = h('p', '');
    if (confirmed) said.append(...(muted ? [text('muted'), ...this.#exceptions(kinds)] : [text('unmuted')]));
    if (said.textContent !== this.#said.textContent) this.#said.replaceChildren(...said.childNodes);

    say(this.#undo, text('undo'));
    this.#undo.hidden = !confirmed || change.isUndo;

    say(this.#problem, text('action-failed'));
    if (!failed) this.#problem.remove();
    else if (!this.#problem.parentNode) this.#notice.append(this.#problem);

    const appears = this.#notice.classList.contains('empty') && (confirmed || failed);
    this.#notice.classList.toggle('empty', !confirmed && !failed);
    if (appears) this.#notice.scrollIntoView({block: 'nearest'});
  }
}

const controls = /** @type {WeakMap<object, MuteControl>} */ (new WeakMap());

/**
 * Gives each item that a mute would stop the button that mutes or unmutes its thing.
 *
 * @param {import('herald-client').Herald} herald
 * @param {Iterable<import('./feed.js').Drawn>} articles
 * @param {(name: string) => string} text
 * @param {() => void} changed is called after each change of a mute
 * @returns {() => void} stops calling `changed`
 */
export function drawMuteButtons(herald, articles, text, changed) {
  const mutes = Mutes.of(herald);
  const kinds = MutableKinds.of(herald);
  mutes.listeners.add(changed);
  kinds.watch(changed);

  for (const article of articles) {
    const {about, workspace, kind} = article.n ?? {};
    if (!about) continue;

    const thing = {about, workspace};
    mutes.watch(thing);

    if (kinds.has(kind)) {
      const control = controls.get(article) ?? new MuteControl(article.node);
      controls.set(article, control);
      control.draw(mutes, kinds, thing, text, changed);
    } else {
      controls.get(article)?.remove(); // a group's kind can change
      controls.delete(article);
    }
  }

  return () => mutes.listeners.delete(changed);
}
