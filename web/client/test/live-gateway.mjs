// The live resources of the simulated gateway, as docs/protocol.md describes them.

const LIMIT = 50;
const STREAM_LIFE = 62_500; // ms after which a viewer's event stream ends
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
  update(about, message, {workspace, lost, missed} = {}) {
    const resource = this.#get(about, workspace);
    Object.assign(resource, {missed, prev: resource.seq, seq: Math.max(resource.seq + 1, this.clock.now * 1000), message});
    if (!lost) for (const connection of this.#watchers(resource)) connection.say(this.#frame(resource));
    return resource.seq;
  }

  /** Ends the update's ttl. With `lost`, no connection hears of it. */
  expire(about, {lost} = {}) {
    const resource = Object.assign(this.#get(about), {seq: 0, prev: 0, message: undefined});
    if (!lost) for (const connection of this.#watchers(resource)) connection.say(this.#frame(resource));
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

  #frame({name, seq, prev, message, missed}) { return {type: 'live', ...name, seq, prev, message, missed}; }

  #denial({name, refusedUntil}) { return {type: 'live', ...name, denied: true, retryIn: Math.max(refusedUntil - this.clock.now, 0) || undefined}; }

  /** Takes a frame from a WebSocket. */
  receive(connection, frame) {
    if (this.#waiting?.push([connection, frame])) return;

    this.frames.push(frame);
    if (frame.type === 'unwatch') this.#get(frame.about, frame.workspace).watchers.delete(connection);
    else for (const answer of [this.watch(connection, frame)].flat()) connection.say(answer);
  }

  /** Returns the frame or frames that answer a watch, if there are any. */
  watch(connection, {about, workspace, seq, answered, viewers: digest}) {
    const resource = this.#get(about, workspace);
    if (resource.until <= this.clock.now) return this.#denial(resource);

    resource.watchers.add(connection);
    if ([...this.#resources.values()].filter(({watchers}) => watchers.has(connection)).length > LIMIT) throw new Error('too many watches');

    const isStream = Boolean(connection.body);
    if (isStream && resource.viewers) this.clock.after(STREAM_LIFE, null, () => this.gateway.open.delete(connection) && connection.end());

    const viewers = resource.viewers?.join() === digest ? [] : [this.#viewersFrame(resource, connection)];
    const answer = {...this.#frame(resource), expiresIn: resource.until - this.clock.now, viewers: resource.viewers ? undefined : false};
    if (!answered) return [answer, ...viewers];

    return seq === resource.seq ? viewers : [this.#frame(resource), ...viewers];
  }
}
