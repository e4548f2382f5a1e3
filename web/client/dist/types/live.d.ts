export type Wish = import('./live-watches.js').Wish;
export type Report = import('./live-watches.js').Report;
/**
 * @typedef {import('./live-watches.js').Wish} Wish
 * @typedef {import('./live-watches.js').Report} Report
 */
/** One tab's part in watching live resources. */
export declare class Live {
    #private;
    /** @param {import('./tab.js').Tab} tab */
    constructor(tab: import('./tab.js').Tab);
    /** Call it after any change of the tab or its `live()` calls. Calls in one task are combined. */
    sync(): Promise<void>;
    /** @param {any} frame a `live` or `viewers` frame from this tab's own connection */
    take(frame: any): void;
}
