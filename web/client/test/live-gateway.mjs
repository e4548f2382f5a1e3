// The live resources of the simulated gateway, as docs/protocol.md describes them.

const LIMIT = 50;
const REFUSAL = 10_000; // ms after a denial in which grants are refused

export class LiveResources {
  frames = []; // each `watch` and `unwatch` that a WebSocket has sent
  #resources = new Map(); // by [about, workspace]
  #waiting; // frames, while Redis is down

  constructor(gateway) {
    this.gateway = gateway;
    this.clock = gateway.clock;
  }

  #get(about, workspace) {
    const key = JSON.stringify([about, workspace]);
    if (!this.#resources.has(key)) this.#resources.set(key, {name: {about, workspace}, seq: 0, prev: 0, until: 0, refusedUntil: 0, watchers: new Set()});
    return this.#resources.get(key);
  }

  #watchers(resource) { return [...resource.watchers].filter((connection) => this.gateway.open.has(connection)); }

  /** The number of connections that watch a resource. */
  watching(about, workspace) { return this.#watchers(this.#get(about, workspace)).length; }

  /** Returns the update's seq. With `lost`, no connection gets it. */
  update(about, message, {workspace, lost} = {}) {
    const resource = this.#get(about, workspace);
    Object.assign(resource, {prev: resource.seq, seq: Math.max(resource.seq + 1, this.clock.now * 1000), message});
    if (!lost) for (const connection of this.#watchers(resource)) connection.say(this.#frame(resource));
    return resource.seq;
  }

  expire(about) { Object.assign(this.#get(about), {seq: 0, prev: 0, message: undefined}); }

  allow(about, {workspace, ttl = 3_600_000} = {}) {
    const resource = this.#get(about, workspace);
    if (this.clock.now < resource.refusedUntil) return;

    resource.until = Math.max(resource.until, this.clock.now + ttl);
    this.clock.at(resource.until, null, () => { if (resource.until <= this.clock.now) this.#end(resource); });
  }

  deny(about) { this.#end(Object.assign(this.#get(about), {until: 0, refusedUntil: this.clock.now + REFUSAL})); }

  /** Without `users`, the grant no longer has `viewers`. */
  viewers(about, users) {
    const resource = this.#get(about);
    resource.viewers = users && {type: 'viewers', ...resource.name, count: users.length, users};
    if (users) for (const connection of this.#watchers(resource)) connection.say(resource.viewers);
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

  #frame({name, seq, prev, message}) { return {type: 'live', ...name, seq, prev, message}; }

  #denial({name, refusedUntil}) { return {type: 'live', ...name, denied: true, retryIn: Math.max(refusedUntil - this.clock.now, 0) || undefined}; }

  /** Takes a frame from a WebSocket. */
  receive(connection, frame) {
    if (this.#waiting?.push([connection, frame])) return;

    this.frames.push(frame);
    if (frame.type === 'unwatch') this.#get(frame.about, frame.workspace).watchers.delete(connection);
    else for (const answer of [this.watch(connection, frame)].flat()) connection.say(answer);
  }

  /** Returns the frame or frames that answer a watch, if there are any. */
  watch(connection, {about, workspace, seq, answered}) {
    const resource = this.#get(about, workspace);
    if (resource.until <= this.clock.now) return this.#denial(resource);

    resource.watchers.add(connection);
    if ([...this.#resources.values()].filter(({watchers}) => watchers.has(connection)).length > LIMIT) throw new Error('too many watches');
    if (!answered) return [{...this.#frame(resource), expiresIn: resource.until - this.clock.now}].concat(resource.viewers ?? []);

    return seq === resource.seq ? undefined : this.#frame(resource);
  }
}
