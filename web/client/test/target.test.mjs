// What pages that were written for release 0.1.0 rely on.
import {test} from 'node:test';
import assert from 'node:assert/strict';
import {Herald} from '../src/herald.js';
import {FakeWebSocket, advance, connected, controlPage, current, settle, world} from './page.mjs';

controlPage();

test('the client is an EventTarget with CustomEvents', async () => {
  const {client} = await connected();
  assert.ok(client instanceof EventTarget);
  const got = [];
  const handler = {handleEvent(e) { got.push([this === handler, e instanceof CustomEvent, e.target === client, e.detail.message]); }};
  client.addEventListener('notification', handler, true);
  client.on('notification', ({message}) => got.push(message));
  const next = new Promise((done) => client.addEventListener('notification', done, {once: true}));
  current().notify(101, 'real');
  assert.equal((await next).detail.id, 101);
  client.removeEventListener('notification', handler, {capture: true});
  assert.equal(client.dispatchEvent(new CustomEvent('notification', {detail: {message: 'made up'}})), true);
  assert.deepEqual(got, [[true, true, true, 'real'], 'real', 'made up']);
});

test('the position replaces a since in the URL', async () => {
  world.clients.push(new Herald('/ws?since=7&a=b', {WebSocket: FakeWebSocket, store: false}));
  await settle();
  assert.equal(current().url.search, '?since=7&a=b&quiet=1');
  current().hello();
  current().notify(101);
  current().drop(1011);
  await advance(500);
  assert.equal(current().url.search, '?a=b&since=101&quiet=1&heraldUser=42');
});
