// How much one connection watches, and how fast it changes that, in the simulated browser.
import assert from 'node:assert/strict';
import {beforeEach} from 'node:test';
import {live, onEachTransport} from './live-browser.mjs';

beforeEach((t) => { t.mock.method(console, 'error', () => {}); });

/** Stores each name as its resource's message, and watches the resource. */
function watchAll(tab, resources, names) {
  return names.map((about) => {
    const seen = {errors: []};
    resources.allow(about);
    resources.update(about, about);
    seen.stop = tab.client.live(about, ({message}) => { seen.message = message; }, {denied: (error) => seen.errors.push(error?.message)});

    return seen;
  });
}

const namesOf = (count, length, prefix = '') => Array.from({length: count}, (_, i) => `${prefix}${i}`.padEnd(length, '-'));

const LIMITS = [
  ['the 201st resource', namesOf(201, 4), /at most 200 resources\.$/, true],
  ['the 51st resource of an old gateway', namesOf(51, 4), /at most 50 resources\.$/, false],
  ['a name beyond 32 KiB', namesOf(129, 254), /at most 32 KiB\.$/, true],
  ['a name beyond 32 KiB as JSON', namesOf(65, 5).map((name) => `${name}${'"'.repeat(250)}`), /at most 32 KiB\.$/, true],
];

for (const [excess, names, error, hasLists] of LIMITS) {
  onEachTransport(`${excess} is reported, and waits for a free place`, async ({resources, pass, connect}) => {
    const tab = await connect();
    const seen = watchAll(tab, resources, names);
    await pass(10_000);
    assert.deepEqual(seen.map(({message}) => message), names.with(-1, undefined));
    assert.equal(seen.at(-1).errors.length, 1);
    assert.match(seen.at(-1).errors[0], error);

    seen[0].stop();
    await pass(1_000);
    assert.equal(seen.at(-1).message, names.at(-1));
  }, {hasLists});
}

onEachTransport('a long name waits until the gateway has been updated', async ({gateway, resources, pass, connect}) => {
  const tab = await connect();
  const names = ['é'.repeat(64), 'é'.repeat(65)];
  const seen = watchAll(tab, resources, names);
  await pass(1_000);
  assert.deepEqual([seen[0].message, resources.watching(names[1])], [names[0], 0]);
  assert.match(seen[1].errors.join(), /at most 128 bytes/);

  gateway.hasLists = true;
  gateway.close();
  await pass(10_000);
  assert.equal(seen[1].message, names[1]);
}, {hasLists: false});

live('quick changes of 200 resources are paced, and end with the right watches', async ({browser, resources, pass, connect}) => {
  const tab = await connect();
  const receive = resources.receive.bind(resources);
  let [room, countedAt, lowest] = [32_768, browser.clock.now, Infinity];

  resources.receive = (connection, frame) => {
    room = Math.min(room + (browser.clock.now - countedAt) * 8.192, 32_768) - Buffer.byteLength(JSON.stringify(frame));
    countedAt = browser.clock.now;
    lowest = Math.min(lowest, room);
    receive(connection, frame);
  };

  const routes = ['é', 'ö'].map((prefix) => namesOf(200, 60, prefix));
  let seen = [];
  for (let i = 0; i < 10; i++) {
    for (const {stop} of seen) stop();
    seen = watchAll(tab, resources, routes[i % 2]);
    await pass(300);
  }
  await pass(10_000);

  assert.ok(lowest > -1 && lowest < 200, `${lowest} bytes were left`);
  assert.deepEqual(seen.map(({message}) => message), routes[1]);
  assert.deepEqual(routes.map((names) => names.filter((about) => resources.watching(about)).length), [0, 200]);

  for (const {stop} of seen) stop();
  seen = watchAll(tab, resources, routes[0]);
  await pass(100);
  for (const {stop} of seen) stop();
  await pass(10_000);
  assert.deepEqual(routes.flat().filter((about) => resources.watching(about)), []);
});
