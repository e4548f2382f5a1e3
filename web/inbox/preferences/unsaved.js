import {h} from '../dom.js';
import {Overlay} from '../overlay.js';

/** The notice that is showing. One is enough for any number of changes. */
let shown = /** @type {HTMLElement|undefined} */ (undefined);

/**
 * Says above the page that a change was not saved, until the user closes that. It is for a panel that is gone or hidden.
 *
 * @param {Node|undefined} root where the panel was; in an inbox, the notice gets that one's colours
 * @param {CSSStyleSheet} sheet the panel's
 * @param {(name: string) => string} text
 * @param {string} lang
 */
export function showUnsaved(root, sheet, text, lang) {
  const node = h('div', 'unsaved', {lang});
  const close = h('button', '', {type: 'button', onclick: () => node.remove()}, text('close'));
  const box = h('div', '', {className: 'unsaved', popover: 'manual'}, h('p', '', {role: 'alert'}, text('unsaved')), close);

  node.style.position = 'fixed'; // it takes no room in the page's layout
  Object.assign(node.attachShadow({mode: 'open'}), {adoptedStyleSheets: [sheet]}).append(box);

  const parent = root instanceof ShadowRoot && root.host.checkVisibility() ? root : document.body;
  shown?.remove();
  shown = node;
  parent.append(node);
  new Overlay(box).show();
}
