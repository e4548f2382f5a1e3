// A page acknowledges as shown, and marks as seen or read, only what it shows.
import {test} from 'node:test';
import assert from 'node:assert/strict';
import {List} from '../../inbox/list.js';
import {readSelected, seeShown} from '../../inbox/react-marks.js';
import '../../inbox/results.js';
import {Tally} from '../../inbox/tally.js';
import {Herald} from '../src/herald.js';
import {advance, controlPage, current, FakeWebSocket, json, settle, show, URL_, world} from './page.mjs';

controlPage();

const ACME = {workspace: 'acme'};
const BETA = {workspace: 'beta'};

/** A client without listeners. */
async function connect() {
  world.answers.default = json({items: [], next: null, read: 0});
  const client = new Herald(URL_, {WebSocket: FakeWebSocket, store: false});
  world.clients.push(client);

  await settle();
  current().hello({features: ['ack.after', 'ack.hidden']});
  return client;
}

/**
 * A page with one list for each filter.
 *
 * @param {...object} filters
 */
async function page(...filters) {
  const client = await connect();
  const lists = filters.map((filter) => new List(client, () => {}, filter));

  await settle();
  return {client, list: lists[0]};
}

/**
 * Delivers notifications from the id after the client's position on.
 *
 * @param {Herald} client
 * @param {...object} all their fields
 */
function deliver(client, ...all) {
  for (const fields of all) current().frame({type: 'notification', id: client.lastId + 1, ts: 1, ...fields});
}

/** @param {string} type */
const sent = (type) => current().sent.filter((frame) => frame.type === type);

/** @param {{after: number, upTo: number}[]} acks */
function idsOf(acks) {
  const ids = acks.flatMap(({after, upTo}) => Array.from({length: upTo - after}, (_, i) => after + i + 1));
  return [...new Set(ids)].sort((a, b) => a - b);
}

/** The ids whose e-mail the page has cancelled, after its next acks. */
async function shown() {
  await advance(1_000);
  return idsOf(sent('ack').filter(({hidden}) => !hidden));
}

for (const [name, filter, other, own] of [
  ['workspace', ACME, BETA, ACME],
  ['workspace, and a notification without one', ACME, BETA, {}],
  ['kinds', {kinds: ['mention.*']}, {kind: 'comment'}, {kind: 'mention.new'}],
  ['thing', {about: 17}, {about: '18'}, {about: '17'}],
]) {
  test(`a list by ${name} gives the others a hidden ack`, async () => {
    await show();
    const {client} = await page(filter);
    deliver(client, other, own, other, own);

    assert.deepEqual(await shown(), [102, 104]);
    assert.deepEqual(idsOf(sent('ack')), [101, 102, 103, 104]);
  });
}

test('without a document, a filtered list acknowledges the same', async () => {
  delete globalThis.document;
  const {client} = await page(ACME);
  deliver(client, BETA, ACME);

  assert.deepEqual(await shown(), [102]);
});

test('two lists and the counts of things add up', async () => {
  await show();
  const {client} = await page(ACME, BETA);
  const tally = new Tally(client, () => {}, [17]);
  deliver(client, ACME, {workspace: 'gamma'}, BETA, {workspace: 'gamma', about: '17'});

  assert.deepEqual(await shown(), [101, 103, 104]);
  tally.close();
});

test('a hidden page that becomes visible acknowledges what it shows then', async () => {
  const {client, list} = await page(ACME);
  deliver(client, ACME, BETA, ACME);
  assert.deepEqual(await shown(), []);

  list.show('inbox', BETA);
  await show();
  assert.deepEqual(await shown(), [102]);
});

test('a list that changes its filter acknowledges what it now shows', async () => {
  await show();
  const {client, list} = await page(ACME);
  deliver(client, BETA, {workspace: 'gamma'});
  assert.deepEqual(await shown(), []);

  list.show('inbox', BETA);
  await settle();
  assert.deepEqual(await shown(), [101]);
});

test('a list that comes just after the replay, or goes before the ack, still decides', async () => {
  await show();
  const client = await connect();
  deliver(client, BETA);
  const list = new List(client, () => {}, ACME);
  deliver(client, ACME, BETA);
  list.close();
  client.close();

  assert.deepEqual(await shown(), [102]);
});

test('a page without listeners has a second after connecting to add its list', async () => {
  await show();
  const client = await connect();
  deliver(client, BETA, ACME);
  await advance(900);
  const list = new List(client, () => {}, ACME);

  assert.deepEqual(await shown(), [102]);
  list.close();
});

test('after that second, a page without listeners acks at once', async () => {
  await show();
  const client = await connect();
  await advance(1_000);
  deliver(client, ACME);
  await advance(0);

  assert.deepEqual(idsOf(sent('ack')), [101]);
});

for (const [name, listen] of Object.entries({
  on: (client) => client.on('notification', () => {}),
  toast: (client) => client.toast(() => {}),
  addEventListener(client) {
    client.addEventListener('notification', Object);
    return () => client.removeEventListener('notification', Object);
  },
  'addEventListener with a signal'(client) {
    const listening = new AbortController();
    client.addEventListener('notification', Object, {signal: listening.signal});
    return () => listening.abort();
  },
})) {
  test(`a listener by ${name} shows everything while it is there`, async () => {
    await show();
    const {client} = await page(ACME);
    const off = listen(client);
    deliver(client, BETA);
    off();
    deliver(client, BETA);

    assert.deepEqual(await shown(), [101]);
  });
}

test('a quiet notification is not acknowledged by the next one, nor by a look at another workspace', async () => {
  await show();
  const {client} = await page(ACME);
  deliver(client, {...ACME, quiet: true}, {...BETA, quiet: true}, ACME);
  assert.deepEqual(await shown(), [103]);

  await show();
  assert.deepEqual(await shown(), [101, 103]);
});

test('a long replay is acknowledged exactly, in portions that the gateway queues', async () => {
  await show();
  const {client} = await page(ACME);
  deliver(client, ...Array.from({length: 900}, (_, i) => (i % 2 ? ACME : BETA)));

  await advance(1_000);
  assert.ok(sent('ack').length <= 128, `${sent('ack').length} acks at once`);
  assert.equal(idsOf(sent('ack')).length, 900);

  for (let i = 0; i < 4; i++) await advance(1_000);
  assert.deepEqual(await shown(), Array.from({length: 450}, (_, i) => 102 + 2 * i));
});

for (const [name, filter, want] of [['without a filter all', {}, 3_000], ['with a filter none', ACME, 0]]) {
  test(`of a very long backlog, a list ${name} counts as shown`, async () => {
    const {client} = await page(filter);
    deliver(client, ...Array(3_000).fill(BETA));
    await show();

    assert.equal((await shown()).length, want);
    assert.equal(idsOf(sent('ack')).length, 3_000);
  });
}

test('a look at a filtered list stops before the oldest unseen notification that it leaves out', async () => {
  const {list} = await page(ACME);
  const items = [{id: 100, ...ACME}, {id: 99, ...BETA}, {id: 98}, {id: 97, ...ACME}, {id: 96, ...BETA}];

  for (const unseen of [5, 4, 1]) {
    world.answers.inbox = json({items, unseen, next: null});
    seeShown(list);
    for (let i = 0; i < 10; i++) await settle();
  }

  assert.deepEqual(sent('seen').map(({upTo}) => upTo), [98, 100]);
});

test('a filtered list reads up to an id only within its filter', async () => {
  const {list} = await page(ACME);
  await readSelected(list, 99);

  const {url, body} = world.requests.at(-1);
  assert.deepEqual([url.pathname, JSON.parse(body), sent('read')], ['/inbox/read', {...ACME, upTo: 99}, []]);
});
