/**
 * A workspace's unread count for the first badge. The hello has only the total, so this is fetched while the
 * connection opens. The tally, whose code loads afterwards, replaces it.
 */
export declare class FirstCount {
    #private;
    unread: number;
    /** The response is still to come. */
    pending: boolean;
    /** Stops following the client. */
    close: () => void;
    /**
     * @param {import('herald-client').Herald} herald
     * @param {string|undefined} workspace
     * @param {() => void} changed
     */
    constructor(herald: import('herald-client').Herald, workspace: string | undefined, changed: () => void);
    /** @param {string|undefined} workspace the one that is shown now */
    follow(workspace: string | undefined): void;
}
