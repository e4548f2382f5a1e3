// A page acts only for the user whom it shows.
import assert from 'node:assert/strict';
import {inBrowser, open} from './in-browser.mjs';

/** @type {Record<string, (gateway: import('./browser.mjs').Gateway) => void>} */
const PROXIES = {
  WebSocket: () => {},
  events: (gateway) => { gateway.strips = true; },
  polls: (gateway) => { Object.assign(gateway, {strips: true, holds: true}); },
};

/** @type {Record<string, (client: import('../src/herald.js').Herald, gateway: import('./browser.mjs').Gateway) => unknown>} */
const STEPS = {
  'a list': (client) => client.inbox(),
  'a mute': (client) => client.mute('issue:1'),
  'a request': (client) => client.request('inbox/state?workspace=acme', {method: 'POST', body: '{}'}),
  'a reconnect': (_, gateway) => gateway.close(),
};

/**
 * Opens three tabs of user 42, and then gives the browser the cookie of user 43.
 *
 * @param {import('./browser.mjs').Browser} browser
 */
async function changeCookie(browser) {
  const tabs = [open(browser), open(browser), open(browser)];
  await browser.clock.pass(60_000);

  for (const tab of tabs) {
    tab.clears = [];
    tab.client.on('clear', ({userId, loggedOut}) => tab.clears.push([userId, loggedOut]));
  }

  browser.gateway.userId = '43';
  return tabs;
}

for (const [transport, proxy] of Object.entries(PROXIES)) {
  for (const [name, step] of Object.entries(STEPS)) {
    inBrowser(`${name} with another user's cookie does nothing, and clears all tabs (${transport})`, async (browser, gateway, clock) => {
      proxy(gateway);
      const tabs = await changeCookie(browser);

      Promise.allSettled([step(tabs[2].client, gateway), step(tabs[2].client, gateway)]);
      await clock.pass(60_000);

      assert.deepEqual(gateway.requests.filter(({user}) => user === '43'), []);
      for (const {client, clears} of tabs) assert.deepEqual([client.state, clears], ['closed', [['42', true]]]);
    });
  }
}

inBrowser('a mark that is pending is not sent for the next user, also after reconnect()', async (browser, gateway, clock) => {
  gateway.strips = true;
  const [{client}] = await changeCookie(browser);

  client.mark(1, {read: true});
  await clock.pass(5_000);
  client.reconnect();
  await clock.pass(5_000);

  assert.deepEqual([client.userId, gateway.requests.filter(({path}) => path === 'inbox/state')], ['43', []]);
});

inBrowser('requests that began before reconnect() name the former user, and do not close the next one\'s client', async (browser, gateway, clock) => {
  const [{client}] = await changeCookie(browser);
  client.on('clear', ({request}) => request('inbox/mutes'));

  const results = Promise.allSettled([client.mute('issue:1'), client.request('inbox/mutes')]);
  client.reconnect();
  await clock.pass(5_000);
  await results;

  assert.deepEqual([client.state, client.userId], ['open', '43']);
  assert.deepEqual(gateway.requests.filter(({path}) => path === 'inbox/mutes'), []);
});

inBrowser('a listener whose request is rejected at each clear causes only one', async (browser, _, clock) => {
  const [{client, clears}] = await changeCookie(browser);
  client.on('clear', ({request}) => request('inbox/mutes'));

  client.request('inbox');
  await clock.pass(5_000);

  assert.equal(clears.length, 1);
});

inBrowser('on a node that ignores the named user, the hello still closes the page', async (browser, gateway, clock) => {
  gateway.checksUser = false;
  const tabs = await changeCookie(browser);

  gateway.close();
  await clock.pass(60_000);

  for (const {client, clears} of tabs) assert.deepEqual([client.state, clears], ['closed', [['42', true]]]);
});
