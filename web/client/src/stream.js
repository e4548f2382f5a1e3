import {Acks} from './acks.js';
import {Counts} from './counts.js';
import {Marks} from './marks.js';
import {Revisions} from './revisions.js';

const REMEMBERED = 256; // ids kept to recognise what a log that lost its end repeats
const GAP_PAGE = 50; // notifications fetched after a gap

/** What a group's item takes from its newest event. After that event's recall, an update lacks those that the one before has not. */
const OF_AN_EVENT = {
  kind: undefined, ref: undefined, broadcast: undefined, sentAt: undefined, traceparent: undefined, urgency: undefined, action: undefined,
};

/**
 * One tab's position in the user's notifications. It turns frames into the client's events, whichever
 * tab's connection they came from, and sends the user's marks.
 */
export class Stream {
  /** The position: the id to resume from. Undefined: live only. */
  last = /** @type {number|undefined} */ (undefined);
  hello = /** @type {import('./types.js').Hello|undefined} */ (undefined); // the newest
  received = /** @type {Set<number|undefined>} */ (new Set()); // the newest ids
  readUpTo = 0; // as the gateway has confirmed it
  revisions = new Revisions();
  acks;
  marks;
  counter;

  #tab;
  #newest = 0; // id

  /** @param {import('./tab.js').Tab} tab */
  constructor(tab) {
    const {env, client} = tab;
    this.#tab = tab;
    this.acks = new Acks(tab, (frame) => tab.send(frame));
    this.marks = new Marks(tab);
    this.counter = new Counts({
      env,
      changed: client.emit,
      fetch: () => (tab.leads && tab.status.state === 'open' ? client.inbox({limit: 1}) : undefined),
      fetched: (frame) => tab.heard(frame),
    });
  }

  /** The highest id that this tab has heard of. */
  get highestId() { return Math.max(this.#newest, this.counter.last, this.last ?? 0); }

  /** @param {number} [upTo] default: everything */
  seen(upTo) {
    const newest = Math.max(this.#newest, this.counter.last);
    upTo ??= newest;

    this.acks.look();
    this.marks.advance('seen', upTo);
    if (upTo >= newest) this.counter.set(this.counter.unread, 0); // otherwise the gateway's response has the count
  }

  /** Drops what must not be sent or shown in the next user's name. */
  clear() {
    this.marks.clear();
    this.acks.clear();
    this.revisions.clear();
  }

  /**
   * Moves the position, and stores it.
   *
   * @param {number} to
   */
  move(to) {
    const {store, login, leads} = this.#tab;
    this.last = to;
    if (login.user !== undefined) store?.save(leads, login.user, to);
  }

  /**
   * @param {import('./types.js').Hello} hello
   * @param {boolean} shown the page still shows what it had before this hello
   */
  begin(hello, shown) {
    const {store, leads, client} = this.#tab;
    const {userId, last, read, unread} = hello;
    const repeated = shown && hello === this.hello; // a tab that has caught up is told its own hello

    // A restore undoes marks without a frame, and there is a gap only if it also lost a notification.
    const rewound = read < this.readUpTo || (last <= this.#newest && unread > this.counter.unread);

    this.hello = hello;
    store?.save(leads, userId);
    this.move(this.last ?? last);
    if (repeated) return;

    this.#newest = last;
    this.readUpTo = read;
    this.counter.begin(hello);
    if (shown && rewound) client.emit('rewind', hello);
  }

  /** @param {any} frame any but a hello */
  take(frame) {
    if (frame.type === 'notification') this.#deliver(frame);
    else if (frame.type === 'gap') this.#missed(frame);
    else if (frame.type === 'read') this.#confirmed(frame);
    else this.#changed(frame.group ? {...OF_AN_EVENT, ...frame} : frame);
  }

  /**
   * If `prev` is not the last id seen, the client does nothing: the gateway sends what is missing,
   * or a gap frame.
   *
   * @param {import('./types.js').Notification} n
   */
  #deliver(n) {
    const {client, login} = this.#tab;
    const {id} = n;

    if (id) {
      if (id <= (this.last ?? 0) || this.received.has(id)) return;

      this.acks.add(this.last ?? id - 1, id, n);
      this.last = id;
      this.#newest = Math.max(this.#newest, id);
      this.received.add(id);
      if (this.received.size > REMEMBERED) this.received.delete(this.received.values().next().value);
      this.counter.add(id, n);
    }

    client.emit('notification', n);
    if (n.archived) client.emit('frame', {...n, type: 'state'}); // it was archived before it came: lists drop it again
    if (id && login.state === 'active') this.move(id); // a listener may have logged out

    const read = n.read ?? (id && id <= (this.hello?.read ?? 0));
    if (read) return;

    this.#tab.viewing.arrived(n);
    const missed = id && id <= (this.hello?.last ?? 0); // it was stored before this connection began
    if (!n.archived && !n.quiet) this.#tab.toast(missed ? {...n, missed: true} : n);
  }

  /**
   * May move the position back: a log that has lost its end answers an unknown `since` with a gap.
   * next 0: nothing stored follows.
   *
   * @param {import('./types.js').Gap} gap
   */
  async #missed(gap) {
    const {client, login} = this.#tab;
    const {userId} = login;
    this.move(gap.next > 0 ? gap.next - 1 : this.#newest);
    this.counter.doubt();
    this.#tab.viewing.restart();
    this.#tab.viewing.update();

    const restored = /** @type {number[]} */ ([]); // perhaps from the archive, after the page was read
    const revisions = new Revisions(); // the page has the earlier changes, unless the gateway has lost them
    const off = client.on('frame', (frame) => {
      revisions.take(frame);
      if (frame.archived === false) restored.push(frame.id);
    });

    let page = /** @type {import('./types.js').Page|undefined} */ (undefined);
    do page = await client.inbox({limit: GAP_PAGE}).catch(() => undefined);
    while (page && restored.splice(0).some((id) => !page?.items.some((n) => n.id === id)));
    off();

    if (this.#tab.phase === 'closed' || userId !== login.userId) return;
    client.emit('gap', {...gap, items: page?.items.flatMap((n) => revisions.apply(n) ?? []).filter((n) => !n.archived)});
  }

  /** @param {import('./types.js').Read} read */
  #confirmed(read) {
    const replayed = read.unread === undefined;
    this.marks.confirmed('read', read.upTo, read.upTo <= this.readUpTo && !replayed);
    this.readUpTo = Math.max(this.readUpTo, read.upTo);
    this.counter.take(read);
    this.#tab.client.emit('read', read);
  }

  /** @param {any} frame */
  #changed(frame) {
    const {client} = this.#tab;
    if (frame.type === 'preferences') {
      if (this.hello) this.hello.pausedUntil = frame.pausedUntil; // other tabs and elements may get this hello later
      client.emit('preferences', frame);
    }

    if (frame.type === 'missed') client.emit('missed', frame);
    if (frame.type === 'seen') this.marks.confirmed('seen', frame.upTo);

    this.revisions.take(frame);
    this.counter.take(frame);
    client.emit('frame', frame.type === 'state' ? this.marks.marked(frame) : frame);
  }
}
