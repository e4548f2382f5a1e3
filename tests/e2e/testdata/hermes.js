// Follows the client's bundle in Hermes, with what React Native gives to an app: timers, WebSocket,
// AbortController and an asynchronous storage. There is no page, no URL, no TextDecoder. Hermes 0.12
// has no classes, and a loop has one variable for all its closures.
const start = 1_764_000_000_000; // Unix ms
const turn = globalThis.setTimeout; // the engine's: calls back when all promises have settled
let now = start;
Date.now = () => now;
globalThis.performance = {now: () => now - start};
let timers = [];
globalThis.setTimeout = (run, ms = 0) => {
  const timer = {run, at: now + ms};
  timers.push(timer);
  return timer;
};
globalThis.clearTimeout = (timer) => { timers = timers.filter((t) => t !== timer); };

/** The listeners of one object, by event. */
const listeners = () => {
  const byType = {};
  return {
    add: (type, f) => { (byType[type] ??= []).push(f); },
    call: (type, event) => (byType[type] ?? []).slice().forEach((f) => f(event)),
  };
};

globalThis.AbortController = function () {
  const {add, call} = listeners();
  const signal = this.signal = {aborted: false, addEventListener: add, removeEventListener() {}};
  this.abort = () => {
    if (signal.aborted) return;
    signal.aborted = true;
    call('abort');
  };
};
globalThis.fetch = () => Promise.reject(new TypeError('Network request failed'));

const sockets = [];
const socket = () => sockets[sockets.length - 1];
globalThis.WebSocket = function (url, protocols) {
  const {add, call} = listeners();
  Object.assign(this, {url, protocols, addEventListener: add, send() {}, close() {}, call});
  this.say = (frame) => call('message', {data: JSON.stringify(frame)});
  sockets.push(this);
};

const stored = {};
const store = {
  getItem: (key) => Promise.resolve(stored[key] ?? null),
  setItem: (key, value) => Promise.resolve(void (stored[key] = value)),
};

const open = () => {
  const herald = new exports.Herald('https://gateway.test', {token: 'a.b.c', store});
  herald.on('state', ({state, reason}) => print(reason ? `${state}: ${reason}` : state));
  herald.on('notification', ({message}) => print(message));
  return herald;
};
const hello = (last) => socket().say({type: 'hello', userId: 'alice', last, read: 0, unread: 0, ping: 25});
const notify = (id) => socket().say({type: 'notification', id, ts: now, message: `notification ${id}`});

let herald = open();
const steps = [
  () => {
    print(socket().url, socket().protocols.join());
    hello(5);
  },
  () => notify(6),
  () => socket().call('close', {code: 1012, reason: 'restart'}),
  () => { // the wait before the next attempt
    now += 1_000;
    timers.splice(0).forEach(({run}) => run());
  },
  () => {
    print(socket().url);
    hello(7);
    notify(6);
    notify(7);
  },
  () => {
    herald.close();
    herald = open(); // the app starts again
  },
  () => print(socket().url),
];
const next = () => {
  steps.shift()();
  if (steps.length) turn(next);
};
turn(next);
