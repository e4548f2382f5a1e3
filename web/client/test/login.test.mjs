// Logout, a new session, and another user.
import {test} from 'node:test';
import assert from 'node:assert/strict';
import {advance, connected, controlPage, current, json, jwt, paths, problem, settle, start, world} from './page.mjs';

controlPage();

const clears = (client, list = []) => {
  client.on('clear', ({userId, loggedOut}) => list.push([userId, loggedOut]));
  return list;
};

for (const code of [4001, 4002]) {
  test(`${code} with a cookie: the same user's new session goes on, without the old ticket`, async () => {
    const {client, states} = await connected({}, {ticket: 'old'});
    current().drop(code);
    await advance(1_000);
    assert.deepEqual(current().protocols, ['herald.v1']);
    current().hello();
    assert.deepEqual([client.state, client.userId, states().includes('closed')], ['open', '42', false]);
  });

  test(`${code} with a cookie: without a new session it closes after one attempt`, async () => {
    const run = await connected({}, {unread: 3});
    const cleared = clears(run.client);
    world.answers.ws = problem(401);
    current().drop(code);
    await advance(1_000);
    current().drop();
    await settle();
    await advance(60_000);
    assert.deepEqual([run.state().state, run.state().code, world.sockets.length, run.client.unread], ['closed', code, 2, 0]);
    assert.deepEqual(cleared.at(-1), ['42', code === 4002], 'expiry is no logout');
  });
}

/** Closes the connection as the gateway does when the app has rejected its copy of the cookie. */
function rejectCopy() {
  current().frame({type: 'bye', code: 4001, reason: 'credentials expired', retryAfterMs: 1_000});
  current().drop(4001);
}

test('after the app has rejected the gateway\'s copy of the cookie, the browser\'s own goes on without a clear', async () => {
  const {client} = await connected({}, {ticket: 'old'});
  const cleared = clears(client);

  rejectCopy();
  await advance(1_000);
  current().hello();

  assert.deepEqual([current().protocols, client.state, cleared], [['herald.v1'], 'open', []]);
});

test('if the app rejects the browser\'s own cookie too, the user has logged out', async () => {
  const run = await connected();
  const cleared = [];
  run.client.on('clear', ({loggedOut, byGateway}) => cleared.push([loggedOut, byGateway]));
  world.answers.ws = problem(401);

  rejectCopy();
  await advance(1_000);
  current().drop();
  await settle();

  assert.deepEqual([run.state().state, run.state().code, cleared], ['closed', 4002, [[true, true]]]);
});

for (const logout of [true, false]) {
  test(`a revocation is forgotten by ${logout ? 'logout() and ' : ''}reconnect(): the new cookie may be late`, async () => {
    const {client} = await connected();
    current().drop(4002);
    if (logout) {
      client.logout();
      await advance(5_000);
    }
    world.answers.ws = problem(401);
    client.reconnect();
    await settle();
    const codes = [];
    client.on('state', ({code}) => code && codes.push(code));
    current().drop();
    await settle();
    await advance(0);
    assert.deepEqual([client.state, codes], ['waiting', [401]]);
  });
}

test('the next user inherits no position, no ids and no acks', async () => {
  const run = await connected({since: 50});
  current().notify(101, 'for the first');
  run.client.reconnect();
  await settle();
  current().hello({userId: '43'});
  await settle();
  assert.equal(current().url.searchParams.get('since'), null);
  current().hello({userId: '43'});
  await advance(1_000);
  assert.deepEqual(current().sent, []);
  current().notify(101, 'for the second'); // one publish gives both users the same id
  assert.deepEqual(run.of('notification').map((n) => n.message), ['for the first', 'for the second']);
});

test('clear can send a request with the token of the user who has left', async () => {
  let token = 'ann';
  const {client} = await connected({token: () => token});
  client.on('clear', ({loggedOut, request}) => loggedOut && request('push/key'));
  world.answers.key = json({});
  token = 'bob';
  client.reconnect();
  await settle();
  current().hello({userId: '43'});
  assert.deepEqual(world.requests.map((r) => r.headers.Authorization), ['Bearer ann']);
});

test('a token function that fails with 401 clears the page', async () => {
  let out = false;
  const {client} = await connected({token: () => { if (out) throw Object.assign(new Error('no'), {status: 401}); return 'a'; }});
  const cleared = clears(client);
  out = true;
  current().drop(4001);
  await advance(0);
  assert.deepEqual(cleared, [['42', false]]);
});

test('a poll with another user\'s cookie delivers nothing', async () => {
  const users = ['42', '43'];
  world.answers.events = problem(404);
  world.answers.poll = () => {
    const userId = users.shift();
    return json({frames: userId === '43' ? [{type: 'notification', id: 101}] : [], last: 100, hello: {type: 'hello', userId, last: 100, read: 0, unread: 0}})();
  };
  world.answers.ws = problem(426);
  const run = await start();
  for (let i = 0; i < 6; i++) {
    current().drop();
    await settle();
    await advance(0);
  }
  assert.deepEqual([users, run.client.state, run.of('notification')], [[], 'closed', []]);
});

test('a refused ticket clears nothing', async () => {
  const run = await connected({}, {ticket: 'old', unread: 3});
  const cleared = clears(run.client);
  await advance(5_000);
  world.answers.ws = problem(401);
  current().drop(1001);
  await advance(1_000);
  current().drop();
  await settle();
  await advance(0);
  assert.deepEqual([paths(), current().protocols], [['ws'], ['herald.v1']]);
  current().hello({unread: 3});
  assert.deepEqual([cleared, run.of('unread'), run.client.state], [[], [3], 'open']);
});

/** A client whose first token has expired at the gateway, although it has ten minutes left by the page's clock. */
async function withSlowClock() {
  const tokens = [];
  const run = await connected({token: () => tokens[tokens.push(jwt(600, tokens.length)) - 1]});
  world.answers.default = (request) => (request.headers.Authorization === `Bearer ${tokens[0]}` ? problem(401) : json({items: []}))();

  return {...run, tokens};
}

test('a request gets a new token if the kept one has expired before the page\'s clock says so', async () => {
  const {client, tokens} = await withSlowClock();
  const [page, response] = await Promise.all([client.inbox(), client.request('preferences')]);

  assert.deepEqual([page.items, response.status], [[], 200]);

  const calls = tokens.length;
  await client.inbox();
  assert.equal(tokens.length, calls);
});

test('a request is not sent again after a logout, because the next token may be another user\'s', async () => {
  const {client, tokens} = await withSlowClock();
  world.answers.preferences = () => {
    client.logout();
    return problem(401)();
  };

  assert.equal((await client.request('preferences')).status, 401);
  assert.equal(tokens.length, 1);
});
