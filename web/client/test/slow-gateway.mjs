import {Emitter} from '../src/emitter.js';

const KINDS = [{kind: 'mention', label: 'Mentions', ignoreMutes: true}, {kind: 'billing', locked: true}, {kind: 'comment', label: 'Comments'}];

/** A client and its gateway. Requests, responses and frames move only when the test calls `deliver`. */
export class SlowGateway extends Emitter {
  state = 'connecting';
  userId = 'ana';
  lastId = 0;

  stored = new Map();
  writes = []; // of this client: {id, read, archived}

  #nextId = 1;
  #up = [];
  #down = [];

  get idle() { return !this.#up.length && !this.#down.length; }

  open() {
    this.#down = [];
    this.lastId = this.#nextId - 1;
    this.state = 'open';
    this.emit('open', {userId: this.userId, read: 0});
  }

  /** Handles any one request, or passes the next response or frame on. */
  deliver(random) {
    const [next] = random(2) && this.#up.length ? this.#up.splice(random(this.#up.length), 1) : this.#down.splice(0, 1);
    next?.();
  }

  publish(fields) {
    const n = {id: this.#nextId++, ts: 0, ...fields};
    if (n.group) n.collapseKey = JSON.stringify([n.group.key, n.about, n.kind]);

    const replaced = [...this.stored.values()].find((old) => !old.read && !old.archived
      && n.collapseKey && old.collapseKey === n.collapseKey && old.workspace === n.workspace);

    this.stored.delete(replaced?.id);
    this.stored.set(n.id, {...n, read: false, archived: false});

    this.#down.push(() => {
      if (replaced) this.emit('frame', {type: 'recall', id: replaced.id});
      this.lastId = n.id;
      this.emit('notification', n);
    });
  }

  recall(id) {
    this.stored.delete(id);
    this.#down.push(() => this.emit('frame', {type: 'recall', id}));
  }

  store(id, mark) {
    if (!this.stored.has(id)) return;

    const {read, archived} = Object.assign(this.stored.get(id), mark);
    this.#down.push(() => this.emit('frame', {type: 'state', id, read, archived}));
  }

  request(path, {body}) {
    return this.#ask(() => {
      if (path === 'inbox/state') {
        const {ids, ...mark} = JSON.parse(body);
        this.#write(ids, mark);
      }

      return {ok: true, json: async () => ({kinds: KINDS})};
    });
  }

  inbox({before = Infinity, about, unread}) {
    return this.#ask(() => {
      const all = [...this.stored.values()].filter((n) => n.id < before && !n.archived && (!about || n.about === about) && !(unread && n.read));
      const items = structuredClone(all.toReversed().slice(0, 6));

      return {items, last: this.#nextId - 1, read: 0, next: all.length > items.length ? items.at(-1).id : null};
    });
  }

  #write(ids, mark) {
    for (const id of ids) {
      this.writes.push({id, ...mark});
      this.store(id, mark);
    }
  }

  #ask(handle) {
    return new Promise((resolve) => {
      this.#up.push(() => {
        const response = handle();
        this.#down.push(() => resolve(response));
      });
    });
  }
}
