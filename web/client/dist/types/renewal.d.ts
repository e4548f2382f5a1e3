/**
 * Calls the token function again while a tab is open. That extends a WebSocket, and it is how every tab learns
 * that its user has changed, also one without a connection of its own.
 */
export declare class Renewal {
    #private;
    /** @param {import('./tab.js').Tab} tab */
    constructor(tab: import('./tab.js').Tab);
    /**
     * Passes the newest token on, and renews it after four fifths of its remaining life. If the gateway has accepted a
     * token that has expired by this clock, it will say so with 4001.
     */
    plan(): void;
    /** Calls the token function now. */
    renew(): Promise<void>;
    /** Renews now, or after a pause. React may ask at each render, so a function that takes longer gets a longer pause. */
    check(): Promise<void>;
}
