// Who may not see the demo's board. An app has that in its database. Here every window plays the backend, so the list
// is a live resource that all of them watch. Otherwise one window would renew a grant that another has withdrawn.

const ABOUT = 'demo:board:denied';

export class Denials {
  #stage;
  #changed;
  #ids = /** @type {unknown[]} */ ([]);
  #seq = -1; // of #ids
  #stops = /** @type {(() => void)[]} */ ([]);
  #closed = false;

  /**
   * @param {import('./pane.js').LiveStage} stage
   * @param {() => void} changed is first called when the list is known
   */
  constructor(stage, changed) {
    this.#stage = stage;
    this.#changed = changed;
  }

  /** Watches with both users' clients, because either may be offline or logged out. */
  async watch() {
    const {users, post, fail} = this.#stage;
    const renew = () => post('live/access', {about: ABOUT, allow: users.map(({id}) => id)});

    await renew().catch(fail);
    if (this.#closed) return;

    for (const {herald} of users) {
      if (!herald || herald.state === 'closed') continue;

      const take = (/** @type {{seq: number, message?: unknown}} */ {seq, message}) => this.#take(seq, message);
      this.#stops.push(herald.live(ABOUT, take, {renew, background: true}));
    }
  }

  /** @param {string} id */
  has(id) {
    return this.#ids.includes(id);
  }

  /** @param {string} id @param {boolean} denied */
  async set(id, denied) {
    const others = this.#ids.filter((other) => other !== id);
    const message = denied ? [...others, id] : others;

    const {seq} = await this.#stage.post('live', {about: ABOUT, message});
    this.#take(seq, message);
  }

  close() {
    this.#closed = true;
    for (const stop of this.#stops) stop();
  }

  /** @param {number} seq @param {unknown} message can be any JSON, because a terminal can send one too */
  #take(seq, message) {
    if (seq <= this.#seq) return;

    this.#seq = seq;
    this.#ids = Array.isArray(message) ? message : [];
    this.#changed();
  }
}
