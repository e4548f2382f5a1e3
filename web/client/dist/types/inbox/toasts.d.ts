export type Notification = import('./content.js').Notification;
export type Toast = {
    n: Notification;
    draw: () => void;
    end: () => void;
};
/** The newest notifications, for some seconds, above everything else on the page. */
export declare class Toasts {
    #private;
    node: HTMLDivElement;
    /**
     * @param {object} owner
     * @param {(n: Notification, name: string) => ReturnType<typeof import('./content.js').put>} owner.draw `name` is that of a slot
     * @param {(name: string) => string} owner.text
     * @param {import('./opener.js').Opener} owner.opener
     */
    constructor(owner: {
        draw: (n: Notification, name: string) => ReturnType<typeof import('./content.js').put>;
        text: (name: string) => string;
        opener: import('./opener.js').Opener;
    });
    /**
     * Shows what has arrived: of a burst the newest, and none that another of it has replaced.
     *
     * @param {Notification[]} arrived
     */
    show(arrived: Notification[]): void;
    /**
     * Draws the toasts again whose notification has changed.
     *
     * @param {(n: Notification) => Notification|undefined} revise undefined ends the toast
     */
    revise(revise: (n: Notification) => Notification | undefined): void;
    /** Removes all toasts. */
    clear(): void;
}
