import {test} from 'node:test';
import assert from 'node:assert/strict';
import {connected, controlPage, current} from './page.mjs';

controlPage();

test('changed preferences are an event, and leave the counts alone', async () => {
  const {client} = await connected({}, {unread: 2, unseen: 2});
  const heard = [];
  client.on('preferences', (p) => heard.push(p));
  const frame = {type: 'preferences', muted: ['marketing.*']};
  current().frame(frame);
  current().frame({type: 'seen', upTo: 1});
  assert.deepEqual([heard, client.unread], [[frame], 2]);
});
