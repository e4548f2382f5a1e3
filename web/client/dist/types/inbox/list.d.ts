export type View = 'inbox' | 'unread' | 'archived';
export type Bounds = {
    last?: number;
    oldest?: number;
    room?: number;
    unread?: number;
    expired?: boolean;
};
export type Filter = import('./filter.js').Filter;
export type Item<Message = any> = import('herald-client').Notification<Message> & {
    id: number;
};
export type Snapshot<Message = any> = {
    view: View;
    /**
     * the search that limits `items`
     */
    q?: string;
    /**
     * newest first
     */
    items: Item<Message>[];
    /**
     * how many are unread, listed or not; 0 until the gateway has told
     */
    unread: number;
    /**
     * how many of them came after the last look at the inbox
     */
    unseen: number;
    /**
     * everything up to this id is read, unless an item's own `read` differs
     */
    readUpTo: number;
    /**
     * a page is on its way
     */
    loading: boolean;
    /**
     * the first page has arrived
     */
    loaded: boolean;
    /**
     * there are older ones: `older()` fetches them
     */
    more: boolean;
    /**
     * the last page could not be fetched; the list tries again by itself
     */
    failed: boolean;
    /**
     * the connection was lost, or has not succeeded yet; the client goes on trying
     */
    offline: boolean;
    connection: import('herald-client').StateChange;
};
export type Selection = {
    herald: import('herald-client').Herald;
    /**
     * selects the list's notifications at the gateway
     */
    query: import('herald-client').Query;
    filtered: boolean;
    /**
     * each with its `read` mark
     */
    items: Item[];
    /**
     * the query has no others
     */
    complete: boolean;
    /**
     * the newest id that had arrived
     */
    upTo: number;
    /**
     * shows marks before the gateway has stored them
     */
    assume: (items: Item[], as: {
        read?: boolean;
        archived?: boolean;
    }) => void;
};
/**
 * What a list shows: `inbox` is what is not archived, `unread` the unread ones of it.
 *
 * @typedef {'inbox'|'unread'|'archived'} View
 */
/** @typedef {{last?: number, oldest?: number, room?: number, unread?: number, expired?: boolean}} Bounds of hello, a page or a `counts` frame */
/** @typedef {import('./filter.js').Filter} Filter */
/**
 * A stored notification.
 *
 * @template [Message=any]
 * @typedef {import('herald-client').Notification<Message> & {id: number}} Item
 */
/**
 * What an inbox shows. Each change makes a new object, so React can compare them.
 *
 * @template [Message=any]
 * @typedef {object} Snapshot
 * @property {View} view
 * @property {string} [q] the search that limits `items`
 * @property {Item<Message>[]} items newest first
 * @property {number} unread how many are unread, listed or not; 0 until the gateway has told
 * @property {number} unseen how many of them came after the last look at the inbox
 * @property {number} readUpTo everything up to this id is read, unless an item's own `read` differs
 * @property {boolean} loading a page is on its way
 * @property {boolean} loaded the first page has arrived
 * @property {boolean} more there are older ones: `older()` fetches them
 * @property {boolean} failed the last page could not be fetched; the list tries again by itself
 * @property {boolean} offline the connection was lost, or has not succeeded yet; the client goes on trying
 * @property {import('herald-client').StateChange} connection
 */
/**
 * The list at the moment of a click. Its names cross bundles, so the build must shorten them alike in both.
 *
 * @typedef {object} Selection
 * @property {import('herald-client').Herald} herald
 * @property {import('herald-client').Query} query selects the list's notifications at the gateway
 * @property {boolean} filtered
 * @property {Item[]} items each with its `read` mark
 * @property {boolean} complete the query has no others
 * @property {number} upTo the newest id that had arrived
 * @property {(items: Item[], as: {read?: boolean, archived?: boolean}) => void} assume shows marks before the gateway has stored them
 */
/** @type {Snapshot} before anything has arrived */
export declare const nothing: Snapshot;
/**
 * The stored notifications of one user, kept up to date: the list behind `<herald-inbox>` and
 * `useInbox`. It has no page of its own.
 *
 * @template [Message=any]
 */
export declare class List<Message = any> {
    #private;
    /** The user's login has ended. Nothing is shown or fetched until the next connection. */
    cleared: boolean;
    /** @type {Snapshot<Message>} */
    snapshot: Snapshot<Message>;
    /** How many notifications are fetched at once. */
    pageSize: number;
    /**
     * @param {import('herald-client').Herald<Message>} herald
     * @param {() => void} changed is called at once, and after each change
     * @param {Filter} [filter]
     * @param {View} [view]
     */
    constructor(herald: import('herald-client').Herald<Message>, changed: () => void, filter?: Filter, view?: View);
    /** Ends it. The client goes on. */
    close(): void;
    /**
     * Shows other notifications, or fetches the same ones again.
     *
     * @param {View} view
     * @param {Filter} [filter] default: as before
     */
    show(view: View, filter?: Filter): void;
    /** Drops what has been read from the view `unread`, and keeps the other items. Retries a first page that failed. */
    refresh(): void;
    /**
     * Lists only the notifications that contain each word, in any view.
     *
     * @param {string} [words] none: ends the search
     */
    search(words?: string): void;
    /** The user has looked at the whole inbox. A look at the preview is sent once the hello has confirmed whose it is. */
    seen(): void;
    /** Whether any notification that the filter and the search select is unread, listed or not. */
    hasUnread(): Promise<boolean>;
    /**
     * Marks a notification that the user has opened as read. The client queues the mark until a frame confirms it.
     * A notification that is already read is skipped, because over HTTP a mark that changes nothing gets no frame.
     *
     * @param {number} id
     */
    markOpened(id: number): void;
    /**
     * Marks one notification through the client, which keeps the mark while it is offline.
     *
     * @param {number} id
     * @param {{read?: boolean, archived?: boolean}} as
     */
    mark(id: number, as: {
        read?: boolean;
        archived?: boolean;
    }): void;
    /** @param {number} upTo is read with all older ones, whatever the filter; it is sent like a `mark` */
    read(upTo: number): void;
    /** @type {import('herald-client').Shows} */
    shows(n: import("herald-client").Labels): boolean | undefined;
    /** @returns {Selection} */
    selection(): Selection;
    /**
     * Takes an action, and rejects as the client's `act` does. If another was taken, the item then says which.
     *
     * @param {number} id
     * @param {string} action
     */
    act(id: number, action: string): Promise<void>;
    /** Fetches the next older page, or the first one again if that has failed. */
    older(): Promise<void>;
}
