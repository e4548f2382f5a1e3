/**
 * What one page has received, and how much of that the gateway knows. Nothing else is acknowledged:
 * neither what came before the page's first position, nor what a gap left out.
 */
export declare class Acks {
    #private;
    /**
     * @param {typeof globalThis} env
     * @param {(frame: {type: 'ack', upTo: number, after?: number, hidden?: boolean}) => void} send
     * @param {() => boolean} leads whether this tab has the connection
     * @param {() => boolean|undefined} visible undefined, as in Node, counts as visible
     */
    constructor(env: typeof globalThis, send: (frame: {
        type: 'ack';
        upTo: number;
        after?: number;
        hidden?: boolean;
    }) => void, leads: () => boolean, visible: () => boolean | undefined);
    /**
     * The page has received a notification.
     *
     * @param {number} after the position before it
     * @param {number} id
     * @param {boolean} [quiet] without toast or sound: it counts as hidden, so that its e-mail or push still follows
     */
    add(after: number, id: number, quiet?: boolean): void;
    /** There is a new connection. The last one may have died with acks on their way. */
    repeat(): void;
    /** The user looks at the page or the inbox, and so at what came in quiet hours too. */
    look(): void;
    /** Sends what is new after a while. */
    plan(): void;
    /** Sends what is new, now. */
    flush(): void;
    /** Forgets everything: the user has logged out. */
    clear(): void;
}
