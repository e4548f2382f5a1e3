// What the inbox asks of the gateway when it shows one workspace or some kinds.
import assert from 'node:assert/strict';
import {test} from 'node:test';
import {Emitter} from '../src/emitter.js';
import {List} from '../../inbox/list.js';
import {triageWords} from '../../inbox/triage-words.js';
import {Tally} from '../../inbox/tally.js';
import {words} from '../../inbox/words.js';

const settled = () => new Promise((done) => setImmediate(done));

/** A tally of `acme`, whose gateway responds with `respond`. */
function tallied(t, respond) {
  t.mock.timers.enable({apis: ['setTimeout', 'Date'], now: 1e12});
  t.mock.method(performance, 'now', () => Date.now());
  const client = Object.assign(new Emitter(), {state: 'open', counts: t.mock.fn(respond)});
  const tally = new Tally(client, () => {});
  tally.follow('acme', true);
  const pass = async (ms, each) => {
    for (let i = 0; i < ms; i += 50) {
      each?.();
      t.mock.timers.tick(50);
      await settled();
    }
  };
  return {client, tally, pass, requests: () => client.counts.mock.callCount()};
}

test('a minute of constant changes costs a request every two seconds, and ends with the right count', async (t) => {
  let unread = 0;
  const {client, tally, pass, requests} = tallied(t, async () => ({unread, kinds: {'a.x': unread, 'a.y': 1, b: 1}}));
  await pass(60_000, () => client.emit('notification', {id: ++unread}));
  assert.ok(requests() >= 30 && requests() <= 36, `${requests()} requests`);
  await pass(3_000);
  assert.deepEqual([tally.unread(), tally.unread(['a.*', 'a.x'])], [1200, 1201]);
});

test('counts are not fetched for another workspace, or while nothing shows them', async (t) => {
  const {client, tally, pass, requests} = tallied(t, async () => ({unread: 1, kinds: {}}));
  await pass(5_000, () => client.emit('notification', {id: 1, workspace: 'beta'}));
  tally.follow('acme', false);
  await pass(5_000, () => client.emit('notification', {id: 1}));
  assert.equal(requests(), 1);
  tally.follow('acme', true);
  await pass(200);
  assert.equal(requests(), 2);
});

test('failed counts are retried with backoff', async (t) => {
  const {pass, requests} = tallied(t, () => Promise.reject(new Error('503')));
  await pass(60_000);
  assert.equal(requests(), 5);
});

test('the counts of the last user or workspace are dropped, also if they come late', async (t) => {
  const responses = [];
  const {client, tally, pass} = tallied(t, () => new Promise((respond) => responses.push(respond)));
  for (const leave of [() => tally.follow('beta', true), () => client.emit('clear', {})]) {
    await pass(200);
    leave();
    responses.pop()({unread: 7, kinds: {}});
    await settled();
    assert.equal(tally.unread(), 0);
  }
});

test('marks in another workspace do not cost a request each', async (t) => {
  const inbox = t.mock.fn(async () => ({items: [{id: 1, workspace: 'acme'}], read: 0, next: null}));
  const client = Object.assign(new Emitter(), {inbox});
  const list = new List(client, () => {}, {workspace: 'acme'});
  client.emit('open', {userId: 'alice', read: 0});
  await settled();
  client.emit('notification', {id: 2, workspace: 'beta'});
  for (let id = 2; id < 200; id++) client.emit('frame', {type: 'state', id, read: true, archived: false});
  await settled();
  assert.equal(inbox.mock.callCount(), 3);
  assert.deepEqual(list.snapshot.items.map((n) => n.id), [1]);
});

test('each language has every text, with its placeholder', async () => {
  const names = Object.keys({...words.en, ...triageWords.en}).filter((name) => !name.endsWith('-one'));
  for (const lang of ['ar', 'de', 'es', 'fr', 'ja', 'pt', 'zh', 'zh-Hant']) {
    const {default: own} = await import(`../../inbox/lang/${lang}.js`);
    for (const name of [...names, 'push', 'push-denied', 'push-asked', 'push-failed']) {
      assert.ok(own[name], `${lang} ${name}`);
      assert.equal(own[name].match(/{\w+}/)?.[0], {...words.en, ...triageWords.en}[name]?.match(/{\w+}/)?.[0], `${lang} ${name}`);
    }
  }
});
