/**
 * Opens an inbox on its settings if the page's URL asks for them. The first inbox that can show them removes the
 * marker, so that neither another one nor a reload opens them again.
 *
 * @param {HTMLElement & {show: () => void}} inbox
 * @param {{show: () => unknown}} settings
 */
export declare function followLink(inbox: HTMLElement & {
    show: () => void;
}, settings: {
    show: () => unknown;
}): void;
