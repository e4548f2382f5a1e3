import { Acks } from './acks.js';
import { Counts } from './counts.js';
import { Marks } from './marks.js';
import { Revisions } from './revisions.js';
/**
 * One tab's position in the user's notifications. It turns frames into the client's events, whichever
 * tab's connection they came from, and sends the user's marks.
 */
export declare class Stream {
    #private;
    /** The position: the id to resume from. Undefined: live only. */
    last: number | undefined;
    hello: import('./types.js').Hello | undefined;
    received: Set<number | undefined>;
    readUpTo: number;
    revisions: Revisions;
    acks: Acks;
    marks: Marks;
    counter: Counts;
    /** @param {import('./tab.js').Tab} tab */
    constructor(tab: import('./tab.js').Tab);
    /** The highest id that this tab has heard of. */
    get highestId(): number;
    /** @param {number} [upTo] default: everything */
    seen(upTo?: number): void;
    /** Drops what must not be sent or shown in the next user's name. */
    clear(): void;
    /**
     * Moves the position, and stores it.
     *
     * @param {number} to
     */
    move(to: number): void;
    /**
     * @param {import('./types.js').Hello} hello
     * @param {boolean} shown the page still shows what it had before this hello
     */
    begin(hello: import('./types.js').Hello, shown: boolean): void;
    /** @param {any} frame any but a hello */
    take(frame: any): void;
}
