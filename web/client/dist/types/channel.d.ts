/** ms that a tab may take to respond. */
export declare const RESPONSE_TIME = 2000;
/** ms in which a message has usually arrived. */
export declare const MESSAGE_TIME = 200;
/**
 * The messages between the tabs of a group. Tabs with released clients read and send them too.
 *
 *     leader → all   {state, lost, hello, at, toasts, credentials}   its status has changed, or a tab has asked
 *     leader → all   {frame, at}                a frame; `at` is the leader's position before it
 *     tab → leader   {ask} or {send: frame}
 *     tab → leader   {caused: frame}            its request has caused a frame, which a leader that polls may miss
 *     tab → leader   {live}                     it watches live resources, so the leader must load live.js
 *     tab ↔ leader   {echo, leads}              the other side returns it as {echoed, to}
 *     tab → all      {lost}                     the gateway has ended the session of this tab's connection
 *     tab → all      {toasts: [key]}            it has toasted a notification
 *     tab → all      {doubt} or {logout: id}    the browser's user may have changed, or has logged out
 *
 * All but `logout` also have `from`, the sender's id, and `visible`. An echo returns after everything that
 * the other side had sent before.
 */
export declare class Channel {
    #private;
    id: string;
    echoSent: number;
    echoReturned: number;
    visibleAt: number;
    heardAny: boolean;
    closed: boolean;
    /**
     * @param {typeof globalThis} env
     * @param {string} name
     * @param {() => boolean} leads
     * @param {(message: any) => void} receive
     */
    constructor(env: typeof globalThis, name: string, leads: () => boolean, receive: (message: any) => void);
    get visible(): boolean;
    /** @param {object} message */
    post(message: object): void;
    /** Sends an echo, and returns its number. */
    echo(): number;
    close(): void;
}
