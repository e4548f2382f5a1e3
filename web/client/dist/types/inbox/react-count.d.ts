export type Herald = import('herald-client').Herald;
/** @typedef {import('herald-client').Herald} Herald */
/** @param {import('./filter.js').Filter} filter */
export declare const isFiltered: ({ workspace, kinds, about }: import('./filter.js').Filter) => boolean;
/** How many notifications that a filter selects are unread, listed or not: `unreadHere` of `useInbox`. */
export declare class FilteredCount {
    #private;
    /**
     * @param {Herald} herald
     * @param {() => void} changed
     * @param {import('./filter.js').Filter} filter
     */
    constructor(herald: Herald, changed: () => void, filter: import('./filter.js').Filter);
    /** @param {import('./list.js').Snapshot} snapshot of the filter's list, which is counted until the gateway has responded */
    unread({ unread, items, readUpTo, view }: import('./list.js').Snapshot): number;
    close(): void;
}
