// herald.live() in the simulated browser.
import assert from 'node:assert/strict';
import {mock} from 'node:test';
import {leader, open} from './in-browser.mjs';
import {live, onEachTransport, TRANSPORTS} from './live-browser.mjs';

/** Watches a resource. `calls` has each message, with a ! if it came with `missed`. */
function watch(tab, about, options) {
  const seen = {calls: [], denials: [], viewers: []};
  seen.stop = tab.client.live(about, ({message, missed}) => seen.calls.push(`${message}${missed ? '!' : ''}`), {
    denied: (error) => seen.denials.push(error?.message),
    viewers: ({users}) => seen.viewers.push(users.join()),
    ...options,
  });
  return seen;
}

onEachTransport('missed is false only for the update that follows the last one', async ({resources, pass, connect}) => {
  const tab = await connect();
  resources.allow('17');
  const first = resources.update('17', 'a');
  const second = resources.update('17', 'b');

  const seen = [undefined, 0, first - 1, first, second].map((since) => watch(tab, 17, {since}));
  await pass(1_000);
  assert.deepEqual(seen.map(({calls}) => calls), [['b!'], ['b!'], ['b!'], ['b'], []]);

  resources.update('17', 'c');
  await pass(1_000);
  resources.update('17', 'd', {lost: true});
  resources.update('17', 'e');
  await pass(1_000);
  resources.expire('17', {lost: true});
  resources.update('17', 'f');
  await pass(1_000);
  assert.deepEqual(seen[4].calls, ['c', 'e!', 'f!']);
});

onEachTransport('seq 0 proves nothing, except during an unbroken watch', async ({gateway, resources, pass, connect}) => {
  const tab = await connect();
  resources.allow('t');
  const early = watch(tab, 't', {since: 0});
  await pass(1_000);
  const late = watch(tab, 't');
  await pass(1_000);
  assert.deepEqual([early.calls, late.calls], [['undefined!'], ['undefined!']]);

  gateway.close();
  await pass(6_000);
  resources.update('t', 'a');
  await pass(1_000);
  assert.deepEqual(early.calls, ['undefined!', 'undefined!', 'a']);
});

onEachTransport('tabs share one connection, and outlive the leader', async ({browser, gateway, resources, pass, connect}) => {
  const tabs = [await connect(), await connect(), await connect()];
  resources.allow('t');
  resources.allow('t', {workspace: 'w'});
  resources.update('t', 'a');
  resources.update('t', 'other', {workspace: 'w'});

  const early = watch(tabs[1], 't');
  await pass(1_000);
  const late = watch(tabs[2], 't');
  const other = watch(tabs[2], 't', {workspace: 'w'});
  await pass(10_000);
  assert.deepEqual([early.calls, late.calls, other.calls], [['a!'], ['a!'], ['other!']]);
  assert.equal(gateway.open.size, 1);
  assert.equal(leader(browser), tabs[0]);

  tabs[0].close(true);
  resources.update('t', 'b', {lost: true});
  await pass(15_000);
  assert.deepEqual([early.calls, late.calls, other.calls], [['a!', 'b'], ['a!', 'b'], ['other!']]);

  early.stop();
  other.stop();
  await pass(1_000);
  assert.deepEqual([resources.watching('t'), resources.watching('t', 'w')], [1, 0]);
});

onEachTransport('changing the resources disturbs no notification', async ({gateway, resources, pass, connect}) => {
  const tab = await connect();
  tab.states.length = 0;
  resources.allow('kept');
  const kept = watch(tab, 'kept');
  await pass(1_000);

  for (let i = 1; i <= 100; i++) {
    resources.allow(`t${i}`);
    const {stop} = watch(tab, `t${i}`);
    gateway.publish();
    resources.update('kept', i);
    await pass(30);
    stop();
  }
  await pass(2_000);

  const numbers = kept.calls.slice(1).map((call) => parseInt(call));
  assert.deepEqual(tab.got, gateway.log);
  assert.deepEqual(tab.states, []);
  assert.equal(numbers.at(-1), 100);
  numbers.forEach((n, i) => assert.ok(!i || (kept.calls[i + 1].endsWith('!') ? n > numbers[i - 1] : n === numbers[i - 1] + 1), `${kept.calls}`));
  assert.equal(gateway.open.size, 1);
  assert.ok(gateway.requests.filter(({path}) => path === 'events').length < 20);
});

onEachTransport('the grant is renewed before it ends, also if renew fails at first', async ({resources, pass, connect}) => {
  const tab = await connect();
  const outcomes = [() => { throw new Error('offline'); }, () => {}, () => Promise.reject(new Error('500'))];
  let calls = 0;
  resources.allow('t', {ttl: 60_000});
  const seen = watch(tab, 't', {renew: () => (outcomes[calls++] ?? (() => resources.allow('t', {ttl: 60_000})))()});

  await pass(59_000);
  assert.equal(calls, 4);
  await pass(120_000);
  resources.update('t', 'a');
  await pass(1_000);
  assert.deepEqual([seen.calls, seen.denials], [['undefined!', 'a'], []]);
  assert.ok(calls <= 8, `${calls} calls`);
});

onEachTransport('a page recovers if its app was down when the grant ended', async ({resources, pass, connect}) => {
  const tab = await connect();
  resources.allow('t', {ttl: 10_000});
  resources.update('t', 'a');

  let down = true;
  const renewals = [() => Promise.reject(new Error('down')), () => ({status: 502})];
  const seen = renewals.map((fail) => watch(tab, 't', {renew: () => (down ? fail() : resources.allow('t'))}));
  await pass(40_000);
  assert.deepEqual(seen.map(({denials}) => denials.length > 0), [true, true]);

  down = false;
  resources.update('t', 'b');
  await pass(35_000);
  assert.deepEqual(seen.map(({calls}) => calls), [['a!', 'b'], ['a!', 'b']]);
});

onEachTransport('after a denial, renew gets one try', async ({resources, pass, connect}) => {
  const tab = await connect();
  const useless = mock.fn();
  resources.update('good', 'a');
  const seen = [watch(tab, 'good', {renew: () => resources.allow('good')}), watch(tab, 'bad', {renew: useless}), watch(tab, 'bad')];

  await pass(60_000);
  assert.deepEqual(seen.map(({calls, denials}) => [calls, denials.length]), [[['a!'], 0], [[], 1], [[], 1]]);
  assert.equal(useless.mock.callCount(), 1);
});

onEachTransport('a denial with retryIn is reported at once, and tried once more', async ({resources, pass, connect}) => {
  await connect();
  const tab = await connect();
  const [good, bad] = [mock.fn(() => resources.allow('good')), mock.fn()];
  for (const about of ['good', 'bad']) {
    resources.allow(about);
    resources.update(about, 'a');
  }
  const seen = [watch(tab, 'good', {renew: good}), watch(tab, 'bad', {renew: bad})];
  await pass(1_000);

  resources.deny('good');
  resources.deny('bad');
  await pass(1_000);
  assert.deepEqual(seen.map(({denials}) => denials.length), [1, 1]);
  await pass(8_000);
  assert.equal(good.mock.callCount(), 0);

  await pass(60_000);
  assert.deepEqual(seen.map(({calls, denials}) => [calls, denials.length]), [[['a!', 'a!'], 1], [['a!'], 2]]);
  assert.deepEqual([good.mock.callCount(), bad.mock.callCount()], [1, 1]);
});

live('an invalid name is reported, and never sent', async ({resources, pass, connect}) => {
  const logged = mock.method(console, 'error', () => {});
  const tab = await connect();
  const seen = ['', undefined, 'a\nb', '\u0085', '\ud800', 'é'.repeat(128)].map((about) => watch(tab, about));
  seen.push(watch(tab, 't', {workspace: 'é'.repeat(65)}));
  const longest = {about: `${'é'.repeat(127)}a`, workspace: 'é'.repeat(64)};
  resources.allow(longest.about, longest);
  watch(tab, longest.about, {workspace: longest.workspace});

  await pass(1_000);
  for (const {denials} of seen) assert.match(denials.join(), /at most 255 bytes, and workspace at most 128 bytes/);
  assert.deepEqual(resources.frames, [{type: 'watch', ...longest}]);
  logged.mock.restore();
});

for (const transport of ['events', 'polls']) {
  live(`a proxy that rejects the request ends no connection (${transport})`, async ({gateway, resources, pass, connect}) => {
    const tab = await connect();
    tab.states.length = 0;
    resources.allow('t');
    gateway.rejectsPosts = true;
    const seen = watch(tab, 't');
    await pass(3_000);
    gateway.publish();
    await pass(1_000);

    gateway.rejectsPosts = false;
    await pass(30_000);
    assert.deepEqual([seen.calls, tab.got, tab.states], [['undefined!'], gateway.log, []]);
  }, TRANSPORTS[transport]);
}

live('a tab that is hidden for ten seconds stops watching, and catches up', async ({resources, pass, connect}) => {
  const tab = await connect();
  const renew = mock.fn(() => resources.allow('t'));
  resources.allow('t', {ttl: 60_000});
  const seen = watch(tab, 't', {since: resources.update('t', 'a'), renew});
  await pass(1_000);

  tab.show(false);
  await pass(9_500);
  assert.equal(resources.watching('t'), 1);
  await pass(2_000);
  assert.equal(resources.watching('t'), 0);

  resources.update('t', 'b');
  await pass(120_000);
  assert.deepEqual([seen.calls, renew.mock.callCount()], [[], 0]);

  tab.show(true);
  await pass(1_000);
  assert.deepEqual([seen.calls, seen.denials, renew.mock.callCount()], [['b'], [], 1]);
});

live('the leader stops watching for a tab that is closed or has crashed', async ({resources, pass, connect}) => {
  const tabs = [await connect(), await connect(), await connect()];
  for (const i of [1, 2]) {
    resources.allow(`t${i}`);
    watch(tabs[i], `t${i}`);
  }
  await pass(1_000);

  tabs[1].close(true);
  tabs[2].close(false);
  await pass(500);
  assert.deepEqual([resources.watching('t1'), resources.watching('t2')], [0, 1]);
  await pass(6_000);
  assert.equal(resources.watching('t2'), 0);
});

live('a watching tab takes over from a leader that does not serve it', async ({browser, gateway, resources, pass, connect}) => {
  const first = await connect();
  const second = await connect();
  for (const channel of browser.channels) {
    const {onmessage} = channel;
    if (channel.tab === first) channel.onmessage = (event) => event.data.live || onmessage(event);
  }

  resources.allow('t');
  const seen = watch(second, 't');
  await pass(6_000);
  assert.deepEqual(seen.calls, ['undefined!']);
  await pass(30_000);
  assert.deepEqual([gateway.open.size, leader(browser) === second], [1, true]);
});

live('a logout stops everything in all tabs, but not what the next user watches', async ({gateway, resources, pass, connect}) => {
  const tabs = [await connect(), await connect()];
  const renew = mock.fn();
  resources.allow('t', {ttl: 60_000});
  const since = resources.update('t', 'a');
  const before = tabs.map((tab) => watch(tab, 't', {since, renew}));
  await pass(1_000);

  tabs[1].client.logout();
  await pass(1_000);
  gateway.userId = '43';
  tabs[1].client.reconnect();
  const after = watch(tabs[1], 't', {since});
  await pass(2_000);
  resources.update('t', 'b');
  await pass(50_000);

  assert.deepEqual([...before, after].map(({calls}) => calls), [[], [], ['b']]);
  assert.equal(renew.mock.callCount(), 0);
});

live('after reconnect(), the same user gets the state again, and another user gets nothing', async ({gateway, resources, pass, connect}) => {
  const tab = await connect();
  resources.allow('t');
  resources.update('t', 'a');
  const seen = watch(tab, 't');
  await pass(1_000);

  tab.client.reconnect();
  await pass(2_000);
  gateway.userId = '43';
  tab.client.reconnect();
  await pass(2_000);
  assert.deepEqual([seen.calls, tab.client.userId, resources.watching('t')], [['a!', 'a!'], '43', 0]);
});

live('viewers are reported at most once a second, and to a late watcher', async ({resources, pass, connect}) => {
  const tabs = [await connect(), await connect()];
  resources.allow('t');
  const early = watch(tabs[0], 't');
  await pass(1_000);

  for (const users of [['a'], ['a', 'b'], ['b']]) resources.viewers('t', users);
  await pass(900);
  assert.deepEqual(early.viewers, ['a']);

  const late = watch(tabs[1], 't');
  await pass(3_000);
  assert.deepEqual([early.viewers, late.viewers], [['a', 'b'], ['b']]);
});

onEachTransport('a grant that loses its viewers empties the list, and a late watcher gets none', async ({resources, pass, connect}) => {
  const tab = await connect();
  resources.allow('t');
  const early = watch(tab, 't');
  await pass(1_000);
  resources.viewers('t', ['a']);
  await pass(1_000);

  resources.viewers('t');
  const late = watch(tab, 't');
  await pass(3_000);
  assert.deepEqual([early.viewers, late.calls, late.viewers], [['a', ''], ['undefined!'], []]);
});

onEachTransport('a grant that has lost its viewers during an outage empties the list', async ({gateway, resources, pass, connect}) => {
  const tab = await connect();
  resources.allow('t');
  resources.viewers('t', ['a']);
  const seen = watch(tab, 't');
  await pass(1_000);

  gateway.close();
  resources.viewers('t');
  await pass(20_000);
  assert.deepEqual(seen.viewers, ['a', '']);
});

live("a viewer's event stream is replaced in time, unnoticed by the page", async ({gateway, resources, pass, connect}) => {
  const tab = await connect();
  resources.allow('t');
  resources.viewers('t', ['a']);
  const seen = watch(tab, 't');
  await pass(1_000);

  tab.states.length = gateway.requests.length = 0;
  await pass(220_000);
  assert.deepEqual([tab.states, seen.calls, seen.viewers], [[], ['undefined!'], ['a']]);
  assert.equal(gateway.requests.filter(({path}) => path === 'events').length, 4);
}, TRANSPORTS.events);

const failWith = (status) => () => Promise.reject(Object.assign(new Error('refused'), {status}));

live('only a renew that has not failed ends the watch', async ({resources, pass, connect}) => {
  const tab = await connect();
  const passing = [408, 429, 500, 502].flatMap((status) => [() => ({status}), failWith(status)]);
  passing.push(failWith(undefined), failWith(0), () => new Promise(() => {}));
  const final = [() => {}, () => ({status: 200}), () => ({status: 403}), failWith(401), failWith(404)];

  let down = true;
  const seen = [...passing, ...final].map((outcome, i) => {
    resources.update(`t${i}`, 'a');
    return watch(tab, `t${i}`, {renew: () => (down ? outcome() : resources.allow(`t${i}`))});
  });
  await pass(20_000);
  assert.ok(seen.every(({denials}) => denials.length > 0));

  down = false;
  await pass(40_000);
  assert.deepEqual(seen.map(({calls}) => calls.join()), [...passing.map(() => 'a!'), ...final.map(() => '')]);
});

live('after a denial, the backoff grows to five minutes', async ({pass, connect}) => {
  const tab = await connect();
  const renew = mock.fn(failWith(undefined));
  const seen = watch(tab, 't', {renew});
  await pass(600_000);

  renew.mock.resetCalls();
  seen.denials.length = 0;
  await pass(1_500_000);
  assert.ok(renew.mock.callCount() >= 5 && renew.mock.callCount() <= 10, `${renew.mock.callCount()} calls`);
  assert.equal(seen.denials.length, renew.mock.callCount());
});

onEachTransport('a user who is withdrawn twice in ten seconds comes back, and hears the next withdrawal', async ({resources, pass, connect}) => {
  const tab = await connect();
  resources.allow('t');
  const seen = watch(tab, 't', {renew: () => resources.allow('t')});

  for (const wait of [1_000, 6_000]) {
    await pass(wait);
    resources.deny('t');
  }
  await pass(25_000);
  resources.update('t', 'a');
  await pass(1_000);
  assert.equal(seen.calls.at(-1), 'a');

  seen.denials.length = 0;
  resources.deny('t');
  await pass(1_000);
  assert.equal(seen.denials.length, 1);
});

live('a denial, a logout and stopping each abort a renew that is running', async ({resources, pass, connect}) => {
  const tab = await connect();
  const signals = [];
  const seen = ['denied', 'stopped', 'logged out'].map((about, i) => {
    resources.allow(about, {ttl: 10_000});
    return watch(tab, about, {renew: ({signal}) => new Promise(() => { signals[i] = signal; })});
  });
  await pass(8_000);

  for (const [i, end] of [() => resources.deny('denied'), seen[1].stop, () => tab.client.logout()].entries()) {
    assert.equal(signals[i].aborted, false);
    end();
    await pass(200);
    assert.equal(signals[i].aborted, true);
  }
});

onEachTransport('a first connection that gets 401 is a denial', async ({browser, gateway, pass}) => {
  gateway.status = 401;
  const seen = watch(open(browser, {visible: true}), 't');

  await pass(20_000);
  assert.deepEqual([seen.calls, seen.denials], [[], [undefined]]);
});

live('refetch calls renew at the start, also without a connection, and after a gap', async ({browser, gateway, resources, pass}) => {
  gateway.status = 503;
  const renew = mock.fn(() => resources.allow('t'));
  watch(open(browser, {visible: true}), 't', {renew, refetch: true});
  await pass(5_000);
  assert.equal(renew.mock.callCount(), 1);

  gateway.status = 0;
  await pass(60_000);
  renew.mock.resetCalls();
  for (const message of ['a', 'b']) resources.update('t', message);
  await pass(60_000);
  assert.equal(renew.mock.callCount(), 0);

  renew.mock.mockImplementationOnce(failWith(502));
  resources.update('t', 'c', {lost: true});
  resources.update('t', 'd');
  await pass(60_000);
  assert.equal(renew.mock.callCount(), 2);
});

live('a background watch goes on in a hidden tab, even if its timers are a minute late', async ({resources, pass, connect}) => {
  await connect();
  const tab = await connect();
  for (const about of ['build', 'other']) resources.allow(about);
  const seen = [watch(tab, 'build', {background: true}), watch(tab, 'other')];
  tab.show(false);
  await pass(12_000);

  tab.lag = 59_000;
  for (let i = 0; i < 20; i++) {
    await pass(10_000);
    for (const about of ['build', 'other']) resources.update(about, i);
    await pass(200);
    assert.deepEqual(seen.map(({calls}) => calls.at(-1)), [`${i}`, 'undefined!']);
  }
});

onEachTransport('a clock that goes back an hour stops nothing', async ({browser, resources, pass, connect}) => {
  const tab = await connect();
  for (const about of ['a', 'b']) resources.allow(about);
  resources.viewers('a', ['ana']);
  const first = watch(tab, 'a');
  await pass(500);

  browser.clockError = -3_600_000;
  resources.viewers('a', ['bo']);
  const second = watch(tab, 'b');
  await pass(3_000);
  assert.deepEqual([first.viewers, second.calls], [['ana', 'bo'], ['undefined!']]);
});

live('a page that only watches acks nothing as shown', async ({browser, gateway, pass}) => {
  const tab = open(browser, {visible: true, listens: false});
  watch(tab, 't');
  await pass(3_000);
  gateway.publish();
  await pass(3_000);
  assert.deepEqual(gateway.acks.map(({hidden}) => hidden), [true]);

  tab.client.on('notification', () => {});
  gateway.publish();
  await pass(3_000);
  assert.equal(gateway.acks.at(-1).hidden, undefined);
});

onEachTransport('an integer that a number cannot hold arrives as its digits', async ({resources, pass, connect}) => {
  const tab = await connect();
  const sent = ['812345678901234567', '-9007199254740993', '9007199254740991', '1e30', '0.5'];
  resources.allow('t');
  resources.update('t', sent.map((text) => JSON.rawJSON(text)));

  let got;
  tab.client.live('t', ({message}) => { got = message; });
  await pass(1_000);
  assert.deepEqual(got, ['812345678901234567', '-9007199254740993', 9007199254740991, 1e30, 0.5]);
});

live('seq 0 proves nothing if the answer had to wait for Redis', async ({resources, pass, connect}) => {
  const tab = await connect();
  resources.allow('t');
  const early = watch(tab, 't');
  await pass(1_000);

  const startRedis = resources.stopRedis();
  watch(tab, 't');
  resources.update('t', 'a', {lost: true});
  await pass(3_000);
  resources.expire('t', {lost: true});
  startRedis();
  await pass(1_000);
  assert.deepEqual(early.calls, ['undefined!', 'undefined!']);
});

onEachTransport('an outage does not use up the try after a denial', async ({gateway, resources, pass, connect}) => {
  const tab = await connect();
  const renew = (about) => () => {
    if (gateway.status) throw new Error('the gateway is down');
    resources.allow(about);
  };
  for (const about of ['ended', 'withdrawn']) resources.update(about, 'a');
  resources.allow('withdrawn');
  const withdrawn = watch(tab, 'withdrawn', {renew: renew('withdrawn')});
  await pass(1_000);
  resources.deny('withdrawn');
  await pass(1_000);

  const failing = mock.fn(renew('ended'));
  failing.mock.mockImplementationOnce(() => {
    gateway.status = 503;
    gateway.close();
    return new Promise((_, reject) => tab.env.setTimeout(reject, 1_000));
  });
  const ended = watch(tab, 'ended', {renew: failing});
  await pass(20_000);
  gateway.status = 0;
  await pass(60_000);

  assert.deepEqual([ended.calls, ended.denials.length], [['a!'], 0]);
  assert.deepEqual([withdrawn.calls, withdrawn.denials.length], [['a!', 'a!'], 1]);
});

live('a handler that changes its message disturbs no one else', async ({resources, pass, connect}) => {
  const tab = await connect();
  resources.allow('t');
  resources.update('t', ['a', 'b']);
  tab.client.live('t', ({message}) => message.pop());
  const seen = watch(tab, 't');

  await pass(1_000);
  assert.deepEqual(seen.calls, ['a,b!']);
});

live('a handler that throws or stops another disturbs no one else', async ({resources, pass, connect}) => {
  const tab = await connect();
  resources.allow('t');
  tab.client.live('t', () => {
    stopped.stop();
    throw new Error('of the page');
  });
  const stopped = watch(tab, 't');
  const seen = watch(tab, 't');

  const reports = mock.method(globalThis, 'setTimeout', () => {});
  await pass(1_000);
  reports.mock.restore();
  assert.throws(reports.mock.calls[0].arguments[0], /of the page/);
  assert.deepEqual([stopped.calls, seen.calls], [[], ['undefined!']]);
});

live('every tab gets the missed event', async ({gateway, pass, connect}) => {
  const tabs = [await connect(), await connect()];
  const missed = mock.fn();
  for (const tab of tabs) tab.client.on('missed', missed);

  for (const connection of gateway.open) connection.say({type: 'missed'});
  await pass(500);
  assert.equal(missed.mock.callCount(), 2);
});

onEachTransport('a random mix of tabs, outages and lost updates never hides a gap', async ({browser, gateway, resources, pass, connect}) => {
  const {random} = browser;
  const newest = {a: 0, b: 0, c: 0};
  const faults = [];
  let tabs = [await connect()];
  let watchers = [];

  const update = (about, lost) => resources.update(about, ++newest[about], {lost});
  const begin = (tab, about) => {
    const watcher = {tab, about};
    watcher.stop = tab.client.live(about, ({message, missed}) => {
      if (!missed && message !== watcher.last + 1) faults.push(`${message} after ${watcher.last}`);
      watcher.last = message;
    }, {renew: () => resources.allow(about), denied: () => faults.push('denied')});
    watchers.push(watcher);
  };
  const close = (tab) => {
    tab.close(random() < 0.5);
    tabs = tabs.filter((other) => other !== tab);
    watchers = watchers.filter((watcher) => watcher.tab !== tab);
  };

  const steps = [
    (tab, about) => begin(tab, about),
    () => watchers.splice(random.below(watchers.length + 2), 1)[0]?.stop(),
    (tab) => tab.show(random() < 0.6),
    (tab) => (tab.frozen ? tab.thaw() : random() < 0.5 && tab.freeze(random() < 0.5)),
    (tab) => (tabs.length > 3 ? close(tab) : tabs.push(open(browser, {visible: random() < 0.5}))),
    () => random() < 0.3 && gateway.close(),
    (_, about) => [true, false].forEach((lost) => update(about, lost)),
    (_, about) => update(about),
  ];

  for (let round = 0; round < 15; round++) {
    for (let i = 0; i < 40; i++) {
      random.one(steps)(random.one(tabs), random.one(Object.keys(newest)));
      await pass(5 + random.below(random() < 0.1 ? 12_000 : 300));
    }

    for (const tab of tabs) {
      tab.thaw();
      tab.show(true);
    }
    await pass(45_000);

    assert.deepEqual(faults, []);
    assert.deepEqual(watchers.map(({last = 0}) => last), watchers.map(({about}) => newest[about]), `round ${round}`);
    for (const about in newest) assert.equal(resources.watching(about), Number(watchers.some((watcher) => watcher.about === about)));
  }
});
