// Changes a part of the page in place, so that the user's input, focus and selection stay.
// Elements that can move, such as comments and forms, need an ID in pages.js.
// @ts-expect-error server.js serves this file from the package.
import { Idiomorph } from '/idiomorph.js';

/**
 * Whether the user changes this attribute, so that the server's value must not replace it.
 * @param {string} name @param {Element} element
 */
function belongsToUser(name, element) {
  if (name === 'value') return element.matches('textarea, input:not([type=hidden])');
  if (name === 'style') return element.matches('textarea'); // its size
  return name === 'open' || name === 'checked';
}

/** @type {import('idiomorph').ConfigCallbacks} */
const callbacks = { beforeAttributeUpdated: (name, element) => !belongsToUser(name, element) };

/** @param {Element} part of this page @param {Element} fresh its new version */
export function morph(part, fresh) {
  const choices = new Map([...part.querySelectorAll('select')].map((list) => [list, list.value]));

  Idiomorph.morph(part, fresh, { callbacks });

  // If the chosen option is gone, the list becomes blank instead of choosing another one.
  for (const [list, value] of choices) list.value = value;
}
