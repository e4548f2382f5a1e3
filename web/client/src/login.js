/** The close code of a revoked session. `logout()` closes with it too. */
export const REVOKED = 4002;

/** Stands in for a visitor's user, so that visitors' tabs form a group of their own. No user's ID has a control character. */
export const VISITOR = '\n';

/**
 * - `unknown`: no hello yet. `user` is a guess from the storage, and any user's hello is accepted.
 * - `active`: the page shows `user`. Only in this state does the client have a `userId`.
 * - `ended`: the page was cleared, but still belongs to `user`. Another user's credentials close the client.
 * - `reconnecting`: the page was cleared and has called `reconnect()`. Any user's hello is accepted.
 *
 * @typedef {'unknown'|'active'|'ended'|'reconnecting'} LoginState
 */

/**
 * - `greeted`: a hello of `user` was accepted.
 * - `rejected`: the credentials have expired, were rejected, or may be another user's. The same user may be back in a moment.
 * - `reconnect`: the page has called `reconnect()`.
 * - `loggedOut`: this tab or another has called `logout()`.
 * - `revoked`: the gateway has revoked the session, and no new session has replaced it.
 * - `otherUser`: a hello, or the gateway's response to a request, shows that the credentials are not those of `user`.
 *
 * @typedef {'greeted'|'rejected'|'reconnect'|'loggedOut'|'revoked'|'otherUser'} LoginEvent
 */

/** @type {Record<LoginState, Partial<Record<LoginEvent, LoginState>>>} */
const NEXT = {
  unknown: {greeted: 'active'},
  active: {rejected: 'ended', loggedOut: 'ended', revoked: 'ended', otherUser: 'ended', reconnect: 'reconnecting'},
  ended: {greeted: 'active', reconnect: 'reconnecting'},
  reconnecting: {greeted: 'active'},
};

/**
 * Returns what a change of the connection means for the login, if anything.
 *
 * @param {import('./types.js').StateChange} change
 * @returns {LoginEvent|undefined}
 */
export function loginEventOf({state, code}) {
  if (code === 401) return 'rejected';
  if (code === REVOKED) return state === 'closed' ? 'revoked' : 'rejected';
  if (code === 4001 && state === 'closed') return 'rejected'; // while the client waits, an expiry is routine
  return undefined;
}

/** Whose notifications one tab shows, and when the page has to drop them. */
export class Login {
  user = /** @type {string|undefined} */ (undefined);
  guess = /** @type {string|undefined} */ (undefined); // the stored user, until any event

  #tab;
  #state = /** @type {LoginState} */ ('unknown'); // changed by transition
  #logoutId = /** @type {string|undefined} */ (undefined); // of the last logout that this tab knows of
  #former = /** @type {Omit<import('./types.js').Clear, 'loggedOut'>|undefined} */ (undefined); // cleared since the last hello

  /** @param {import('./tab.js').Tab} tab */
  constructor(tab) { this.#tab = tab; }

  get state() { return this.#state; }

  get userId() { return this.#state === 'active' ? this.user : undefined; }

  /** The only user for whom the page may act. It is undefined in the states that accept any user's hello. */
  get shownUser() { return this.#state === 'ended' ? this.user : this.userId; }

  /**
   * The only place where the state changes, and where the page gets `clear`. An event without an entry in
   * NEXT keeps the state, but a logout clears the page in every state. A visitor's page is never cleared.
   *
   * @param {LoginEvent} event
   */
  transition(event) {
    if (this.#tab.visitor && event !== 'greeted') return;

    const from = this.#state;
    this.#state = NEXT[from][event] ?? from;
    this.guess = undefined;

    switch (event) {
      case 'greeted':
        this.#former = undefined;
        this.#tab.api.mismatch = false;
        if (from === 'unknown' || from === 'reconnecting') this.#tab.store?.login(/** @type {string} */ (this.user));
        break;

      case 'rejected':
      case 'reconnect':
        if (from === 'active') this.#clearPage({loggedOut: false});
        break;

      case 'loggedOut':
        this.#tab.liveCalls.clear();
        this.#tab.forgetUser();
        this.#clearPage({loggedOut: true});
        break;

      case 'revoked':
        this.#tab.liveCalls.clear();
        this.#tab.forgetUser();
        this.#clearPage({loggedOut: true, byGateway: true});
        break;

      case 'otherUser':
        this.#tab.forgetUser();
        if (from !== 'unknown') this.#clearPage({loggedOut: true}); // a wrong guess was never shown
        break;
    }
  }

  /**
   * Expects a user's hello. A logout that is already stored then belongs to an earlier login.
   *
   * @param {string|undefined} user
   */
  expect(user) {
    this.user = user;
    this.#logoutId = this.#tab.store?.logout(user);
  }

  /**
   * Reports whether a logout is new to this tab, which may hear of it by a message and by the storage.
   *
   * @param {string} [id] default: that of the stored logout, if there is one
   */
  noteLogout(id = this.#tab.store?.logout(this.user)) {
    if (!id || id === this.#logoutId) return false;

    this.#logoutId = id;
    return true;
  }

  /** @param {Pick<import('./types.js').Clear, 'loggedOut'|'byGateway'>} cause */
  #clearPage(cause) {
    const {api, store, stream, client} = this.#tab;
    const userId = this.user;

    // By a second `clear`, the token may already be the next user's.
    if (!this.#former || this.#former.userId !== userId) this.#former = {userId, request: api.pinToken(userId)};
    if (cause.loggedOut && userId !== undefined) store?.forget(userId);

    stream.counter.stop();
    client.emit('clear', {...this.#former, ...cause});
    stream.counter.set(0, 0);
  }
}
