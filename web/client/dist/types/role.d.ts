/** A role that one tab of the browser has at a time, by a Web Lock. It outlives no tab. */
export declare class Role {
    #private;
    /**
     * @param {LockManager} locks
     * @param {string} name
     * @param {(held: boolean) => void} changed this tab got the role, or another one took it
     * @param {() => void} [refused] the browser gives this page no locks
     */
    constructor(locks: LockManager, name: string, changed: (held: boolean) => void, refused?: () => void);
    /**
     * Waits for the role, or takes it.
     *
     * @param {boolean} [take]
     */
    ask(take?: boolean): void;
    /** Gives the role back, or stops waiting for it. */
    leave(): void;
}
