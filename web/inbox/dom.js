// The built on-demand.js and preferences.js can import only those names of this file that controls.js lists.

/**
 * An element with properties and children. No text is ever parsed as HTML, so the component also
 * works where Trusted Types are required.
 *
 * @template {keyof HTMLElementTagNameMap} K
 * @param {K} tag
 * @param {string} part for `::part()`
 * @param {Record<string, any>} [properties] `aria…`, `on…` and others by their names in JavaScript
 * @param {...(Node|string)} children
 * @returns {HTMLElementTagNameMap[K]}
 */
export function h(tag, part, properties, ...children) {
  const node = document.createElement(tag);
  if (part) node.setAttribute('part', part);
  Object.assign(node, properties);
  node.append(...children);
  return node;
}

/**
 * Changes a text only if it differs: screen readers read each change out, and an open menu starts anew.
 *
 * @param {Element} node
 * @param {string} text
 */
export function say(node, text) { if (node.textContent !== text) node.textContent = text; }

/**
 * Replaces the children. If a link or button had the focus, the one in its place gets it, or else the article.
 *
 * @param {HTMLElement} node
 * @param {Node[]} children
 */
export function refill(node, children) {
  const controls = () => /** @type {HTMLElement[]} */ ([...node.querySelectorAll('a, button:not([hidden])')]);
  const at = controls().findIndex((control) => control.matches(':focus'));
  node.replaceChildren(...children);
  if (at >= 0) (controls()[at] ?? node.closest('article'))?.focus({preventScroll: true});
}

/**
 * @param {string} tag of SVG
 * @param {Record<string, string>} attributes
 */
function svg(tag, attributes) {
  const node = document.createElementNS('http://www.w3.org/2000/svg', tag);
  for (const name in attributes) node.setAttribute(name, attributes[name]);
  return node;
}

/** @param {string} d path of a drawing of 24 by 24 */
export function icon(d) {
  const drawing = svg('svg', {part: 'icon', viewBox: '0 0 24 24', 'aria-hidden': 'true'});
  drawing.append(svg('path', {d}));
  return drawing;
}

export const BELL = 'M6 10a6 6 0 0 1 12 0c0 5 2 6.5 2 6.5H4S6 15 6 10M10 20a2.2 2.2 0 0 0 4 0';
export const CROSS = 'M7 7l10 10M17 7L7 17';
export const ARCHIVE = 'M5 6h14v3H5zM6 9v9h12V9M10 13h4';
