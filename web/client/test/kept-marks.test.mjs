// The client keeps a user's marks until the gateway has confirmed them, also across a reload.
import assert from 'node:assert/strict';
import {test} from 'node:test';
import {advance, connected, controlPage, current, happen, json, problem, settle, world} from './page.mjs';

controlPage();

const MINUTE = 60_000;

/** A storage that outlives its pages. */
function storage() {
  const items = new Map();

  return {items, getItem: (key) => items.get(key) ?? null, setItem: (key, value) => items.set(key, value), removeItem: (key) => items.delete(key)};
}

/** A page that has lost its connection. */
async function offline(store) {
  const {client} = await connected({store}, {unread: 3, unseen: 3});
  current().drop();
  await settle();

  return client;
}

const sentMarks = () => current().sent.filter(({type}) => ['read', 'seen', 'state'].includes(type));
const posted = () => world.requests.filter(({method}) => method === 'POST').map(({body}) => JSON.parse(body));

/** Ends a page, and returns the marks that the next one sends. */
async function reload(client, store, hello) {
  client.close();
  await connected({store}, hello);

  return sentMarks();
}

/** Lets time pass on a connection that responds to pings. */
async function stayConnected(ms) {
  for (let passed = 0; passed < ms; passed += 1_000) {
    current().frame({type: 'pong'});
    await advance(1_000);
  }
}

for (const [name, act, frame] of [
  ['a mark', (client) => client.mark(7, {read: true}), {type: 'state', id: 7, read: true}],
  ['a read position', (client) => client.readAll(), {type: 'read', upTo: 100}],
  ['a look at the inbox', (client) => client.seen(), {type: 'seen', upTo: 100}],
]) {
  test(`${name} that was made offline is sent by the next page, until it is confirmed`, async () => {
    const store = storage();
    const client = await offline(store);
    act(client);
    assert.deepEqual(await reload(client, store, {unread: 3, unseen: 3}), [frame]);

    current().frame({archived: false, ...frame, unread: 0, unseen: 0});
    assert.deepEqual(await reload(world.clients.at(-1), store, {unread: 3, unseen: 3}), []);
  });
}

test('the marks of two tabs are both kept', async () => {
  const store = storage();
  const [one, two] = [await offline(store), await offline(store)];
  one.mark(7, {read: true});
  two.mark(8, {archived: true});
  one.close();

  assert.deepEqual((await reload(two, store)).map(({id}) => id), [7, 8]);
});

test('a read position from another device does not confirm a mark', async () => {
  const store = storage();
  const {client} = await connected({store});
  client.mark(7, {archived: true});
  current().frame({type: 'read', upTo: 50, unread: 0, unseen: 0});

  assert.deepEqual(await reload(client, store), [{type: 'state', id: 7, archived: true}]);
});

test('a read position beyond the newest notification is not repeated for later ones', async () => {
  const {client} = await connected();
  client.read(Number.MAX_SAFE_INTEGER);
  current().frame({type: 'read', upTo: 100, unread: 0, unseen: 0});
  await stayConnected(MINUTE);

  assert.deepEqual(posted(), []);
});

test('kept marks end with a logout, and are never sent for another user', async () => {
  const store = storage();
  const client = await offline(store);
  client.mark(7, {read: true});
  client.logout();
  assert.deepEqual([...store.items.keys()].filter((key) => key.endsWith(' 42')), []);

  const next = await offline(store);
  next.mark(7, {read: true});
  await reload(next, store, {userId: '43'});
  await settle();
  current().hello({userId: '43'});
  assert.deepEqual([world.clients.at(-1).userId, sentMarks()], ['43', []]);
});

test('a mark that an open connection does not confirm is posted until the gateway has stored it', async () => {
  const store = storage();
  const {client} = await connected({store});
  world.answers.state = problem(503);
  client.mark(7, {read: true});
  await stayConnected(MINUTE);
  assert.ok(posted().length > 1);

  world.requests = [];
  world.answers.state = json({});
  await stayConnected(MINUTE);
  assert.deepEqual(posted(), [{id: 7, read: true}]);
  assert.deepEqual(await reload(client, store), []);
});

test('a mark that the gateway rejects is not repeated', async () => {
  const {client} = await connected();
  world.answers.state = problem(422);
  client.mark(7, {read: true});
  await stayConnected(MINUTE);

  assert.equal(posted().length, 1);
});

test('a request fails if the token function hangs', async () => {
  let token = 'a.b.c';
  const {client} = await connected({token: () => token});
  token = new Promise(() => {});

  let outcome = 'pending';
  client.inbox().catch(() => { outcome = 'failed'; });
  await stayConnected(MINUTE);

  assert.equal(outcome, 'failed');
});

test('a mark that the page has posted on its way out is not sent again on a later visit', async () => {
  const store = storage();
  const {client} = await connected({store});
  world.answers.state = () => new Promise(() => {});
  client.mark(7, {read: true});
  await happen('pagehide');
  client.close();
  await advance(2 * MINUTE);

  assert.deepEqual(await reload(client, store), []);
});

test('a mark that was made offline is kept for a week', async () => {
  for (const [days, kept] of [[6, 1], [8, 0]]) {
    const store = storage();
    const client = await offline(store);
    client.mark(7, {read: true});
    client.close();
    await advance(days * 24 * 60 * MINUTE);

    assert.equal((await reload(client, store)).length, kept);
  }
});

test('a kept read position covers no notification that arrives later', async () => {
  const store = storage();
  const client = await offline(store);
  const clicked = Date.now();
  client.read(Number.MAX_SAFE_INTEGER);

  assert.deepEqual(await reload(client, store), [{type: 'read', upTo: clicked}]);
});

test('two tabs that mark one notification keep both marks', async () => {
  const store = storage();
  const [one, two] = [await offline(store), await offline(store)];
  one.mark(7, {archived: true});
  one.read(100);
  two.mark(7, {read: true});
  two.read(50);
  one.close();

  assert.deepEqual(await reload(two, store), [{type: 'read', upTo: 100}, {type: 'state', id: 7, archived: true, read: true}]);
});

test('a position that changes nothing is not repeated, because that would undo a mark as unread', async () => {
  const {client} = await connected({}, {read: 100, unread: 0, unseen: 0});
  client.readAll();
  client.seen();
  await stayConnected(MINUTE);

  assert.deepEqual(posted(), []);
});
