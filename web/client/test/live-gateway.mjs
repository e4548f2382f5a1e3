// The live resources of the simulated gateway, as docs/protocol.md describes them.

const STREAM_LIFE = 62_500; // ms after which a viewer's event stream ends
const REFUSAL = 10_000; // ms after a denial in which grants are refused

export class LiveResources {
  capacity = Infinity; // requests that a list keeps
  pieceLength = 3; // frames of a catch-up that are sent together; a poll gets only one piece for each resource
  resets = 0; // that were sent
  frames = []; // each `watch` and `unwatch` that a WebSocket has sent
  #resources = new Map(); // by [about, workspace]
  #waiting; // frames, while Redis is down

  constructor(gateway) {
    this.gateway = gateway;
    this.clock = gateway.clock;
  }

  #get(about, workspace) {
    const key = JSON.stringify([about, workspace]);
    if (!this.#resources.has(key)) this.#resources.set(key, {name: {about, workspace}, seq: 0, list: [], until: 0, refusedUntil: 0, watchers: new Map()});
    return this.#resources.get(key);
  }

  #watchers(resource) { return [...resource.watchers.keys()].filter((connection) => this.gateway.open.has(connection)); }

  /** The number of connections that watch a resource. */
  watching(about, workspace) { return this.#watchers(this.#get(about, workspace)).length; }

  /** The stored messages. */
  messages(about) { return this.#get(about).list.flatMap(({append, message}) => append ?? [message]); }

  /** Returns the update's seq. With `lost`, no connection gets it. */
  update(about, message, {workspace, lost, missed} = {}) {
    const resource = this.#get(about, workspace);
    resource.list = [];

    return this.#store(resource, {message, missed}, lost);
  }

  /** Returns the append's seq. With `lost`, connections get it only with the next one. */
  append(about, messages, {lost} = {}) { return this.#store(this.#get(about), {append: messages}, lost); }

  #store(resource, fields, lost) {
    resource.highest = Math.max((resource.highest ?? 0) + 1, this.clock.now * 1000);
    resource.list.push({seq: resource.highest, prev: resource.seq, ...fields});
    if (resource.list.length > this.capacity) resource.list.shift();
    resource.seq = resource.highest;

    if (!lost) this.#announce(resource);
    return resource.seq;
  }

  /** Ends the list's ttl. With `lost`, no connection hears of it. */
  expire(about, {lost} = {}) {
    const resource = Object.assign(this.#get(about), {seq: 0, list: []});
    if (!lost) this.#announce(resource);
  }

  /** Loses the newest requests, as a failover may. */
  rollBack(about, count) {
    const resource = this.#get(about);
    resource.list = resource.list.slice(0, -count);
    resource.seq = resource.list.at(-1)?.seq ?? 0;
    this.#announce(resource);
  }

  #announce(resource) {
    for (const connection of this.#watchers(resource)) this.#flush(resource, connection);
  }

  #flush(resource, connection) {
    if (!this.gateway.open.has(connection) || !resource.watchers.has(connection) || resource.watchers.get(connection) === resource.seq) return;

    const frames = this.#nextPiece(resource, connection);
    if (connection.frames) connection.frames.push(...frames.splice(0, frames.length - 1)); // a poll ends with its first `say`
    for (const frame of frames) connection.say(frame);
  }

  /** Returns the frames that follow a connection's position, and moves it. */
  #nextPiece(resource, connection, fields) {
    const {name, list, seq, watchers} = resource;
    const position = watchers.get(connection);
    const index = list.findLastIndex((entry) => entry.seq === position);
    const [first] = list;

    const continues = index >= 0 || (position > 0 && first?.append && first.prev === position);
    const resets = !continues && (list.length > 1 || first?.append);
    const piece = list.slice(index + 1, index + 1 + this.pieceLength);
    if (!piece.length) piece.push({seq, prev: position});

    if (resets) {
      this.resets++;
      fields = {...fields, reset: true, last: seq, trimmed: first.append && first.prev ? true : undefined};
    }

    watchers.set(connection, piece.at(-1).seq);
    if (piece.at(-1).seq !== seq && !connection.frames) this.clock.after(20, null, () => this.#flush(resource, connection));

    return piece.map((entry, i) => ({type: 'live', ...name, ...entry, ...(i === 0 && fields)}));
  }

  /** Returns false if the grant is refused. */
  allow(about, {workspace, ttl = 3_600_000} = {}) {
    const resource = this.#get(about, workspace);
    if (this.clock.now < resource.refusedUntil) return false;

    resource.until = Math.max(resource.until, this.clock.now + ttl);
    this.clock.at(resource.until, null, () => { if (resource.until <= this.clock.now) this.#end(resource); });

    return true;
  }

  deny(about) { this.#end(Object.assign(this.#get(about), {until: 0, refusedUntil: this.clock.now + REFUSAL})); }

  /** Without `users`, the grant no longer has `viewers`. */
  viewers(about, users) {
    const resource = this.#get(about);
    resource.viewers = users;
    for (const connection of this.#watchers(resource)) connection.say(this.#viewersFrame(resource, connection));
  }

  #viewersFrame({name, viewers}, connection) {
    const isPoll = Boolean(connection.frames);
    return {type: 'viewers', ...name, count: viewers?.length ?? 0, users: viewers ?? [], digest: isPoll ? viewers?.join() : undefined};
  }

  /** Until the returned function is called, a `watch` on a WebSocket waits. */
  stopRedis() {
    const waiting = this.#waiting = [];
    return () => {
      this.#waiting = undefined;
      for (const [connection, frame] of waiting) this.receive(connection, frame);
    };
  }

  #end(resource) {
    for (const connection of this.#watchers(resource)) connection.say(this.#denial(resource));
    resource.watchers.clear();
  }

  #denial({name, refusedUntil}) { return {type: 'live', ...name, denied: true, retryIn: Math.max(refusedUntil - this.clock.now, 0) || undefined}; }

  /** Takes a frame from a WebSocket. */
  receive(connection, frame) {
    if (this.#waiting?.push([connection, frame])) return;

    this.frames.push(frame);
    if (frame.type === 'unwatch') this.#get(frame.about, frame.workspace).watchers.delete(connection);
    else for (const answer of [this.watch(connection, frame)].flat()) connection.say(answer);
  }

  /** Returns the frame or frames that answer a watch, if there are any. */
  watch(connection, {about, workspace, seq = 0, answered, viewers: digest}) {
    const resource = this.#get(about, workspace);
    if (resource.until <= this.clock.now) return this.#denial(resource);

    // A repeated watch with a seq only checks the grant.
    if (!seq || !resource.watchers.has(connection)) resource.watchers.set(connection, seq);
    for (const other of resource.watchers.keys()) if (other !== connection && !this.gateway.open.has(other)) resource.watchers.delete(other);

    const limit = this.gateway.hasLists ? 200 : 50;
    if ([...this.#resources.values()].filter(({watchers}) => watchers.has(connection)).length > limit) throw new Error('too many watches');

    const isStream = Boolean(connection.body);
    if (isStream && resource.viewers) this.clock.after(STREAM_LIFE, null, () => this.gateway.open.delete(connection) && connection.end());

    const viewers = resource.viewers?.join() === digest ? [] : [this.#viewersFrame(resource, connection)];
    if (answered && seq === resource.seq) return viewers;

    const answer = {expiresIn: resource.until - this.clock.now, viewers: resource.viewers ? undefined : false};
    return [...this.#nextPiece(resource, connection, answered ? undefined : answer), ...viewers];
  }
}
