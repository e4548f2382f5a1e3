export type Wish = {
    id: number;
    about: string;
    workspace?: string;
    /**
     * the watcher goes on while its tab is hidden
     */
    slow?: boolean;
    /**
     * what the watcher had when its tab last sent its wishes
     */
    seq?: number;
    /**
     * the watcher has had an answer and takes every frame, so its `seq` may have moved on
     */
    unbroken?: boolean;
};
export type Report = {
    about: string;
    workspace?: string;
    /**
     * a `live` frame
     */
    frame?: any;
    /**
     * the IDs of the wishes that this report answers
     */
    answers?: number[];
    /**
     * the frame confirms or continues the state that this connection already had
     */
    repeated?: boolean;
    viewers?: import('./types.js').Viewers;
    /**
     * why the resource cannot be watched
     */
    error?: string;
};
export type Watch = {
    about: string;
    workspace?: string;
    /**
     * of its names as JSON
     */
    bytes: number;
    /**
     * the IDs of the wishes that have got their answer
     */
    answered: number[];
    /**
     * the IDs for which an answer is under way
     */
    asked?: number[];
    /**
     * that question names `seq`, so the answer has only what follows
     */
    resumes?: boolean;
    /**
     * now() of the first attempt; undefined until the gateway has been told of this watch
     */
    askedAt?: number;
    /**
     * to get that answer
     */
    attempts: number;
    /**
     * now()
     */
    retryAt: number;
    /**
     * of the last frame, also in the middle of a reset; before the first frame, the one that was named
     */
    seq?: number;
    /**
     * the gateway has ended the watch
     */
    denied?: boolean;
    /**
     * of the viewers, on polls
     */
    digest?: number;
};
/** The resources that one open connection watches. A new connection gets a new object. */
export declare class Watches {
    #private;
    /** Aborts when the connection ends. */
    signal: AbortSignal;
    /**
     * @param {import('./tab.js').Tab} tab
     * @param {(report: Report) => void} publish
     * @param {() => void} changed asks for a call of `set`
     */
    constructor(tab: import('./tab.js').Tab, publish: (report: Report) => void, changed: () => void);
    /** Whether the gateway has yet to learn of a change. */
    get busy(): boolean;
    /** The now() at which `set` should be called again. */
    get dueAt(): number;
    /** @param {Wish[]} wishes of all tabs */
    set(wishes: Wish[]): void;
    /** @param {any} frame a `live` or `viewers` frame */
    take(frame: any): void;
}
