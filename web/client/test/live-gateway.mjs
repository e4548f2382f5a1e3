// The live resources of the simulated gateway, as docs/protocol.md describes them.

const LIMIT = 50;
const REFUSAL = 10_000; // ms after a denial in which grants are refused

export class LiveResources {
  frames = []; // each `watch` and `unwatch` that a WebSocket has sent
  #resources = new Map(); // by [about, workspace]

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

  viewers(about, users) {
    const resource = this.#get(about);
    for (const connection of this.#watchers(resource)) connection.say({type: 'viewers', ...resource.name, count: users.length, users});
  }

  #end(resource) {
    for (const connection of this.#watchers(resource)) connection.say(this.#denial(resource));
    resource.watchers.clear();
  }

  #frame({name, seq, prev, message}) { return {type: 'live', ...name, seq, prev, message}; }

  #denial({name, refusedUntil}) { return {type: 'live', ...name, denied: true, retryIn: Math.max(refusedUntil - this.clock.now, 0) || undefined}; }

  /** Takes a frame from a WebSocket. */
  receive(connection, frame) {
    this.frames.push(frame);
    if (frame.type === 'unwatch') this.#get(frame.about, frame.workspace).watchers.delete(connection);
    else connection.say(this.watch(connection, frame));
  }

  /** Returns the frame that answers a watch, if there is one. */
  watch(connection, {about, workspace, seq, answered}) {
    const resource = this.#get(about, workspace);
    if (resource.until <= this.clock.now) return this.#denial(resource);

    resource.watchers.add(connection);
    if ([...this.#resources.values()].filter(({watchers}) => watchers.has(connection)).length > LIMIT) throw new Error('too many watches');
    if (!answered) return {...this.#frame(resource), expiresIn: resource.until - this.clock.now};

    return seq === resource.seq ? undefined : this.#frame(resource);
  }
}
