/**
 * A workspace's unread count for the first badge. The hello has only the total, so this is fetched while the
 * connection opens. The tally, whose code loads afterwards, replaces it.
 */
export class FirstCount {
  unread = 0;

  /** The response is still to come. */
  pending;

  /** Stops following the client. */
  close;

  #workspace; // undefined once the count is of no use
  #requested = false;

  /**
   * @param {import('herald-client').Herald} herald
   * @param {string|undefined} workspace
   * @param {() => void} changed
   */
  constructor(herald, workspace, changed) {
    this.#workspace = workspace;
    this.pending = Boolean(workspace);

    const request = async () => {
      this.#requested = true;
      await Promise.resolve(); // the connection asks for its token first, and this request shares it

      const counts = workspace && await herald.counts({workspace}).catch(() => undefined);
      if (counts && this.#workspace) this.unread = counts.unread;
      this.pending = false;
      changed();
    };

    this.close = herald.on('state', ({state}) => {
      if (!this.#requested && state !== 'closed') request();
      else if (state !== 'open' && !herald.expectedUserId) this.follow(undefined); // the next hello may be another user's
    });
    if (herald.state === 'open' || herald.expectedUserId) request();
  }

  /** @param {string|undefined} workspace the one that is shown now */
  follow(workspace) {
    if (workspace === this.#workspace) return;

    this.#workspace = undefined;
    this.unread = 0;
    this.pending = false;
  }
}
