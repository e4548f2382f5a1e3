// A React Native app: its state in place of a page's visibility, and its device.
import {test} from 'node:test';
import assert from 'node:assert/strict';
import {Device} from '../../inbox/device.js';
import {List} from '../../inbox/list.js';
import {advance, connected, controlPage, current, json, problem, settle, start, world} from './page.mjs';

controlPage();

const features = ['ack.after', 'ack.hidden'];
const acks = () => current().sent.filter(({type}) => type === 'ack').map(({type, ...ack}) => ack);

function app(currentState) {
  const listeners = new Set();
  return {
    currentState, listeners,
    addEventListener: (_, listener) => (listeners.add(listener), {remove: () => listeners.delete(listener)}),
    turn(state) {
      this.currentState = state;
      for (const listener of listeners) listener(state);
    },
  };
}

for (const away of ['background', 'inactive', null]) {
  test(`an app whose state is ${away} acks as hidden, and as visible on its return`, async () => {
    delete globalThis.document;
    const appState = app('active');
    const {client} = await connected({appState}, {features});
    current().notify(101);
    appState.turn(away);
    assert.deepEqual(acks(), [{after: 100, upTo: 101}], 'at once, because timers stop in the background');
    current().notify(102);
    await advance(1_000);
    assert.deepEqual(acks().slice(1), [{after: 101, upTo: 102, hidden: true}]);
    appState.turn('active');
    await advance(1_000);
    assert.deepEqual(acks().slice(2), [{after: 101, upTo: 102}]);
    client.reconnect();
    assert.equal(appState.listeners.size, 1);
    client.close();
    assert.equal(appState.listeners.size, 0);
  });
}

test('without a page and an app state, acks are visible', async () => {
  delete globalThis.document;
  await connected({}, {features});
  current().notify(101);
  await advance(1_000);
  assert.deepEqual(acks(), [{after: 100, upTo: 101}]);
});

/** Returns the requests since the last call, once no more follow. */
async function requests() {
  for (let count = -1; count < world.requests.length; await settle().then(settle)) count = world.requests.length;
  return world.requests.splice(0).map(({method, url, body = ''}) => `${method} ${url.pathname} ${body}`.trim());
}

/** Returns the requests that follow a new connection. */
async function reconnect() {
  await advance(3_000);
  current().drop(1011);
  await advance(1_000);
  current().hello();
  return requests();
}

async function registered() {
  Object.assign(world.answers, {devices: ({body}) => json({id: `of-${JSON.parse(body).token}`})(), default: json({})});
  const {client} = await start({token: 'jwt'});
  const device = new Device(client);
  device.set({app: 'expo', token: 'a', locale: 'de'});
  assert.deepEqual(await requests(), []);
  current().hello();
  assert.deepEqual(await requests(), ['POST /devices {"app":"expo","token":"a","locale":"de"}']);
  return {client, device};
}

test('a device follows its locale, platform and token', async () => {
  const {device} = await registered();
  for (const [registration, want, id] of [
    [{token: 'a', locale: 'de'}, [], 'of-a'],
    [{token: 'a', locale: 'ja'}, ['POST /devices {"app":"expo","token":"a","locale":"ja"}'], 'of-a'],
    [{token: 'a', platform: 'ios'}, ['POST /devices {"app":"expo","token":"a","platform":"ios"}'], 'of-a'],
    [{token: 'a', platform: 'ios'}, [], 'of-a'],
    [{token: 'b'}, ['POST /devices {"app":"expo","token":"b"}', 'DELETE /devices/of-a'], 'of-b'],
    [{token: null}, ['DELETE /devices/of-b'], undefined],
  ]) {
    device.set({app: 'expo', ...registration});
    assert.deepEqual([await requests(), device.snapshot.id], [want, id]);
  }
});

test('a device registers again after 4001, which may have suspended it', async () => {
  Object.assign(world.answers, {devices: json({id: 'a'})});
  new Device((await connected()).client).set({app: 'expo', token: 'a'});
  await requests();

  current().drop(4001);
  await advance(1_000);
  current().hello();

  assert.deepEqual(await requests(), ['POST /devices {"app":"expo","token":"a"}']);
});

test('a logout removes the device with the old credentials', async () => {
  const {client, device} = await registered();
  let authorization;
  world.answers['of-a'] = ({headers}) => (authorization = headers.Authorization, json({})());
  client.logout();
  client.close();
  assert.deepEqual([await requests(), authorization, device.snapshot], [['DELETE /devices/of-a'], 'Bearer jwt', {}]);
});

test('a failed registration says why, and the next connection retries it', async () => {
  const {device} = await registered();
  const {devices} = world.answers;
  world.answers.devices = problem(503);
  device.set({app: 'expo', token: 'a', locale: 'ja'});
  await requests();
  assert.deepEqual([device.snapshot.error.status, device.snapshot.error.message], [503, 'detail 503']);
  world.answers.devices = devices;
  await reconnect();
  assert.deepEqual(device.snapshot, {id: 'of-a'});
});

test('a device is registered with its platform, and a rejection is reported', async () => {
  const {device} = await registered();
  world.answers.devices = problem(400);

  device.set({app: 'expo', token: 'a', platform: 'ios'});

  assert.deepEqual(await requests(), ['POST /devices {"app":"expo","token":"a","platform":"ios"}']);
  assert.equal(device.snapshot.error.status, 400);
});

test('a list that is made offline has the last counts of its client', async () => {
  const {client} = await connected({}, {unread: 3, unseen: 2});
  current().drop(1011);
  const list = new List(client, () => {});
  assert.deepEqual([list.snapshot.unread, list.snapshot.unseen], [3, 2]);
  list.close();
});
