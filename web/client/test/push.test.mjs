// The page's half of Web Push, in a browser that has only what push.js uses.
import {test} from 'node:test';
import assert from 'node:assert/strict';
import {Push} from '../src/push.js';
import {advance, connected, controlPage, current, happen, json, paths, problem, settle, start, world} from './page.mjs';

controlPage();

const SCOPE = 'http://gateway.test/herald-push/';

/** Sets the globals, and returns a function that asks the page as the worker does. */
function browser(stored = new Map()) {
  const serviceWorker = Object.assign(new EventTarget(), {startMessages() {}, getRegistrations: async () => []});
  for (const [name, value] of Object.entries({
    navigator: {serviceWorker}, Notification: {permission: 'default'}, PushManager: class {}, location: {href: 'http://gateway.test/'},
    localStorage: {getItem: (key) => stored.get(key) ?? null, setItem: (key, value) => stored.set(key, value), removeItem: (key) => stored.delete(key)},
  })) Object.defineProperty(globalThis, name, {value, configurable: true});
  return (question) => {
    const answers = [];
    serviceWorker.dispatchEvent(Object.assign(new Event('message'), {data: {herald: true, ...question}, ports: [{postMessage: (answer) => answers.push(answer)}]}));
    return answers;
  };
}

test('a page that a click has opened marks the notification as read once it is connected', () => {
  const ask = browser();
  const marked = [];
  new Push({state: 'connecting', on() {}, mark: (id, as) => marked.push([id, as])}); // mark waits for the connection
  const answers = ask({read: 7});
  assert.deepEqual({marked, answers}, {marked: [[7, {read: true}]], answers: [false]});
});

test('a page answers the worker once, and a closed client has no part in it', async (t) => {
  const ask = browser();
  const old = await connected({token: 'first'});
  new Push(old.client);
  old.client.close();
  const mark = t.mock.method(old.client, 'mark');
  assert.deepEqual(ask(), [false]);
  new Push((await connected({token: 'second'})).client);
  assert.deepEqual([ask({read: 7}), mark.mock.callCount()], [[true], 0]);
});

test('logout() ends the subscription although the page never learned who the user is', async (t) => {
  const stored = new Map([['herald push', '42']]);
  browser(stored);
  const unsubscribe = t.mock.fn();
  navigator.serviceWorker.getRegistrations = async () =>
    [{scope: SCOPE, pushManager: {getSubscription: async () => ({unsubscribe})}, getNotifications: async () => []}];
  const {client} = await start();
  new Push(client);
  client.logout();
  await settle();
  assert.deepEqual([stored.size, unsubscribe.mock.callCount()], [0, 1]);
});

test('the next user of a browser finds no notification whose tag theirs could have', async (t) => {
  browser(new Map([['herald push', 'the former user']]));
  const [unsubscribe, close] = [t.mock.fn(), t.mock.fn()];
  navigator.serviceWorker.getRegistrations = async () =>
    [{scope: SCOPE, pushManager: {getSubscription: async () => ({unsubscribe})}, getNotifications: async () => [{close}]}];
  new Push((await connected()).client);
  await settle();
  assert.deepEqual([unsubscribe.mock.callCount(), close.mock.callCount()], [1, 1]);
});

/** Starts two clients in a browser that has Ana's subscription, and returns their sockets. */
async function twoClients(t) {
  browser(new Map([['herald push', 'ana']]));
  const unsubscribe = t.mock.fn();
  navigator.serviceWorker.getRegistrations = async () =>
    [{scope: SCOPE, pushManager: {getSubscription: async () => ({unsubscribe})}, getNotifications: async () => []}];

  await start({token: 'first'});
  await start({token: 'second'});
  return {sockets: world.sockets, ended: () => unsubscribe.mock.callCount() > 0};
}

for (const [users, ends] of [[['ana', 'bob'], false], [['bob', 'ana'], false], [['bob', 'carl'], true]]) {
  test(`a page that connects as ${users.join(' and ')} ${ends ? 'ends' : 'keeps'} Ana's subscription`, async (t) => {
    const {sockets, ended} = await twoClients(t);

    for (const [i, userId] of users.entries()) {
      sockets[i].hello({userId});
      await settle();
    }

    assert.equal(ended(), ends);
  });
}

test("Bob's client ends Ana's subscription if the page's other client closes without connecting", async (t) => {
  const {sockets, ended} = await twoClients(t);
  sockets[0].hello({userId: 'bob'});
  await settle();

  world.clients[1].close();
  await settle();
  assert.equal(ended(), true);
});

test("Ana's closed client does not keep her subscription from ending", async (t) => {
  const {sockets, ended} = await twoClients(t);
  sockets[0].hello({userId: 'ana'});
  world.clients[0].close();
  await settle();

  sockets[1].hello({userId: 'bob'});
  await settle();
  assert.equal(ended(), true);
});

test('a page that returns reads the status of its subscription once to renew it', async () => {
  browser(new Map([['herald push', '42']]));
  Notification.permission = 'granted';
  navigator.serviceWorker.getRegistration = async () => undefined;
  navigator.serviceWorker.register = async () => ({active: {}, pushManager: {subscribe: async () => ({endpoint: 'e'})}});
  world.answers.key = ({url}) => Object.defineProperty(json({key: 'k'})(), 'url', {value: url.href});
  world.answers.subscriptions = json({});
  new Push((await connected()).client);
  for (let i = 0; i < 5; i++) await settle();

  await happen('pageshow');
  for (let i = 0; i < 5; i++) await settle();

  assert.deepEqual(paths(), ['key', 'subscriptions', 'key', 'subscriptions']);
});

test('a page renews its subscription after a reconnect that follows 4001', async () => {
  browser(new Map([['herald push', '42']]));
  Notification.permission = 'granted';
  navigator.serviceWorker.getRegistration = async () => undefined;
  navigator.serviceWorker.register = async () => ({active: {}, pushManager: {subscribe: async () => ({endpoint: 'e'})}});
  world.answers.key = ({url}) => Object.defineProperty(json({key: 'k'})(), 'url', {value: url.href});
  world.answers.subscriptions = json({});
  new Push((await connected()).client);
  for (let i = 0; i < 5; i++) await settle();

  current().drop(4001);
  await advance(1_000);
  current().hello();
  for (let i = 0; i < 5; i++) await settle();

  assert.deepEqual(paths(), ['key', 'subscriptions', 'key', 'subscriptions']);
});

for (const [code, response, kept] of [
  [4002, {suspended: true}, true], [4002, 404, false], [4002, {ended: true}, false],
  [4001, {suspended: true}, true], [4001, 503, true], [4001, {ended: true}, false],
]) {
  test(`after ${code} and ${JSON.stringify(response)} the browser ${kept ? 'keeps' : 'gives up'} its subscription`, async (t) => {
    const stored = new Map([['herald push', '42']]);
    browser(stored);
    navigator.serviceWorker.getRegistration = async () => undefined;
    const later = (request, event) => (queueMicrotask(() => request[event]()), request);
    const objectStore = () => ({get: () => ({result: {subscription: {endpoint: 'e'}}})});
    globalThis.indexedDB = {open: () => later({result: {close() {}, transaction: () => later({objectStore}, 'oncomplete')}}, 'onsuccess')};
    t.after(() => delete globalThis.indexedDB);
    const {client} = await connected();
    Notification.permission = 'denied'; // so that it does not renew
    new Push(client);
    Object.assign(world.answers, {ws: problem(401), replacement: typeof response === 'number' ? problem(response) : json(response)});
    current().drop(code);
    await advance(1_000);
    current().drop();
    for (let i = 0; i < 5; i++) await settle();
    assert.deepEqual([client.state, stored.has('herald push')], ['closed', kept]);
  });
}
