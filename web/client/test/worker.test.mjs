// The built service worker, in a scope that has only what it uses.
import {test} from 'node:test';
import assert from 'node:assert/strict';
import {readFileSync} from 'node:fs';
import {runInNewContext} from 'node:vm';

const script = readFileSync(new URL('../dist/herald-sw.js', import.meta.url), 'utf8');

for (const [browser, userAgent, shows] of [
  ['Safari 17', 'Mozilla/5.0 (Macintosh; Intel Mac OS X 10_15_7) AppleWebKit/605.1.15 (KHTML, like Gecko) Version/17.6 Safari/605.1.15', true],
  ['an app on an iPhone\'s home screen', 'Mozilla/5.0 (iPhone; CPU iPhone OS 17_6 like Mac OS X) AppleWebKit/605.1.15 (KHTML, like Gecko) Mobile/15E148', true],
  ['Chrome', 'Mozilla/5.0 (X11; Linux x86_64) AppleWebKit/537.36 (KHTML, like Gecko) Chrome/140.0.0.0 Safari/537.36', false],
  ['Firefox', 'Mozilla/5.0 (X11; Linux x86_64; rv:140.0) Gecko/20100101 Firefox/140.0', false],
]) {
  test(`beside a visible page that is connected, ${browser} shows ${shows ? 'the message' : 'nothing'}`, async () => {
    const [listeners, shown] = [{}, []];
    const page = {visibilityState: 'visible', postMessage: (_, [port]) => port.onmessage({data: true})};
    const scope = {
      URL, location: {href: 'https://app.test/herald-sw.js'}, navigator: {userAgent}, setTimeout() {},
      MessageChannel: class { constructor() { this.port1 = this.port2 = {}; } },
      clients: {matchAll: async () => [page]}, registration: {showNotification: (title) => shown.push(title)},
      addEventListener: (type, listener) => { listeners[type] = listener; },
    };
    const names = Object.keys(scope.self = scope);
    runInNewContext(script, scope);
    assert.deepEqual(Object.keys(scope), names, 'it adds no name to a worker that imports it');
    await new Promise((waitUntil) => listeners.push({data: {json: () => ({web_push: 8030, notification: {title: 'Hi'}})}, waitUntil}));
    assert.deepEqual(shown, shows ? ['Hi'] : []);
  });
}

test('a notification has the options and the app\'s data of its message', async () => {
  const [listeners, shown] = [{}, []];
  const scope = {
    URL, location: {href: 'https://app.test/herald-sw.js'}, clients: {matchAll: async () => []},
    registration: {showNotification: (_, options) => shown.push(JSON.stringify(options))},
    addEventListener: (type, listener) => { listeners[type] = listener; },
  };
  runInNewContext(script, scope.self = scope);
  const notification = {title: 'Hi', navigate: '/a', icon: '/ana.png', tag: 't', renotify: true, data: {id: 7, orderId: '7'}};
  await new Promise((waitUntil) => listeners.push({data: {json: () => ({web_push: 8030, notification})}, waitUntil}));
  assert.deepEqual(JSON.parse(shown[0]), {icon: '/ana.png', tag: 't', renotify: true, data: {id: 7, orderId: '7', navigate: '/a'}});
});

const subscription = {endpoint: 'https://push.test/1', keys: {p256dh: 'point', auth: 'secret'}};

/** An IndexedDB that has one record. */
const databaseWith = (record) => ({open() {
  const transaction = {objectStore: () => ({get: () => ({result: record})})};
  const opening = {result: {transaction: () => transaction, close() {}}};
  queueMicrotask(() => {
    opening.onsuccess();
    transaction.oncomplete();
  });
  return opening;
}});

/**
 * Clicks one of Ana's notifications while the site is closed, and returns the worker's POST requests.
 *
 * @param {{data?: object, cookie?: string, responses?: number[], checksUser?: boolean}} setup `cookie`: whom it logs in.
 *   `responses`: of /push/read, before it succeeds. `checksUser`: false for a node of 0.14.0.
 */
async function click({data = {id: 7}, cookie, responses = [], checksUser = true}) {
  const [listeners, posted] = [{}, []];
  const fetch = async ({pathname, searchParams}, {body}) => {
    assert.equal(searchParams.get('heraldUser'), 'ana');
    if (body) posted.push([pathname, JSON.parse(body)]);
    if (checksUser && cookie === 'bob' && pathname === '/herald/poll') return Response.json({error: 'other_user'}, {status: 400});
    if (pathname !== '/herald/push/read') return Response.json({hello: {userId: cookie}}, {status: cookie ? 200 : 401});

    const status = responses.shift() ?? 204;
    return new Response(null, {status});
  };
  const scope = {
    URL, fetch, location: {href: 'https://app.test/herald-sw.js?gateway=https://gateway.test/herald/'}, setTimeout: (run) => setTimeout(run),
    indexedDB: databaseWith({userId: 'ana', subscription}), clients: {matchAll: async () => [], openWindow: async () => null},
    addEventListener: (type, listener) => { listeners[type] = listener; },
  };
  scope.self = scope;
  runInNewContext(script, scope);

  const notification = {data: {...data, navigate: 'https://elsewhere.test/'}, close() {}};
  await new Promise((waitUntil) => { listeners.notificationclick({notification, waitUntil}); });
  return posted;
}

const bySecret = ['/herald/push/read', {userId: 'ana', subscription, id: 7}];
const byCookie = ['/herald/inbox/state', {ids: [7], read: true}];

test('without a cookie, a click is marked with the secret of the subscription', async () => {
  assert.deepEqual((await click({})).at(-1), bySecret);
});

test('a click uses the cookie of its own user, and never that of another', async () => {
  assert.deepEqual(await click({cookie: 'ana'}), [byCookie]);
  assert.deepEqual(await click({cookie: 'bob'}), [bySecret]);
  assert.deepEqual(await click({cookie: 'bob', checksUser: false}), [bySecret]);
});

test('a click on a digest of several marks nothing', async () => {
  assert.deepEqual(await click({data: {digest: {count: 2, first: 6, last: 7}}}), []);
});

test('the worker gives up a click that the gateway keeps rejecting', async () => {
  assert.equal((await click({cookie: 'bob', responses: Array(100).fill(404)})).length, 1);
});
