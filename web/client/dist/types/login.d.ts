/** The close code of a revoked session. `logout()` closes with it too. */
export declare const REVOKED = 4002;
/** Stands in for a visitor's user, so that visitors' tabs form a group of their own. No user's ID has a control character. */
export declare const VISITOR = "\n";
export type LoginState = 'unknown' | 'active' | 'ended' | 'reconnecting';
export type LoginEvent = 'greeted' | 'rejected' | 'reconnect' | 'loggedOut' | 'revoked' | 'otherUser';
/**
 * Returns what a change of the connection means for the login, if anything.
 *
 * @param {import('./types.js').StateChange} change
 * @returns {LoginEvent|undefined}
 */
export declare function loginEventOf({ state, code }: import('./types.js').StateChange): LoginEvent | undefined;
/** Whose notifications one tab shows, and when the page has to drop them. */
export declare class Login {
    #private;
    user: string | undefined;
    guess: string | undefined;
    /** @param {import('./tab.js').Tab} tab */
    constructor(tab: import('./tab.js').Tab);
    get state(): LoginState;
    get userId(): string | undefined;
    /** The only user for whom the page may act. It is undefined in the states that accept any user's hello. */
    get shownUser(): string | undefined;
    /**
     * The only place where the state changes, and where the page gets `clear`. An event without an entry in
     * NEXT keeps the state, but a logout clears the page in every state. A visitor's page is never cleared.
     *
     * @param {LoginEvent} event
     */
    transition(event: LoginEvent): void;
    /**
     * Expects a user's hello. A logout that is already stored then belongs to an earlier login.
     *
     * @param {string|undefined} user
     */
    expect(user: string | undefined): void;
    /**
     * Reports whether a logout is new to this tab, which may hear of it by a message and by the storage.
     *
     * @param {string} [id] default: that of the stored logout, if there is one
     */
    noteLogout(id?: string): boolean;
}
