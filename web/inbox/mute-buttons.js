import {h, icon, say} from './dom.js';
import {MutableKinds} from './mutable-kinds.js';
import {Mutes} from './mutes.js';

const CROSSED_BELL = 'M9.7 5.5A5 5 0 0 1 17 10c0 1 .1 2 .3 2.8M7.2 8.7C7 9.1 7 9.5 7 10c0 4.5-1.5 6-1.5 6H15M10.5 19a1.8 1.8 0 0 0 3 0M5 5l14 14';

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

/** An item's mute button, and the notice that says what it did. */
class MuteControl {
  #label = h('span', 'said');
  #button = h('button', 'mute', {}, icon(CROSSED_BELL), this.#label);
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
   * @param {import('./mutes.js').Thing} thing
   * @param {(name: string) => string} text
   * @param {() => void} changed
   */
  draw(mutes, thing, text, changed) {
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
    button.title = text(muted ? 'unmute' : 'mute-hint');
    button.part.toggle('muted', Boolean(muted));
    button.hidden = muted === undefined && !failed && !saving;
    button.ariaDisabled = saving ? 'true' : null; // `disabled` would take the focus away
    button.onclick = () => toggle(false);
    this.#undo.onclick = () => toggle(true);

    this.#drawNotice(muted, text);
  }

  /**
   * Another item or device may have changed the mute since, so the notice shows only while it is true.
   *
   * @param {boolean|undefined} muted
   * @param {(name: string) => string} text
   */
  #drawNotice(muted, text) {
    const change = this.#change;
    const confirmed = change?.saved && change.muted === muted;
    const failed = change && !change.saved && change.muted !== muted;

    say(this.#said, confirmed ? text(muted ? 'muted' : 'unmuted') : '');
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
      control.draw(mutes, thing, text, changed);
    } else {
      controls.get(article)?.remove(); // a group's kind can change
      controls.delete(article);
    }
  }

  return () => mutes.listeners.delete(changed);
}
