// The inbox repeats each load that has failed, and corrects a failure that the gateway turns out to have stored.
import assert from 'node:assert/strict';
import {test} from 'node:test';
import {History} from '../../inbox/history.js';
import {List} from '../../inbox/list.js';
import {MutableKinds} from '../../inbox/mutable-kinds.js';
import {Mutes} from '../../inbox/mutes.js';
import {Store} from '../../inbox/preferences/store.js';
import {markRow, muteRow, openRow, readAll} from '../../inbox/steps.js';
import {Tally} from '../../inbox/tally.js';
import {advance, connected, controlPage, current, json, problem, settle, show, unreachable, world} from './page.mjs';

controlPage();

const ISSUE = {about: 'issue:1'};
const NO_PREFERENCES = {options: {channels: []}};

/** Serves the notifications 1 to `count`. */
const inboxOf = (count) => ({url}) => {
  const before = Number(url.searchParams.get('before')) || count + 1;
  const ids = Array.from({length: Math.min(before - 1, Number(url.searchParams.get('limit')))}, (_, i) => before - 1 - i);
  const items = url.searchParams.has('archived') ? [] : ids.map((id) => ({id, ts: 0, message: id, ...ISSUE}));

  return json({items, last: count, read: 0, next: items.at(-1)?.id > 1 ? items.at(-1).id : null})();
};

async function listOf(count) {
  world.answers.inbox = inboxOf(count);
  const {client} = await connected({}, {last: count});
  const list = new List(client, () => {});
  await settle();

  return {client, list};
}

async function stayConnected() {
  for (let second = 0; second < 60; second++) {
    current().frame({type: 'pong'});
    await advance(1_000);
  }
}

async function reconnect(client) {
  const lost = current();
  lost.drop();
  while (current() === lost) await advance(100);

  current().hello({last: client.lastId});
  await settle();
  await advance(100);
}

/** Each starts a load while its route fails, and returns a function that says whether it has been loaded. */
const LOADS = {
  'the first page': ['inbox', inboxOf(30), ({list}) => {
    list.show('unread');
    return () => list.snapshot.items.length === 20 && list.snapshot.loaded && !list.snapshot.failed;
  }],
  'an older page': ['inbox', inboxOf(30), ({list}) => {
    list.older();
    return () => list.snapshot.items.length === 30 && !list.snapshot.failed;
  }],
  'a search': ['inbox', inboxOf(3), ({list}) => {
    list.search('word');
    return () => list.snapshot.items.length === 3 && !list.snapshot.failed;
  }],
  'the counts': ['counts', json({unread: 4, kinds: {}}), ({client}) => {
    const tally = new Tally(client, () => {});
    tally.follow('acme', true);
    return () => tally.unread() === 4;
  }],
  'a mute': ['mutes', json({mutes: [ISSUE]}), ({client}) => {
    const mutes = Mutes.of(client);
    mutes.listeners.add(() => mutes.watch(ISSUE));
    mutes.watch(ISSUE);
    return () => mutes.get(ISSUE).muted === true;
  }],
  'the kinds': ['preferences', json({kinds: []}), ({client}) => {
    const kinds = MutableKinds.of(client);
    const draw = () => kinds.watch(draw);
    client.on('open', draw);
    draw();
    return () => kinds.known;
  }],
  'the preferences': ['preferences', json(NO_PREFERENCES), ({client}) => {
    const store = new Store(client, () => {});
    return () => store.snapshot.loaded && !store.snapshot.failed;
  }],
};

for (const [name, [route, response, load]] of Object.entries(LOADS)) {
  for (const [when, wait] of [['after a reconnect', reconnect], ['on a connection that stays open', stayConnected]]) {
    test(`a failed load of ${name} is repeated ${when}`, async () => {
      const page = await listOf(30);
      await show();
      world.answers[route] = problem(503);
      const loaded = load(page);
      await settle();
      await advance(100);
      assert.ok(!loaded());

      world.answers[route] = response;
      await wait(page.client);
      assert.ok(loaded());
    });
  }
}

test('a load is not repeated if the gateway has rejected it, or its list is closed', async () => {
  for (const [status, end] of [[400, () => {}], [503, (list) => list.close()]]) {
    const {list} = await listOf(30);
    world.answers.inbox = problem(status);
    await list.older();
    end(list);

    world.requests = [];
    await stayConnected();
    assert.deepEqual(world.requests.filter(({url}) => url.pathname === '/inbox'), []);
  }
});

test('a workspace has its last counts while they cannot be fetched', async () => {
  const {client} = await connected();
  await show();
  world.answers.counts = ({url}) => {
    const workspaces = {acme: 3, initech: 6, hooli: 1};
    const unread = workspaces[url.searchParams.get('workspace')] + 1; // one has no workspace

    return json({unread, kinds: {build: unread}, workspaces})();
  };
  const tally = new Tally(client, () => {});
  const countIn = async (workspace) => {
    tally.follow(workspace, true);
    await advance(100);
    return tally.unread();
  };
  assert.deepEqual([await countIn('acme'), await countIn('initech')], [4, 7]);

  world.answers.counts = unreachable;
  current().drop();
  await settle();
  assert.deepEqual([await countIn('hooli'), await countIn('acme'), tally.unread(['build']), await countIn('initech')], [2, 4, 4, 7]);

  client.logout();
  assert.equal(await countIn('acme'), 0);
});

/** Just enough of an element for the notice below the list. */
class Element {
  childNodes = [];
  part = {toggle() {}};
  classList = {toggle() {}};

  get textContent() { return this.childNodes.map((node) => node.textContent ?? node).join(''); }
  set textContent(text) { this.childNodes = [text]; }

  setAttribute() {}
  remove() {}
  after() {}
  append(...nodes) { this.childNodes.push(...nodes); }
  replaceChildren(...nodes) { this.childNodes = nodes; }
}

/** A list with its history. `notice` returns the names of the texts that the notice shows. */
async function triage(count) {
  const {client, list} = await listOf(count);
  Object.assign(document, {createElement: () => new Element(), createElementNS: () => new Element()});
  const history = new History(() => {}, () => {});

  const notice = () => {
    const names = [];
    history.draw((name) => names.push(name), () => []);
    return names.filter((name) => !['undo', 'undo-earlier', 'close'].includes(name));
  };

  return {client, list, history, notice, row: {key: count, n: list.snapshot.items[0], read: false}};
}

const state = (id, mark) => ({type: 'state', id, read: false, archived: false, ...mark});

/** Each has its step, the frame that says that it was stored, and the texts for its failure and its success. */
const STEPS = {
  archiving: [(selection, row) => markRow(selection, row, {archived: true}), state(1, {archived: true}), 'archive-failed', 'did-archive'],
  reading: [(selection, row) => markRow(selection, row, {read: true}), state(1, {read: true}), 'read-failed', 'did-read'],
  'reading all': [readAll, {type: 'read', upTo: 1}, 'read-failed', 'did-read'],
  muting: [(selection, row) => muteRow(selection, row, true), {type: 'mute', ...ISSUE, muted: true}, 'action-failed', 'muted'],
};

for (const [name, [step, frame, failed, done]] of Object.entries(STEPS)) {
  test(`the failure of ${name} becomes a confirmation if the request goes through later`, async () => {
    const {list, history, notice, row} = await triage(1);
    history.add(step(list.selection(), row));
    await settle();
    assert.deepEqual(notice(), [failed]);

    current().frame(frame);
    await settle();
    assert.deepEqual(notice(), [done]);
    assert.ok(history.undo());
  });

  test(`${name} has not failed if only the response is lost`, async () => {
    const {list, history, notice, row} = await triage(1);
    world.answers.default = () => {
      current().frame(frame);
      return unreachable();
    };
    history.add(step(list.selection(), row));
    await settle();

    assert.deepEqual(notice(), [done]);
    assert.equal(list.snapshot.items.length, frame.archived ? 0 : 1);
  });
}

test('the failure of an undo becomes a confirmation if the request goes through later', async () => {
  const {list, history, notice, row} = await triage(1);
  world.answers.state = json({});
  await history.add(markRow(list.selection(), row, {archived: true}));

  world.answers.state = unreachable;
  history.undo();
  await settle();
  assert.deepEqual(notice(), ['did-archive', 'did-fail']);

  current().frame(state(1));
  await settle();
  assert.deepEqual([notice(), history.undo()], [['undone'], false]);
});

test('a row whose request goes through late is also archived where the list has not loaded it', async () => {
  const {client, list, history, notice, row} = await triage(21);
  const members = list.snapshot.items.map((n) => ({key: n.id, n, read: false}));
  world.answers.preferences = json({kinds: []});
  await MutableKinds.of(client).load();
  history.add(markRow(list.selection(), {...row, members, stacked: true}, {archived: true}));
  await settle();

  world.answers.state = json({});
  for (const {n} of members) current().frame(state(n.id, {archived: true}));
  await settle();

  assert.deepEqual([JSON.parse(world.requests.at(-1).body), notice()], [{ids: [1], archived: true}, ['did-archive']]);
});

test('a row that is opened offline shows as read what the client will store', async () => {
  const {client, list, row} = await triage(3);
  const members = list.snapshot.items.map((n) => ({key: n.id, n, read: false}));
  world.answers.preferences = json({kinds: []});
  await MutableKinds.of(client).load();

  list.markOpened(row.n.id);
  openRow(list.selection(), {...row, members, stacked: true});
  await settle();

  assert.deepEqual(list.snapshot.items.map((n) => n.read), [true, true, true]);
});

test('a change of the preferences no longer counts as failed once it has gone through', async () => {
  const {client} = await connected();
  world.answers.preferences = json(NO_PREFERENCES);
  const store = new Store(client, () => {});
  await settle();

  world.answers.preferences = unreachable;
  await store.update({muted: ['build']});
  current().frame({type: 'preferences', muted: ['other']});
  assert.equal(store.snapshot.failed, 'save');

  current().frame({type: 'preferences', muted: ['build']});
  assert.equal(store.snapshot.failed, '');
});

test('the next user sees nothing of a step that fails after a logout', async () => {
  const {list, history, notice} = await triage(3);
  history.add(readAll(list.selection()));
  history.clear(true);
  await settle();

  assert.deepEqual(notice(), []);
  assert.ok(!history.undo());
});
