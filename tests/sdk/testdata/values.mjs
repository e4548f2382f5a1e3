// Sends values that JSON lacks with the TypeScript SDK.
import assert from 'node:assert';
import process from 'node:process';
import {Herald} from '../../../web/client/dist/server/index.js';

const said = [];
const herald = new Herald({url: process.argv.at(-1), apiKey: 'key', retryForMs: 0, onWarning: (text) => said.push(text)});
const userId = 2n ** 53n + 1n;
await herald.notify({userId, workspace: 7, message: [1n, new Set([1, 2]), new Map([['a', 1]])]});
await herald.eraseUser(userId);
await herald.discardMessages({workspace: userId, noKind: true, since: new Date('2026-01-31T09:30:00Z')});
await assert.rejects(herald.discardMessages({workspace: 7, noKind: true, since: new Date('soon')}), {code: 'bad_request'});
said.length = 0;
await herald.updateBroadcast('b', 1);
assert.deepStrictEqual(said, ['doubtful']);
