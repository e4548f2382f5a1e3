// Runs clients in the simulated browser.
import {test} from 'node:test';
import {Client} from '../src/client.js';
import {Group} from '../src/group.js';
import {Store} from '../src/store.js';
import {events, polls, webSocket} from '../src/transports.js';
import {Browser, Tab, dice} from './browser.mjs';

const [realNow, realRandom] = [Date.now, Math.random];

/** Runs a test in a new browser. */
export function inBrowser(name, run) {
  test(name, async () => {
    const browser = new Browser(7);
    Date.now = () => browser.clock.now + browser.clockError;
    performance.now = () => browser.clock.now;
    Math.random = dice(1);
    try {
      await run(browser, browser.gateway, browser.clock);
    } finally {
      [Date.now, Math.random] = [realNow, realRandom];
      delete performance.now;
    }
  });
}

export function open(browser, {visible = false, session, options = {}, without = [], origin, listens = true} = {}) {
  const tab = new Tab(browser, session, visible);
  tab.env.origin = origin;
  for (const name of without) delete tab.env[name];
  tab.client = new Client('/ws', options, {env: tab.env, transports: [webSocket, events, polls], Store, Group});
  tab.got = [];
  tab.states = [];
  if (listens) tab.client.on('notification', ({id}) => tab.got.push(id));
  tab.client.on('state', (change) => tab.states.push(change));
  return tab;
}

export const leader = (browser) => [...browser.gateway.open][0]?.tab;
