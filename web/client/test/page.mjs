// One page for a client: a WebSocket, a fetch, a clock and a document that the test controls.
import {afterEach, beforeEach, mock} from 'node:test';
import {Herald} from '../src/herald.js';

export const URL_ = 'http://gateway.test/ws';
export const START = 1_764_000_000_000; // Unix ms

/** What the test sees: reset before each. */
export const world = {sockets: [], requests: [], answers: {}, page: null, clients: []};

export class FakeWebSocket extends EventTarget {
  sent = [];
  closedWith = null;
  constructor(url, protocols) {
    super();
    if (protocols.some((p) => /[^\w.-]/.test(p))) throw new SyntaxError('bad subprotocol');
    Object.assign(this, {url: new URL(url), protocols});
    world.sockets.push(this);
  }
  send(text) { this.sent.push(JSON.parse(text)); }
  close(code) { this.closedWith ??= code; }
  frame(frame) { this.dispatchEvent(Object.assign(new Event('message'), {data: typeof frame === 'string' ? frame : JSON.stringify(frame)})); }
  hello(more = {}) { this.frame({type: 'hello', userId: '42', connectionId: 'c', last: 100, read: 0, unread: 0, unseen: 0, ping: 25, ...more}); }
  notify(id, message = id) { this.frame({type: 'notification', id, ts: 1, message}); }
  drop(code = 1006, reason = '') { this.dispatchEvent(Object.assign(new Event('close'), {code, reason})); }
}

export const settle = () => new Promise((done) => setImmediate(done));
export const advance = async (ms) => {
  mock.timers.tick(ms);
  await settle();
};
export const current = () => world.sockets.at(-1);

/** The last path of each request: ws (the probe), events, poll, inbox, live. */
export const paths = () => world.requests.map((r) => r.url.pathname.split('/').at(-1));

export const jwt = (seconds, salt = '') =>
  `h.${Buffer.from(JSON.stringify({exp: Date.now() / 1000 + seconds, salt})).toString('base64url')}.s`;

export const problem = (status, headers = {}) => () =>
  new Response(JSON.stringify({status, title: 'Title', detail: `detail ${status}`}), {status, headers});

export const json = (value) => () => new Response(JSON.stringify(value), {headers: {'Content-Type': 'application/json'}});

export const unreachable = () => { throw new TypeError('failed to fetch'); };

/** A body that the test writes. */
export function streaming() {
  let body;
  const stream = new ReadableStream({start(controller) { body = controller; }});
  return {
    answer: () => new Response(stream, {headers: {'Content-Type': 'text/event-stream'}}),
    async write(text) {
      body.enqueue(new TextEncoder().encode(text));
      await settle();
    },
    frame(frame) { return this.write(`event: ${frame.type}\nid: 1\ndata: ${JSON.stringify(frame)}\n\n`); },
    async end() {
      body.close();
      await settle();
    },
  };
}

/** Prepares the globals for each test of a file. */
export function controlPage() {
  beforeEach(() => {
    Object.assign(world, {sockets: [], requests: [], clients: [], answers: {default: unreachable}});
    world.page = Object.assign(new EventTarget(), {baseURI: URL_, visibilityState: 'hidden'});
    globalThis.document = world.page;
    globalThis.addEventListener = world.page.addEventListener.bind(world.page);
    globalThis.removeEventListener = world.page.removeEventListener.bind(world.page);
    mock.getter(globalThis, 'navigator', () => ({})); // with Node's Web Locks, the clients would share a connection
    sessionStorage.clear();
    mock.timers.enable({apis: ['setTimeout', 'Date'], now: START});
    mock.method(performance, 'now', () => Date.now() - START);
    mock.method(Math, 'random', () => 0.5);
    mock.method(globalThis, 'fetch', async (url, init) => {
      const request = {url: new URL(url), ...init};
      world.requests.push(request);
      const answer = world.answers[request.url.pathname.split('/').at(-1)] ?? world.answers.default;
      return answer(request);
    });
  });
  afterEach(() => {
    world.clients.forEach((c) => c.close());
    mock.timers.reset();
    mock.restoreAll();
    delete globalThis.document;
    delete globalThis.addEventListener;
    delete globalThis.removeEventListener;
  });
}

/** A client, and a log of its events. */
export async function start(options = {}, Client = Herald) {
  const client = new Client(URL_, {WebSocket: FakeWebSocket, store: false, ...options});
  const log = [];
  for (const type of ['open', 'notification', 'gap', 'read', 'unread', 'state', 'frame']) {
    client.addEventListener(type, (e) => log.push([type, e.detail]));
  }
  world.clients.push(client);
  await settle();
  const of = (type) => log.filter(([t]) => t === type).map(([, detail]) => detail);
  return {client, log, of, states: () => of('state').map((s) => s.state), state: () => of('state').at(-1)};
}

export async function connected(options, hello) {
  const run = await start(options);
  current().hello(hello);
  return run;
}

export async function show(visible = true) {
  world.page.visibilityState = visible ? 'visible' : 'hidden';
  world.page.dispatchEvent(new Event('visibilitychange'));
  await settle();
}

export async function happen(event, isTrusted = true) {
  world.page.dispatchEvent(Object.defineProperty(new Event(event), 'isTrusted', {value: isTrusted}));
  await settle();
}
