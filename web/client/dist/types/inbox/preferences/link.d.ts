import { Herald } from 'herald-client';
/**
 * The client of an element: the one that the page shares, or its own for `src`, `token-url` and `options`.
 */
export declare class Link {
    #private;
    shared: Herald | null | undefined;
    options: import('herald-client').Options;
    /**
     * @param {Element} element
     * @param {(herald: Herald|undefined) => void} changed
     */
    constructor(element: Element, changed: (herald: Herald | undefined) => void);
    get herald(): Herald<any> | null | undefined;
    /** Catches up in a microtask, so that a script can set several properties, or move the element. */
    follow(): void;
}
