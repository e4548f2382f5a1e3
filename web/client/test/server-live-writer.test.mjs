// The backend SDK's liveWriter, with a fake clock and a fake gateway. tests/sdk runs it against a real one.
import assert from 'node:assert/strict';
import {test} from 'node:test';
import {Herald} from '../dist/server/index.js';

/** Returns a writer whose requests wait in `requests` until the test responds to them. */
function start(t, options) {
  t.mock.timers.enable({apis: ['setTimeout', 'Date']});
  t.mock.method(performance, 'now', () => Date.now());

  const requests = [];
  const fetch = (_, {body, signal}) => new Promise((resolve, reject) => {
    signal.addEventListener('abort', reject);
    requests.push({body: JSON.parse(body), resolve});
  });

  /** Lets the writer react, before and after the clock moves. */
  async function pass(ms) {
    await new Promise(setImmediate);
    t.mock.timers.tick(ms);
    await new Promise(setImmediate);
  }

  /** Responds to the only request in flight, which must have these messages. */
  async function respond(messages, status = 200) {
    assert.equal(requests.length, 1);

    const {body, resolve} = requests.shift();
    assert.deepEqual(body.append, messages);

    resolve(Response.json({error: 'stubbed', detail: 'stubbed'}, {status}));
    await pass(0);

    return body;
  }

  const herald = new Herald({url: 'http://127.0.0.1', apiKey: 'key', timeoutMs: 3_600_000, fetch});

  return {herald, writer: herald.liveWriter('answer', options), requests, pass, respond};
}

test('a writer starts at once, and then ten times a second', async (t) => {
  const {writer, requests, pass, respond} = start(t);

  writer.write(1);
  await respond([1]);

  writer.write(2);
  await pass(99);
  writer.write(3);
  assert.equal(requests.length, 0);

  await pass(1);
  await respond([2, 3]);
  await writer.close();
});

test('a writer keeps one request in flight, and close waits for all', async (t) => {
  const {writer, pass, respond} = start(t);
  let closed = false;

  for (const message of [1, 2, null]) writer.write(message);
  const closing = writer.close().then(() => (closed = true));
  assert.throws(() => writer.write(3), {code: 'bad_request'});

  await pass(60_000);
  await respond([1]);
  assert.equal(closed, false);

  await respond([2, null]);
  await closing;
  await writer.close();
});

test('a writer fills a request to exactly 64 KiB', async (t) => {
  const {writer, pass, respond} = start(t);
  const text = `é${'x'.repeat(65_536 - Buffer.byteLength('["é",1]'))}`;

  for (const message of [0, text, 1, text, 10, `${text}xx`]) writer.write(message);
  assert.throws(() => writer.write(`${text}xxx`), {code: 'too_large'});

  for (const messages of [[0], [text, 1], [text], [10], [`${text}xx`]]) {
    await respond(messages);
    await pass(100);
  }

  await writer.close();
});

test('a writer encodes each message at write', async (t) => {
  const {writer, pass, respond} = start(t);
  const message = {n: 1};
  const circular = [];
  circular.push(circular);

  writer.write(0);
  writer.write(message);
  assert.throws(() => writer.write(undefined), {code: 'bad_request'});
  assert.throws(() => writer.write(circular), TypeError);
  message.n = 2n;
  writer.write(message);

  await respond([0]);
  await pass(100);
  await respond([{n: 1}, {n: '2'}]);
  await writer.close();
});

test('write fails only while 1 MiB is waiting', async (t) => {
  const {writer, pass, respond} = start(t);
  const text = 'x'.repeat(32_768 - '""'.length);

  writer.write(0);
  for (let i = 0; i < 32; i++) writer.write(text);
  assert.throws(() => writer.write('rejected'), {code: 'backlog_full', retryable: true});

  await respond([0]);
  for (let i = 0; i < 32; i++) {
    await pass(100);
    await respond([text]);
  }

  writer.write('accepted');
  await pass(100);
  await respond(['accepted']);
  await writer.close();
});

test('a writer retries with the same ID and messages', async (t) => {
  const {writer, pass, respond} = start(t);

  writer.write(1);
  writer.write(2);
  const first = await respond([1], 503);

  for (const status of [429, 200]) {
    await pass(1000);
    assert.deepEqual(await respond([1], status), first);
  }

  const second = await respond([2]);
  assert.notEqual(second.id, first.id);
  await writer.close();
});

// The test runner fails a test that leaves an unhandled rejection.
test('a writer sends nothing after a final failure', async (t) => {
  const {writer, requests, pass, respond} = start(t);

  writer.write(1);
  writer.write(2);
  await respond([1], 403);
  await pass(60_000);

  assert.throws(() => writer.write(3), {code: 'stubbed'});
  await assert.rejects(writer.close(), {code: 'stubbed'});
  await assert.rejects(writer.close(), {code: 'stubbed'});
  assert.equal(requests.length, 0);
});

test('a signal fails the writer', async (t) => {
  const controller = new AbortController();
  const {writer, requests} = start(t, {signal: controller.signal});

  writer.write(1);
  writer.write(2);
  controller.abort();

  await assert.rejects(writer.close(), {code: 'cancelled'});
  assert.equal(requests.length, 1);
});

for (const writesAgain of [false, true]) {
  test(`await using reports a failure once ${writesAgain ? 'from write' : 'at the end'}`, async (t) => {
    const {writer, respond} = start(t);

    await assert.rejects(async () => {
      await using used = writer;

      used.write(1);
      await respond([1], 403);
      if (writesAgain) used.write(2);
    }, {name: 'HeraldError', code: 'stubbed'});
  });
}

test('a misspelled or empty workspace names no other resource', (t) => {
  const {herald} = start(t);

  assert.throws(() => herald.liveWriter('answer', {workspaceId: 'acme'}), {code: 'bad_request'});
  assert.throws(() => herald.liveWriter('answer', {workspace: ''}), {code: 'bad_request'});
});
