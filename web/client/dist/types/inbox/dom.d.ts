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
export declare function h<K extends keyof HTMLElementTagNameMap>(tag: K, part: string, properties?: Record<string, any>, ...children: (Node | string)[]): HTMLElementTagNameMap[K];
/**
 * Changes a text only if it differs: screen readers read each change out, and an open menu starts anew.
 *
 * @param {Element} node
 * @param {string} text
 */
export declare function say(node: Element, text: string): void;
/**
 * Replaces the children. If a link or button had the focus, the one in its place gets it, or else the article.
 *
 * @param {HTMLElement} node
 * @param {Node[]} children
 */
export declare function refill(node: HTMLElement, children: Node[]): void;
/** @param {string} d path of a drawing of 24 by 24 */
export declare function icon(d: string): SVGElement;
export declare const BELL = "M6 10a6 6 0 0 1 12 0c0 5 2 6.5 2 6.5H4S6 15 6 10M10 20a2.2 2.2 0 0 0 4 0";
export declare const CROSS = "M7 7l10 10M17 7L7 17";
export declare const CHECK = "M6 12.5l4 4 8-9";
export declare const ARCHIVE = "M5 6h14v3H5zM6 9v9h12V9M10 13h4";
