import { Channel } from './channel.js';
import { Role } from './role.js';
import { ToastElection } from './toast-election.js';
export type GroupState = 'following' | 'catchingUp' | 'joining' | 'leading' | 'handingOver' | 'yielding' | 'resigning' | 'idle' | 'detached' | 'left';
export type GroupEvent = import('./types.js').State | 'start' | 'lockGranted' | 'lockLost' | 'leaderOpen' | 'leaderFailed' | 'otherCredentials' | 'behind' | 'caughtUp' | 'catchUpFailed' | 'timeout' | 'leave';
/**
 * One tab's membership among the tabs of a browser that show the same user. One of them, the leader, has
 * the connection and passes on what it hears. Each tab has a position of its own. A tab that lacks
 * something, because it was reloaded or asleep, fetches it.
 */
export declare class Group {
    #private;
    election: ToastElection;
    channel: Channel;
    role: Role;
    /**
     * Returns undefined where the browser cannot share a connection.
     *
     * @param {import('./tab.js').Tab} tab
     * @param {string} name
     */
    static join(tab: import('./tab.js').Tab, name: string): Group | undefined;
    /**
     * Tells a group of a logout. The tab need not be in it.
     *
     * @param {typeof globalThis} env
     * @param {string} name
     * @param {string} id
     */
    static logout(env: typeof globalThis, name: string, id: string): void;
    /**
     * @param {import('./tab.js').Tab} tab
     * @param {string} name
     */
    constructor(tab: import('./tab.js').Tab, name: string);
    get leads(): boolean;
    get hasConnection(): boolean;
    /** The tab's status has changed. */
    statusChanged(): void;
    /** Tries again after a close with `returns`. */
    start(): void;
    /** The page is shown. */
    shown(): void;
    /** Returns the notifications that no tab has toasted. */
    leave(): import("./toast-election.js").Notification[];
    /**
     * Passes a frame on, if this tab leads.
     *
     * @param {any} frame
     * @param {number|undefined} at the position before it
     */
    relay(frame: any, at: number | undefined): void;
    /** @param {import('./outbox.js').Frame} frame for the gateway */
    send(frame: import('./outbox.js').Frame): void;
    /** Makes the leader connect again, with the credentials that it has now. */
    doubt(): void;
    /** @param {import('./connection.js').Lost} lost whichever tab connects next must know it */
    sessionEnded(lost: import('./connection.js').Lost): void;
}
