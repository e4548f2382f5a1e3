// The entry point of dist/live.js, which a tab loads when it or another tab first calls `live()`.
//
//   - live.js: decides which connection serves this tab, and carries the messages between tabs
//   - live-machine.js: state machine: what one call of `live()` tells the page, and when it renews its grant
//   - live-watcher.js: runs that machine, and calls the page's functions
//   - live-watches.js: the resources that one connection watches, for all tabs
//   - live-limits.js: how much a connection may watch, and how fast it may change that
//   - live-http.js: changes those resources on an event stream or a series of polls
//
// Tabs have a channel of their own for this, which outlives their membership in the group:
//
//     tab → leader   {from, wishes}   all that the tab watches; sent on each change, and every second
//     leader → tab   {served}         it has got the wishes of the tab with this ID
//     leader → all   {connected}      it has a new connection, and needs all wishes
//     leader → all   {report}         a frame, or another result of watching

import {now} from './clock.js';
import {Watcher} from './live-watcher.js';
import {Watches} from './live-watches.js';

const TICK = 1_000; // ms
const LEASE = 5_000; // ms for which a tab's wishes hold, because the tab may crash
const SLOW_LEASE = 75_000; // ms, for a tab that watches while it is hidden, when its timers may run only once a minute
const HIDDEN_TIME = 10_000; // ms after which a hidden tab stops watching
const MAX_UNSERVED = 4; // ticks without a response, after which a tab takes the lead

/**
 * @typedef {import('./live-watches.js').Wish} Wish
 * @typedef {import('./live-watches.js').Report} Report
 */

/** One tab's part in watching live resources. */
export class Live {
  #tab;
  #id = Math.random();
  #watchers = /** @type {Map<import('./tab.js').LiveCall, Watcher>} */ (new Map());
  #queued = false; // #reconcile is about to run
  #timer = /** @type {any} */ (0);
  #hiddenAt = Infinity; // now()

  #channel = /** @type {BroadcastChannel|undefined} */ (undefined);
  #channelName = '';

  // While this tab has an open connection.
  #watches = /** @type {Watches|undefined} */ (undefined);
  #leases = /** @type {Map<number, {wishes: Wish[], until: number}>} */ (new Map()); // by the other tab's ID
  #serving = false; // the other tabs have been asked for their wishes

  // While it follows another tab.
  #posted = ''; // the IDs of the last wishes
  #postedAt = 0; // now()
  #unserved = 0; // ticks since the leader last responded

  /** @param {import('./tab.js').Tab} tab */
  constructor(tab) {
    this.#tab = tab;

    tab.client.on('state', () => this.sync());
    tab.client.on('clear', () => {
      for (const watcher of this.#watchers.values()) watcher.forget();
    });
  }

  /** Call it after any change of the tab or its `live()` calls. Calls in one task are combined. */
  async sync() {
    if (this.#queued) return;

    this.#queued = true;
    await Promise.resolve();
    this.#queued = false;

    this.#reconcile();
  }

  /** @param {any} frame a `live` or `viewers` frame from this tab's own connection */
  take(frame) { this.#watches?.take(frame); }

  #reconcile() {
    const {env, status, phase, tabGroup: group, visible} = this.#tab;
    const time = now();
    const running = phase === 'running' && status.state !== 'closed';

    this.#hiddenAt = visible() === false ? Math.min(this.#hiddenAt, time) : Infinity;
    const hiddenForLong = time >= this.#hiddenAt + HIDDEN_TIME;
    const network = status.state === 'open' ? 'online' : 'offline';

    const watchers = this.#currentWatchers();
    const isActive = (/** @type {Watcher} */ watcher) => running && (!hiddenForLong || watcher.inBackground);
    for (const watcher of watchers) watcher.advance(isActive(watcher) ? network : 'asleep');

    const active = watchers.filter(isActive);
    const wishes = active.flatMap((watcher) => watcher.wish ?? []);
    const follows = group && !group.hasConnection;

    this.#post(follows ? wishes : []);
    this.#openChannel();
    this.#serve(wishes);

    env.clearTimeout(this.#timer);
    if (!active.length && !this.#leases.size && !this.#watches?.busy) return;

    const next = Math.min(time + TICK, this.#watches?.dueAt ?? Infinity, ...active.map((watcher) => watcher.dueAt));
    this.#timer = env.setTimeout(() => this.sync(), Math.max(next - time, 0));
  }

  /** Returns a watcher for each `live()` call that has not been stopped. */
  #currentWatchers() {
    const {liveCalls} = this.#tab;

    for (const [call, watcher] of this.#watchers) {
      if (liveCalls.has(call)) continue;

      watcher.end();
      this.#watchers.delete(call);
    }

    for (const call of liveCalls) {
      if (!this.#watchers.has(call)) this.#watchers.set(call, new Watcher(this.#tab, call, () => this.sync()));
    }

    return [...this.#watchers.values()];
  }

  /** Keeps the channel that of the tab's group. */
  #openChannel() {
    const {env, api, login, tabGroup: group} = this.#tab;
    const name = group ? `herald live ${api.gateway.base} ${login.user}` : '';
    if (name === this.#channelName) return;

    this.#channel?.close();
    this.#channelName = name;
    this.#channel = name ? new env.BroadcastChannel(name) : undefined;
    if (!this.#channel) return;

    this.#channel.onmessage = ({data}) => this.#receive(data);
    this.#posted = '';
    this.sync();
  }

  /**
   * Tells the leader what this tab watches. A leader that stays silent cannot load this module, so this tab
   * takes its place.
   *
   * @param {Wish[]} wishes
   */
  #post(wishes) {
    const {tabGroup: group} = this.#tab;
    const ids = wishes.map(({id}) => id).join(); // a new `seq` alone is not worth a message
    const repeat = wishes.length > 0 && now() >= this.#postedAt + TICK;

    if (!wishes.length) this.#unserved = 0;
    if (ids === this.#posted && !repeat) return;

    this.#posted = ids;
    this.#channel?.postMessage({from: this.#id, wishes});
    if (!wishes.length) return;

    group?.channel.post({'live': true});
    if (!repeat) return;

    this.#postedAt = now();
    this.#unserved++;
    if (this.#unserved <= MAX_UNSERVED) return;

    this.#unserved = 0;
    group?.role.ask(true);
  }

  /**
   * Makes this tab's connection, if it has one, watch what the tabs wish for.
   *
   * @param {Wish[]} own
   */
  #serve(own) {
    const {connection, status, leads} = this.#tab;
    const connected = connection.openedAt > 0 && status.state === 'open';

    if (!connected || this.#watches?.signal.aborted) this.#watches = undefined;
    if (!this.#watches || !leads) this.#serving = false;
    if (connected) this.#watches ??= new Watches(this.#tab, (report) => this.#publish(report), () => this.sync());

    if (connected && leads && !this.#serving) {
      this.#serving = true;
      this.#channel?.postMessage({connected: true});
    }

    for (const [id, {until}] of this.#leases) {
      if (!this.#serving || until < now()) this.#leases.delete(id);
    }

    this.#watches?.set([...own, ...[...this.#leases.values()].flatMap(({wishes}) => wishes)]);
  }

  /** @param {Report} report */
  #publish(report) {
    if (this.#tab.leads && this.#leases.size) this.#channel?.postMessage({report});
    this.#deliver(report);
  }

  /** @param {Report} report */
  #deliver(report) {
    for (const watcher of this.#watchers.values()) watcher.take(report);
  }

  /** @param {any} message */
  #receive({from, wishes, served, connected, report}) {
    const {tabGroup: group, leads} = this.#tab;

    if (report && group && !group.hasConnection) this.#deliver(report);
    if (served === this.#id) this.#unserved = 0;

    if (connected) {
      this.#posted = '';
      this.sync();
    }

    if (wishes && leads) {
      const lease = wishes.some((/** @type {Wish} */ {slow}) => slow) ? SLOW_LEASE : LEASE;

      if (wishes.length) this.#leases.set(from, {wishes, until: now() + lease});
      else this.#leases.delete(from);

      this.#channel?.postMessage({served: from});
      this.sync();
    }
  }
}
