// A client with `visitor: true`, in the simulated browser.
import assert from 'node:assert/strict';
import {mock} from 'node:test';
import {open} from './in-browser.mjs';
import {live, onEachTransport} from './live-browser.mjs';

const VISITOR = {visible: true, options: {visitor: true}};

/** Watches the resource `price`, and notes what else the page hears. */
function watchPrice(tab) {
  const seen = {denials: 0, clears: 0};
  tab.client.on('clear', () => seen.clears++);
  tab.client.live('price', ({messages}) => { seen.text = messages.join(); }, {denied: () => seen.denials++});

  return seen;
}

const visitorsOf = (gateway) => [...gateway.open].filter(({token}) => token === 'visitor');

onEachTransport('a visitor sends no credentials, stores nothing and has no user', async ({browser, resources, pass}) => {
  const token = mock.fn(() => 'secret');
  const tab = open(browser, {visible: true, options: {visitor: true, token, since: 5}});
  const {env, client} = tab;
  const fetched = mock.method(env, 'fetch');
  const sockets = mock.method(env, 'WebSocket');
  const storage = [env.localStorage, env.sessionStorage].flatMap((area) => ['getItem', 'setItem'].map((name) => mock.method(area, name)));

  resources.allow('price');
  const seen = watchPrice(tab);
  await pass(20_000);
  resources.append('price', [1, 2]);
  await pass(1_000);

  const hello = await client.ready();
  assert.deepEqual([seen.text, hello.visitor, 'userId' in hello, client.userId, client.expectedUserId], ['1,2', true, false, undefined, undefined]);
  assert.deepEqual([token, ...storage].map((spy) => spy.mock.callCount()), [0, 0, 0, 0, 0]);

  const requests = fetched.mock.calls.map((call) => call.arguments).filter(([url]) => !url.includes('/health/'));
  for (const [, {credentials, headers}] of requests) assert.deepEqual([credentials, headers.Authorization], ['omit', undefined]);
  for (const {arguments: [, protocols]} of sockets.mock.calls) assert.deepEqual(protocols, ['herald.v1']);

  for (const [url] of [...requests, ...sockets.mock.calls.map((call) => call.arguments)]) {
    assert.match(url, /\?visitor(&|$)/);
    assert.doesNotMatch(url, /heraldUser|ticket|since=5/);
  }
});

onEachTransport('visitors share a connection only with each other, and logins do not affect them', async ({gateway, resources, pass, connect}) => {
  const user = await connect();
  const tabs = [await connect(VISITOR), await connect(VISITOR), await connect(VISITOR)];
  resources.allow('price');
  const seen = tabs.map(watchPrice);
  for (const tab of tabs) tab.states.length = 0;
  await pass(1_000);
  assert.deepEqual([gateway.open.size, visitorsOf(gateway).length], [2, 1]);

  tabs[1].client.logout();
  await pass(1_000);
  assert.equal(user.client.state, 'open');

  user.client.logout();
  await pass(1_000);
  gateway.userId = '43';
  user.client.reconnect();
  resources.append('price', [1]);
  await pass(20_000);
  assert.deepEqual([user.client.userId, ...tabs.map(({states}) => states)], ['43', [], [], []]);

  tabs[0].close(true);
  tabs[1].client.reconnect();
  resources.append('price', [2]);
  await pass(40_000);
  assert.deepEqual(seen.slice(1), [{text: '1,2', denials: 0, clears: 0}, {text: '1,2', denials: 0, clears: 0}]);
  assert.equal(visitorsOf(gateway).length, 1);
});

for (const [response, status] of [["a user's hello", 0], ['401', 401]]) {
  onEachTransport(`a visitor tries again after ${response} from an old node`, async ({browser, gateway, resources, pass}) => {
    Object.assign(gateway, {hasLists: false, status});
    const tabs = [open(browser, VISITOR), open(browser, VISITOR)];
    resources.allow('price');
    resources.update('price', 1);
    const seen = tabs.map(watchPrice);

    for (let i = 0; i < 60; i++) {
      gateway.publish();
      await pass(1_000);
    }
    for (const {states, got} of tabs) assert.deepEqual([states.filter(({state}) => state === 'open' || state === 'closed'), got], [[], []]);
    assert.ok(tabs[0].states.length < 60, `${tabs[0].states.length} changes`);

    Object.assign(gateway, {hasLists: true, status: 0});
    await pass(120_000);
    assert.deepEqual(seen, [{text: '1', denials: 0, clears: 0}, {text: '1', denials: 0, clears: 0}]);
  });
}

live('a gateway without public resources closes the client, and the page hears denied', async ({browser, gateway, pass}) => {
  gateway.status = 403;
  const tab = open(browser, VISITOR);
  const seen = watchPrice(tab);

  await pass(5_000);
  assert.deepEqual([tab.client.state, seen.denials], ['closed', 1]);
  assert.doesNotMatch(tab.states.at(-1).reason, /HERALD_ALLOWED_ORIGINS/);
});

live('methods that need a user fail, and send nothing', async ({gateway, pass, connect}) => {
  const {client} = await connect(VISITOR);
  const error = /A visitor can only watch live resources/;

  for (const name of ['read', 'readAll', 'seen', 'mark', 'view', 'toast']) assert.throws(() => client[name](1, {}), error, name);
  for (const name of ['inbox', 'counts', 'readAbout', 'mute', 'unmute', 'mutes', 'act', 'request']) await assert.rejects(client[name]('t'), error, name);

  gateway.close();
  await pass(10_000);
  assert.deepEqual([client.state, gateway.requests], ['open', []]);
});

live("a visitor leaves a user's push subscription alone", async ({gateway, pass, connect}) => {
  const getRegistrations = mock.fn(async () => []);
  navigator.serviceWorker = {getRegistrations};
  Object.assign(globalThis, {Notification: {permission: 'granted'}});
  const localStorage = Object.getOwnPropertyDescriptor(globalThis, 'localStorage');
  Object.defineProperty(globalThis, 'localStorage', {value: {getItem: () => null, removeItem() {}}, configurable: true});

  try {
    const {client} = await connect(VISITOR);
    client.logout();
    client.reconnect();
    gateway.close(4002);
    await pass(10_000);
    assert.deepEqual([client.state, getRegistrations.mock.callCount()], ['open', 0]);

    await connect();
    assert.ok(getRegistrations.mock.callCount() > 0, "a user's client does look");
  } finally {
    for (const name of ['Notification', 'localStorage']) delete globalThis[name];
    if (localStorage) Object.defineProperty(globalThis, 'localStorage', localStorage);
    delete navigator.serviceWorker;
  }
});
