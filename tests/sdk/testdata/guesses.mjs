// Makes the reasonable guesses of a developer who has not read the TypeScript SDK's types.
import assert from 'node:assert';
import process from 'node:process';
import {Herald, userToken} from '../../../web/client/dist/server/index.js';

const logged = [];
console.warn = (text) => logged.push(text);

const herald = new Herald({url: process.argv.at(-1), apiKey: 'key', retryForMs: 0, timeout: 5});

await herald.recallAbout('i', {kind: 'a'});
await herald.recallAboutForUser('u', 'i', {kind: 'a', kinds: ['b']});
await herald.updateAbout('i', 'r', 1, {kind: 'a', email: {html: 'h'}});
await herald.markRead('u', {kind: 'a'});
await herald.countInbox('u', {kind: 'a'});
await herald.changeMembers('t', {userIds: ['u']});

for (const widening of [
  () => herald.recallAbout('i', {type: 'a'}),
  () => herald.recallAbout('i', {kind: undefined}),
  () => herald.recallAboutForUser('u', 'i', {refs: ['r']}),
  () => herald.updateAbout('i', 'r', 1, {userId: 'u'}),
  () => herald.markRead('u', {upTo: 1, tenant: 'w'}),
  () => herald.markNotifications('u', {ids: [1], read: true, kind: 'a'}),
]) {
  await assert.rejects(widening, {code: 'bad_request'});
}

await herald.eraseUser('u', {workspace: 'w'});
await herald.eraseUser('u', {workspace: 'w'});
await userToken('s'.repeat(32), 'u', {expiresIn: 60});

const subjects = logged.map((text) => /^herald: (?:the option )?(\w+)/.exec(text)[1]);
assert.deepStrictEqual(subjects, ['timeout', 'doubtful', 'userIds', 'workspace', 'expiresIn']);
