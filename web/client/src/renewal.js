import {now} from './clock.js';
import {MAX_TIMER} from './connection.js';
import {pause} from './pause.js';
import {expiry} from './token.js';

/**
 * Calls the token function again while a tab is open. That extends a WebSocket, and it is how every tab learns
 * that its user has changed, also one without a connection of its own.
 */
export class Renewal {
  #tab;
  #timer = /** @type {any} */ (0);
  #checks = 0; // calls of check() since the current run began, including its own

  /** @param {import('./tab.js').Tab} tab */
  constructor(tab) { this.#tab = tab; }

  /**
   * Passes the newest token on, and renews it after four fifths of its remaining life. If the gateway has accepted a
   * token that has expired by this clock, it will say so with 4001.
   */
  plan() {
    const {env, api, connection, status} = this.#tab;
    env.clearTimeout(this.#timer);
    if (status.state !== 'open') return;

    connection.extend(api.jwt);

    const left = expiry(api.jwt) - Date.now();
    if (left > 0) this.#timer = env.setTimeout(() => this.renew(), Math.max(1_000, Math.min(left * 0.8, MAX_TIMER)));
  }

  /** Calls the token function now. */
  async renew() {
    const {api, status} = this.#tab;
    if (status.state !== 'closed') await api.token(true).catch(() => {});
    this.plan();
  }

  /** Renews now, or after a pause. React may ask at each render, so a function that takes longer gets a longer pause. */
  async check() {
    this.#checks++;
    if (this.#checks > 1) return;

    while (this.#checks) {
      const began = now();
      this.#checks = 1;
      await this.renew();
      await pause(this.#tab.env, Math.min(250 + 100 * (now() - began), 30_000));
      this.#checks--;
    }
  }
}
