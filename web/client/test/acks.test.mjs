// An ack covers what this page has received, and nothing else.
import {mock, test} from 'node:test';
import assert from 'node:assert/strict';
import {Herald} from '../src/herald.js';
import {
  advance, connected, controlPage, current, FakeWebSocket, happen, json, problem, settle, show, start, START, streaming, unreachable, URL_, world,
} from './page.mjs';

controlPage();

const features = ['ack.after', 'ack.hidden'];
const acks = () => current().sent.filter(({type}) => type === 'ack').map(({type, ...ack}) => ack);

async function reconnect(hello) {
  await advance(3_000);
  current().drop(1011);
  await advance(1_000);
  current().hello(hello);
  await advance(1_000);
}

test('it begins at the first position, and leaves out a gap', async () => {
  await show();
  await connected({}, {features});
  current().notify(101);
  current().frame({type: 'gap', after: 101, next: 120});
  current().notify(120);
  current().notify(125);
  await advance(1_000);
  assert.deepEqual(acks(), [{after: 100, upTo: 101}, {after: 119, upTo: 125}]);
});

/** A visible page that shows every notification. */
async function listening() {
  await show();
  const client = new Herald(URL_, {WebSocket: FakeWebSocket, store: false});
  world.clients.push(client);
  client.on('notification', () => {});

  await settle();
  current().hello({features});
  return client;
}

test('a visible page acks at once, and then at most once a second', async () => {
  await listening();
  current().notify(101);
  await advance(0);
  assert.deepEqual(acks(), [{after: 100, upTo: 101}]);

  for (const id of [102, 103, 104]) {
    await advance(333);
    current().notify(id);
  }
  await advance(0);
  assert.equal(acks().length, 1);

  await advance(1);
  assert.deepEqual(acks().slice(1), [{after: 101, upTo: 104}]);

  await advance(1_000);
  current().notify(105);
  await advance(0);
  assert.deepEqual(acks().slice(2), [{after: 104, upTo: 105}]);
});

test('a look that finds nothing to acknowledge does not delay the next ack', async () => {
  await listening();
  current().notify(101);
  await advance(0);
  await advance(5_000);
  await show();
  await advance(0);

  current().notify(102);
  await advance(0);
  assert.deepEqual(acks().slice(1), [{after: 101, upTo: 102}]);
});

test('repeating old acks on a new connection does not delay those of its replay', async () => {
  await listening();
  current().notify(101);
  await advance(0);
  await advance(3_000);
  current().drop(1011);
  await advance(1_000);

  current().hello({features, last: 102});
  await advance(50);
  current().notify(102);
  await advance(0);
  assert.deepEqual(acks(), [{after: 100, upTo: 102}]);
});

test('a clock that is set back delays an ack by at most a second', async () => {
  await listening();
  current().notify(101);
  await advance(0);

  const now = Date.now();
  const steady = Date.now;
  performance.now.mock.mockImplementation(() => steady() - START);
  mock.method(Date, 'now', () => now - 3_600_000);
  current().notify(102);
  await advance(1_000);
  Date.now.mock.restore();

  assert.deepEqual(acks().slice(1), [{after: 101, upTo: 102}]);
});

test('a hidden page says so, and acks again once it is visible', async () => {
  await show();
  await connected({}, {features});
  current().notify(101);
  await show(false);
  current().notify(102);
  await advance(1_000);
  assert.deepEqual(acks(), [{after: 100, upTo: 101}, {after: 101, upTo: 102, hidden: true}]);
  for (let i = 0; i < 2; i++) {
    await show();
    await advance(1_000);
    assert.deepEqual(acks().slice(2), [{after: 101, upTo: 102}]);
  }
});

test('it is repeated on the next connection', async () => {
  await connected({since: 0}, {features});
  current().notify(50);
  await reconnect({features});
  assert.deepEqual(acks(), [{upTo: 50, hidden: true}]);
});

for (const [name, end] of Object.entries({pagehide: () => happen('pagehide'), 'close()': (client) => client.close()})) {
  test(`${name} sends what is pending`, async () => {
    await show();
    const {client} = await connected({}, {features});
    current().notify(101);
    await end(client);
    assert.deepEqual(acks(), [{after: 100, upTo: 101}]);
  });
}

async function overEvents(hello) {
  const stream = streaming();
  world.answers.events = stream.answer;
  const {WebSocket} = globalThis;
  delete globalThis.WebSocket;
  const run = await start({WebSocket: undefined});
  await advance(0);
  if (WebSocket) globalThis.WebSocket = WebSocket;
  await stream.frame({type: 'hello', userId: '42', last: 100, read: 0, unread: 0, unseen: 0, ping: 3600, ...hello});
  await advance(0);
  return {...run, stream};
}

const posted = (path) => world.requests.filter(({url}) => url.pathname === path).map(({body}) => JSON.parse(body));

for (const [name, failure] of Object.entries({503: problem(503), 429: problem(429), 'no response': unreachable})) {
  test(`over HTTP it is retried after ${name}`, async () => {
    const {stream} = await overEvents({features});
    world.answers.ack = failure;
    await stream.frame({type: 'notification', id: 101});
    await advance(1_000);
    world.answers.ack = json({});
    for (let i = 0; i < 3; i++) await advance(5_000);
    assert.deepEqual(posted('/inbox/ack'), Array(2).fill({upTo: 101, after: 100, hidden: true}));
  });
}

test('over HTTP a mark waits for the read before it, which would undo it', async () => {
  const {client} = await overEvents({features});
  Object.assign(world.answers, {read: problem(503), state: json({})});
  client.read(100);
  client.mark(99, {read: false});
  await settle();
  assert.deepEqual(posted('/inbox/state'), []);
  world.answers.read = json({});
  await advance(1_000);
  assert.deepEqual([posted('/inbox/read').length, posted('/inbox/state')], [2, [{id: 99, read: false}]]);
});

for (const transport of ['WebSocket', 'events']) {
  test(`${transport}: a frame that does not parse causes a resume, and nothing after it counts`, async () => {
    const run = await (transport === 'events' ? overEvents({features}) : connected({}, {features}));
    const frames = ['{"type":"notification","id":101,"mess', '{"type":"notification","id":102}'];
    if (run.stream) await run.stream.write(frames.map((text) => `data: ${text}\n\n`).join(''));
    else for (const text of frames) current().frame(text);
    assert.deepEqual([run.client.state, run.client.lastId, run.of('notification')], ['waiting', 100, []]);
  });
}

test('the lines of an event may end in CR, LF or both, and a chunk anywhere', async () => {
  const {stream, of} = await overEvents({features});
  let id = 100;
  for (const end of ['\r', '\n', '\r\n']) {
    for (const piece of [': ping', '', `data:{"type":"notification","id":${++id},`, 'data: "message":"a\u2028b"}', '', ''].join(end)) await stream.write(piece);
  }
  assert.deepEqual(of('notification').map((n) => n.message), Array(3).fill('a\u2028b'));
});
