// In quiet hours a notification is listed and counted, but alerts nobody.
import {test} from 'node:test';
import assert from 'node:assert/strict';
import {List} from '../../inbox/list.js';
import {advance, connected, controlPage, current, json, show, world} from './page.mjs';

controlPage();

const acks = () => current().sent.filter(({type}) => type === 'ack').map(({type, ...ack}) => ack);

async function listed(filter) {
  world.answers.inbox = json({items: [], next: null, read: 0});
  const {client} = await connected({}, {unread: 0, unseen: 0});
  const list = new List(client, () => {}, filter);
  await advance(1);
  return {client, list};
}

test('it is in the list and the count, without a toast', async () => {
  const {client, list} = await listed();
  const toasts = [];
  client.toast(({id}) => toasts.push(id));
  current().frame({type: 'notification', id: 101, ts: 0, quiet: true});
  current().notify(102);
  await advance(2_000);
  assert.deepEqual([list.snapshot.items.map(({id}) => id), client.unread, toasts], [[102, 101], 2, [102]]);
});

test('a toast says whether the page has caught up on its notification', async () => {
  const {client} = await connected();
  const toasts = [];
  client.toast((n, ...more) => toasts.push([n.message, 'missed' in n && n.missed, ...more]));
  current().notify(101);
  current().drop();
  await advance(5_000);
  current().hello({last: 103});
  for (const id of [102, 103, 104]) current().notify(id);
  current().frame({type: 'notification', ts: 1, message: 'ephemeral'});
  await advance(2_000);
  assert.deepEqual(toasts, [[101, false], [102, true], [103, true], [104, false], ['ephemeral', false]]);
});

test('its ack cancels no email until the user looks at the inbox', async () => {
  await show();
  const {client} = await connected({}, {unseen: 0, features: ['ack.after', 'ack.hidden']});
  current().frame({type: 'notification', id: 101, ts: 0, quiet: true});
  await advance(1_000);
  assert.deepEqual(acks(), [{after: 100, upTo: 101, hidden: true}]);
  client.seen();
  await advance(1_000);
  assert.deepEqual(acks()[1], {after: 100, upTo: 101});
});

test('after the recall of an event, a group keeps nothing of it', async () => {
  const {list} = await listed({kinds: ['comment']});
  const group = {key: 'k', count: 1, actors: []};
  current().frame({type: 'notification', id: 101, ts: 9, sentAt: 5, kind: 'comment', urgency: 'high', group: {...group, count: 2}});
  current().frame({type: 'update', id: 101, rev: 2, ts: 3, kind: 'comment', group});
  assert.deepEqual(list.snapshot.items.map(({ts, sentAt}) => sentAt ?? ts), [3]);
  assert.equal(list.snapshot.items[0].urgency, undefined);
  current().frame({type: 'update', id: 101, rev: 3, ts: 2, group});
  assert.deepEqual(list.snapshot.items, []);
});

test('an edit or an action leaves the time of an item', async () => {
  const {list} = await listed({});
  for (const [id, group] of [[101, undefined], [102, {key: 'k', count: 2, actors: []}]]) {
    current().frame({type: 'notification', id, ts: 5, group, message: 'old'});
    current().frame({type: 'update', id, rev: 2, ts: 9, group, message: 'new'});
    current().frame({type: 'update', id, rev: 3, ts: 10, group, action: 'yes', message: 'new'});
  }
  assert.deepEqual(list.snapshot.items.map(({ts, rev}) => [ts, rev]), [[5, 3], [5, 3]]);
});
