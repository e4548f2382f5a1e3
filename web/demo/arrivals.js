// Shows the steps of a fallback as the gateway handles them. The demo has no devices or mail server, so a step counts as
// arrived if nothing else kept the gateway from sending it.

/** @typedef {{after: string, via: string[]}} Step */

const POLL = 300; // ms
const ARRIVED = ['sent', 'no_receiver', 'not_configured'];

export class Arrivals {
  /**
   * @param {Step[]} steps
   * @param {(entry: Element) => void} list adds an entry to the page
   * @param {(id: number) => Promise<Record<string, string>>} outcomesOf asks the gateway about each channel of a notification
   */
  constructor(steps, list, outcomesOf) {
    const template = /** @type {HTMLTemplateElement} */ (document.getElementById('arrivals'));
    this.node = /** @type {Element} */ (template.content.firstElementChild?.cloneNode(true));
    this.outcomesOf = outcomesOf;
    this.channels = steps.map(({via}) => via[0]);

    for (const {after, via: [channel]} of steps) {
      this.node.querySelector(`[data-channel=${channel}] time`)?.append(`after ${after}`);
      this.show(channel, 'pending', 'Waiting');
    }

    list(this.node);
  }

  /**
   * Returns when no step is pending, or another scene has replaced the list.
   *
   * @param {number} id of the notification; 0 if the user has muted its kind
   * @param {string} title
   */
  async follow(id, title) {
    while (this.node.isConnected && this.node.querySelector('[data-state=pending]')) {
      const outcomes = id ? await this.outcomesOf(id) : {};

      for (const channel of this.channels) {
        const outcome = id ? outcomes[channel] ?? 'deleted' : 'muted';

        if (ARRIVED.includes(outcome)) this.show(channel, 'arrived', title);
        else if (outcome !== 'pending') this.show(channel, 'skipped', `Skipped: ${outcome.replaceAll('_', ' ')}`);
      }

      await new Promise((done) => setTimeout(done, POLL));
    }
  }

  /**
   * Changes a row only until its step has ended.
   *
   * @param {string} channel
   * @param {'pending' | 'arrived' | 'skipped'} state
   * @param {string} text
   */
  show(channel, state, text) {
    const row = /** @type {HTMLElement} */ (this.node.querySelector(`[data-channel=${channel}]`));
    if (row.dataset.state && row.dataset.state !== 'pending') return;

    row.dataset.state = state;
    row.querySelector('span')?.replaceChildren(text);
  }
}
