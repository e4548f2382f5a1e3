/** Kinds by channels, with a checkbox in each cell. */
export declare class Table {
    #private;
    node: HTMLTableElement;
    /**
     * @param {(name: string) => string} text
     * @param {(kind: string, channel: string, on: boolean) => void} change
     */
    constructor(text: (name: string) => string, change: (kind: string, channel: string, on: boolean) => void);
    /**
     * Rows that remain keep their nodes, and so the focus.
     *
     * @param {import('./rules.js').Row[]} rows
     * @param {string[]} channels
     * @param {string} lang
     */
    draw(rows: import('./rules.js').Row[], channels: string[], lang: string): void;
}
