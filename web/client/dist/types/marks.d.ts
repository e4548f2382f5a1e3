export type Frame = import('./outbox.js').Frame;
/**
 * Sends what the user has read, seen or marked, and keeps it until the gateway has confirmed it. The browser's storage
 * has a copy, which the user's tabs share. So the next connection sends it again, also if it is another page's.
 */
export declare class Marks {
    #private;
    /** @param {import('./tab.js').Tab} tab */
    constructor(tab: import('./tab.js').Tab);
    /**
     * Moves the read position or the seen position.
     *
     * @param {'read'|'seen'} type
     * @param {number} upTo
     */
    advance(type: 'read' | 'seen', upTo: number): void;
    /**
     * @param {number} id
     * @param {{read?: boolean, archived?: boolean}} as
     */
    mark(id: number, { read, archived }: {
        read?: boolean;
        archived?: boolean;
    }): void;
    /**
     * Sends what earlier connections and pages may have lost.
     *
     * @param {import('./types.js').Hello} hello
     */
    resend({ read, unseen }: import('./types.js').Hello): void;
    /**
     * The click that leaves a page often marks a notification. Unlike the connection, these requests outlive the page.
     * Long after the last mark, the cookie may be another user's.
     *
     * @param {boolean} wasOnline
     */
    leave(wasOnline: boolean): void;
    /**
     * Takes a `state` frame, and returns it with the newer marks, so that no list shows the old state in between.
     *
     * @param {Frame} frame
     */
    marked(frame: Frame): {
        [x: string]: any;
        type: string;
    };
    /**
     * @param {'read'|'seen'} type of the gateway's frame
     * @param {number} position
     * @param {boolean} [unchanged] it is the response to a mark that changes nothing, and does not say to which
     */
    confirmed(type: 'read' | 'seen', position: number, unchanged?: boolean): void;
    clear(): void;
    /** Starts or stops the wait for the confirmations. Call it when the connection's state has changed. */
    plan(): void;
}
