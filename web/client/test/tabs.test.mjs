// Several tabs of one browser, in a simulated one.
import assert from 'node:assert/strict';
import {Tab} from './browser.mjs';
import {inBrowser, leader, open} from './in-browser.mjs';

inBrowser('ten tabs have one connection, the same notifications and the same badge', async (browser, gateway, clock) => {
  const tabs = Array.from({length: 10}, () => open(browser));
  await clock.pass(5_000);
  assert.equal(gateway.open.size, 1);
  for (let i = 0; i < 20; i++) gateway.publish();
  await clock.pass(1_000);
  for (const tab of tabs) {
    assert.deepEqual(tab.got, gateway.log);
    assert.equal(tab.client.unread, 20);
  }
  assert.equal(gateway.open.size, 1);
});

inBrowser('the leader\'s death hands over within a second, and nothing is lost or doubled', async (browser, gateway, clock) => {
  const tabs = Array.from({length: 5}, () => open(browser));
  await clock.pass(5_000);
  for (let n = 0; n < 4; n++) {
    const old = leader(browser);
    gateway.publish();
    old.close(n % 2 === 0);
    gateway.publish();
    await clock.pass(1_000);
    assert.equal(gateway.open.size, 1);
    assert.notEqual(leader(browser), old);
  }
  gateway.publish();
  await clock.pass(1_000);
  assert.deepEqual(tabs.find((tab) => !tab.gone).got, gateway.log);
});

inBrowser('a new tab is live soon, though notifications never pause', async (browser, gateway, clock) => {
  open(browser);
  await clock.pass(1_000);
  const second = open(browser);
  for (let i = 0; i < 300; i++) {
    gateway.publish();
    await clock.pass(1);
  }
  assert.equal(second.client.state, 'open');
  await clock.pass(1_000);
  assert.deepEqual(second.got, gateway.log);
});

inBrowser('a visible tab takes the connection over from one that stays hidden', async (browser, gateway, clock) => {
  open(browser);
  await clock.pass(1_000);
  const visible = open(browser, {visible: true});
  await clock.pass(1_000);
  assert.notEqual(leader(browser), visible);
  await clock.pass(30_000);
  assert.equal(leader(browser), visible);
  assert.equal(gateway.open.size, 1);
});

inBrowser('each notification is toasted in one tab, though the leader is killed 20 times', async (browser, gateway, clock) => {
  const toasts = new Map();
  const add = (visible) => {
    const tab = open(browser, {visible});
    tab.client.toast(({id}) => toasts.set(id, [...toasts.get(id) ?? [], tab]));
  };
  for (let i = 0; i < 10; i++) add(i === 0);
  await clock.pass(5_000);
  for (let i = 0; i < 500; i++) {
    gateway.publish();
    await clock.pass(20); // a second must not close all tabs that know a notification
    if (i % 25 === 20) {
      leader(browser)?.close(i % 2 === 0);
      add(true);
    }
  }
  await clock.pass(5_000);
  assert.equal(toasts.size, 500);
  assert.equal([...toasts.values()].filter((tabs) => tabs.length !== 1).length, 0);
});

inBrowser('a toast goes to the tab that shows its workspace, also if that is hidden', async (browser, gateway, clock) => {
  const toasts = [];
  const add = (name, visible, shows) => open(browser, {visible}).client.toast(({id}) => toasts.push(`${name} ${id}`), shows);
  add('odd', true, ({id}) => id % 2 === 1);
  await clock.pass(1_000);
  add('even', false, ({id}) => id % 2 === 0);
  await clock.pass(5_000);

  for (let i = 0; i < 4; i++) {
    gateway.publish();
    await clock.pass(8_000);
  }

  assert.equal(toasts.length, 4);
  for (const toast of toasts) assert.match(toast, /^(odd \d*[13579]|even \d*[02468])$/);
});

inBrowser('a page that is closed before it can toast leaves that to another one', async (browser, gateway, clock) => {
  const toasts = new Map();
  const add = () => {
    const tab = open(browser, {visible: true});
    tab.client.toast(({id}) => toasts.set(id, (toasts.get(id) ?? 0) + 1));
    return tab;
  };
  add();
  for (let i = 0; i < 50; i++) {
    add();
    await clock.pass(1_000);
    const old = leader(browser);
    old.client.on('notification', () => old.close(true)); // it asks for the lock next
    gateway.publish();
    await clock.pass(5_000);
  }
  assert.deepEqual([...toasts.values()], Array(50).fill(1));
});

inBrowser('a toast is not repeated if its tab is killed before the others have heard of it', async (browser, gateway, clock) => {
  browser.late = 1_000;
  const toasts = new Map();
  const add = () => open(browser, {visible: true, options: {store: false}}).client.toast(({id}) => toasts.set(id, (toasts.get(id) ?? 0) + 1));
  add();
  add();
  for (let i = 0; i < 20; i++) {
    add();
    await clock.pass(5_000);
    for (let n = 0; n < 10; n++) gateway.publish();
    await clock.pass(300);
    leader(browser).close(false);
    await clock.pass(10_000);
  }
  assert.deepEqual([...toasts.values()], Array(200).fill(1));
});

inBrowser('a toast that no tab could show before it was closed appears on the next page, once', async (browser, gateway, clock) => {
  const toasts = [];
  const add = (visible) => {
    const tab = open(browser, {visible});
    tab.client.toast(({id}) => toasts.push(id));
    return tab;
  };
  const tabs = [open(browser, {visible: true}), add(false)]; // the hidden tab waits for the visible one, which shows no toasts
  await clock.pass(3_000);
  gateway.publish();
  await clock.pass(500);
  assert.deepEqual([tabs[1].got, toasts], [gateway.log, []]);
  for (const tab of tabs) tab.close();
  for (let i = 0; i < 2; i++) {
    const tab = add(true);
    await clock.pass(10_000);
    assert.deepEqual(toasts, gateway.log);
    tab.close();
  }
});

inBrowser('a toast appears in the visible tab', async (browser, gateway, clock) => {
  const shown = [];
  for (const visible of [false, true, false]) {
    const tab = open(browser, {visible});
    tab.client.toast(() => shown.push(tab.env.document.visibilityState));
  }
  await clock.pass(5_000);
  for (let i = 0; i < 10; i++) {
    gateway.publish();
    await clock.pass(300);
  }
  for (const tab of browser.tabs) tab.show(false);
  await clock.pass(20_000);
  gateway.publish();
  await clock.pass(3_000);
  assert.deepEqual(shown, [...Array(10).fill('visible'), 'hidden']);
});

inBrowser('of many tabs that take the connection from a frozen one at once, one has it', async (browser, gateway, clock) => {
  const {random} = Math;
  Math.random = () => 0.5;
  try {
    const tabs = Array.from({length: 6}, () => open(browser, {visible: true}));
    await clock.pass(5_000);
    for (let i = 0; i < 5; i++) {
      const frozen = leader(browser);
      frozen.freeze(false);
      for (const tab of tabs) tab.show(true); // they ask for the leader at the same time
      await clock.pass(30_000);
      frozen.thaw();
      await clock.pass(30_000);
      assert.equal(gateway.open.size, 1);
      gateway.publish();
    }
    await clock.pass(1_000);
    for (const {got} of tabs) assert.deepEqual(got, gateway.log);
  } finally {
    Math.random = random;
  }
});

inBrowser('a page that slept through many notifications toasts none of them again', async (browser, gateway, clock) => {
  const toasts = new Map();
  for (let i = 0; i < 2; i++) open(browser, {visible: true}).client.toast(({id}) => toasts.set(id, (toasts.get(id) ?? 0) + 1));
  await clock.pass(5_000);
  const asleep = leader(browser);
  asleep.freeze(false);
  await clock.pass(10_000);
  for (let i = 0; i < 1_500; i++) {
    gateway.publish();
    await clock.pass(10);
  }
  await clock.pass(20_000);
  asleep.thaw();
  await clock.pass(20_000);
  assert.equal(toasts.size, 1_500);
  assert.deepEqual([...toasts.values()].filter((n) => n > 1), []);
});

for (const [name, end] of Object.entries({'runs on': () => {}, 'is closed': (tab) => tab.close(true), 'is killed': (tab) => tab.close(false)})) {
  inBrowser(`toasts that a slow page has locked are not lost: it ${name}`, async (browser, gateway, clock) => {
    const toasts = new Map();
    const tabs = Array.from({length: 4}, () => open(browser, {visible: true}));
    for (const tab of tabs) tab.client.toast(({id}) => toasts.set(id, (toasts.get(id) ?? 0) + 1));
    await clock.pass(5_000);
    const slow = tabs.find((tab) => tab !== leader(browser));
    leader(browser).show(false);
    slow.lag = 60_000;
    for (let i = 0; i < 1_200; i++) { // more than a tab remembers
      gateway.publish();
      await clock.pass(10);
    }
    end(slow);
    await clock.pass(120_000);
    assert.equal(toasts.size, 1_200);
    assert.deepEqual([...toasts.values()].filter((n) => n > 1), []);
  });
}

inBrowser('a browser that starts again goes on where it was', async (browser, gateway, clock) => {
  const first = open(browser);
  await clock.pass(1_000);
  gateway.publish();
  await clock.pass(1_000);
  first.close(true);
  gateway.publish();
  gateway.publish();
  await clock.pass(60_000);
  const second = open(browser);
  await clock.pass(1_000);
  assert.deepEqual([first.got, second.got], [gateway.log.slice(0, 1), gateway.log.slice(1)]);
});

inBrowser('store: false begins live, since begins there', async (browser, gateway, clock) => {
  open(browser);
  await clock.pass(1_000);
  for (let i = 0; i < 3; i++) gateway.publish();
  await clock.pass(1_000);
  const [live, all] = [open(browser, {options: {store: false}}), open(browser, {options: {since: 0}})];
  await clock.pass(3_000);
  gateway.publish();
  await clock.pass(1_000);
  assert.deepEqual([live.got, all.got], [gateway.log.slice(3), gateway.log]);
  assert.equal(gateway.open.size, 1);
});

inBrowser('a revoked session stops all tabs, and a new log-in in one brings all back', async (browser, gateway, clock) => {
  const tabs = Array.from({length: 3}, () => open(browser));
  await clock.pass(5_000);
  gateway.status = 401;
  gateway.close(4002, 'session revoked');
  await clock.pass(60_000);
  for (const {client, states} of tabs) {
    assert.equal(client.state, 'closed');
    assert.match(states.at(-1).reason, /\(4002\): session revoked\. Log in again, then call reconnect\(\)\./);
  }
  assert.equal(gateway.open.size, 0);
  assert.deepEqual([browser.storage, ...tabs.map((tab) => tab.session)].flatMap((area) => [...area.values()].filter(Boolean)), [], 'what is stored');
  gateway.publish();
  gateway.status = 0;
  tabs[1].client.reconnect();
  await clock.pass(5_000);
  for (const {client, got} of tabs) assert.deepEqual([client.state, got], ['open', gateway.log]);
  assert.equal(gateway.open.size, 1);
});

/** Ways in which the second of two tabs needs a connection of its own soon after the session has ended. */
const HANDOVERS = {
  'the leader is closed': async ([first], {clock}) => {
    await clock.pass(300);
    first.close(true);
  },
  'the leader is closed, and its messages are late': async ([first, second], {clock, channels}) => {
    [...channels].find(({tab}) => tab === second).at = clock.now + 400;
    await clock.pass(300);
    first.close(true);
  },
  'the leader gives up, and its messages are late': async ([, second], {clock, channels}) => {
    [...channels].find(({tab}) => tab === second).at = clock.now + 2_000;
  },
};

for (const [name, handOver] of Object.entries(HANDOVERS)) {
  for (const [outcome, status, state, code] of [['a logout', 401, 'closed', 4002], ['a new session', 0, 'open', undefined]]) {
    inBrowser(`a revocation ends in ${outcome} if ${name}`, async (browser, gateway, clock) => {
      const tabs = [open(browser)];
      await clock.pass(1_000);
      tabs.push(open(browser));
      await clock.pass(5_000);
      let loggedOut = false;
      tabs[1].client.on('clear', (clear) => { loggedOut ||= clear.loggedOut; });
      gateway.status = 401;
      gateway.close(4002, 'session revoked');
      clock.after(950, null, () => { gateway.status = status; });
      await handOver(tabs, browser);
      await clock.pass(60_000);
      const last = tabs[1].states.at(-1);
      assert.deepEqual([last.state, last.code, loggedOut], [state, code, status === 401]);
    });
  }
}

const CREDENTIALS = {'a cookie': {}, 'a token': {token: 'secret'}};

/** Opens a hidden leader and two other tabs. Each collects in `logouts` the `clear` events of a logout. */
async function threeTabs(browser, options) {
  const tabs = [open(browser, {options})];
  await browser.clock.pass(1_000);
  tabs.push(open(browser, {options}), open(browser, {options}));
  await browser.clock.pass(5_000);

  for (const tab of tabs) {
    tab.logouts = [];
    tab.client.on('clear', (clear) => clear.loggedOut && tab.logouts.push(clear));
  }
  return tabs;
}

function revoke(gateway) {
  gateway.status = 401;
  gateway.close(4002, 'session revoked');
}

function assertRevoked(tabs) {
  const ends = tabs.map(({states, logouts}) => [states.at(-1).state, states.at(-1).code, logouts.length]);
  assert.deepEqual(ends, tabs.map(() => ['closed', 4002, 1]));
}

for (const [credentials, options] of Object.entries(CREDENTIALS)) {
  for (const kind of ['hidden', 'frozen']) {
    inBrowser(`all tabs with ${credentials} hear of a revocation while one takes over from a ${kind} leader`, async (browser, gateway, clock) => {
      const tabs = await threeTabs(browser, options);
      const [first, second] = tabs;
      if (kind === 'frozen') first.freeze(false);

      const off = second.client.on('state', () => { // it has taken the lock, and is about to connect
        off();
        revoke(gateway);
      });
      second.show(true);
      await clock.pass(30_000);
      first.thaw();
      await clock.pass(30_000);

      assertRevoked(tabs);
      assert.equal(gateway.open.size, 0);
    });
  }

  inBrowser(`a tab with ${credentials} whose catch-up is rejected hears of the revocation later`, async (browser, gateway, clock) => {
    const tabs = await threeTabs(browser, options);

    const late = open(browser, {options});
    late.logouts = [];
    late.client.on('clear', (clear) => clear.loggedOut && late.logouts.push(clear));
    gateway.status = 401;
    await clock.pass(500);
    revoke(gateway);
    await clock.pass(30_000);

    assertRevoked([...tabs, late]);
  });
}

inBrowser('a handover keeps the old connection until the new one is open, and the counts stay right', async (browser, gateway, clock) => {
  const tabs = await threeTabs(browser);
  tabs[1].show(true);

  for (let i = 0; i < 2_000; i++) {
    gateway.publish();
    await clock.pass(10);
    assert.ok(gateway.open.size > 0);
  }
  await clock.pass(1_000);

  assert.deepEqual([leader(browser) === tabs[1], gateway.open.size], [true, 1]);
  for (const {client, got} of tabs) assert.deepEqual([client.state, client.unread, got], ['open', 2_000, gateway.log]);
});

inBrowser('a handover closes all tabs if the cookie is gone, although the old connection still works', async (browser, gateway, clock) => {
  const tabs = await threeTabs(browser);
  gateway.status = 401;
  tabs[1].show(true);
  await clock.pass(60_000);

  for (const {states, logouts} of tabs) assert.deepEqual([states.at(-1).state, states.at(-1).code, logouts], ['closed', 401, []]);
  assert.equal(gateway.open.size, 0);
});

/** Rejects a tab's new connections and requests with 401. The other tabs still connect, as with a ticket. */
function rejectOnly(tab) {
  const {gateway} = tab.browser;
  const {fetch, WebSocket} = tab.env;
  const rejected = (request) => {
    gateway.status = 401;
    const result = request();
    gateway.status = 0;
    return result;
  };

  tab.env.fetch = (url, init) => rejected(() => fetch(url, init));
  tab.env.WebSocket = class { constructor(url) { return rejected(() => new WebSocket(url)); } };
}

for (const [credentials, options] of Object.entries(CREDENTIALS)) {
  inBrowser(`all tabs with ${credentials} stay closed if the new leader is rejected, although the old one could connect`, async (browser, gateway, clock) => {
    const tabs = await threeTabs(browser, options);
    rejectOnly(tabs[1]);
    for (const tab of tabs) tab.states.length = 0;
    tabs[1].show(true);
    await clock.pass(120_000);

    for (const {client, states} of tabs) {
      assert.deepEqual(states.filter(({state}) => state === 'open'), []);
      assert.deepEqual([client.state, states.at(-1).code, client.userId], ['closed', 401, undefined]);
    }
    assert.equal(gateway.open.size, 0);
  });

  inBrowser(`all tabs with ${credentials} hear of a revocation that arrives just after the new leader's 401`, async (browser, gateway, clock) => {
    const tabs = await threeTabs(browser, options);
    gateway.status = 401;
    tabs[1].client.on('state', ({code}) => code === 401 && clock.after(20, null, () => revoke(gateway)));
    tabs[1].show(true);
    await clock.pass(60_000);

    assertRevoked(tabs);
  });
}

inBrowser("a former leader is cleared while the new leader's token function reports 401, and follows it afterwards", async (browser, gateway, clock) => {
  let loggedIn = true;
  const token = async () => {
    if (!loggedIn) throw Object.assign(new Error('logged out'), {status: 401});
    return 'secret';
  };
  const tabs = await threeTabs(browser, {token});

  loggedIn = false;
  tabs[1].show(true);
  await clock.pass(60_000);
  assert.deepEqual([gateway.open.size, ...tabs.map(({client}) => client.userId)], [0, undefined, undefined, undefined]);

  loggedIn = true;
  await clock.pass(60_000);
  assert.deepEqual([gateway.open.size, ...tabs.map(({client}) => client.userId)], [1, '42', '42', '42']);

  for (const tab of tabs.slice(1)) tab.close(true);
  await clock.pass(1_000);
  assert.ok(leader(browser) === tabs[0]);
});

for (const reloaded of [false, true]) {
  for (const busy of [false, true]) {
    const name = `a former leader ${reloaded ? 'that was reloaded ' : ''}follows without /poll${busy ? ', while notifications arrive' : ''}`;
    inBrowser(name, async (browser, gateway, clock) => {
      if (reloaded) {
        const earlier = open(browser);
        await clock.pass(1_000);
        earlier.close(true);
        await clock.pass(1_000);
      }

      const [first, second] = await threeTabs(browser);
      const {fetch} = first.env;
      first.env.fetch = async (url, init) => String(url).includes('/poll') ? new Response('{}', {status: 503}) : fetch(url, init);
      second.show(true);
      for (let i = 0; i < 2_000; i++) {
        if (busy) gateway.publish();
        await clock.pass(10);
      }
      gateway.publish();
      await clock.pass(1_000);

      assert.deepEqual([leader(browser) === second, gateway.open.size], [true, 1]);
      assert.deepEqual([first.client.state, first.client.unread, first.got], ['open', gateway.log.length, gateway.log]);
    });
  }
}

for (const role of ['leads', 'follows']) {
  inBrowser(`a toast that an earlier page left appears after reconnect(), in a tab that ${role}`, async (browser, gateway, clock) => {
    const toasts = [];
    const earlier = [open(browser, {visible: true}), open(browser)]; // the hidden tab waits for the visible one, which shows no toasts
    earlier[1].client.toast(({id}) => toasts.push(id));
    await clock.pass(3_000);
    gateway.publish();
    await clock.pass(500);
    for (const tab of earlier) tab.close();

    gateway.status = 401;
    const {client} = open(browser, {visible: true});
    client.toast(({id}) => toasts.push(id));
    await clock.pass(10_000);
    assert.deepEqual([client.state, toasts], ['closed', []]);

    gateway.status = 0;
    if (role === 'follows') open(browser, {visible: true});
    await clock.pass(role === 'follows' ? 3 : 0); // it has the lock, and is not open yet
    client.reconnect();
    await clock.pass(10_000);
    assert.deepEqual(toasts, gateway.log);
  });
}

for (const order of ['logout freeze thaw login', 'logout freeze login thaw', 'freeze logout thaw login']) {
  inBrowser(`a tab follows the next login after: ${order}`, async (browser, gateway, clock) => {
    const [first, second] = await threeTabs(browser);
    const steps = {
      logout: () => first.client.logout(),
      login: () => first.client.reconnect(),
      freeze: () => second.freeze(true),
      thaw: () => second.thaw(),
    };

    for (const step of order.split(' ')) {
      if (step === 'login') assert.equal(gateway.open.size, 0);
      steps[step]();
      await clock.pass(10_000);
    }
    gateway.publish();
    await clock.pass(1_000);

    assert.deepEqual([second.client.state, second.got, gateway.open.size], ['open', gateway.log, 1]);
  });
}

/** Ways in which the leader's session ends. */
const ENDINGS = {
  'a revocation': (client, gateway) => {
    gateway.status = 401;
    gateway.close(4002, 'session revoked');
  },
  'logout()': (client) => client.logout(),
};

for (const [name, end] of Object.entries(ENDINGS)) {
  inBrowser(`a leader stays closed after ${name} if a slow tab takes its lock and gives it back`, async (browser, gateway, clock) => {
    const {client, states} = open(browser);
    await clock.pass(5_000);

    const [channel] = browser.channels;
    const slow = new Tab(browser);
    client.on('state', ({state}) => {
      if (state === 'closed') slow.env.navigator.locks.request(channel.name, {steal: true}, () => {});
    });

    end(client, gateway);
    await clock.pass(60_000);

    const sinceClosed = states.slice(states.findIndex(({state}) => state === 'closed'));
    assert.deepEqual(sinceClosed.map(({state, code}) => [state, code]), [['closed', 4002]]);
    assert.equal(gateway.open.size, 0);
  });
}

inBrowser('a tab that loses a race for the lock still replaces a frozen leader', async (browser, gateway, clock) => {
  const first = open(browser);
  await clock.pass(5_000);

  const [{name}] = browser.channels;
  const frozen = new Tab(browser);
  first.client.close();
  frozen.env.navigator.locks.request(name, {}, () => new Promise(() => {})).catch(() => {});
  await clock.pass(1_000);

  // All that the loser hears in WebKit, if two tabs take the lock at once.
  const request = browser.request.bind(browser);
  browser.request = (tab, lock, options, callback) => {
    if (!options.steal) return request(tab, lock, options, callback);

    browser.request = request;
    return Promise.reject(new DOMException('', 'AbortError'));
  };

  const {states} = open(browser);
  await clock.pass(60_000);

  assert.equal(browser.request, request, 'it has lost a race');
  assert.equal(states.at(-1)?.state, 'open');
  assert.equal(gateway.open.size, 1);
});

inBrowser('what the leader said before a logout is no new login', async (browser, gateway, clock) => {
  const first = open(browser);
  await clock.pass(1_000);
  const second = open(browser);
  await clock.pass(5_000);

  [...browser.channels].find(({tab}) => tab === second).at = clock.now + 400;
  second.show(true); // it asks, and the answer is late
  await clock.pass(100);
  first.close(true);
  second.states.length = 0;
  second.client.logout();
  await clock.pass(60_000);

  assert.deepEqual(second.states.map(({state}) => state), ['closed']);
  assert.equal(gateway.open.size, 0);
});

inBrowser('a closed leader follows a new login that it has heard of before losing its lock', async (browser, gateway, clock) => {
  const first = open(browser);
  await clock.pass(5_000);

  const [{name}] = browser.channels;
  const {held} = browser.lock(name);
  const {reject} = held;
  held.reject = (err) => clock.after(100, first, () => reject(err));

  first.lag = 1e9; // so it still leads
  first.client.logout();
  first.freeze(false);
  await clock.pass(100);
  first.lag = 0;

  open(browser);
  await clock.pass(10_000);
  first.thaw();
  await clock.pass(60_000);

  assert.equal(first.client.state, 'open');
  assert.equal(gateway.open.size, 1);
});

inBrowser('a revocation that a new session has followed does not make a later 401 a logout', async (browser, gateway, clock) => {
  const first = open(browser);
  await clock.pass(1_000);
  const {states} = open(browser);
  await clock.pass(5_000);
  gateway.close(4002, 'session revoked');
  await clock.pass(5_000);
  gateway.status = 401;
  first.close(true);
  await clock.pass(60_000);
  assert.deepEqual([states.at(-1).state, states.at(-1).code], ['closed', 401]);
});

inBrowser('a leader that has logged out passes no revocation on to the next login', async (browser, gateway, clock) => {
  const {client} = open(browser);
  await clock.pass(5_000);
  const [channel] = browser.channels;
  const [post, told] = [channel.postMessage.bind(channel), []];
  channel.postMessage = (m) => {
    if (m.state) told.push([m.state.state, m.lost?.code]);
    post(m);
  };
  gateway.close(4002, 'session revoked');
  await clock.pass(100);
  client.logout();
  assert.deepEqual(told, [['waiting', 4002], ['closed', undefined]]);
});

inBrowser('a tab that catches up when the session is revoked takes it as a logout', async (browser, gateway, clock) => {
  open(browser);
  await clock.pass(1_000);
  gateway.status = 503;
  const {states} = open(browser);
  await clock.pass(5_000);
  gateway.close(4002, 'session revoked');
  await clock.pass(100);
  gateway.status = 401;
  await clock.pass(60_000);
  assert.deepEqual([states.at(-1).state, states.at(-1).code], ['closed', 4002]);
});

inBrowser('another user who has logged in sees nothing of the first one, and the other way round', async (browser, gateway, clock) => {
  const alice = open(browser);
  await clock.pass(1_000);
  gateway.publish();
  await clock.pass(1_000);
  gateway.userId = '43'; // the cookie is bob's now
  const bob = open(browser);
  await clock.pass(5_000);
  assert.equal(gateway.open.size, 1);
  assert.deepEqual([bob.client.state, bob.got], ['open', []]);
  assert.equal(alice.client.state, 'closed');
  assert.match(alice.states.at(-1).reason, /shows 42, but the browser is logged in as another user/);
  alice.client.reconnect();
  await clock.pass(5_000);
  assert.equal(alice.client.state, 'open');
  assert.equal(gateway.open.size, 1);
});

for (const [name, change] of Object.entries({
  'without Web Locks': {without: ['navigator']}, 'without BroadcastChannel': {without: ['BroadcastChannel']}, 'with share: false': {options: {share: false}}, 'in a sandbox': {origin: 'null'},
})) {
  inBrowser(`${name} each tab has a connection, and each notification once`, async (browser, gateway, clock) => {
    const tabs = Array.from({length: 3}, () => open(browser, change));
    const toasts = [];
    for (const {client} of tabs) client.toast(({id}) => toasts.push(id));
    await clock.pass(5_000);
    assert.equal(gateway.open.size, 3);
    gateway.publish();
    await clock.pass(1_000);
    for (const {got} of tabs) assert.deepEqual(got, gateway.log);
    assert.equal(toasts.length, 3);
  });
}

inBrowser('behind a proxy that passes on /ws only, a new tab catches up with a connection of its own', async (browser, gateway, clock) => {
  gateway.only = 'ws';
  open(browser);
  await clock.pass(1_000);
  gateway.publish();
  const second = open(browser);
  await clock.pass(5_000);
  gateway.publish();
  await clock.pass(1_000);
  assert.deepEqual(second.got, gateway.log);
  assert.equal(gateway.open.size, 1);
});

inBrowser('a page that is put to sleep gives the connection away, and misses nothing', async (browser, gateway, clock) => {
  const tabs = [open(browser), open(browser)];
  await clock.pass(5_000);
  const one = leader(browser);
  const two = tabs.find((tab) => tab !== one);
  one.freeze(true);
  await clock.pass(1_000);
  assert.equal(leader(browser) === two, true);
  gateway.publish();
  await clock.pass(60_000);
  one.thaw();
  await clock.pass(5_000);
  assert.deepEqual([one.got, two.got], [gateway.log, gateway.log]);
  assert.equal(gateway.open.size, 1);
});

inBrowser('an open tab reads for all, and what is read while offline is sent later', async (browser, gateway, clock) => {
  const tabs = [open(browser), open(browser)];
  await clock.pass(5_000);
  gateway.publish();
  await clock.pass(1_000);
  tabs[1].client.readAll();
  await clock.pass(1_000);
  for (const {client} of tabs) assert.equal(client.unread, 0);
  gateway.publish();
  await clock.pass(1_000);
  browser.connect(false);
  tabs[1].client.readAll();
  await clock.pass(30_000);
  browser.connect(true);
  await clock.pass(60_000); // a hidden page may take 55 s to notice a dead connection
  for (const {client} of tabs) assert.equal(client.unread, 0);
});

for (const [name, end] of Object.entries({
  'logout()': (client) => client.logout(),
  'reconnect() as another user': (client, gateway) => {
    gateway.userId = '43';
    client.reconnect();
  },
})) {
  inBrowser(`${name} in a tab without the connection clears and closes the others`, async (browser, gateway, clock) => {
    const tabs = Array.from({length: 3}, () => open(browser));
    await clock.pass(5_000);
    gateway.publish();
    await clock.pass(1_000);
    const actor = tabs.find((tab) => tab !== leader(browser));
    const out = new Set();
    for (const tab of tabs) tab.client.on('clear', ({userId, loggedOut}) => userId === '42' && loggedOut && out.add(tab));
    end(actor.client, gateway);
    await clock.pass(30_000);
    assert.equal(out.size, 3);
    for (const {client} of tabs.filter((tab) => tab !== actor)) assert.deepEqual([client.state, client.unread, client.userId], ['closed', 0, undefined]);
    assert.equal(gateway.open.size, actor.client.state === 'open' ? 1 : 0);
    assert.ok(!browser.storage.get('herald http://gateway.test 42'));
  });
}

/** Two tabs of one user, and which of them were told of a logout. */
async function twoTabs(browser, options) {
  const tabs = [open(browser, {visible: true, options}), open(browser, {options})];
  const out = new Set();
  for (const tab of tabs) tab.client.on('clear', ({loggedOut}) => loggedOut && out.add(tab));
  await browser.clock.pass(5_000);
  const ended = () => assert.deepEqual([tabs.map((tab) => tab.client.state), out.size, browser.gateway.open.size], [['closed', 'closed'], 2, 0]);
  return {a: tabs[0], b: tabs[1], out, ended};
}

inBrowser('showing a tab does not undo logout(), and a new login does', async (browser, gateway, clock) => {
  const {a, b, ended} = await twoTabs(browser);
  a.client.logout();
  await clock.pass(60_000);
  a.show(false);
  b.show(true);
  await clock.pass(10_000);
  ended();
  a.client.reconnect();
  await clock.pass(10_000);
  assert.deepEqual([a.client.state, b.client.state], ['open', 'open']);
});

for (const loaded of [true, false]) {
  inBrowser(`logout() before ${loaded ? 'the first hello' : 'the storage is read'} clears the page and the storage`, async (browser, gateway, clock) => {
    const first = open(browser);
    await clock.pass(5_000);
    first.close(true);
    await clock.pass(1_000);
    gateway.status = 503;
    const {client} = open(browser);
    const cleared = [];
    client.on('clear', ({userId, loggedOut}) => cleared.push([userId, loggedOut]));
    if (loaded) await clock.pass(3_000);
    client.logout();
    await clock.pass(1_000);
    assert.deepEqual(cleared, [[loaded ? '42' : undefined, true]]);
    assert.deepEqual([...browser.storage].filter(([key, value]) => value === '42' || value && key.endsWith(' 42')), []);
  });
}

for (const storageEvents of [true, false]) {
  inBrowser(`logout() reaches a frozen tab ${storageEvents ? 'with' : 'without'} storage events`, async (browser, gateway, clock) => {
    const {a, b, ended} = await twoTabs(browser);
    b.storageEvents = storageEvents;
    b.freeze(true);
    await clock.pass(1_000);
    a.client.logout();
    await clock.pass(1_000);
    a.states.length = b.states.length = 0;
    b.thaw();
    await clock.pass(10_000);
    ended();
    assert.deepEqual([a.states, b.states.filter(({state}) => state === 'open')], [[], []]);
  });
}

inBrowser('a tab that was frozen through a logout and the next login goes on', async (browser, gateway, clock) => {
  const {a, b, out} = await twoTabs(browser);
  b.storageEvents = false;
  b.freeze(true);
  await clock.pass(1_000);
  a.client.logout();
  a.client.reconnect();
  await clock.pass(5_000);
  b.thaw();
  await clock.pass(10_000);
  assert.deepEqual([a.client.state, b.client.state, out.has(b)], ['open', 'open', false]);
});

inBrowser('logout() reaches tabs that share no connection', async (browser, gateway, clock) => {
  const {a, ended} = await twoTabs(browser, {share: false});
  a.client.logout();
  await clock.pass(5_000);
  ended();
});

inBrowser('logout() right after reconnect() reaches the other tabs, also without a storage', async (browser, gateway, clock) => {
  const {a, ended} = await twoTabs(browser, {store: false});
  a.client.reconnect();
  a.client.logout();
  await clock.pass(10_000);
  ended();
});

inBrowser('logout() leaves another user\'s tab alone', async (browser, gateway, clock) => {
  const first = open(browser, {options: {share: false}});
  await clock.pass(5_000);
  gateway.userId = '43';
  const second = open(browser, {options: {share: false}});
  await clock.pass(5_000);
  second.client.logout();
  await clock.pass(5_000);
  assert.deepEqual([first.client.state, second.client.state], ['open', 'closed']);
});

inBrowser('a tab that takes the lead fetches the counts when they are due', async (browser, gateway, clock) => {
  let end = 0;
  const counts = () => ({last: gateway.last, unread: Number(end > clock.now), room: 900, ...(end > clock.now && {expiresIn: end - clock.now})});
  const hello = gateway.hello.bind(gateway);
  gateway.hello = () => ({...hello(), ...counts()});
  const expiring = async () => {
    const id = clock.now;
    gateway.log.push(id);
    end = id + 5_000;
    for (const c of gateway.open) c.say({type: 'notification', id, ts: id, expiresAt: end});
    await clock.pass(7_000);
  };
  const tabs = [open(browser), open(browser)];
  for (const tab of tabs) {
    tab.env.fetch = () => new Promise((done) => { clock.after(200, tab, () => done({status: 200, text: async () => JSON.stringify(counts()), headers: new Headers()})); });
  }
  for (let i = 0; i < 10; i++) {
    await clock.pass(400_000);
    await expiring();
  }
  const old = leader(browser);
  old.close(true);
  await clock.pass(5_000);
  await expiring();
  const {client, got} = tabs.find((tab) => tab !== old);
  assert.deepEqual([got.length, client.unread], [11, 0]);
});

inBrowser('a visible tab acks through a hidden one that has the connection', async (browser, gateway, clock) => {
  gateway.publish(); // before any page was open
  open(browser);
  await clock.pass(1_000);
  const second = open(browser);
  await clock.pass(1_000);
  gateway.publish();
  await clock.pass(2_000);
  const [after, upTo] = gateway.log;
  assert.deepEqual(gateway.acks, [{type: 'ack', upTo, after, hidden: true}]);
  second.show(true);
  await clock.pass(1_500);
  assert.notEqual(leader(browser), second);
  assert.deepEqual(gateway.acks.slice(1), [{type: 'ack', upTo, after}]);
});

for (const [transport, proxy] of Object.entries({WebSocket: {}, events: {strips: true}, polls: {strips: true, holds: true}})) {
  for (const [where, hiddenTabs] of [['alone', 0], ['beside hidden tabs that have the connection', 2]]) {
    inBrowser(`${transport}: a visible tab ${where} acks within one round trip of a slow link`, async (browser, gateway, clock) => {
      Object.assign(gateway, proxy, {delay: 75});
      for (let i = 0; i < hiddenTabs; i++) open(browser);
      await clock.pass(60_000);

      const tab = open(browser, {visible: !hiddenTabs});
      await clock.pass(60_000);
      tab.show(true);

      for (let i = 0; i < 8; i++) {
        gateway.publish();
        await clock.pass(250);
        assert.ok(gateway.acks.some(({upTo, hidden}) => upTo === gateway.last && !hidden), `notification ${i}`);

        await clock.pass(i === 3 ? 60_000 : 1_500); // the visible tab takes the connection in the long pause
      }
    });
  }
}

inBrowser('a toast that has to wait shows the newest text, and none if it is recalled', async (browser, gateway, clock) => {
  open(browser, {visible: true});
  await clock.pass(1_000);
  const toasts = [];
  open(browser).client.toast(({message}) => toasts.push(message));
  await clock.pass(1_000);
  gateway.publish();
  gateway.publish();
  for (const c of gateway.open) {
    c.say({type: 'recall', id: gateway.log[0]});
    c.say({type: 'update', id: gateway.log[1], rev: 2, message: 'new'});
  }
  await clock.pass(5_000);
  assert.deepEqual(toasts, ['new']);
});

for (const [name, status, want] of [['a new session', 0, 1], ['a logout', 401, 0]]) {
  inBrowser(`a toast that is due when the session ends is shown ${want} times after ${name}`, async (browser, gateway, clock) => {
    open(browser, {visible: true});
    await clock.pass(1_000);
    const toasts = [];
    open(browser).client.toast(({id}) => toasts.push(id));
    await clock.pass(1_000);
    gateway.publish();
    await clock.pass(700);
    gateway.status = status;
    gateway.close(4002, 'session revoked');
    await clock.pass(10_000);
    assert.equal(toasts.length, want);
  });
}

for (const [name, block] of Object.entries({
  'Web Locks reject': (env) => { env.navigator.locks.request = () => Promise.reject(new DOMException('', 'SecurityError')); },
  'BroadcastChannel throws': (env) => { env.BroadcastChannel = class { constructor() { throw new DOMException('', 'SecurityError'); } }; },
})) {
  inBrowser(`where ${name}, a page connects alone and toasts, also after Back`, async (browser, gateway, clock) => {
    const tab = open(browser, {visible: true, options: {store: false}});
    block(tab.env);
    const toasts = [];
    tab.client.toast(({id}) => toasts.push(id));
    for (let i = 0; i < 2; i++) {
      await clock.pass(1_000);
      gateway.publish();
      await clock.pass(1_000);
      assert.deepEqual([tab.client.state, tab.got, toasts], ['open', gateway.log, gateway.log]);
      tab.happen('pagehide');
      tab.happen('pageshow');
    }
  });
}
