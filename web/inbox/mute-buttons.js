import {h, icon, say} from './dom.js';
import {languageOf} from './language.js';
import {MutableKinds} from './mutable-kinds.js';
import {Mutes} from './mutes.js';
import {labelsOf, withName} from './preferences/label.js';

const CROSSED_BELL = 'M9.7 5.5A5 5 0 0 1 17 10c0 1 .1 2 .3 2.8M7.2 8.7C7 9.1 7 9.5 7 10c0 4.5-1.5 6-1.5 6H15M10.5 19a1.8 1.8 0 0 0 3 0M5 5l14 14';

/**
 * The sentence that names the kinds that still arrive after a mute, if there are any.
 *
 * @param {import('./triage.js').Owner} owner
 * @param {MutableKinds} kinds
 */
export function exceptions({host, text}, {exempt}) {
  if (!exempt.length) return [];

  return [' ', ...withName(text('muted-except', '{name}'), labelsOf(exempt, languageOf(host)))];
}

/**
 * @param {HTMLButtonElement} button
 * @param {import('./mutes.js').MuteState} state
 * @param {(name: string) => string} text
 */
function drawButton(button, {muted, saving, failed}, text) {
  say(/** @type {Element} */ (button.lastChild), text(muted ? 'unmute' : 'mute'));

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
 * @param {(row: import('./feed.js').Row, muted: boolean) => void} toggle
 */
export function drawMuteButtons(herald, articles, text, toggle) {
  const aboutThings = articles.filter(({row}) => row.n.about && !row.parent);
  if (!aboutThings.length) return;

  const mutes = Mutes.of(herald);
  const kinds = MutableKinds.of(herald);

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
