// Runs tests of live resources in the simulated browser.
import assert from 'node:assert/strict';
import '../src/live.js';
import {inBrowser, open} from './in-browser.mjs';
import {LiveResources} from './live-gateway.mjs';

export const TRANSPORTS = {WebSocket: {}, events: {strips: true}, polls: {strips: true, holds: true}};

/** Runs a test with live resources. Its `pass` also gives Node.js the real time that an import takes. */
export function live(name, run, network = {}) {
  inBrowser(name, async (browser, gateway, clock) => {
    Object.assign(gateway, network, {live: new LiveResources(gateway)});
    const pass = async (ms) => {
      for (let left = ms; left > 0; left -= 100) {
        await new Promise((done) => setImmediate(done));
        await clock.pass(Math.min(left, 100));
      }
    };
    const connect = async (options) => {
      const tab = open(browser, {visible: true, ...options});
      await pass(network.holds ? 15_000 : 1_000);
      assert.equal(tab.client.state, 'open');
      return tab;
    };

    await run({browser, gateway, resources: gateway.live, pass, connect});
  });
}

export function onEachTransport(name, run, settings = {}) {
  for (const [transport, network] of Object.entries(TRANSPORTS)) live(`${name} (${transport})`, run, {...network, ...settings});
}
