import {closest} from './closest.js';
import {h, icon, say} from './dom.js';
import {languageOf} from './language.js';
import {MutableKinds} from './mutable-kinds.js';
import {Mutes} from './mutes.js';
import {labelsOf, withName} from './preferences/label.js';

const CROSSED_BELL = 'M9.7 5.5A5 5 0 0 1 17 10c0 1 .1 2 .3 2.8M7.2 8.7C7 9.1 7 9.5 7 10c0 4.5-1.5 6-1.5 6H15M10.5 19a1.8 1.8 0 0 0 3 0M5 5l14 14';
const BELL_WITH_MINUS = 'M7 10a5 5 0 0 1 10 0c0 4.5 1.5 6 1.5 6h-13S7 14.5 7 10M10.5 19a1.8 1.8 0 0 0 3 0M10.3 11h3.4';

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

/**
 * The sentence that names the kinds that still arrive after a mute, if there are any.
 *
 * @param {HTMLElement} host
 * @param {MutableKinds} kinds
 */
export function exceptions(host, {exempt}) {
  if (!exempt.length) return [];

  const lang = languageOf(host);
  const sentence = host.getAttribute('text-muted-except') ?? exceptWords[closest(Object.keys(exceptWords), lang) ?? 'en'];

  return [' ', ...withName(sentence, labelsOf(exempt, lang))];
}

/**
 * @param {HTMLButtonElement} button
 * @param {import('./mutes.js').MuteState} state
 * @param {(name: string) => string} text
 */
function drawButton(button, {muted, saving, failed}, text) {
  say(/** @type {Element} */ (button.lastChild), text(muted ? 'unmute' : 'mute'));
  button.querySelector('path')?.setAttribute('d', muted ? CROSSED_BELL : BELL_WITH_MINUS);

  button.title = text(muted ? 'unmute' : 'mute-hint');
  button.part.toggle('muted', Boolean(muted));
  button.hidden = muted === undefined && !failed && !saving;
  button.ariaDisabled = saving ? 'true' : null; // `disabled` would take the focus away
}

const buttons = /** @type {WeakMap<object, HTMLButtonElement>} */ (new WeakMap());

/**
 * Gives each row with an item that a mute would stop the button that mutes or unmutes its thing.
 *
 * @param {import('herald-client').Herald} herald
 * @param {import('./feed.js').Drawn[]} articles
 * @param {(name: string) => string} text
 * @param {() => void} changed is called when the catalogue has arrived
 * @param {(row: import('./feed.js').Row, muted: boolean) => void} toggle
 */
export function drawMuteButtons(herald, articles, text, changed, toggle) {
  const aboutThings = articles.filter(({row}) => row.n.about && !row.parent);
  if (!aboutThings.length || !herald.mutes) return;

  const mutes = Mutes.of(herald);
  const kinds = MutableKinds.of(herald);
  kinds.watch(changed);

  for (const article of aboutThings) {
    const {row} = article;
    const thing = {about: String(row.n.about), workspace: row.n.workspace};
    mutes.watch(thing);

    if (!(row.members ?? [row]).some(({n}) => kinds.has(n.kind))) {
      buttons.get(article)?.remove(); // a group's kind can change
      buttons.delete(article);
      continue;
    }

    const button = buttons.get(article) ?? article.node.appendChild(h('button', 'mute', {ariaKeyShortcuts: 'm'}, icon(CROSSED_BELL), h('span', 'said')));
    buttons.set(article, button);
    drawButton(button, mutes.get(thing), text);

    button.onclick = () => {
      const {muted, saving} = mutes.get(thing);
      if (!saving) toggle(row, !muted);
    };
  }
}
