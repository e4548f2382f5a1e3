// Live resources with appends, in the simulated browser.
import assert from 'node:assert/strict';
import {mock} from 'node:test';
import {live, onEachTransport, TRANSPORTS} from './live-browser.mjs';

/** Watches a resource. `calls` has what each call added, after = if that replaced the list, and before ! if it had `missed`. */
function watch(tab, about, options) {
  const seen = {calls: []};

  seen.stop = tab.client.live(about, (update) => {
    const {messages, added, missed} = update;
    seen.calls.push(`${added === messages ? '=' : ''}${added.join('')}${missed ? '!' : ''}`);
    Object.assign(seen, {update, text: messages.join('')});
  }, options);

  return seen;
}

/** Appends each letter in a request of its own, and returns their seqs. */
const appendEach = (resources, letters, options) => [...letters].map((letter) => resources.append('t', [letter], options));

const numbers = (from, count) => Array.from({length: count}, (_, i) => from + i);

onEachTransport('an append extends the list, and a plain update or an expiry replaces it', async ({resources, pass, connect}) => {
  const tab = await connect();
  resources.allow('t');
  const seen = watch(tab, 't');
  await pass(1_000);

  const steps = [
    [() => resources.append('t', ['a', 'b']), {messages: ['a', 'b'], added: ['a', 'b'], missed: false}],
    [() => resources.append('t', ['c']), {messages: ['a', 'b', 'c'], added: ['c'], missed: false}],
    [() => resources.update('t', null), {message: null, messages: [null], added: [null], missed: false}],
    [() => resources.append('t', [['d']]), {messages: [null, ['d']], added: [['d']], missed: false}],
    [() => resources.expire('t'), {messages: [], added: [], missed: true}],
  ];

  for (const [step, want] of steps) {
    const seq = step() ?? 0;
    await pass(1_000);
    assert.deepEqual(seen.update, {...want, seq});
  }
});

onEachTransport('a new page gets a long list in one call, or what follows since', async ({resources, pass, connect}) => {
  const tab = await connect();
  resources.allow('t');
  const before = resources.update('t', 'x');
  const seqs = [resources.update('t', 'a'), ...appendEach(resources, 'bcdefgh')];

  const seen = [undefined, before, seqs[0], seqs[4], seqs[7], 0, 1].map((since) => watch(tab, 't', {since}));
  await pass(3_000);
  assert.deepEqual(seen.map(({calls}) => calls), [['=abcdefgh'], ['=abcdefgh'], ['bcdefgh'], ['fgh'], [], ['=abcdefgh!'], ['=abcdefgh!']]);

  resources.append('t', ['i']);
  await pass(1_000);
  assert.deepEqual(seen.slice(2, 5).map(({text}) => text), ['bcdefghi', 'fghi', 'i']);
});

onEachTransport('a trimmed list has missed, unless it continues the page', async ({resources, pass, connect}) => {
  const tab = await connect();
  resources.allow('t');
  resources.capacity = 4;
  const seqs = appendEach(resources, 'abcdef');

  const seen = [undefined, seqs[0], seqs[1]].map((since) => watch(tab, 't', {since}));
  await pass(3_000);
  assert.deepEqual(seen.map(({calls}) => calls), [['=cdef!'], ['=cdef!'], ['cdef']]);
});

onEachTransport('a list that began during a break has missed', async ({gateway, resources, pass, connect}) => {
  const tab = await connect();
  resources.allow('t');
  const seen = watch(tab, 't');
  await pass(1_000);

  gateway.close();
  appendEach(resources, 'abcde');
  await pass(10_000);
  assert.deepEqual(seen.calls, ['=!', '=abcde!']);
});

onEachTransport('a reconnect and a renewal fetch only what is new', async ({gateway, resources, pass, connect}) => {
  await connect();
  const tab = await connect();
  resources.allow('t', {ttl: 60_000});
  appendEach(resources, 'abcde');
  const renew = mock.fn(() => resources.allow('t'));
  const seen = watch(tab, 't', {renew});
  await pass(5_000);

  resources.resets = 0;
  gateway.close();
  appendEach(resources, 'fghij');
  await pass(70_000);
  assert.deepEqual([seen.calls, resources.resets, renew.mock.callCount()], [['=abcde', ...'fghij'], 0, 1]);
});

onEachTransport('a late tab causes a reset that the others do not notice', async ({resources, pass, connect}) => {
  const tabs = [await connect(), await connect()];
  resources.allow('t');
  appendEach(resources, 'abcdefg');
  const early = watch(tabs[0], 't');
  await pass(3_000);

  const late = watch(tabs[1], 't');
  await pass(3_000);
  resources.append('t', ['h']);
  await pass(1_000);
  assert.deepEqual([early.calls, late.calls, resources.resets], [['=abcdefg', 'h'], ['=abcdefg', 'h'], 2]);
});

onEachTransport('a plain update ends a reset that is under way', async ({resources, pass, connect}) => {
  const tab = await connect();
  resources.allow('t');
  for (let i = 0; i < 300; i++) resources.append('t', [i]);
  const seen = watch(tab, 't');
  await pass(700);
  assert.deepEqual([resources.resets, seen.calls], [1, []]);

  resources.update('t', 'a');
  resources.append('t', ['b']);
  await pass(3_000);
  assert.equal(seen.text, 'ab');
});

onEachTransport('after a failover, the page gets the stored list with missed', async ({resources, pass, connect}) => {
  const tab = await connect();
  resources.allow('t');
  appendEach(resources, 'abcdef');
  const seen = watch(tab, 't');
  await pass(3_000);

  resources.rollBack('t', 2);
  await pass(3_000);
  assert.deepEqual(seen.calls, ['=abcdef', '=abcd!']);
});

live('a reset whose end a failover has lost is asked for again', async ({resources, pass, connect}) => {
  const tab = await connect();
  resources.allow('t');
  appendEach(resources, 'abcde');
  const seen = watch(tab, 't');
  while (!resources.resets) await pass(1);

  resources.rollBack('t', 2);
  await pass(35_000);
  assert.deepEqual(seen.calls, ['=abc']);
}, TRANSPORTS.polls);

onEachTransport('a page that was denied gets the whole list again', async ({resources, pass, connect}) => {
  const tab = await connect();
  resources.allow('t');
  appendEach(resources, 'abcd');
  const seen = watch(tab, 't', {renew: () => resources.allow('t')});
  await pass(3_000);

  resources.deny('t');
  resources.append('t', ['e']);
  await pass(20_000);
  assert.deepEqual(seen.calls, ['=abcd', '=abcde!']);
});

live('a tab that has lost a frame asks again, and leaves no hole', async ({browser, resources, pass, connect}) => {
  await connect();
  const tab = await connect();
  resources.allow('t');
  resources.append('t', ['a']);
  const seen = watch(tab, 't');
  await pass(1_000);

  for (const channel of browser.channels) {
    const {onmessage} = channel;
    channel.onmessage = (event) => event.data.report?.frame.append?.[0] === 'b' && resources.resets === 1 || onmessage(event);
  }
  appendEach(resources, 'bc');
  await pass(1_000);
  assert.deepEqual(seen.calls, ['=a', 'bc']);
});

live("an old node's frame without a message is an empty list", async ({gateway, resources, pass, connect}) => {
  const tab = await connect();
  resources.allow('t');
  resources.update('t', undefined);
  const renew = mock.fn();
  const seen = watch(tab, 't', {renew, refetch: true});

  await pass(60_000);
  assert.deepEqual([seen.update, renew.mock.callCount(), resources.frames.length], [{messages: [], added: [], seq: 0, missed: true}, 1, 1]);
  assert.equal(gateway.open.size, 1);
}, {hasLists: false});

live('a page keeps the newest 10,000 messages, and does not refetch for those that it has had', async ({resources, pass, connect}) => {
  const tab = await connect();
  resources.allow('t');
  resources.append('t', numbers(0, 9_999));
  const renew = mock.fn();
  const seen = watch(tab, 't', {renew, refetch: true});
  await pass(1_000);

  for (const [added, first, missed] of [[[9_999], 0, false], [[10_000, 10_001], 2, true]]) {
    const seq = resources.append('t', added);
    await pass(5_000);
    assert.deepEqual(seen.update, {messages: numbers(first, 10_000), added, seq, missed});
  }
  assert.equal(renew.mock.callCount(), 1);

  const late = watch(tab, 't');
  await pass(1_000);
  assert.deepEqual([late.update.messages, late.update.added === late.update.messages, late.update.missed], [numbers(2, 10_000), true, true]);
});

live('an append copies no earlier message, and a handler may change its arrays', async ({resources, pass, connect}) => {
  const tab = await connect();
  resources.allow('t');
  resources.append('t', [{id: JSON.rawJSON('812345678901234567')}]);
  const firsts = [];
  tab.client.live('t', ({messages}) => firsts.push(messages.shift()));
  await pass(1_000);

  appendEach(resources, 'ab');
  await pass(1_000);
  assert.deepEqual([firsts.length, new Set(firsts)], [3, new Set([{id: '812345678901234567'}])]);
});
