export type Notification = import('./types.js').Notification;
/** @typedef {import('./types.js').Notification} Notification */
/** Shows this tab's toasts. In a group, toast-election.js first decides which tab shows each. */
export declare class Toaster {
    #private;
    /** Each with its filter, if it has one. */
    listeners: Map<(n: Notification) => void, import('./types.js').Shows | undefined>;
    /** What no tab had shown when this one left its group. The next group decides. */
    undecided: Notification[];
    /** @param {import('./tab.js').Tab} tab */
    constructor(tab: import('./tab.js').Tab);
    /**
     * Whether a listener would display a notification.
     *
     * @param {Notification} n
     */
    shows(n: Notification): boolean;
    /** @param {Notification} received perhaps seconds ago, so it may have been edited or recalled */
    show(received: Notification): void;
    /** The connection is open again. */
    resume(): void;
    clear(): void;
}
