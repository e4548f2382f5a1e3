export type Herald = import('herald-client').Herald;
/**
 * Whether any notification that a query selects is unread.
 *
 * @param {Herald} herald
 * @param {import('herald-client').Query} query
 */
export declare function anyUnread(herald: Herald, query: import('herald-client').Query): Promise<boolean>;
/**
 * Marks the notifications that a query selects as read, down to the oldest that is stored.
 *
 * @param {Herald} herald
 * @param {import('herald-client').Query} query
 * @param {number} upTo
 * @param {() => boolean} sameUser
 */
export declare function readSelected(herald: Herald, query: import('herald-client').Query, upTo: number, sameUser: () => boolean): Promise<void>;
/**
 * Marks as seen what a filtered list shows. The gateway has one position for the whole inbox, so that stops before
 * the oldest unseen notification that the list leaves out.
 *
 * @param {Herald} herald
 * @param {import('herald-client').Shows} shows
 */
export declare function seeShown(herald: Herald, shows: import('herald-client').Shows): Promise<void>;
/**
 * Finds the listed notifications that the gateway no longer has.
 *
 * @param {Herald} herald
 * @param {number[]} ids newest first
 * @param {import('./list.js').View} view
 * @param {() => boolean} sameList
 * @param {(id: number) => void} expired
 */
export declare function findExpired(herald: Herald, ids: number[], view: import('./list.js').View, sameList: () => boolean, expired: (id: number) => void): Promise<void>;
/** Checks new and changed notifications against a list's search. */
export declare class Matcher {
    #private;
    /**
     * @param {Herald} herald
     * @param {() => [import('herald-client').Query, import('./list.js').Snapshot]} current the list's query and state
     * @param {() => void} failed
     * @param {(id: number, found?: import('herald-client').Notification) => void} checked
     */
    constructor(herald: Herald, current: () => [import('herald-client').Query, import('./list.js').Snapshot], failed: () => void, checked: (id: number, found?: import('herald-client').Notification) => void);
    /** @param {number} id */
    add(id: number): Promise<void>;
    /** Drops the pending checks, and the response to one that is running. */
    clear(): void;
}
