import {now} from './clock.js';

/** ms that a tab may take to respond. */
export const RESPONSE_TIME = 2_000;

/** ms in which a message has usually arrived. */
export const MESSAGE_TIME = 200;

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
export class Channel {
  id = Math.random().toString(36).slice(2);
  echoSent = 0; // the number of this tab's last echo
  echoReturned = 0; // of the last one that has come back
  visibleAt = -Infinity; // now() when a visible tab was last heard
  heardAny = false;
  closed = false;

  #document;
  #channel;
  #leads;

  /**
   * @param {typeof globalThis} env
   * @param {string} name
   * @param {() => boolean} leads
   * @param {(message: any) => void} receive
   */
  constructor(env, name, leads, receive) {
    this.#document = env.document;
    this.#leads = leads;
    this.#channel = new env.BroadcastChannel(name);

    this.#channel.onmessage = ({data: m}) => {
      this.heardAny = true;
      if (m['visible']) this.visibleAt = now();
      if (m.echo && (leads() || m['leads'])) this.post({echoed: m.echo, to: m.from});
      if (m.to === this.id) this.echoReturned = Math.max(this.echoReturned, m.echoed);

      receive(m);
    };
  }

  get visible() { return this.#document.visibilityState === 'visible'; }

  /** @param {object} message */
  post(message) {
    if (!this.closed) this.#channel.postMessage({from: this.id, 'visible': this.visible, ...message});
  }

  /** Sends an echo, and returns its number. */
  echo() {
    this.echoSent++;
    this.post({echo: this.echoSent, 'leads': this.#leads()});
    return this.echoSent;
  }

  close() {
    this.closed = true;
    this.#channel.close();
  }
}
