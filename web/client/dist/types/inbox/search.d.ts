/** The search field. */
export declare class Search {
    #private;
    input: HTMLInputElement;
    node: HTMLLabelElement;
    /**
     * @param {(q: string) => void} search
     * @param {() => Promise<boolean|undefined>} anyUnread asks the gateway whether any result is unread
     * @param {() => void} changed is called after its response
     */
    constructor(search: (q: string) => void, anyUnread: () => Promise<boolean | undefined>, changed: () => void);
    /**
     * @param {boolean} hidden
     * @param {string} label
     */
    draw(hidden: boolean, label: string): void;
    /**
     * Whether a result beyond the listed ones is unread. The gateway does not count results, so it is asked whenever
     * the query or the total changes.
     *
     * @param {number} total of unread notifications
     * @param {unknown} query the words and the list's scope
     */
    hasUnlisted(total: number, query: unknown): 0 | boolean;
    clear(): void;
}
