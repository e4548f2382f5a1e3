export type Stored = import('./rules.js').Stored;
export type Patch = import('./rules.js').Patch;
export type Change = {
    /**
     * a function, because it must not build on an earlier one that has failed
     */
    patch?: (stored: Stored) => Patch;
    /**
     * an unsubscribe
     */
    ends?: {
        kind?: string;
        workspace?: string;
    };
    /**
     * it was sent ahead of its turn
     */
    flushed?: boolean;
};
export type Snapshot = {
    /**
     * including the changes that are being saved
     */
    preferences: Stored;
    /**
     * the catalogue
     */
    kinds: import('./rules.js').Kind[];
    /**
     * what the gateway can do; absent until the preferences have loaded
     */
    options?: import('./rules.js').Options;
    /**
     * those of each row: with `mobile` if the gateway has it
     */
    channels: string[];
    rows: import('./rules.js').Row[];
    loaded: boolean;
    saving: boolean;
    failed: '' | 'load' | 'save';
    /**
     * why it failed
     */
    error: (Error & {
        status?: number;
    }) | undefined;
    /**
     * the client is trying to reconnect
     */
    offline: boolean;
    connection: import('herald-client').StateChange;
};
/**
 * @typedef {import('./rules.js').Stored} Stored
 * @typedef {import('./rules.js').Patch} Patch
 *
 * @typedef {object} Change one of the first two
 * @property {(stored: Stored) => Patch} [patch] a function, because it must not build on an earlier one that has failed
 * @property {{kind?: string, workspace?: string}} [ends] an unsubscribe
 * @property {boolean} [flushed] it was sent ahead of its turn
 *
 * @typedef {object} Snapshot Each change makes a new object, so React can compare them.
 * @property {Stored} preferences including the changes that are being saved
 * @property {import('./rules.js').Kind[]} kinds the catalogue
 * @property {import('./rules.js').Options} [options] what the gateway can do; absent until the preferences have loaded
 * @property {string[]} channels those of each row: with `mobile` if the gateway has it
 * @property {import('./rules.js').Row[]} rows
 * @property {boolean} loaded
 * @property {boolean} saving
 * @property {''|'load'|'save'} failed
 * @property {(Error & {status?: number})|undefined} error why it failed
 * @property {boolean} offline the client is trying to reconnect
 * @property {import('herald-client').StateChange} connection
 */
/** @type {Snapshot} before anything has arrived */
export declare const unknown: Snapshot;
/**
 * One user's preferences, kept up to date, for `<herald-preferences>` and `usePreferences`. A change shows
 * at once and is undone if it cannot be saved.
 */
export declare class Store {
    #private;
    snapshot: Snapshot;
    /** For a workspace: the general preferences, from which it inherits. */
    general: Store | undefined;
    /**
     * @param {import('herald-client').Herald} herald
     * @param {() => void} changed is called after each change
     * @param {string} [workspace] edits the preferences for this workspace
     * @param {() => void} [lost] is called when a change could not be saved, also after `close`
     * @param {() => void} [found] is called when those changes have gone through after all
     */
    constructor(herald: import('herald-client').Herald, changed: () => void, workspace?: string, lost?: () => void, found?: () => void);
    /** Stops following the client. Changes that were already made are still saved, unless the user changes. */
    close(): void;
    /**
     * Reads the preferences again, and resolves to whether that worked.
     *
     * @returns {Promise<boolean>}
     */
    reload(): Promise<boolean>;
    /**
     * Saves a merge patch, and resolves to whether that worked.
     *
     * @param {Patch} patch
     */
    update(patch: Patch): Promise<boolean>;
    /**
     * Switches a channel for a row, and resolves to whether that was saved.
     *
     * @param {string} kind
     * @param {string} channel
     * @param {boolean} on
     */
    setChannel(kind: string, channel: string, on: boolean): Promise<boolean>;
    /**
     * Sets when a row's e-mail is sent, and resolves to whether that was saved.
     *
     * @param {string} kind
     * @param {import('./rules.js').Schedule|''} schedule `''` removes the row's choice
     */
    setSchedule(kind: string, schedule: import('./rules.js').Schedule | ''): Promise<boolean>;
    /**
     * Removes a row's switches, or with `*` those of all rows, and resolves to whether that was saved.
     *
     * @param {string} kind
     */
    reset(kind: string): Promise<boolean>;
    /**
     * Ends one unsubscribe, restores the switches that it has replaced, and resolves to whether that was saved.
     *
     * @param {string} [kind] by default, that from all e-mail or from the store's workspace
     * @returns {Promise<boolean>}
     */
    resubscribe(kind?: string): Promise<boolean>;
}
