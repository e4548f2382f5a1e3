/**
 * Replaces an element's children. Those that stay in order are not moved, and so keep the focus.
 *
 * @param {Element} parent
 * @param {Element[]} children
 */
export declare function arrange(parent: Element, children: Element[]): void;
