// node test/walk.mjs [STEPS] [SEED]: a random walk. Tabs come, go, sleep and reload while the
// network, the proxies and the gateway fail. The model knows only what was published, and what each
// tab must have seen of it. It is no node:test, whose hooks on promises make it five times slower.
import assert from 'node:assert/strict';
import {Client} from '../src/client.js';
import {Group} from '../src/group.js';
import {Store} from '../src/store.js';
import {events, polls, webSocket} from '../src/transports.js';
import {Browser, Tab} from './browser.mjs';

const [steps = 100_000, seed = 1] = process.argv.slice(2).map(Number);

/** What one tab has seen, across its reloads: without a hole, and nothing twice. */
class Seen {
  next; // index in the log of what must come next; undefined: not known yet
  constructor(log) { this.log = log; }
  begin(last) { this.next ??= indexAfter(this.log, last); }
  add(id) {
    assert.equal(id, this.log[this.next], `notification ${this.next} is due`);
    this.next++;
  }
}

const indexAfter = (log, id) => {
  let i = log.length;
  while (i > 0 && log[i - 1] > id) i--;
  return i;
};

class Model {
  toasted = new Map(); // id → how often
  due = new Map(); // id → the tabs that have got it, until one toasts it
  newest = []; // the 300 highest ids that were toasted, ascending
  constructor(browser) { this.browser = browser; }

  /** Opens a page with a client. `old` is the page that it reloads. */
  open(visible, old) {
    const tab = new Tab(this.browser, old?.session, visible);
    tab.seen = old?.seen ?? new Seen(this.browser.gateway.log);
    tab.client = new Client('/ws', {}, {env: tab.env, transports: [webSocket, events, polls], Store, Group});
    tab.client.on('open', () => tab.seen.begin(tab.client.lastId));
    tab.client.on('notification', ({id}) => {
      tab.seen.begin(id - 1);
      tab.seen.add(id);
      // The tabs note their last 300 toasts. Of an older notification they cannot tell, and show none.
      const forgotten = this.newest.length === 300 && id < this.newest[0];
      if (!this.toasted.has(id) && !forgotten) this.due.set(id, [...this.due.get(id) ?? [], tab]);
    });
    tab.client.toast(({id}) => {
      this.toasted.set(id, (this.toasted.get(id) ?? 0) + 1);
      this.due.delete(id);
      this.newest.splice(indexAfter(this.newest, id), 0, id);
      if (this.newest.length > 300) this.newest.shift();
    });
    return tab;
  }

  /**
   * Once nothing disturbs them any more, all tabs are live and complete, over one connection. Those
   * that sleep on disturb no other.
   */
  async calm(wake) {
    const {gateway, tabs} = this.browser;
    Object.assign(gateway, {status: 0, strips: false, holds: false});
    this.browser.connect(true);
    for (const tab of tabs) if (tab.frozen && wake) tab.thaw();
    await this.browser.clock.pass(180_000);
    gateway.publish();
    await this.browser.clock.pass(2_000);
    for (const {client, seen, frozen} of tabs) {
      if (frozen) continue;
      assert.equal(client.state, 'open');
      assert.equal(seen.next, gateway.log.length, 'a tab lacks notifications');
    }
    if (!wake) return;
    assert.equal(gateway.open.size, tabs.size && 1, 'connections');
    for (const [id, holders] of this.due) assert(!holders.some((tab) => tabs.has(tab)), `no tab has toasted ${id}`);
  }
}

/** What can happen, and how often. */
const ACTIONS = Object.entries({
  publish: 30, publishMany: 3, open: 4, close: 3, crash: 1, reload: 3, show: 6, hide: 4, freeze: 2, sleep: 1, thaw: 6,
  network: 3, logIn: 1, drain: 1, refuse: 1, accept: 3, strip: 1, hold: 1, pass: 2, wait: 6,
}).flatMap(([name, weight]) => Array(weight).fill(name));

async function step(model) {
  const {browser} = model;
  const {gateway, random, clock} = browser;
  const tabs = [...browser.tabs];
  const tab = random.one(tabs);
  switch (random.one(ACTIONS)) {
    case 'publish': gateway.publish(); break;
    case 'publishMany': for (let n = random.below(60); n > 0; n--) gateway.publish(); break;
    case 'open': if (tabs.length < 6) model.open(random() < 0.5); break;
    case 'close': tab?.close(true); break;
    case 'crash': tab?.close(false); break;
    case 'reload':
      if (!tab || tab.frozen) break;
      tab.close(true);
      await clock.pass(random.below(300));
      model.open(tab.env.document.visibilityState === 'visible', tab);
      break;
    case 'show': tab?.show(true); break;
    case 'hide': tab?.show(false); break;
    case 'freeze': if (tab && !tab.frozen) tab.freeze(true); break;
    case 'sleep': if (tab && !tab.frozen) tab.freeze(false); break;
    case 'thaw': if (tab?.frozen) tab.thaw(); break;
    case 'network': browser.connect(!browser.online); break;
    case 'logIn': if (tab && !tab.frozen) clock.after(0, tab, () => tab.client.reconnect()); break;
    case 'drain': gateway.close(); break;
    case 'refuse': gateway.status = random.one([500, 502, 503, 429]); break;
    case 'accept': gateway.status = 0; break;
    case 'strip': gateway.strips = true; break;
    case 'hold': gateway.holds = true; break;
    case 'pass': gateway.strips = gateway.holds = false; break;
    case 'wait': await clock.pass(random.below(20_000)); break;
  }
  await clock.pass(random.below(400));
}

const browser = new Browser(seed);
browser.late = 1_000;
Date.now = performance.now = () => browser.clock.now;
Math.random = browser.random;
const model = new Model(browser);
let at = 0;
const fail = (err) => {
  console.error(`step ${at} of seed ${seed}:`, err);
  process.exit(1);
};
process.on('uncaughtException', fail);
// The client reports an error of a listener this way; no task of Node's runs during the walk.
globalThis.setTimeout = (run) => {
  try { run(); } catch (err) { fail(err); }
};
for (; at < steps; at++) {
  await step(model);
  if (at % 250 === 249) await model.calm(at % 500 === 499);
}
const toasts = [...model.toasted.values()];
console.log(`${steps} steps, ${browser.gateway.log.length} notifications, ${toasts.length} toasted, ${toasts.filter((n) => n > 1).length} twice, ${model.due.size} never`);
