export type Entry = {
    kind: string;
    label?: string | Record<string, string>;
    locked?: boolean;
    ignoreMutes?: boolean;
};
/** @typedef {{kind: string, label?: string|Record<string, string>, locked?: boolean, ignoreMutes?: boolean}} Entry of the catalogue; a final `*` makes `kind` a prefix */
/**
 * Whether a mute stops a kind, by the gateway's rule: for each field, the closest entry that has it decides.
 *
 * @param {Entry[]} entries
 * @param {string} [kind]
 */
export declare function obeysMutes(entries: Entry[], kind?: string): boolean;
/** Knows from the gateway's catalogue which kinds can be muted. It is fetched once for each connection. */
export declare class MutableKinds {
    #private;
    /** @param {import('herald-client').Herald} herald */
    static of(herald: import('herald-client').Herald): MutableKinds;
    /** @param {import('herald-client').Herald} herald */
    constructor(herald: import('herald-client').Herald);
    /**
     * It is false until the first request has ended. If that has failed, every kind counts as mutable.
     *
     * @param {string} [kind]
     */
    has(kind?: string): boolean;
    /** The entries that a mute does not stop. */
    get exempt(): Entry[];
    /** @param {() => void} changed is called if a request brings the catalogue */
    watch(changed: () => void): void;
}
