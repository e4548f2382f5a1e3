// A browser with any number of tabs, a network and a gateway, on a clock of its own. Everything
// that happens later is a task of the clock, so a seed always gives the same run.

/** Numbers that look random (mulberry32). */
export function dice(seed) {
  const next = () => {
    let t = seed += 0x6D2B79F5;
    t = Math.imul(t ^ (t >>> 15), t | 1);
    t ^= t + Math.imul(t ^ (t >>> 7), t | 61);
    return ((t ^ (t >>> 14)) >>> 0) / 2 ** 32;
  };
  return Object.assign(next, {below: (n) => Math.floor(next() * n), one: (list) => list[Math.floor(next() * list.length)]});
}

/** Lets promises settle. It makes only one itself, because node:test tracks each at a high cost. */
const settle = () => new Promise((done) => process.nextTick(done));

/** Tasks by time. One of a frozen tab waits until the tab goes on, one of a closed tab is dropped. */
export class Clock {
  now = 1_764_000_000_000;
  #heap = []; // a binary heap by time, then by order
  #order = 0;

  at(time, tab, run) {
    const task = {time: Math.max(time, this.now), order: this.#order++, tab, run};
    this.#push(task);
    return task;
  }

  after(ms, tab, run) { return this.at(this.now + ms, tab, run); }

  /** Runs what is due within ms. Promises settle between the tasks. */
  async pass(ms) {
    const end = this.now + ms;
    await settle();
    while (this.#heap.length && this.#heap[0].time <= end) {
      const task = this.#pop();
      this.now = task.time;
      if (!task.run || task.tab?.gone) continue;
      if (task.tab?.frozen) {
        task.tab.frozen.push(task);
        continue;
      }
      task.run();
      await settle();
    }
    this.now = end;
  }

  #before(a, b) { return a.time < b.time || (a.time === b.time && a.order < b.order); }

  #push(task) {
    const heap = this.#heap;
    let i = heap.push(task) - 1;
    for (let up; i > 0 && this.#before(task, heap[up = (i - 1) >> 1]); i = up) heap[i] = heap[up];
    heap[i] = task;
  }

  #pop() {
    const heap = this.#heap;
    const [first] = heap;
    const last = heap.pop();
    if (!heap.length) return first;
    let i = 0;
    for (let down; (down = 2 * i + 1) < heap.length; i = down) {
      if (down + 1 < heap.length && this.#before(heap[down + 1], heap[down])) down++;
      if (!this.#before(heap[down], last)) break;
      heap[i] = heap[down];
    }
    heap[i] = last;
    return first;
  }
}

/** The claims of a JWT. Other tokens, and cookies, have none. */
function claimsOf(token) {
  const payload = token?.split('.')[1];
  return payload ? JSON.parse(Buffer.from(payload, 'base64url')) : {};
}

/** The gateway: one user's log, and the connections that listen to it. */
export class Gateway {
  log = []; // ids
  read = 0; // id
  acks = []; // frames, the last 100
  delay = 0; // ms that the link adds in each direction
  open = new Set(); // connections
  status = 0; // instead of a stream; 0: none
  strips = false; // a proxy lets no WebSocket through
  holds = false; // a proxy holds back event streams
  only = ''; // the one path that a proxy passes on
  userId = '42'; // unless a token has the claim `user`
  live = undefined; // a LiveResources, if the test watches any
  hasLists = true; // 0.14.0 has no appends or visitors, and lower limits
  rejectsPosts = false; // to /events and /poll, as a proxy may
  checksUser = true; // 0.14.0 ignores the user that a request names
  requests = []; // each with its path and its user

  constructor(clock, random) {
    this.clock = clock;
    this.random = random;
  }

  get last() { return this.log.at(-1) ?? 0; }

  userOf(token) { return claimsOf(token).user ?? this.userId; }

  /** The status with which it rejects a request; 0: none. A token can ask for one in the claim `status`. */
  statusFor(token) {
    const {exp, status = 0} = claimsOf(token);
    return this.status || (exp * 1000 <= this.clock.now ? 401 : status);
  }

  /** Whether a request names another user than its credentials do. */
  isOtherUser({searchParams}, token) {
    return this.checksUser && searchParams.has('heraldUser') && searchParams.get('heraldUser') !== this.userOf(token);
  }

  /** Takes an ack once it has crossed the link. */
  acknowledge(frame) {
    this.clock.after(this.delay, null, () => { if (this.acks.push(frame) > 100) this.acks.shift(); });
  }

  publish() {
    const prev = this.last;
    const id = Math.max(prev + 1, this.clock.now);
    this.log.push(id);
    for (const c of this.open) c.say({type: 'notification', id, prev, ts: id, message: id});
  }

  after(since) { return this.log.slice(lowerBound(this.log, since + 1)).map((id) => ({type: 'notification', id, ts: id, message: id})); }

  /** The token of a request. A visitor's is `visitor`, unless the node is too old to know them. */
  tokenOf({searchParams}, token) { return this.hasLists && searchParams.has('visitor') ? 'visitor' : token; }

  hello(token) {
    if (token === 'visitor') return {type: 'hello', visitor: true, last: 0, read: 0, unread: 0, unseen: 0, ping: 25, features: ['live', 'live.append']};

    return {type: 'hello', userId: this.userOf(token), connectionId: String(this.random()), last: this.last, read: this.read, unread: this.log.length - lowerBound(this.log, this.read + 1), unseen: 0, ping: 25, features: ['ack.after', 'ack.hidden', 'live', ...(this.hasLists ? ['live.append'] : [])]};
  }

  /** Some device has read. */
  markRead(upTo) {
    this.read = Math.max(this.read, Math.min(upTo, this.last));
    for (const c of this.open) c.say({type: 'read', upTo: this.read, unread: this.hello().unread});
  }

  join(connection, since) {
    this.open.add(connection);
    connection.say(this.hello(connection.token));
    this.#expire(connection);
    if (since !== undefined) for (const frame of this.after(since)) connection.say(frame);
  }

  #expire(connection) {
    const {token} = connection;
    const {exp} = claimsOf(token);
    if (!exp) return;

    this.clock.at(exp * 1000, null, () => {
      if (connection.token !== token) this.#expire(connection);
      else if (this.open.delete(connection)) connection.end(4001);
    });
  }

  /** Closes what is open, by default as a node that is drained does. */
  close(code = 4101, reason = 'draining') {
    for (const c of this.open) {
      c.say({type: 'bye', code, reason, retryAfterMs: code === 4101 ? 1000 + this.random.below(2000) : undefined});
      c.end(code);
    }
    this.open.clear();
  }
}

function lowerBound(list, value) {
  let low = 0;
  for (let high = list.length; low < high;) {
    const middle = (low + high) >> 1;
    if (list[middle] < value) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** What the tabs of one browser share. */
export class Browser {
  online = true;
  clockError = 0; // ms by which Date.now() is ahead
  late = 0; // ms that one of twenty messages between tabs may take
  tabs = new Set();
  storage = new Map();
  channels = new Set();
  locks = new Map(); // name → {held, queue}

  constructor(seed) {
    this.random = dice(seed);
    this.clock = new Clock();
    this.gateway = new Gateway(this.clock, this.random);
  }

  /** The network goes down or comes back. Connections die with it, mostly without a word. */
  connect(online) {
    if (this.online === online) return;
    this.online = online;
    for (const c of this.gateway.open) {
      if (this.random() < 0.3) c.end(1006);
      c.lost = true;
      this.clock.after(60_000, null, () => this.gateway.open.delete(c));
    }
    if (this.random() < 0.7) for (const tab of this.tabs) tab.happen(online ? 'online' : 'offline');
  }

  // --- Web Locks ---

  lock(name) {
    if (!this.locks.has(name)) this.locks.set(name, {name, held: null, queue: []});
    return this.locks.get(name);
  }

  request(tab, name, {signal, steal, ifAvailable}, callback) {
    return new Promise((resolve, reject) => {
      const lock = this.lock(name);
      const wanted = {tab, callback, resolve, reject};
      if (ifAvailable && (lock.held || lock.queue.length)) return void this.clock.after(this.random.below(3), tab, () => resolve(callback(null)));
      signal?.addEventListener('abort', () => {
        if (!lock.queue.includes(wanted)) return;
        lock.queue.splice(lock.queue.indexOf(wanted), 1);
        reject(new DOMException('', 'AbortError'));
      });
      if (steal && lock.held) {
        const {held} = lock;
        lock.held = null;
        this.clock.after(this.random.below(3), held.tab, () => held.reject(new DOMException('', 'AbortError')));
      }
      if (steal) lock.queue.unshift(wanted);
      else lock.queue.push(wanted);
      this.grant(lock);
    });
  }

  grant(lock) {
    if (!lock.held && !lock.queue.length) this.locks.delete(lock.name);
    if (lock.held || !lock.queue.length) return;
    const wanted = lock.held = lock.queue.shift();
    // If the lock is stolen at once, WebKit may reject the request before this call.
    this.clock.after(this.random.below(3), wanted.tab, () => {
      Promise.resolve(wanted.callback({})).then((value) => {
        wanted.resolve(value);
        if (lock.held !== wanted) return;
        lock.held = null;
        this.grant(lock);
      });
    });
  }

  /** Releases the locks of a tab that is gone. */
  unlock(tab) {
    for (const lock of [...this.locks.values()]) {
      lock.queue = lock.queue.filter((wanted) => wanted.tab !== tab);
      if (lock.held?.tab === tab) lock.held = null;
      this.grant(lock);
    }
  }
}

/** One page, with the globals that a client uses. */
export class Tab {
  gone = false;
  frozen = null; // tasks that wait
  storageEvents = true; // a page in the back/forward cache gets none
  lag = 0; // ms by which its timers are late, at most: a busy browser runs those of hidden pages last
  #targets = {window: new Map(), document: new Map()};

  /** @param session the session storage, which a reload keeps */
  constructor(browser, session = new Map(), visible = false) {
    const {clock, random} = browser;
    Object.assign(this, {browser, clock, random, session});
    const listen = (target) => (type, listener, {signal} = {}) => {
      const list = this.#targets[target].get(type) ?? new Set();
      this.#targets[target].set(type, list.add(listener));
      signal?.addEventListener('abort', () => list.delete(listener));
    };
    const tab = this;
    this.env = {
      setTimeout: (run, ms = 0) => clock.after(ms + (tab.lag && random.below(tab.lag)), tab, run),
      clearTimeout: (task) => { if (task) task.run = null; },
      document: {visibilityState: visible ? 'visible' : 'hidden', addEventListener: listen('document')},
      addEventListener: listen('window'),
      location: {origin: 'http://gateway.test', href: 'http://gateway.test/'},
      navigator: {locks: {request: async (name, options, callback) => {
        if (tab.env.origin === 'null') throw new DOMException('', 'SecurityError');
        return browser.request(tab, name, options, callback);
      }}},
      localStorage: shared(browser, tab),
      sessionStorage: area(session),
      fetch: (url, init) => tab.fetch(new URL(url), init),
      WebSocket: class extends Socket { constructor(url, protocols) { super(tab, new URL(url), protocols?.[1]?.replace('bearer.', '')); } },
      BroadcastChannel: class {
        constructor(name) {
          Object.assign(this, {name, tab, at: 0});
          browser.channels.add(this);
        }
        postMessage(data) {
          const text = JSON.stringify(data);
          for (const other of browser.channels) {
            if (other === this || other.name !== this.name) continue;
            other.at = Math.max(other.at, clock.now + random.below(random() < 0.05 && browser.late || 4));
            clock.at(other.at, other.tab, () => browser.channels.has(other) && other.onmessage({data: JSON.parse(text)}));
          }
        }
        close() { browser.channels.delete(this); }
      },
    };
    browser.tabs.add(this);
  }

  happen(type, target = 'window') {
    this.clock.after(0, this, () => { for (const listener of [...this.#targets[target].get(type) ?? []]) listener({type}); });
  }

  show(visible) {
    this.env.document.visibilityState = visible ? 'visible' : 'hidden';
    this.happen('visibilitychange', 'document');
  }

  /** Freezes the page; a browser that is short of memory does not tell it. */
  freeze(told) {
    if (told) this.happen('freeze', 'document');
    this.clock.after(0, null, () => { this.frozen ??= []; });
  }

  thaw() {
    this.clock.after(1, null, () => {
      const waiting = this.frozen ?? [];
      this.frozen = null;
      this.happen('resume', 'document');
      for (const task of waiting) if (task.run) this.clock.after(0, this, () => task.run?.());
    });
  }

  /**
   * Closes the page, with or without the event that a crash does not have. After the event the page
   * lives on for a moment.
   */
  close(told) {
    if (told) this.happen('pagehide');
    this.clock.after(told ? this.random.below(20) : 0, null, () => {
      this.gone = true;
      this.browser.tabs.delete(this);
      for (const c of this.browser.channels) if (c.tab === this) this.browser.channels.delete(c);
      this.browser.unlock(this);
      for (const c of this.browser.gateway.open) if (c.tab === this) this.browser.gateway.open.delete(c);
    });
  }

  fetch(url, {signal, headers, body: sent}) {
    const {gateway, online} = this.browser;
    const token = gateway.tokenOf(url, headers?.Authorization?.replace('Bearer ', ''));
    const path = url.pathname.slice(1);
    const since = url.searchParams.has('since') ? Number(url.searchParams.get('since')) : undefined;
    return new Promise((resolve, reject) => {
      const fail = () => reject(new TypeError('failed to fetch'));
      signal?.addEventListener('abort', fail);
      if (!online) return this.random() < 0.5 ? void this.clock.after(this.random.below(2000), this, fail) : undefined;
      const answer = (status, data, body) => this.clock.after(gateway.delay + 1 + this.random.below(50), this, () =>
        resolve({status, ok: status === 200, json: async () => data, text: async () => JSON.stringify(data), clone() { return this; }, headers: {get: () => null}, body}));
      if (path === 'health/live') return answer(200, {});
      if (gateway.statusFor(token)) return answer(gateway.statusFor(token), {detail: 'refused'});
      if (gateway.isOtherUser(url, token)) return answer(400, {error: 'other_user', detail: 'another user'});
      if (gateway.requests.push({path, user: gateway.userOf(token)}) > 1_000) gateway.requests.shift();
      if (gateway.only && path !== gateway.only) return answer(404, {});
      if (path === 'ws') return answer(426, {});
      if (path === 'inbox/ack') gateway.acknowledge({type: 'ack', ...JSON.parse(sent)});
      if (path === 'inbox' && url.searchParams.has('unread')) return answer(200, {items: gateway.after(Number(url.searchParams.get('after')))});
      if (path.startsWith('inbox')) return answer(200, {items: []});
      if (sent && gateway.rejectsPosts) return answer(405, {});
      const watch = (connection) => (sent ? JSON.parse(sent).watch : []).flatMap((entry) => gateway.live.watch(connection, entry) ?? []);
      if (path === 'events') {
        const events = new Events(this, since, signal, token);
        for (const frame of watch(events)) events.say(frame);
        return answer(200, null, events.body);
      }
      const poll = new Poll(this, since, token, (frames, hello) => answer(200, {frames, last: Math.max(frames.at(-1)?.id ?? 0, since ?? hello.last), hello}), () => answer(204, null));
      poll.frames.push(...watch(poll));
      signal?.addEventListener('abort', () => gateway.open.delete(poll));
      if (url.searchParams.get('wait') === '0' || poll.frames.length) poll.answer();
    });
  }
}

const area = (map) => ({getItem: (key) => map.get(key) ?? null, setItem: (key, value) => { map.set(key, value); }});

/** The local storage. What one tab writes, the others read a little later: in Firefox, once they run. */
function shared(browser, tab) {
  const own = tab.local = new Map(browser.storage);
  return {getItem: (key) => own.get(key) ?? null, setItem(key, value) {
    const {clock, random, storage, tabs} = browser;
    own.set(key, value);
    storage.set(key, value);
    for (const other of tabs) {
      if (other === tab) continue;
      other.localAt = Math.max(other.localAt ?? 0, clock.now + random.below(random() < 0.1 ? 100 : 5));
      clock.at(other.localAt, other, () => {
        other.local.set(key, value);
        if (other.storageEvents) other.happen('storage');
      });
    }
  }};
}

/** A connection to the gateway. Frames arrive in order, after a while, unless the network went away. */
class Link {
  #at = 0;
  lost = false;
  constructor(tab, token) { Object.assign(this, {tab, token}); }

  later(run) {
    const {clock, random} = this.tab;
    this.#at = Math.max(this.#at, clock.now + this.tab.browser.gateway.delay + 1 + random.below(50));
    clock.at(this.#at, this.tab, () => this.lost || run());
  }
}

class Socket extends Link {
  #listeners = {message: [], close: [], error: []};
  #closed = false;

  constructor(tab, url, token) {
    const {gateway, online} = tab.browser;
    super(tab, gateway.tokenOf(url, token));
    if (!online || gateway.strips || gateway.statusFor(token) || gateway.isOtherUser(url, token)) return void this.later(() => this.#close(1006));
    const since = url.searchParams.get('since');
    this.later(() => { if (!this.#closed) gateway.join(this, since === null ? undefined : Number(since)); });
  }

  addEventListener(type, listener) { this.#listeners[type].push(listener); }
  say(frame) { this.later(() => { if (!this.#closed) for (const listener of this.#listeners.message) listener({data: JSON.stringify(frame)}); }); }
  end(code) { this.later(() => this.#close(code)); }
  send(text) {
    const {type, upTo, token} = JSON.parse(text);
    const {gateway} = this.tab.browser;
    if (this.lost) return;
    if (type === 'token' && gateway.userOf(token) === gateway.userOf(this.token)) this.token = token;
    if (type !== 'ping' && gateway.requests.push({path: `inbox/${type}`, user: gateway.userOf(this.token)}) > 1_000) gateway.requests.shift();
    if (type === 'ack') this.tab.browser.gateway.acknowledge(JSON.parse(text));
    if (type.endsWith('watch')) gateway.live?.receive(this, JSON.parse(text));
    if (type === 'ping') this.say({type: 'pong'});
    if (type === 'read') this.tab.browser.gateway.markRead(upTo);
  }
  close() {
    this.#closed = true;
    this.tab.browser.gateway.open.delete(this);
  }

  #close(code) {
    if (this.#closed) return;
    this.close();
    for (const listener of this.#listeners.close) listener({code, reason: ''});
  }
}

class Events extends Link {
  #chunks = [];
  #reading = null;
  #failing = () => {};

  constructor(tab, since, signal, token) {
    super(tab, token);
    const {gateway} = tab.browser;
    this.body = {getReader: () => ({read: () => new Promise((resolve, reject) => {
      this.#failing = reject;
      this.#reading = resolve;
      this.#flush();
    })})};
    signal.addEventListener('abort', () => {
      gateway.open.delete(this);
      this.#failing(new Error('aborted'));
    });
    if (gateway.holds) return;
    gateway.join(this, since);
    this.#beat();
  }

  say(frame) { this.#push({value: new TextEncoder().encode(`event: ${frame.type}\ndata: ${JSON.stringify(frame)}\n\n`)}); }
  end() { this.#push({done: true}); }
  #beat() {
    this.tab.clock.after(20_000, this.tab, () => {
      if (!this.tab.browser.gateway.open.has(this)) return;
      this.#push({value: new TextEncoder().encode(': ping\n\n')});
      this.#beat();
    });
  }
  #push(chunk) {
    this.later(() => {
      this.#chunks.push(chunk);
      this.#flush();
    });
  }
  #flush() {
    if (!this.#reading || !this.#chunks.length) return;
    this.#reading(this.#chunks.shift());
    this.#reading = null;
  }
}

class Poll extends Link {
  constructor(tab, since, token, answered, empty) {
    super(tab, token);
    const {gateway, clock} = tab.browser;
    Object.assign(this, {frames: since === undefined ? [] : gateway.after(since).slice(0, 20), hello: gateway.hello(token), answered});
    gateway.open.add(this);
    clock.after(25_000, null, () => { if (gateway.open.delete(this) && !this.lost) empty(); });
  }
  say(frame) {
    this.frames.push(frame);
    this.answer();
  }
  end() {}
  answer() { if (this.tab.browser.gateway.open.delete(this) && !this.lost) this.answered(this.frames, this.hello); }
}
