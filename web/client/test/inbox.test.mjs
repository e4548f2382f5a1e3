// The list behind <herald-inbox> and useInbox, without a page. Tests in a browser are in tests/e2e.
import assert from 'node:assert/strict';
import {test} from 'node:test';
import {Emitter} from '../src/emitter.js';
import {List} from '../../inbox/list.js';
import {readSelected} from '../../inbox/react-marks.js';
import '../../inbox/results.js'; // so that the list's own import reads no file

/** A client whose gateway has the notifications 1 to `stored`. */
class Client extends Emitter {
  state = 'connecting';
  unread = 0;
  unseen = 0;
  reads = [];
  marks = [];
  asked = [];
  fails = false;
  position = 0; // read up to
  fields = {}; // further ones of an item, by id; null: it is gone

  constructor(stored) {
    super();
    this.stored = stored;
  }

  open(read = 0, userId = 'alice') {
    this.state = 'open';
    this.emit('state', {state: 'open'});
    this.emit('open', {userId, read});
  }

  async inbox({before = this.stored + 1, limit, ...only}) {
    this.asked.push(before);
    this.only = only;
    if (this.fails) throw new Error('no answer');
    const items = [];
    for (let id = before - 1; id > 0 && items.length < limit; id--) if (this.fields[id] !== null) items.push({id, ts: 0, message: id, ...this.fields[id]});
    const last = items.at(-1)?.id ?? 0;
    return {items, last: this.stored, read: this.position, unread: 0, next: last > 1 ? last : null};
  }

  mark(id, as) { this.marks.push([id, as]); }
  notify(id) { this.emit('notification', {id, ts: 0, message: id}); }
  read(id) { this.reads.push(id); }
}

const settled = () => new Promise((done) => setImmediate(done));
const ids = (list) => list.snapshot.items.map((n) => n.id);

async function open(stored, read) {
  const client = new Client(stored);
  const list = new List(client, () => {});
  client.open(read);
  await settled();
  return {client, list};
}

test('pages and live notifications overlap without repetition', async () => {
  const client = new Client(30);
  const list = new List(client, () => {});
  client.open();
  client.notify(30); // before the first page
  client.notify(31);
  client.emit('notification', {ts: 0, message: 'ephemeral'});
  await settled();
  assert.deepEqual(ids(list), Array.from({length: 21}, (_, i) => 31 - i));
  await list.older();
  assert.equal(list.snapshot.items.length, 31);
  assert.equal(list.snapshot.more, false);
  await list.older();
  assert.deepEqual(client.asked, [31, 11]);
});

test('reading one reads the older ones too', async () => {
  const {client, list} = await open(5, 1);
  Object.assign(client, {unread: 4, unseen: 2});
  client.emit('unread', 4);
  assert.deepEqual([list.snapshot.unread, list.snapshot.unseen], [4, 2]);
  readSelected(list, 3);
  readSelected(list, 2);
  assert.equal(list.snapshot.readUpTo, 3);
  readSelected(list);
  assert.equal(list.snapshot.readUpTo, 5);
  assert.deepEqual(client.reads, [3, 2, 5]);
});

test('a view that cannot be fetched lists what the page has, until the next connection', async () => {
  const {client, list} = await open(4, 1);
  const show = async (view) => {
    list.show(view);
    await settled();
    return ids(list);
  };

  client.fails = true;
  assert.deepEqual([await show('unread'), await show('archived')], [[4, 3, 2], []]);
  assert.deepEqual([list.snapshot.loaded, list.snapshot.failed], [false, true]);

  client.emit('frame', {type: 'recall', id: 4});
  assert.deepEqual(await show('inbox'), [3, 2, 1]);

  Object.assign(client, {fails: false, fields: {4: null, 2: null}});
  client.open(1);
  await settled();
  assert.deepEqual(ids(list), [3, 1]);

  client.fails = true;
  client.open(0, 'bob');
  assert.deepEqual(await show('unread'), []);
});

const frame = (client, type, id, more) => client.emit('frame', {type, id, unread: 9, unseen: 9, ...more});

test('each notification has its own state, an update stays in place, and a recall removes it', async () => {
  const {client, list} = await open(5);
  list.mark(4, {read: true});
  list.mark(2, {archived: true});
  assert.deepEqual(client.marks, [[4, {read: true}], [2, {archived: true}]]);
  frame(client, 'state', 4, {read: true, archived: false});
  frame(client, 'state', 1, {read: false, archived: true});
  frame(client, 'update', 5, {rev: 3, message: 'third'});
  frame(client, 'update', 5, {rev: 2, message: 'late'});
  frame(client, 'recall', 3);
  assert.deepEqual(list.snapshot.items.map(({id, read, message}) => [id, read, message]), [[5, undefined, 'third'], [4, true, 4]]);
  assert.equal('unread' in list.snapshot.items[1], false);
  assert.deepEqual(client.asked, [6], 'nothing is fetched again');
});

test('what changes while a page is on its way is not lost', async () => {
  const client = new Client(5);
  const list = new List(client, () => {});
  client.open();
  frame(client, 'recall', 3);
  frame(client, 'state', 5, {read: true, archived: true});
  await settled();
  assert.deepEqual(ids(list), [4, 2, 1]);
});

test('an older page that is asked for while another is on its way comes after it', async () => {
  const {client, list} = await open(50);
  list.mark(45, {archived: true});
  frame(client, 'state', 45, {read: false, archived: false}); // another device restores it
  list.older();
  await settled();
  assert.deepEqual(client.asked, [51, 46, 26]);
  assert.deepEqual(ids(list), Array.from({length: 45}, (_, i) => 50 - i));
});

test('there are lists of what is unread and of what is archived', async () => {
  const {client, list} = await open(30);
  list.show('archived');
  assert.deepEqual([ids(list), list.snapshot.loaded], [[], false]);
  client.notify(31);
  await settled();
  assert.deepEqual([client.only, ids(list).length, ids(list)[0]], [{archived: true}, 20, 30]);
  list.mark(30, {archived: false});
  frame(client, 'state', 29, {read: true, archived: false});
  assert.equal(ids(list)[0], 28);
  frame(client, 'state', 3, {read: true, archived: true}); // below what is listed
  assert.equal(client.asked.length, 2);
  frame(client, 'state', 30, {read: true, archived: true});
  await settled();
  assert.deepEqual([client.asked.at(-1), ids(list)[0]], [31, 30], 'what comes back is fetched');
  client.emit('gap', {after: 20, next: 80, items: [{id: 90}]});
  await settled();
  assert.equal(ids(list)[0], 30);
  list.show('unread');
  await settled();
  assert.deepEqual(client.only, {unread: true});
  list.mark(30, {read: true});
  assert.equal(ids(list)[0], 30, 'what has been read stays until the list is shown again');
});

test('a burst does not grow the list without limit, and what it drops can be fetched', async () => {
  const {client, list} = await open(20);
  for (let id = 21; id <= 1000; id++) client.notify(id);
  const shown = ids(list);
  assert.ok(shown.length <= 220, `${shown.length} items`);
  assert.deepEqual(shown, Array.from(shown, (_, i) => 1000 - i));
  client.stored = 1000;
  await list.older();
  assert.deepEqual(ids(list), Array.from({length: shown.length + 20}, (_, i) => 1000 - i));
});

test('a gap draws the list anew', async () => {
  const {client, list} = await open(20);
  client.stored = 90;
  client.emit('gap', {after: 20, next: 80, items: [{id: 90}, {id: 80}]});
  assert.deepEqual(ids(list), [90, 80]);
  await list.older();
  assert.deepEqual(ids(list).slice(0, 4), [90, 80, 79, 78]);
  client.emit('gap', {after: 90, next: 0});
  await settled();
  assert.equal(ids(list)[0], 90);
  assert.equal(list.snapshot.items.length, 20);
});

test('a page that fails is fetched again', async () => {
  const client = new Client(3);
  const list = new List(client, () => {});
  client.fails = true;
  client.open();
  await settled();
  assert.deepEqual([list.snapshot.failed, list.snapshot.loading], [true, false]);
  client.fails = false;
  await list.older();
  assert.deepEqual(ids(list), [3, 2, 1]);
  assert.equal(list.snapshot.failed, false);
});

test('another user has another list', async () => {
  const {client, list} = await open(3, 3);
  client.stored = 1;
  client.open(0, 'bob');
  await settled();
  assert.deepEqual(ids(list), [1]);
  assert.equal(list.snapshot.readUpTo, 0);
});

test('connecting again counts as offline, connecting first does not', async () => {
  const client = new Client(1);
  const list = new List(client, () => {});
  const offline = (state) => {
    client.emit('state', {state});
    return list.snapshot.offline;
  };
  assert.deepEqual(['connecting', 'waiting', 'connecting', 'open'].map(offline), [false, true, true, false]);
  list.close();
  client.open();
  await settled();
  assert.equal(list.snapshot.loaded, false);
});

test('what was marked as unread stays so when older ones are loaded', async () => {
  const {client, list} = await open(30);
  client.emit('read', {upTo: 30});
  client.position = 30;
  list.mark(29, {read: false});
  await list.older();
  assert.deepEqual([ids(list).length, list.snapshot.items[1].read], [30, false]);
});

test('"mark all read" counts for a page that is on its way', async () => {
  const {client, list} = await open(30, 30);
  client.fields[5] = {read: false};
  const older = list.older();
  client.emit('read', {upTo: 30});
  await older;
  assert.equal(list.snapshot.items.find(({id}) => id === 5).read, true);
});

test('asking again for the page that is on its way fetches no further one', async () => {
  const {list} = await open(70);
  list.older();
  list.older();
  await settled();
  assert.equal(ids(list).length, 40);
});

test('what was trimmed or has expired leaves the list', async () => {
  const {client, list} = await open(5);
  for (const id of [6, 7]) client.emit('notification', {id, ts: 0, expiresAt: id, message: id});
  Object.assign(client, {stored: 7, fields: {6: null}});
  client.emit('frame', {type: 'counts', last: 7, oldest: 3, room: 0});
  await settled();
  assert.deepEqual(ids(list), [7, 5, 4, 3]);
  client.emit('open', {userId: 'alice', read: 0, last: 7, room: 10});
  assert.deepEqual(ids(list), [], 'without oldest, all are gone');
});

test('what arrives while the page of a gap is on its way stays', async () => {
  const {client, list} = await open(3);
  client.notify(91);
  client.emit('gap', {after: 3, next: 80, items: [{id: 90}, {id: 80}]});
  assert.deepEqual(ids(list), [91, 90, 80]);
});

test('after clear nothing is shown or fetched until the next connection', async () => {
  const {client, list} = await open(30);
  list.older();
  client.emit('clear', {userId: 'alice', loggedOut: true});
  list.show('unread');
  await settled();
  assert.deepEqual([ids(list), list.snapshot.loading], [[], false]);
  client.open();
  await settled();
  assert.equal(ids(list).length, 20);
});

test('ttls are checked only when an expiry was due, one check at a time, and again after a failure', async () => {
  const {client, list} = await open(5);
  client.emit('notification', {id: 6, ts: 0, expiresAt: 6, message: 6});
  Object.assign(client, {stored: 6, asked: []});
  const counts = (expired) => client.emit('frame', {type: 'counts', expired, last: 6, oldest: 2, room: 0});
  counts(false);
  await settled();
  assert.deepEqual([client.asked, ids(list)], [[], [6, 5, 4, 3, 2]]);
  let respond;
  const responded = new Promise((resolve) => { respond = resolve; });
  const {inbox} = client;
  client.inbox = (query) => inbox.call(client, query).then((page) => responded.then(() => page));
  for (let i = 0; i < 5; i++) counts(true);
  await settled();
  assert.equal(client.asked.length, 1);
  respond();
  await settled();
  assert.equal(client.asked.length, 2);
  Object.assign(client, {fails: true, fields: {6: null}});
  counts(true);
  await settled();
  client.fails = false;
  counts(false);
  await settled();
  assert.deepEqual(ids(list), [5, 4, 3, 2]);
});

test('a list of a client that is closed already says so', () => {
  const client = Object.assign(new Client(0), {state: 'closed'});
  assert.equal(new List(client, () => {}).snapshot.connection.state, 'closed');
});

test('a gap drops the items that a restore has lost', async () => {
  const {client, list} = await open(4);
  client.notify(5);
  client.emit('gap', {after: 4, next: 0, items: [{id: 2}, {id: 1}]});
  assert.deepEqual(ids(list), [5, 2, 1]);
});

test('a rewind reloads the list and its read position', async () => {
  const {client, list} = await open(3, 2);
  list.mark(3, {archived: true});
  client.position = 1;
  client.emit('rewind', {read: 1});
  await settled();
  assert.deepEqual([ids(list), list.snapshot.readUpTo], [[3, 2, 1], 1]);
});

/** A list with a search whose requests wait in `requests` until the test calls `respond`. */
async function searching(t) {
  t.mock.timers.enable({apis: ['setTimeout']});
  const {client, list} = await open(30);
  const requests = [];
  client.inbox = (query) => new Promise((resolve) => { requests.push({...query, resolve}); });
  const respond = (found, next = null) => {
    requests.shift().resolve({items: found.map((id) => ({id})), read: 0, next});
    return settled();
  };
  list.search('word');
  return {client, list, requests, respond};
}

test('a search continues after an empty page, and ignores the results of earlier words', async (t) => {
  const {list, requests, respond} = await searching(t);
  list.search('other');
  await respond([30]);
  await respond([], 20);
  assert.deepEqual([list.snapshot.loaded, requests[0].before, requests[0].q], [false, 20, 'other']);
  await respond([3]);
  assert.deepEqual(ids(list), [3]);
});

test('a burst during a search shares a request, and a recall beats a late result', async (t) => {
  const {client, list, requests, respond} = await searching(t);
  await respond([3]);
  for (let id = 31; id < 60; id++) client.notify(id);
  await settled();
  client.emit('frame', {type: 'recall', id: 31});
  await settled();
  await respond([31]);
  assert.deepEqual([ids(list), requests], [[3], []]);
  t.mock.timers.tick(1000);
  await settled();
  await respond([40]);
  assert.deepEqual([ids(list), requests], [[40, 3], []]);
});

test('a filtered readAll in the archive marks what is newer than the archived items too', async () => {
  for (const [filter, want] of [[{workspace: 'acme'}, {workspace: 'acme', upTo: 3}], [{about: 'issue:17'}, {ids: [3, 2], read: true}]]) {
    const stored = [{id: 3}, {id: 2}, {id: 1, archived: true}].map((n) => ({...n, ...filter}));
    const posted = [];
    const client = Object.assign(new Client(3), {
      lastId: 3,
      inbox: async ({archived, before = 4}) => ({items: stored.filter((n) => n.archived === archived && n.id < before), last: 3, read: 0, next: null}),
      request: async (path, {body}) => ({ok: posted.push(JSON.parse(body))}),
    });
    const list = new List(client, () => {}, filter, 'archived');
    client.open();
    await settled();

    await readSelected(list);
    assert.deepEqual([ids(list), posted], [[1], [want]]);
  }
});

test('readAll marks the results of a search, listed or not', async (t) => {
  const {client, list, respond} = await searching(t);
  const marked = [];
  client.request = async (path, {body}) => ({ok: marked.push(...JSON.parse(body).ids)});
  await respond([25], 25);
  readSelected(list);
  await settled();
  await respond([25], 20);
  await respond([], 10);
  await respond([3]);
  assert.deepEqual([marked, client.reads], [[25, 3], []]);
});
