// Viewing, muting and counting by what notifications are about.
import assert from 'node:assert/strict';
import {test} from 'node:test';
import {selects} from '../../inbox/filter.js';
import {obeysMutes} from '../../inbox/mutable-kinds.js';
import {Mutes} from '../../inbox/mutes.js';
import {Tally} from '../../inbox/tally.js';
import {Herald} from '../src/herald.js';
import {advance, connected, controlPage, current, happen, json, problem, settle, show, world} from './page.mjs';

controlPage();

const ABOUT = 'issue:17';

const notify = async (fields, socket = current()) => {
  socket.frame({type: 'notification', ts: 1, message: 'm', about: ABOUT, ...fields});
  await settle();
};

/** The ids of all requests that mark. */
const marked = () => world.requests.filter(({url}) => url.pathname === '/inbox/state').flatMap(({body}) => JSON.parse(body).ids);

/** A focused page whose user has these unread notifications. */
async function looking(items = []) {
  world.page.hasFocus = () => true;
  world.answers.inbox = json({items, next: null});
  world.answers.state = json({});
  await show();

  const {client} = await connected();
  const toasts = [];
  client.toast((n) => toasts.push(n.id ?? 'ephemeral'));
  return {client, toasts};
}

test('a view marks old, new and quiet notifications of its workspace, without a toast', async () => {
  const {client, toasts} = await looking([{id: 90, about: ABOUT}, {id: 91}]);
  const end = client.view(ABOUT, {workspace: 'acme'});
  await settle();

  await notify({id: 101, workspace: 'acme'});
  await notify({id: 102, quiet: true});
  await notify({id: 103, workspace: 'beta'});
  await notify({id: 104, about: 'issue:170'});
  await notify({});
  end();
  await notify({id: 105});

  assert.deepEqual(marked(), [90, 101, 102]);
  assert.deepEqual(toasts, [103, 104, 105]);
});

test('ending one view leaves the others', async () => {
  const {client} = await looking();
  const end = client.view(ABOUT);
  client.view(ABOUT);
  client.view(18);
  end();
  end();

  await notify({id: 101});
  await notify({id: 102, about: '18'});
  assert.deepEqual(marked(), [101, 102]);
});

const absences = {
  idle: [() => advance(120_000), () => happen('keydown')],
  hidden: [() => show(false), () => show()],
  unfocused: [() => { world.page.hasFocus = () => false; }, () => {
    world.page.hasFocus = () => true;
    return happen('focus');
  }],
};

for (const [name, [leave, comeBack]] of Object.entries(absences)) {
  test(`a page that is ${name} swallows nothing, and catches up`, async () => {
    const {client, toasts} = await looking();
    client.view(ABOUT);
    await settle();

    await leave();
    await notify({id: 101});
    assert.deepEqual([marked(), toasts], [[], [101]]);

    await comeBack();
    assert.deepEqual(marked(), [101]);
  });
}

const unattended = {
  'a new client': async () => {
    (await looking()).client.close();
    await advance(120_000);
    return looking();
  },
  'a reload': (t) => {
    t.mock.method(performance, 'getEntriesByType', () => [{type: 'reload'}]);
    return looking();
  },
  'a focus that a script has moved': async () => {
    const page = await looking();
    await advance(120_000);
    await happen('focus');
    return page;
  },
  'a client that is made long after the page was opened': (t) => {
    t.mock.method(performance, 'getEntriesByType', () => [{type: 'navigate'}]);
    t.mock.method(performance, 'now', () => 120_000);
    return looking();
  },
  "a script's event": async () => {
    const page = await looking();
    await advance(120_000);
    for (const type of ['click', 'input', 'beforeinput', 'keydown', 'focus']) await happen(type, false);
    return page;
  },
};

for (const [name, open] of Object.entries(unattended)) {
  test(`${name} does not count as use`, async (t) => {
    const {client, toasts} = await open(t);
    client.view(ABOUT);
    await notify({id: 101});
    assert.deepEqual([marked(), toasts], [[], [101]]);

    await happen('click');
    assert.deepEqual(marked(), [101]);
  });
}

test('a failed mark is retried', async () => {
  const {client} = await looking();
  client.view(ABOUT);
  world.answers.state = problem(503);
  await notify({id: 101});

  world.answers.state = json({});
  await advance(1_000);
  await advance(2_000);
  assert.deepEqual(marked(), [101, 101]);
});

test('what the user marks as unread stays so', async () => {
  const {client} = await looking([{id: 90, about: ABOUT}]);
  client.view(ABOUT);
  await settle();

  client.mark(90, {read: false});
  current().frame({type: 'state', id: 90, read: false, unread: 1});
  await show(false);
  await show();
  await notify({id: 101});
  assert.deepEqual(marked(), [90, 101]);
});

test('a view rests after a logout, and begins again for the next user', async () => {
  const {client} = await looking();
  client.view(ABOUT);
  await show(false);
  await notify({id: 101});
  client.logout();
  await show();

  world.answers.inbox = json({items: [{id: 7, about: ABOUT}], next: null});
  client.reconnect();
  await settle();
  current().hello({userId: 'other'});
  await settle();
  current().hello({userId: 'other'});
  await settle();
  assert.deepEqual(marked(), [7]);
});

test('another tab does not toast what is viewed, until the viewing tab has gone silent', async (t) => {
  const channels = [];
  const real = BroadcastChannel;
  t.after(() => { globalThis.BroadcastChannel = real; });
  globalThis.BroadcastChannel = function Channel() {
    channels.push(this);
    this.close = () => {};
    this.postMessage = (data) => channels.filter((other) => other !== this).forEach((other) => other.onmessage({data}));
  };
  const {toasts} = await looking();
  const socket = current();
  const {client} = await connected();
  await settle();

  client.view(ABOUT);
  await notify({id: 101}, socket);
  channels.length = 0;
  await advance(10_000);
  await notify({id: 102}, socket);
  assert.deepEqual(toasts, [102]);
});

test("mutes and marks ignore a workspace in the client's URL", async () => {
  world.answers.default = json({});
  const client = new Herald('http://gateway.test/ws?workspace=acme', {store: false});
  client.close();

  await client.mute('a/b');
  await client.unmute(17, {workspace: 'beta'});
  await client.readAbout(ABOUT, {ref: 'c'});
  assert.deepEqual(world.requests.map(({method, url, body}) => [method, url.pathname + url.search, body]), [
    ['PUT', '/inbox/mutes?about=a%2Fb', undefined],
    ['DELETE', '/inbox/mutes?about=17&workspace=beta', undefined],
    ['POST', '/inbox/read', '{"ref":"c","about":"issue:17"}'],
  ]);
});

test('a mute that the gateway rejects has its status', async () => {
  world.answers.mutes = problem(400);
  const client = new Herald('http://gateway.test', {store: false});
  client.close();

  await assert.rejects(client.mute('a/b', {workspace: 'acme'}), {status: 400});
  assert.deepEqual(world.requests.map(({url}) => url.pathname + url.search), ['/inbox/mutes?about=a%2Fb&workspace=acme']);
});

test('the closest entry of the catalogue decides whether a mute stops a kind', () => {
  const catalogue = [
    {kind: 'mention*', ignoreMutes: true}, {kind: 'mention.team', ignoreMutes: false}, {kind: 'mention.new', label: 'Mentions'},
    {kind: 'billing.tip', locked: false}, {kind: 'billing.*', locked: true},
  ];
  const kinds = ['mention', 'mention.new', 'mention.team', 'billing.due', 'billing.tip', 'comment', undefined];

  assert.deepEqual(kinds.filter((kind) => obeysMutes(catalogue, kind)), ['mention.team', 'billing.tip', 'comment', undefined]);
});

test('mute states cost one request per workspace, follow frames, and survive a failed change', async () => {
  world.answers.mutes = ({url}) => json({mutes: url.searchParams.has('workspace') ? [] : [{about: 'a'}]})();
  const {client} = await connected();
  const mutes = Mutes.of(client);
  const things = [{about: 'a'}, {about: 'b'}, {about: 'a', workspace: 'acme'}];
  const states = () => things.map((thing) => mutes.get(thing).muted);

  things.forEach((thing) => mutes.watch(thing));
  await settle();
  assert.deepEqual([states(), world.requests.length], [[true, false, false], 2]);

  current().frame({type: 'mute', about: 'a', workspace: 'acme', muted: true});
  world.answers.mutes = problem(409);
  assert.equal(await mutes.set(things[1], true), false);
  assert.deepEqual([states(), mutes.get(things[1]).error.status], [[true, false, true], 409]);

  client.logout();
  assert.deepEqual(states(), [undefined, undefined, undefined]);
});

test('the counts of things come from one request, and follow new notifications', async () => {
  world.answers.counts = json({about: {a: 1}});
  const {client} = await connected();
  const tally = new Tally(client, () => {}, ['a', 'b']);
  tally.follow(undefined, true);
  await advance(100);
  assert.deepEqual([tally.things, world.requests.map(({url}) => url.search)], [{a: 1}, ['?about=a&about=b&heraldUser=42']]);

  world.answers.counts = json({about: {a: 2}});
  await notify({id: 101, about: 'a'});
  await advance(100);
  assert.deepEqual(tally.things, {a: 2});
});

test('a filter compares about and ref exactly, and ignores a ref alone', () => {
  const filters = [{about: 17}, {about: 1}, {about: '17', ref: 'c'}, {about: '17', ref: 'd'}, {ref: 'd'}];
  assert.deepEqual(filters.map((filter) => selects(filter, {about: '17', ref: 'c'})), [true, false, true, false, true]);
});
