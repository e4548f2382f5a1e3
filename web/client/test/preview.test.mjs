// The page that a list fetches while the connection opens.
import assert from 'node:assert/strict';
import {test} from 'node:test';
import {FirstCount} from '../../inbox/first-count.js';
import {List} from '../../inbox/list.js';
import {readSelected} from '../../inbox/react-marks.js';
import {Herald} from '../src/herald.js';
import {controlPage, current, FakeWebSocket, json, jwt, paths, settle, URL_, world} from './page.mjs';

controlPage();

const ids = (list) => list.snapshot.items.map((n) => n.id);

/** A storage in which a user was at position 100. */
const storeOf = (user) => ({getItem: (key) => (key.includes('logout') ? null : key.endsWith(` ${user}`) ? '100' : user), setItem() {}});

/** Opens a page whose requests for the inbox wait for `respond`. */
async function visit(options = {}) {
  const waiting = [];
  world.answers.inbox = () => new Promise((resolve) => { waiting.push(resolve); });

  const client = new Herald(URL_, {WebSocket: FakeWebSocket, store: storeOf('42'), ...options});
  const list = new List(client, () => {});
  world.clients.push(client);
  await settle();

  const respond = async (listed, last = listed[0]) => {
    const items = listed.map((id) => ({id, ts: 1, message: id}));
    waiting.shift()(json({items, last, read: 0, unread: items.length, unseen: items.length, next: null})());
    await settle();
  };
  return {client, list, respond};
}

test('a repeat visit shows the counts and the list before the hello, with one token', async () => {
  let tokens = 0;
  const {list, respond} = await visit({token: async () => jwt(600, tokens++)});
  await respond([100, 99]);

  assert.deepEqual([ids(list), list.snapshot.unseen, list.snapshot.loaded, tokens], [[100, 99], 2, true, 1]);
  assert.equal(world.requests[0].cache, undefined, 'no-store would bypass the preflight cache');
});

test('a first visit fetches nothing before the hello', async () => {
  await visit({store: false});
  await visit({store: false, since: 100}); // nobody knows whose position that is
  assert.deepEqual(paths(), []);
});

test('what changes between the preview and the hello is neither lost nor counted twice', async () => {
  const {list, respond} = await visit();
  await respond([101, 100, 99]);

  current().hello({last: 102, unread: 3, unseen: 3}); // 99 was recalled, and 102 published
  current().notify(101);
  current().notify(102);
  current().notify(103);
  await settle();
  await respond([102, 101, 100]);

  assert.deepEqual([ids(list), list.snapshot.unread], [[103, 102, 101, 100], 4]);
});

test('a preview that arrives after the hello is ignored', async () => {
  const {list, respond} = await visit();
  current().hello({unread: 1, unseen: 1});
  await settle();

  await respond([100, 99]);
  assert.deepEqual([ids(list), list.snapshot.unread], [[], 1]);

  await respond([100]);
  assert.deepEqual(ids(list), [100]);
});

test('a logout removes the preview', async () => {
  const {client, list, respond} = await visit();
  await respond([100]);
  client.logout();

  assert.deepEqual([ids(list), list.snapshot.unread], [[], 0]);
});

test('"mark all read" in a preview covers what it shows', async () => {
  const {list, respond} = await visit();
  await respond([102, 101]);
  await readSelected(list);
  current().hello({last: 103});

  assert.deepEqual(current().sent.filter(({type}) => type === 'read'), [{type: 'read', upTo: 102}]);
});

test('reconnect() removes the preview', async () => {
  const {client, list, respond} = await visit();
  await respond([100]);
  client.reconnect();

  assert.deepEqual([ids(list), list.snapshot.unread], [[], 0]);
});

test('a preview that arrives after reconnect() is ignored', async () => {
  const {client, list, respond} = await visit();
  client.reconnect();
  await respond([100]);

  assert.deepEqual([ids(list), list.snapshot.unread], [[], 0]);
});

test("another user's hello removes the preview, and does not inherit the look at it", async () => {
  const {list, respond} = await visit();
  await respond([100]);
  list.seen();

  current().hello({userId: '43'});
  await settle();
  assert.deepEqual(ids(list), []);

  current().hello({userId: '43'});
  await settle();
  await respond([7]);
  assert.deepEqual(ids(list), [7]);
  assert.deepEqual(world.sockets.flatMap(({sent}) => sent).filter(({type}) => type === 'seen'), []);
});

test("the same user's hello keeps the preview", async () => {
  const {list, respond} = await visit();
  await respond([100]);
  current().hello();

  assert.deepEqual(ids(list), [100]);
});

test('a look at the preview marks what it shows as seen, and nothing newer', async () => {
  const {list, respond} = await visit();
  await respond([102, 101]);
  list.seen();
  assert.equal(list.snapshot.unseen, 0);

  current().hello({last: 103, unread: 3, unseen: 3});
  assert.deepEqual(current().sent.filter(({type}) => type === 'seen'), [{type: 'seen', upTo: 102}]);
  assert.notEqual(list.snapshot.unseen, 0);
});

test("a gap's page ends the preview, so the next hello fetches nothing", async () => {
  const {client, list, respond} = await visit();
  await respond([100]);
  current().hello({last: 200});
  client.emit('gap', {after: 100, next: 0, items: [{id: 200, ts: 1}]});
  await settle();

  const requests = world.requests.length;
  client.emit('open', await client.ready());
  await settle();
  assert.deepEqual([ids(list), world.requests.length], [[200], requests]);
});

for (const [name, store] of [['first', false], ['repeat', storeOf('42')]]) {
  test(`a ${name} visit counts a workspace before the hello, with one token, until the user may have changed`, async () => {
    let tokens = 0;
    world.answers.counts = ({url}) => json({unread: url.search === '?workspace=acme' ? 3 : 9})();
    const client = new Herald(URL_, {WebSocket: FakeWebSocket, store, token: async () => jwt(600, tokens++)});
    const count = new FirstCount(client, 'acme', () => {});
    world.clients.push(client);

    for (let i = 0; i < 5; i++) await settle();
    assert.deepEqual([count.unread, count.pending, tokens], [3, false, 1]);

    client.reconnect();
    assert.equal(count.unread, 0);
  });
}
