/**
 * Unread counts by workspace and kind. Frames carry only the total, so the others are fetched after
 * a change: one request at a time, and only while somebody can see them.
 */
export declare class Tally {
    #private;
    /**
     * @param {import('herald-client').Herald} herald
     * @param {() => void} changed
     */
    constructor(herald: import('herald-client').Herald, changed: () => void);
    /**
     * @param {string|undefined} workspace
     * @param {boolean} wanted whether anything shows counts that frames do not carry
     */
    follow(workspace: string | undefined, wanted: boolean): void;
    /**
     * How many of the workspace's notifications are unread; 0 until that is known.
     *
     * @param {string[]} [kinds] default: of any kind
     */
    unread(kinds?: string[]): number;
    close(): void;
}
