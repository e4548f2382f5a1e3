import {h, say} from '../dom.js';
import {withName} from './label.js';

/** The choice between the general preferences and those for a workspace. */
export class Scope {
  #text;
  #everywhere = h('input', '', {type: 'radio', name: 'scope', value: 'everywhere'});
  #workspace = h('input', '', {type: 'radio', name: 'scope', value: 'workspace'});
  #everywhereLabel = h('span', '');
  #workspaceLabel = h('span', '');
  node = h('div', 'scopes', {role: 'radiogroup', hidden: true},
    h('label', 'scope', {}, this.#everywhere, this.#everywhereLabel), h('label', 'scope', {}, this.#workspace, this.#workspaceLabel));
  hint = h('p', 'scope-hint');

  /**
   * @param {(name: string) => string} text
   * @param {() => void} changed
   */
  constructor(text, changed) {
    this.#text = text;
    this.node.onchange = changed;
  }

  /** @param {boolean} inWorkspace */
  choose(inWorkspace) { (inWorkspace ? this.#workspace : this.#everywhere).checked = true; }

  get inWorkspace() { return !this.node.hidden && this.#workspace.checked; }

  /**
   * @param {boolean} offered
   * @param {string|null|undefined} name of the workspace
   */
  draw(offered, name) {
    const text = this.#text;
    this.node.hidden = !offered;
    this.node.ariaLabel = text('scopes');
    say(this.#everywhereLabel, text('everywhere'));
    this.hint.hidden = !this.inWorkspace;
    say(this.hint, text('scope-hint').replace('{name}', () => text('everywhere')));
    this.#workspaceLabel.replaceChildren(...(name ? withName(text('in-workspace'), name) : [text('this-workspace')]));
  }
}
