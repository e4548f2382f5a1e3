export type Tab = 'all' | 'unread' | 'archived' | {
    label: string;
    kinds: string[];
};
export type Parsed = {
    view: import('./list.js').View;
    label?: string;
    kinds?: string[];
};
/** The tabs pattern of the WAI-ARIA Authoring Practices: one stop for Tab, and arrow keys select. */
export declare class Tabs {
    #private;
    node: HTMLDivElement;
    /** @param {() => void} selected is called when the user selects a tab */
    constructor(selected: () => void);
    get current(): Parsed;
    get byKind(): boolean;
    /** @returns {Tab[]} */
    get given(): Tab[];
    /** @param {Tab[]|string|null|undefined} tabs a string is JSON; a mistake is reported, and changes nothing */
    set given(tabs: Tab[] | string | null | undefined);
    /**
     * @param {HTMLElement} panel what the tabs control
     * @param {boolean} hidden
     * @param {(name: string) => string} text
     * @param {(kinds: string[]|undefined) => string} unread
     */
    draw(panel: HTMLElement, hidden: boolean, text: (name: string) => string, unread: (kinds: string[] | undefined) => string): void;
}
