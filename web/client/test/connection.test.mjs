import {test} from 'node:test';
import assert from 'node:assert/strict';
import {Herald} from '../src/herald.js';
import {Herald as Core} from '../src/core.js';
import {
  FakeWebSocket, START, URL_, advance, connected, controlPage, current, happen, json, jwt, paths, problem, settle, show, start, streaming, unreachable,
  world,
} from './page.mjs';

controlPage();

test('a connection says hello and then delivers', async () => {
  const run = await connected();
  assert.equal(current().url.href, 'ws://gateway.test/ws?quiet=1');
  assert.deepEqual(current().protocols, ['herald.v1']);
  assert.deepEqual(run.states(), ['connecting', 'open']);
  assert.equal(run.of('open')[0].userId, '42');
  current().frame({type: 'notification', id: 101, prev: 100, ts: 1, kind: 'k', message: {a: 1}});
  current().frame({type: 'notification', ts: 2, message: 'now only'});
  current().frame({type: 'notification', ts: 2, message: 'now only'});
  assert.deepEqual(run.of('notification').map((n) => n.message), [{a: 1}, 'now only', 'now only']);
  assert.equal(run.client.lastId, 101);
});

for (const [url, want] of Object.entries({
  'https://gateway.test/ws?x=1#top': 'wss://gateway.test/ws?x=1', 'wss://gateway.test': 'wss://gateway.test/ws',
  'http://gateway.test/': 'ws://gateway.test/ws', '/ws': 'ws://gateway.test/ws', ws: 'ws://gateway.test/ws',
  'https://example.com/herald/ws': 'wss://example.com/herald/ws', '/herald': 'ws://gateway.test/herald/ws',
})) {
  test(`${url} connects to ${want}, the token stays out of the URL`, async () => {
    world.clients.push(new Herald(url, {WebSocket: FakeWebSocket, token: 'a.b.c'}));
    await settle();
    assert.equal(current().url.href, `${want}${want.includes('?') ? '&' : '?'}quiet=1`);
    assert.deepEqual(current().protocols, ['herald.v1', 'bearer.a.b.c']);
  });
}

for (const [name, options, before, want] of [
  ['the last id seen', {}, (ws) => { ws.hello(); ws.notify(107); }, '107'],
  ['hello.last when nothing came', {}, (ws) => ws.hello(), '100'],
  ['nothing before the first hello', {}, () => {}, null],
  ['the app\'s since, not hello.last', {since: 0}, (ws) => ws.hello(), '0'],
  ['just before what follows a gap', {since: 5}, (ws) => { ws.hello(); ws.frame({type: 'gap', after: 5, next: 50}); }, '49'],
  ['hello.last after a gap that nothing follows', {since: 900}, (ws) => { ws.hello(); ws.frame({type: 'gap', after: 900, next: 0}); }, '100'],
  ['the newest id told of, after a gap that nothing follows', {}, (ws) => { ws.hello(); ws.notify(107); ws.frame({type: 'gap', after: 107, next: 0}); }, '107'],
]) {
  test(`resumes from ${name}`, async () => {
    await start(options);
    before(current());
    current().drop(1011);
    await settle();
    await advance(500);
    assert.equal(world.sockets.length, 2);
    assert.equal(current().url.searchParams.get('since'), want);
  });
}

test('drops duplicates, also across connections and after a step back', async () => {
  const run = await connected();
  for (const id of [101, 102, 102, 101]) current().notify(id);
  current().drop(1011);
  await advance(500);
  current().hello({last: 102});
  current().frame({type: 'gap', after: 102, next: 0});
  for (const id of [101, 102, 103]) current().notify(id);
  assert.deepEqual(run.of('notification').map((n) => n.id), [101, 102, 103]);
});

test('a gap surfaces with the newest notifications, if they can be fetched', async () => {
  world.answers.inbox = json({items: [{id: 131}, {id: 130}], last: 131, read: 0, unread: 2, next: null});
  const run = await connected();
  current().notify(120);
  current().frame({type: 'gap', after: 120, next: 130});
  current().notify(130);
  await settle();
  assert.deepEqual(run.of('gap'), [{type: 'gap', after: 120, next: 130, items: [{id: 131}, {id: 130}]}]);
  delete world.answers.inbox;
  current().frame({type: 'gap', after: 130, next: 0});
  await settle();
  assert.equal(run.of('gap')[1].items, undefined);
});

test('the page of a gap has what a restore has brought back', async () => {
  const items = [{id: 91, message: 'first'}, {id: 90}];
  world.answers.inbox = json({items, last: 91, read: 0, unread: 2, next: null});
  const run = await connected();
  current().frame({type: 'recall', id: 90});
  current().frame({type: 'update', id: 91, rev: 2, message: 'second'});
  current().frame({type: 'gap', after: 100, next: 0});
  await settle();
  assert.deepEqual(run.of('gap')[0].items, items);
});

for (const [name, hello, want] of [
  ['nothing has changed', {last: 100, read: 90, unread: 1}, 0],
  ['there is a new notification', {last: 101, read: 90, unread: 2}, 0],
  ['a mark is undone', {last: 100, read: 90, unread: 2}, 1],
  ['the read position has moved back', {last: 101, read: 80, unread: 3}, 1],
]) {
  test(`a reconnect emits ${want} rewind events if ${name}`, async () => {
    const run = await connected();
    let rewinds = 0;
    run.client.on('rewind', () => rewinds++);
    current().frame({type: 'read', upTo: 90, unread: 1});
    current().drop(1011);
    await advance(500);
    current().hello(hello);
    assert.equal(rewinds, want);
  });
}

test('backs off with full jitter from 1 s to 30 s, and starts over once stable', async () => {
  const run = await start();
  const waits = [];
  for (let i = 0; i < 7; i++) {
    current().drop(1011);
    await settle();
    waits.push(run.state().retryInMs);
    await advance(run.state().retryInMs - 1);
    assert.equal(world.sockets.length, i + 1, 'too early');
    await advance(1);
    assert.equal(world.sockets.length, i + 2);
  }
  assert.deepEqual(waits, [500, 1000, 2000, 4000, 8000, 15000, 15000]);
  current().hello();
  current().drop(1011);
  assert.equal(run.state().retryInMs, 15000, 'a hello alone proves nothing');
  await advance(15000);
  current().hello();
  await advance(25_000);
  current().frame({type: 'pong'});
  current().drop(1011);
  assert.equal(run.state().retryInMs, 500);
});

for (const [code, reason, advice] of [
  [4002, 'session revoked', ' Log in again, then call reconnect().'], [4003, 'protocol misuse', ''],
]) {
  test(`${code} stays away, and says why in a sentence`, async () => {
    const run = await connected({token: 'a.b.c'});
    current().frame({type: 'bye', code, reason, retryAfterMs: 0});
    current().drop(code, reason);
    assert.equal(run.state().state, 'closed');
    assert.equal(run.state().reason, `The gateway closed the connection (${code}): ${reason}.${advice}`);
    await advance(3_600_000);
    await happen('online');
    await show();
    assert.equal(world.sockets.length, 1);
  });
}

test('a bye counts even if its close frame is lost', async () => {
  const run = await connected({token: 'a.b.c'});
  current().frame({type: 'bye', code: 4002, reason: 'session revoked'});
  current().drop(1006);
  assert.deepEqual([run.state().state, run.state().code], ['closed', 4002]);
});

test('4004 comes back when the page is shown again', async () => {
  const run = await connected();
  current().drop(4004, 'too many connections for this user');
  assert.deepEqual([run.state().state, run.state().returns], ['closed', true]);
  await advance(3_600_000);
  assert.equal(world.sockets.length, 1);
  await show();
  assert.equal(world.sockets.length, 2);
  current().hello();
  assert.equal(run.client.state, 'open');
});

test('4001 with a token function fetches another and comes back at once', async () => {
  let n = 0;
  const run = await connected({token: async () => `t.${++n}`});
  current().drop(4001, 'credentials expired');
  assert.equal(run.state().retryInMs, 0);
  await advance(0);
  assert.deepEqual(current().protocols, ['herald.v1', 'bearer.t.2']);
  current().hello();
  current().drop(4001);
  assert.equal(run.state().retryInMs, 1000, 'but not in a tight loop');
});

test('41xx comes back after the bye frame\'s time, even if the page comes into view', async () => {
  const run = await connected();
  current().frame({type: 'bye', code: 4101, reason: 'draining', retryAfterMs: 3120});
  current().drop(4101, 'draining');
  assert.deepEqual(run.state(), {state: 'waiting', reason: 'draining', code: 4101, retryInMs: 3120});
  await show();
  await advance(3119);
  assert.equal(world.sockets.length, 1);
  await advance(1);
  assert.equal(world.sockets.length, 2);
});

test('41xx without a time waits at least a second', async () => {
  const run = await connected();
  current().drop(4102, 'too slow, resume');
  assert.equal(run.state().retryInMs, 1500);
});

test('in a hidden page, gives up on silence after 2 pings and 5 s', async () => {
  const run = await connected();
  const ws = current();
  await advance(25_000);
  assert.deepEqual(ws.sent, [{type: 'ping'}]);
  ws.frame({type: 'pong'});
  await advance(25_000);
  await advance(25_000);
  await advance(4_999);
  assert.equal(run.client.state, 'open');
  assert.equal(ws.sent.length, 3);
  await advance(1);
  assert.equal(run.state().reason, 'The gateway does not answer.');
  assert.equal(ws.closedWith, 1000);
  ws.hello();
  assert.equal(run.of('open').length, 1, 'the dead connection is not listened to');
});

test('in a visible page, a dead connection is found within 15 s', async () => {
  await show();
  const run = await connected();
  await advance(10_000);
  current().frame({type: 'pong'});
  await advance(10_000); // from here on nothing answers
  await advance(4_999);
  assert.equal(run.client.state, 'open');
  await advance(1);
  assert.equal(run.client.state, 'waiting');
});

test('a timer that a hidden page delays by a minute does not end a live connection', async () => {
  const run = await connected();
  await advance(25_000);
  current().frame({type: 'pong'});
  Date.now = () => START + 90_000; // the clock moves, timers stay behind
  await advance(1);
  assert.equal(run.client.state, 'open');
});

for (const event of ['online', 'visibilitychange']) {
  test(`${event} ends the wait, and asks an open connection for a sign of life`, async () => {
    world.page.visibilityState = 'visible';
    const run = await start();
    current().drop(1011);
    await settle();
    await happen(event);
    assert.equal(world.sockets.length, 2);
    current().hello();
    await happen(event);
    assert.deepEqual(current().sent, [{type: 'ping'}]);
    await advance(4_999);
    assert.equal(run.client.state, 'open');
    await advance(1);
    assert.equal(run.client.state, 'waiting');
  });
}

test('going out of view changes nothing', async () => {
  await start();
  current().drop(1011);
  await settle();
  await show(false);
  assert.equal(world.sockets.length, 1);
});

test('offline ends an open connection only if the gateway cannot be reached', async () => {
  const run = await connected();
  world.answers.live = () => new Response('{}'); // a gateway on this machine
  await happen('offline');
  assert.equal(run.client.state, 'open');
  world.answers.live = () => new Promise(() => {});
  await happen('offline');
  await advance(1_500);
  assert.deepEqual([run.state().state, run.state().reason], ['waiting', 'The network is offline.']);
});

test('an upgrade refused with 403 is final, and the sentence says what to set', async () => {
  world.answers.ws = problem(403);
  const run = await start({token: 'a.b.c', since: 7});
  current().drop();
  await settle();
  assert.deepEqual(run.state(), {
    state: 'closed', code: 403, returns: false, reason: 'The gateway refused the connection (403): detail 403. See HERALD_ALLOWED_ORIGINS.',
  });
  assert.equal(world.requests[0].url.href, 'http://gateway.test/ws?since=7');
  assert.equal(world.requests[0].headers.Authorization, 'Bearer a.b.c');
  assert.equal(world.requests[0].credentials, 'include');
});

for (const status of [400, 401, 403]) {
  test(`a token function is asked again after ${status}, until three tokens were refused`, async () => {
    world.answers.ws = problem(status);
    let n = 0;
    const run = await start({token: () => `t.${Math.floor(n++ / 2)}`}); // each token twice
    for (let i = 0; i < 5; i++) {
      assert.notEqual(run.client.state, 'closed', `after ${i} refusals`);
      current().drop();
      await settle();
      if (i < 4) {
        assert.ok(run.state().retryInMs > 0, 'it backs off');
        await advance(run.state().retryInMs);
      }
    }
    assert.deepEqual([run.client.state, n], ['closed', 5]);
  });
}

test('a cookie\'s 401 is tried again for 5 s after the page load, and when the page is shown', async () => {
  world.answers.ws = problem(401);
  const run = await start();
  const refuse = async () => {
    while (run.client.state !== 'closed') {
      current().drop();
      await settle();
      await advance(run.state().retryInMs ?? 0);
    }
  };
  await refuse();
  assert.equal(Date.now(), START + 5_000);
  assert.equal(run.state().returns, true);
  const attempts = world.sockets.length;
  await advance(60_000);
  assert.equal(world.sockets.length, attempts);
  await show();
  current().hello();
  assert.equal(run.client.state, 'open');
});

for (const [name, status, header, wait] of [
  ['seconds', 429, '7', 7500], ['a date', 503, new Date(START + 9000).toUTCString(), 9500],
  ['nonsense', 503, 'soon', 1500], ['nothing', 429, null, 1500], ['any on a 500', 500, '7', 500],
]) {
  test(`a refused upgrade with Retry-After: ${name}`, async () => {
    world.answers.ws = problem(status, header ? {'Retry-After': header} : {});
    const run = await start();
    current().drop();
    await settle();
    assert.deepEqual([run.state().state, run.state().code, run.state().retryInMs], ['waiting', status, wait]);
    await advance(wait);
    assert.equal(world.sockets.length, 2);
  });
}

test('an unreachable gateway, one that answers in HTML, and one that never answers are tried again', async () => {
  const run = await start();
  current().drop();
  await settle();
  assert.deepEqual(run.state(), {state: 'waiting', reason: 'http://gateway.test cannot be reached.', code: undefined, retryInMs: 500});
  world.answers.ws = () => new Response('<h1>Bad gateway</h1>', {status: 502});
  await advance(500);
  current().drop();
  await settle();
  assert.equal(run.state().reason, 'HTTP 502');
  world.answers.ws = () => new Promise(() => {});
  await advance(1000);
  await advance(10_000);
  await advance(4_999);
  assert.equal(run.client.state, 'connecting');
  await advance(1);
  assert.equal(run.client.state, 'waiting');
});

test('a gateway that answers, but not to this page\'s origin, is recognised', async () => {
  globalThis.location = {origin: 'https://app.test'};
  try {
    world.answers.live = () => new Response('{}');
    const run = await start();
    current().drop();
    await settle();
    assert.equal(run.state().reason, 'http://gateway.test does not allow requests from this page. Is https://app.test in HERALD_ALLOWED_ORIGINS?');
  } finally {
    delete globalThis.location;
  }
});

test('a connection lost after hello is not probed', async () => {
  await connected();
  current().drop();
  await settle();
  assert.deepEqual(paths(), []);
});

test('a token is renewed before it expires, and the same one again is not sent', async () => {
  const tokens = [jwt(100, 'first'), jwt(100, 'first'), jwt(1000, 'second')];
  const second = tokens[2];
  await connected({token: () => (tokens.length > 1 ? tokens.shift() : tokens[0])}, {ping: 3600});
  await advance(79_999);
  assert.equal(tokens.length, 2);
  await advance(1);
  assert.equal(tokens.length, 1, 'asked at 4/5 of its life');
  assert.deepEqual(current().sent, []);
  await advance(16_000);
  assert.deepEqual(current().sent, [{type: 'token', token: second}]);
});

test('a failed renewal is repeated, one too long for a frame is not sent', async () => {
  let asked = 0;
  const first = jwt(100);
  const answers = [() => first, () => { throw new Error('down'); }, () => 'x'.repeat(5000)];
  await connected({token: () => answers[Math.min(asked++, 2)]()}, {ping: 3600});
  await advance(80_000);
  assert.equal(asked, 2);
  await advance(16_000);
  assert.equal(asked, 3);
  assert.deepEqual(current().sent, []);
});

test('a token with no end, an ended one and one that lives for years set no timer that fires at once', async () => {
  for (const token of ['opaque', jwt(-5), jwt(10 * 365 * 86400)]) {
    let asked = 0;
    await connected({token: () => { asked++; return token; }}, {ping: 3600});
    await advance(60_000);
    assert.equal(asked, 1);
  }
});

test('a token function that fails is asked again after a wait', async () => {
  let fail = true;
  const run = await start({token: async () => { if (fail) throw new Error('offline'); return 'a.b.c'; }});
  assert.equal(run.state().reason, 'The token function failed: offline');
  fail = false;
  await advance(500);
  assert.equal(world.sockets.length, 1);
});

test('a login page in place of a token counts as 401, and the function is asked again', async () => {
  let result = '<!doctype html>\n<title>Log in</title>';
  const run = await start({token: async () => result});
  assert.deepEqual([run.state().state, run.state().code], ['waiting', 401]);

  result = 'a.b.c';
  await advance(500);
  assert.deepEqual(current()?.protocols, ['herald.v1', 'bearer.a.b.c']);
});

for (const token of ['a.b.c\n', async () => ' a.b.c\r\n']) {
  test(`a token's line break, as in a file, is ignored: ${typeof token}`, async () => {
    await start({token});
    assert.deepEqual(current()?.protocols, ['herald.v1', 'bearer.a.b.c']);
  });
}

test('a token that cannot be a subprotocol closes, saying so', async () => {
  const run = await start({token: 'not a token'});
  assert.deepEqual([run.state().state, run.state().reason], ['closed', 'bad subprotocol']);
});

test('a ticket replaces the credentials for ten minutes, and is dropped when it is refused', async () => {
  let asked = 0;
  const run = await connected({token: () => `t.${++asked}`}, {ticket: 'one'});
  current().drop(1011);
  await advance(500);
  assert.deepEqual(current().protocols, ['herald.v1', 'ticket.one']);
  assert.equal(asked, 1);
  world.answers.ws = problem(401);
  current().drop();
  await settle();
  assert.equal(world.requests[0].url.search, '?since=100&ticket=one&heraldUser=42');
  assert.equal(run.state().retryInMs, 0);
  await advance(0);
  assert.deepEqual(current().protocols, ['herald.v1', 'bearer.t.2']);
  current().hello({ticket: 'two'});
  for (let i = 0; i < 24; i++) {
    await advance(25_000);
    current().frame({type: 'pong'});
  }
  current().drop(1011);
  await advance(500);
  assert.deepEqual(current().protocols, ['herald.v1', 'bearer.t.3'], 'ten minutes later');
});

// --- Transports ---

const blocked = problem(426);

async function blockWebSockets() {
  world.answers.ws = blocked;
  const run = await start();
  for (const n of [1, 2]) {
    assert.equal(world.sockets.length, n);
    current().drop();
    await settle();
    assert.equal(run.state().retryInMs, 0);
    await advance(0);
  }
  assert.equal(paths().filter((p) => p === 'ws').length, 2);
  return run;
}

test('where WebSockets are blocked, events arrive by fetch, and WebSockets are tried again after an hour', async () => {
  const stream = streaming();
  world.answers.events = stream.answer;
  const run = await blockWebSockets();
  assert.equal(Date.now(), START, 'without any wait');
  await stream.write('retry: 1000\n:    \n');
  await stream.frame({type: 'hello', userId: '42', last: 100, read: 0, unread: 0, ping: 25});
  assert.equal(run.client.state, 'open');
  await advance(0);
  await stream.write('event: notification\nid: 101\ndata: {"type":"notification","id":101,\ndata: "message":"a');
  await stream.write('b"}\n\n: ping\n\n');
  assert.deepEqual(run.of('notification').map((n) => n.message), ['ab']);
  world.answers.read = json({});
  run.client.read(101);
  await settle();
  assert.deepEqual([world.requests.at(-1).method, world.requests.at(-1).body, paths().at(-1)], ['POST', '{"upTo":101}', 'read']);
  for (let i = 0; i < 144; i++) {
    world.answers.live = json({});
    await advance(25_000);
    if (world.sockets.length === 2) await stream.write(': ping\n\n');
  }
  assert.equal(world.sockets.length, 3);
  assert.equal(current().url.searchParams.get('since'), '101');
  current().hello();
  assert.equal(run.client.state, 'open');
});

test('where streams are held back too, notifications arrive by polling', async () => {
  world.answers.events = () => new Promise(() => {});
  const polls = [];
  world.answers.poll = ({url}) => new Promise((answer) => polls.push({url, answer: (v, status) => answer(new Response(v && JSON.stringify(v), {status}))}));
  const run = await blockWebSockets();
  await advance(10_000);
  await advance(0);
  const hello = {type: 'hello', userId: '42', last: 100, read: 0, unread: 0, unseen: 0, ping: 25};
  assert.equal(polls[0].url.search, '?wait=0&quiet=1');
  polls[0].answer({frames: [], last: 100, hello});
  await settle();
  assert.equal(run.client.state, 'open');
  await advance(0);
  polls[1].answer(null, 204);
  await settle();
  assert.equal(polls[2].url.search, '?since=100&changed=0&quiet=1&heraldUser=42');
  polls[2].answer({frames: [{type: 'notification', id: 101, message: 1}, {type: 'notification', id: 102, message: 2}], last: 102, hello: {...hello, changed: 7, read: 101, unread: 1, unseen: 1}});
  await settle();
  assert.deepEqual(run.of('notification').map((n) => n.id), [101, 102]);
  assert.deepEqual(run.of('read'), [{type: 'read', upTo: 101, unread: 1, unseen: 1}]);
  await advance(200);
  assert.equal(polls[3].url.search, '?since=102&changed=7&quiet=1&heraldUser=42');
  polls[3].answer({frames: [{type: 'bye', code: 4101, reason: 'draining', retryAfterMs: 2000}], last: 102, hello});
  await settle();
  assert.deepEqual([run.state().code, run.state().retryInMs], [4101, 4000]);
});

test('an app that waits for ready() misses nothing, though hello and a notification arrive together', async () => {
  world.answers.poll = json({frames: [{type: 'notification', id: 101, message: 1}], last: 101, hello: {type: 'hello', userId: '42', last: 100, read: 0, unread: 0, ping: 25}});
  world.answers.events = problem(404);
  const run = await blockWebSockets();
  const next = run.client.ready().then(() => run.client[Symbol.asyncIterator]().next());
  for (let i = 0; i < 10; i++) await advance(0);
  assert.equal((await next).value.id, 101);
});

test('a connection that is cut within 3 s, twice, is replaced by the next transport', async () => {
  world.answers.events = streaming().answer;
  await connected();
  current().drop(1005);
  await advance(500);
  current().hello();
  await advance(2_999);
  current().drop(1005);
  await advance(1_000);
  assert.deepEqual(paths(), ['events']);
});

const page = (status) => () => new Response('<html>', {status});

for (const [name, answer] of Object.entries({403: page(403), 404: page(404), 502: page(502), 'a page': page(200), 'a closed connection': unreachable})) {
  test(`where a proxy responds to /ws with ${name}, events arrive by fetch`, async () => {
    const stream = streaming();
    Object.assign(world.answers, {ws: answer, poll: json({frames: []}), events: stream.answer});
    const run = await start();

    for (let i = 0; i < 2; i++) {
      current().drop();
      await settle();
      await advance(0);
    }

    await stream.frame({type: 'hello', userId: '42', last: 100, read: 0, unread: 0, ping: 25});
    assert.equal(run.client.state, 'open');
  });
}

for (const status of [502, 404, 403, 200]) {
  test(`a proxy's page with status ${status} for every path does not change the transport`, async () => {
    world.answers.default = page(status);
    const run = await start();

    for (let i = 0; i < 4; i++) {
      current().drop();
      await settle();
      await advance(run.state().retryInMs);
    }

    assert.equal(world.sockets.length, 5);
  });
}

test('a WebSocket without a hello is tried once more before the next transport', async () => {
  Object.assign(world.answers, {ws: blocked, events: streaming().answer});
  await start();

  await advance(10_000);
  await advance(0);
  assert.deepEqual([world.sockets.length, paths()], [2, ['ws']]);

  await advance(10_000);
  await advance(0);
  assert.deepEqual([world.sockets.length, paths()], [2, ['ws', 'ws', 'events']]);
});

for (const [name, outage] of Object.entries({502: page(502), 503: page(503), 'closed connections': unreachable})) {
  test(`after an outage with ${name}, a WebSocket is tried once more`, async () => {
    const run = await start();

    for (const answer of [blocked, outage, blocked]) {
      world.answers.default = answer;
      current().drop();
      await settle();
      await advance(run.state().retryInMs);
    }

    assert.equal(world.sockets.length, 4);
  });
}

test('an outage does not change the transport', async () => {
  const run = await start();
  for (let i = 0; i < 8; i++) {
    current().drop();
    await settle();
    await advance(run.state().retryInMs);
  }
  assert.equal(world.sockets.length, 9);
});

test('the small client says that the runtime has no WebSocket', async (t) => {
  t.mock.property(globalThis, 'WebSocket', undefined);
  const run = await start({WebSocket: undefined}, Core);
  assert.equal(run.state().reason, 'This runtime has no WebSocket.');
});

const sent = (type) => current().sent.filter((frame) => frame.type === type);

test('a look at the inbox clears unseen at once, and nothing else', async () => {
  const run = await connected({}, {unread: 5, unseen: 3});
  const counts = [];
  run.client.on('unseen', (n) => counts.push(n));
  run.client.seen();
  assert.deepEqual([run.client.unread, run.client.unseen, sent('seen')], [5, 0, [{type: 'seen', upTo: 100}]]);
  current().notify(101);
  current().frame({type: 'seen', upTo: 101, unread: 6, unseen: 0});
  assert.deepEqual(counts, [0, 1, 0]);
});

test('a hidden page acknowledges what its listeners have got after a second', async () => {
  const run = await connected();
  run.client.on('notification', () => assert.deepEqual(sent('ack'), []));
  for (const id of [101, 102, 103]) current().notify(id);
  await advance(999);
  assert.deepEqual(sent('ack'), []);
  await advance(1);
  assert.deepEqual(sent('ack'), [{type: 'ack', after: 100, upTo: 103, hidden: true}]);
});

test('a notification that comes late and was archived before is followed by its state', async () => {
  const run = await connected({}, {last: 102, unread: 1});
  current().frame({type: 'notification', id: 103, ts: 1, message: 1, read: true});
  current().frame({type: 'notification', id: 104, ts: 1, message: 2, archived: true});
  assert.equal(run.client.unread, 1);
  assert.deepEqual(run.of('notification').map((n) => n.id), [103, 104]);
  assert.deepEqual(run.of('frame').map(({type, id, archived}) => [type, id, archived]), [['state', 104, true]]);
});

test('a mark is sent again with the next connection, until the gateway has answered', async () => {
  const run = await connected();
  run.client.mark(7, {archived: true});
  run.client.mark(7, {read: true});
  run.client.mark(8, {read: false});
  current().frame({type: 'state', id: 7, read: false, archived: true, unread: 1, unseen: 0}); // the first mark
  assert.deepEqual(run.of('frame').at(-1), {type: 'state', id: 7, read: true, archived: true, unread: 1, unseen: 0});
  current().frame({type: 'state', id: 8, read: false, archived: false, unread: 1, unseen: 0});
  current().drop();
  await settle();
  await advance(run.state().retryInMs);
  current().hello();
  assert.deepEqual(sent('state'), [{type: 'state', id: 7, archived: true, read: true}]);
  current().frame({type: 'read', upTo: 0, unread: 0, unseen: 0}); // nothing to change
  await advance(3_000); // or a proxy seems to cut it
  current().drop();
  await settle();
  await advance(run.state().retryInMs);
  current().hello();
  assert.deepEqual(sent('state'), []);
});

test('another user gets none of the marks', async () => {
  const run = await connected();
  run.client.mark(7, {read: true});
  run.client.read(99);
  run.client.reconnect();
  await settle();
  current().hello({userId: '43'});
  await settle();
  current().hello({userId: '43'});
  assert.equal(run.client.state, 'open');
  assert.deepEqual(current().sent, []);
});
