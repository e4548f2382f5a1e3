// Tabs whose tokens differ: one has expired, or belongs to another user.
import assert from 'node:assert/strict';
import {inBrowser, leader, open} from './in-browser.mjs';

const MINUTE = 60_000;

let issued = 0;

/** Returns a new JWT. The simulated gateway takes the user from the claim `user`. */
function sign(user, seconds, claims = {}) {
  const payload = JSON.stringify({user, exp: Date.now() / 1000 + seconds, ...claims});
  return `h.${Buffer.from(payload).toString('base64url')}.signature${issued++}`;
}

/** Opens a tab and lets it connect. It collects its `clear` events. */
async function openWith(browser, token, visible) {
  const tab = open(browser, {visible, options: {token}});
  tab.clears = [];
  tab.client.on('clear', (clear) => tab.clears.push(clear));
  await browser.clock.pass(1_000);

  return tab;
}

const TRANSPORTS = {
  WebSocket: {},
  SSE: {strips: true},
  polling: {strips: true, holds: true},
};

/** Expects that the tabs were never cleared or closed, stay connected, and toast a new notification once. */
async function assertWorking(browser, tabs) {
  const {gateway, clock} = browser;
  const toasts = [];
  for (const tab of tabs) tab.client.toast(({id}) => toasts.push(id));

  const changes = () => [...browser.tabs].map(({states}) => (states.at(-1).state === 'closed' || tabs.some((tab) => tab.states === states) ? states.length : 0));
  const before = changes();
  gateway.publish();
  await clock.pass(2 * MINUTE);

  for (const {client, clears, states, got} of tabs) {
    assert.deepEqual([client.state, clears, got], ['open', [], gateway.log]);
    assert.ok(states.every(({state}) => state !== 'closed'));
  }
  assert.deepEqual(toasts, [gateway.last]);
  assert.deepEqual(changes(), before, 'the tabs have settled');
}

for (const [transport, proxy] of Object.entries(TRANSPORTS)) {
  for (const [kind, option] of Object.entries({string: (token) => token, function: (token) => () => token})) {
    for (const order of ['old new', 'new old', 'old old new', 'old new new', 'new old new']) {
      for (const shown of ['old', 'new', 'no']) {
        inBrowser(`an old tab's ${kind} token expires: ${transport}, tabs ${order}, ${shown} tab visible`, async (browser, gateway, clock) => {
          Object.assign(gateway, proxy);
          const tabs = {old: [], new: []};
          for (const age of order.split(' ')) {
            const token = option(sign('ana', age === 'old' ? 120 : 3_600));
            tabs[age].push(await openWith(browser, token, age === shown && !tabs[age].length));
          }

          await clock.pass(5 * MINUTE);
          await assertWorking(browser, tabs.new);
        });
      }
    }
  }
}

inBrowser('a tab whose token has expired takes over from a leader that is closed, and the third tab goes on', async (browser, gateway, clock) => {
  const first = await openWith(browser, sign('ana', 3_600));
  const expired = await openWith(browser, sign('ana', 60));
  const last = await openWith(browser, sign('ana', 3_600));
  await clock.pass(2 * MINUTE);

  first.close(true);
  await clock.pass(MINUTE);

  await assertWorking(browser, [last]);
  assert.deepEqual([expired.client.state, expired.client.userId, gateway.open.size], ['closed', undefined, 1]);
});

for (const [problem, token] of Object.entries({
  400: () => sign('ana', 3_600, {status: 400}),
  403: () => sign('ana', 3_600, {status: 403}),
  'a function that reports a logout': () => () => Promise.reject(Object.assign(new Error('logged out'), {status: 401})),
  'a function whose tokens are all rejected': () => () => sign('ana', -1),
})) {
  inBrowser(`a leader that fails with ${problem} does not stop a tab with a valid token`, async (browser, gateway, clock) => {
    const earlier = await openWith(browser, sign('ana', 3_600));
    earlier.close(true);
    await clock.pass(1_000);

    open(browser, {options: {token: token()}});
    const valid = await openWith(browser, sign('ana', 3_600));
    await clock.pass(MINUTE);

    await assertWorking(browser, [valid]);
  });
}

inBrowser('all tabs close once the last token has expired', async (browser, gateway, clock) => {
  const tabs = [await openWith(browser, sign('ana', 60)), await openWith(browser, sign('ana', 120)), await openWith(browser, sign('ana', 180))];
  await clock.pass(5 * MINUTE);

  assert.deepEqual(tabs.map(({client}) => [client.state, client.userId]), Array(3).fill(['closed', undefined]));
  assert.equal(gateway.open.size, 0);
});

inBrowser('tabs whose token functions have all given up follow the next login', async (browser, gateway, clock) => {
  let life = 60;
  const token = () => sign('ana', life);
  const tabs = [await openWith(browser, token), await openWith(browser, token), await openWith(browser, token)];
  life = -1;
  await clock.pass(5 * MINUTE);
  assert.deepEqual(tabs.map(({client}) => client.state), ['closed', 'closed', 'closed']);

  life = 3_600;
  tabs[0].client.reconnect();
  await clock.pass(10_000);
  assert.deepEqual([gateway.open.size, ...tabs.map(({client}) => client.state)], [1, 'open', 'open', 'open']);
});

/** Expects that a tab shows nothing of Ana, and has been told that she is gone. */
function assertCleared({client, clears}) {
  assert.deepEqual([client.userId, client.unread], [undefined, 0]);
  assert.deepEqual([clears.at(-1)?.userId, clears.at(-1)?.loggedOut], ['ana', true]);
}

const changesOf = (gateway, user) => gateway.requests.filter((request) => request.user === user && request.path.startsWith('inbox') && request.path !== 'inbox/token');

for (const [transport, proxy] of Object.entries(TRANSPORTS)) {
  inBrowser(`all tabs clear when a renewal returns another user's token: ${transport}`, async (browser, gateway, clock) => {
    Object.assign(gateway, proxy);
    let user = 'ana';
    const token = () => sign(user, 1_000);
    const tabs = [await openWith(browser, token), await openWith(browser, token), await openWith(browser, token)];
    await clock.pass(MINUTE);
    gateway.publish();
    await clock.pass(MINUTE);

    user = 'bob';
    await clock.pass(730_000); // Ana's tokens are valid for another 150 s

    tabs.forEach(assertCleared);
    assert.deepEqual(changesOf(gateway, 'bob'), []);
  });

  inBrowser(`a tab that is shown notices another user's token, and tells the other tabs: ${transport}`, async (browser, gateway, clock) => {
    Object.assign(gateway, proxy);
    let user = 'ana';
    const token = () => sign(user, 3_600);
    const tabs = [await openWith(browser, token), await openWith(browser, token), await openWith(browser, token)];
    await clock.pass(MINUTE);

    user = 'bob';
    tabs.find((tab) => tab !== leader(browser)).show(true);
    await clock.pass(100);
    assert.deepEqual(tabs.map(({client}) => client.userId), [undefined, undefined, undefined]);

    await clock.pass(MINUTE);
    tabs.forEach(assertCleared);
  });

  inBrowser(`Ana's marks, acks and requests are not sent as Bob: ${transport}`, async (browser, gateway, clock) => {
    Object.assign(gateway, proxy);
    let user = 'ana';
    const tab = await openWith(browser, () => sign(user, 29), true); // so short that each request needs a new token
    await clock.pass(15_000);
    gateway.publish();
    await clock.pass(200);
    assert.equal(tab.client.userId, 'ana');

    user = 'bob';
    tab.client.mark(gateway.last, {archived: true});
    tab.client.readAll();
    await assert.rejects(Promise.race([tab.client.act(gateway.last, 'accept'), clock.pass(1_000)]));
    assert.equal(tab.client.userId, undefined);
    await clock.pass(MINUTE);
    await assert.rejects(Promise.race([tab.client.readAbout('issue:1'), clock.pass(1_000)]));

    tab.client.reconnect();
    await clock.pass(MINUTE);
    assert.deepEqual([tab.client.userId, changesOf(gateway, 'bob')], ['bob', []]);
  });
}

inBrowser('a tab without the connection notices that its own function has changed the user', async (browser, gateway, clock) => {
  let user = 'ana';
  const first = await openWith(browser, () => sign('ana', 1_000));
  const second = await openWith(browser, () => sign(user, 1_000));

  user = 'bob';
  await clock.pass(850_000);

  assertCleared(second);
  await assertWorking(browser, [first]);
});

for (const [name, [ana, bob]] of Object.entries({
  'IDs that are not ASCII': [['añá'], ['añé']],
  'another claim with the same value': [['1', {org: '1'}], ['2', {org: '1'}]],
})) {
  inBrowser(`another user's token is noticed with ${name}`, async (browser, gateway, clock) => {
    let [user, claims] = ana;
    const {client} = await openWith(browser, () => sign(user, 1_000, claims));

    [user, claims] = bob;
    await clock.pass(850_000);
    assert.equal(client.userId, undefined);
  });
}

inBrowser('new tokens of the same user clear nothing, whatever else changes in them', async (browser, gateway, clock) => {
  const token = () => sign('ana', 100, {roles: Array(issued % 3).fill('admin'), jti: issued});
  const tabs = [await openWith(browser, token), await openWith(browser, token)];
  await clock.pass(10 * MINUTE);

  await assertWorking(browser, tabs);
});

inBrowser('a request that waits for its token during reconnect() is not sent as the next user', async (browser, gateway, clock) => {
  let user = 'ana';
  const tab = await openWith(browser, () => new Promise((done) => { clock.after(100, null, () => done(sign(user, 29))); }));

  const outcome = tab.client.readAbout('issue:1').then(() => 'sent', () => 'rejected');
  user = 'bob';
  tab.client.reconnect();
  await clock.pass(5_000);

  assert.deepEqual([await outcome, tab.client.userId, changesOf(gateway, 'bob')], ['rejected', 'bob', []]);
});

inBrowser('checkToken() notices another user, and many calls ask a slow function only twice', async (browser, gateway, clock) => {
  let user = 'ana';
  let calls = 0;
  const tab = await openWith(browser, () => new Promise((done) => { clock.after(50, null, () => done(sign(user, 3_600, {call: calls++}))); }));

  calls = 0;
  for (let i = 0; i < 100; i++) {
    tab.client.checkToken();
    await clock.pass(20);
  }
  await clock.pass(MINUTE);
  assert.deepEqual([calls, tab.clears], [2, []]);

  user = 'bob';
  tab.client.checkToken();
  await clock.pass(1_000);
  assertCleared(tab);
});

inBrowser('checkToken() notices another user while a new tab is still connecting', async (browser, gateway, clock) => {
  let user = 'ana';
  await openWith(browser, sign('ana', 3_600));

  gateway.delay = 500;
  const {client} = open(browser, {options: {token: () => sign(user, 3_600)}});
  await clock.pass(100);
  user = 'bob';
  client.checkToken();
  await clock.pass(10_000);

  assert.equal(client.userId, 'bob');
});
