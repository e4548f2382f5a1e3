import assert from 'node:assert/strict';
import {labelOf} from '../../inbox/preferences/label.js';
import {readdirSync, readFileSync} from 'node:fs';
import {test} from 'node:test';
import {setImmediate as settle} from 'node:timers/promises';
import {causesOf, resumeEmail} from '../../inbox/preferences/causes.js';
import {nameOf} from '../../inbox/preferences/row-name.js';
import {CHANNELS, compose, ignoringMutes, merge, rowsOf, switchPatch, wishes} from '../../inbox/preferences/rules.js';
import {Gateway} from '../src/gateway.js';
import {Emitter} from '../src/emitter.js';
import {Store} from '../../inbox/preferences/store.js';

const cell = (rows, kind, channel) => rows.find((row) => row.kind === kind).channels[channel];

test('the closest pattern decides, and any stored one beats a default', () => {
  const kinds = [{kind: 'a.*', locked: true}, {kind: 'a.b', locked: false}, {kind: 'a.c'}, {kind: 'd', default: {email: true, webpush: false}}];
  const rows = rowsOf({muted: ['a*'], channels: {'*': {email: false}, 'a.*': {email: true}, 'a.c*': {email: true}, 'a.c': {email: false}}}, kinds, CHANNELS);
  const on = (kind) => CHANNELS.filter((channel) => cell(rows, kind, channel).on).join();
  assert.deepEqual(['a.*', 'a.b', 'a.c', 'd', 'a*'].map(on), ['inbox,webpush,mobile,email', '', 'inbox,webpush,mobile', 'inbox,mobile', '']);
});

test('a locked channel stays on after an unsubscribe, and cannot be switched', () => {
  const kinds = [{kind: 'a.*', locked: true, lockedChannels: ['email']}, {kind: 'a.b', lockedChannels: []}, {kind: 'a.c'}];
  const rows = rowsOf({channels: {'*': {email: false}}}, kinds);
  const email = (kind) => [cell(rows, kind, 'email').on, cell(rows, kind, 'email').disabled];
  assert.deepEqual(['*', 'a.*', 'a.b', 'a.c'].map(email), [[false, false], [true, true], [false, false], [true, true]]);
  assert.equal(cell(rows, 'a.*', 'webpush').disabled, false);
});

test('a checkbox changes its own row and no other, and the first row changes all', () => {
  let seed = 1;
  const pick = (from) => from[(seed = seed * 48271 % 2147483647) % from.length];
  const patterns = ['*', 'a*', 'a', 'a.*', 'a.b', 'a.b*', 'constructor', '__proto__'];
  const some = () => patterns.filter(() => pick([true, false, false]));
  const switches = () => ({[pick(CHANNELS)]: pick([true, false])});
  for (let round = 0; round < 1000; round++) {
    const kinds = some().map((kind) => ({kind, locked: pick([true, false, undefined, undefined]), lockedChannels: pick([['email'], [], undefined, undefined]), default: switches()}));
    const stored = {muted: some().slice(pick([0, 2])), channels: Object.fromEntries(some().map((kind) => [kind, switches()]))};
    const before = rowsOf(stored, kinds, CHANNELS);
    const {kind, channels} = pick(before);
    const channel = pick(CHANNELS);
    if (channels[channel].disabled) continue;
    const on = !channels[channel].on;
    const after = rowsOf(merge(stored, JSON.parse(JSON.stringify(switchPatch(stored, kinds, kind, channel, on)))), kinds, CHANNELS);
    for (const row of after) {
      const was = cell(before, row.kind, channel);
      const what = JSON.stringify({stored, kinds, kind, channel, row});
      if (row.kind === kind || kind === '*' && !was.disabled) assert.equal(row.channels[channel].on, on, what);
      else if (row.kind !== '*') assert.equal(row.channels[channel].on, was.on, what);
    }
  }
});

test('a label is in the closest language', () => {
  const label = {fr: 'fr', EN_us: 'en', 'pt-BR': 'pt-BR', 'pt-PT': 'pt-PT', zh: 'zh', 'zh-Hant': 'hant', de: ''};
  assert.deepEqual(['pt-PT', 'pt', 'zh-Hant-TW', 'zh-HK', 'zh-CN', 'de'].map((lang) => labelOf({kind: 'k', label}, lang)), ['pt-PT', 'pt-BR', 'hant', 'hant', 'zh', 'en']);
  assert.deepEqual([{fr: 'fr'}, {}, '', undefined].map((each) => labelOf({kind: 'k', label: each}, 'de')), ['fr', 'k', 'k', 'k']);
});

test('a kind without a label is named after the entry that covers it', () => {
  const kinds = [{kind: '*', label: 'Other'}, {kind: 'comment.*', label: 'Comments'}];
  const rows = [kinds[1], {kind: 'comment.new_reply'}, {kind: 'comment.new.*'}, {kind: 'tip'}];
  assert.deepEqual(rows.map((row) => nameOf(row, kinds, 'en')), ['Comments', 'Comments (new reply)', 'Comments (new *)', 'Other (tip)']);
});

test('each language has every text', async () => {
  const folder = new URL('../../inbox/preferences/texts/', import.meta.url);
  const names = async (file) => Object.keys((await import(new URL(file, folder))).default);
  assert.equal(readdirSync(folder).length, 9);
  for (const file of readdirSync(folder)) assert.deepEqual(await names(file), await names('en.js'), file);
});

/** A store that has loaded a document, on a client whose requests wait for `respond`. */
async function loaded(document) {
  const listeners = new Map();
  const requests = [];
  const herald = {
    state: 'open', userId: 'alice',
    on: (name, listener) => (listeners.set(name, listener), () => listeners.delete(name)),
    request: (_, {body}) => new Promise((resolve) => requests.push({patch: body && JSON.parse(body), resolve})),
  };
  const store = new Store(herald, () => {});
  const respond = async (body, status = 200) => {
    await settle();
    const {patch, resolve} = requests.shift();
    resolve({ok: status === 200, status, json: async () => body});
    await settle();
    return patch;
  };
  await respond(document);
  return {store, herald, requests, respond, listeners, emit: (name, value) => listeners.get(name)(value)};
}

test('the rows have mobile and custom channels only if the gateway names them', async () => {
  for (const [document, want] of [[{}, 'inbox,webpush,email'], [{extraChannels: ['mobile', 'pigeon']}, 'inbox,webpush,mobile,email,pigeon']]) {
    const {store, respond} = await loaded(document);
    store.setChannel('*', 'email', false);
    await respond({channels: {'*': {email: false}}});
    assert.deepEqual([store.snapshot.channels.join(), Object.keys(store.snapshot.rows[0].channels).join()], [want, want]);
  }
});

test('a failed change is undone, and the next one does not build on it', async () => {
  const {store, respond} = await loaded({muted: ['a', 'b']});
  const saved = ['a', 'b'].map((kind) => store.setChannel(kind, 'inbox', true));
  assert.equal(store.snapshot.preferences.muted, undefined);
  await respond({detail: 'Redis is down'}, 503);
  assert.deepEqual(store.snapshot.preferences.muted, ['a']);
  assert.deepEqual(await respond({muted: ['a']}), {muted: ['a'], channels: {b: {inbox: true}}});
  assert.deepEqual(await Promise.all(saved), [false, true]);
  const {failed, error, saving} = store.snapshot;
  assert.deepEqual([failed, error.message, error.status, saving], ['save', 'Redis is down', 503, false]);
});

test('a response that a frame may have overtaken is checked', async () => {
  const {store, respond, emit} = await loaded({});
  store.update({muted: ['mine']});
  await settle();
  emit('preferences', {type: 'preferences', muted: ['newer']});
  await respond({muted: ['mine']});
  assert.equal(await respond({muted: ['newer']}), undefined);
  assert.deepEqual(store.snapshot.preferences, {muted: ['newer']});
});

test('the next user gets neither the responses nor the queued changes of the last one', async () => {
  const {store, herald, requests, respond, emit} = await loaded({});
  store.update({muted: ['sent']});
  store.update({muted: ['queued']});
  await settle();
  emit('clear');
  herald.userId = 'bob';
  emit('open');
  await respond({muted: ['sent']});
  assert.deepEqual([store.snapshot.preferences, store.snapshot.loaded], [{}, false]);
  assert.equal(await respond({}), undefined);
  assert.deepEqual([store.snapshot.loaded, requests], [true, []]);
});

test('changes are saved after the panel has closed', async () => {
  const {store, respond, listeners} = await loaded({});
  store.update({muted: ['a']});
  store.update({muted: ['b']});
  store.close();
  await respond({muted: ['a']});
  assert.deepEqual(await respond({muted: ['b']}), {muted: ['b']});
  assert.equal(listeners.size, 0);
});

const options = {channels: ['inbox', 'webpush', 'email'], schedules: ['immediate', 'daily', 'weekly'], timezone: 'UTC'};

test('the panel agrees with the gateway on what a user wants', () => {
  const {kinds, cases} = JSON.parse(readFileSync(new URL('../../../tests/messaging/testdata/wishes.json', import.meta.url)));
  for (const {name, kind, workspace, general = {}, inAcme = {}, want} of cases) {
    const stored = workspace ? {acme: inAcme}[workspace] ?? {} : general;
    const context = {general: workspace ? general : undefined, options};
    const {offBy, schedule} = wishes(stored, kinds, context);
    const inboxOffBy = want.inboxOffBy === 'thing' ? '' : want.inboxOffBy; // the rows are about kinds
    assert.deepEqual({inboxOffBy: offBy(kind, 'inbox'), emailOffBy: offBy(kind, 'email'), schedule: schedule(kind)}, {...want, inboxOffBy}, name);

    const rows = rowsOf(stored, kinds.some((entry) => entry.kind === kind) ? kinds : [...kinds, {kind}], CHANNELS, context);
    assert.deepEqual([cell(rows, kind, 'inbox').on, cell(rows, kind, 'email').on], [!inboxOffBy, !inboxOffBy && !want.emailOffBy], name);
  }
});

test('only what can have an effect is offered', () => {
  const kinds = [{kind: 'a.*', channels: ['webpush']}, {kind: 'a.b'}, {kind: 'a.c', channels: ['email', 'mobile']},
    {kind: 'locked', lockedChannels: ['email']}, {kind: 'muted', default: {inbox: false}}, {kind: 'off', default: {email: false}}];
  const rows = rowsOf({emailSchedule: {'*': 'weekly'}}, kinds, CHANNELS, {options: {...options, schedules: ['immediate', 'daily']}});

  const offered = (kind) => CHANNELS.filter((channel) => cell(rows, kind, channel).offered).join();
  assert.deepEqual(['*', 'a.b', 'a.c'].map(offered), ['inbox,webpush,email', 'inbox,webpush', 'inbox,email']);
  assert.deepEqual(rows.filter((row) => row.schedule).map((row) => [row.kind, row.schedule]),
    [['*', {chosen: 'daily', inherited: ''}], ['a.c', {chosen: '', inherited: 'daily'}]]);
  assert.equal(rowsOf({}, [])[0].schedule, undefined, 'a gateway without options has no schedules');
});

test('an unsubscribe is visible, and its row or a wider one ends it by name', () => {
  const kinds = [{kind: 'comment.*'}, {kind: 'like'}];
  const general = {channels: {'comment.new': {email: false}}, unsubscribed: ['comment.new']};

  for (const [stored, context] of [[general, {}], [{channels: {'*': {email: true}}}, {general}]]) {
    const rows = rowsOf(stored, kinds, CHANNELS, context);
    assert.deepEqual(rows.map(({kind, unsubscribed, channels: {email}}) => [kind, unsubscribed, email.on, email.mixed]),
      [['*', false, false, true], ['comment.*', false, false, true], ['comment.new', true, false, false], ['like', false, true, false]]);

    const named = (kind) => switchPatch(stored, kinds, kind, 'email', true, context).channels['comment.new']?.email;
    assert.deepEqual(['*', 'comment.*', 'comment.new', 'like'].map(named), [true, true, true, undefined]);
  }
});

test("a workspace's opt-in counts only if it is no wider than the unsubscribe from an entry", () => {
  const kinds = [{kind: 'comment.*'}, {kind: 'comment.reply'}];
  const general = {channels: {'comment.*': {email: false}}, unsubscribed: ['comment.*']};
  const mailed = (pattern) => rowsOf({channels: {[pattern]: {email: true}}}, kinds, CHANNELS, {general}).filter((row) => row.channels.email.on).map((row) => row.kind);

  assert.deepEqual(mailed('*'), []);
  assert.deepEqual(mailed('comment.reply'), ['comment.reply']);
  assert.deepEqual(mailed('comment.*').slice(-2), ['comment.*', 'comment.reply']);

  general.channels['comment.new'] = {email: false};
  assert.equal(wishes({channels: {'*': {email: true}}}, kinds, {general}).offBy('comment.new', 'email'), 'user', 'another switch does not hide it');
});

test('turning everything off changes a switch to false, which clears opt-ins in workspaces', () => {
  const stored = {channels: {'*': {inbox: false, email: false}, a: {inbox: true, email: true}}};
  assert.deepEqual(switchPatch(stored, [], '*', 'email', false).channels, {'*': {email: false}, a: {email: false}});
});

test("a workspace's store inherits, follows its own frames, and undoes what gets 409", async () => {
  const patches = [];
  const herald = Object.assign(new Emitter(), {state: 'open', userId: 'alice', request: async (path, {body}) => {
    if (body) patches.push([path, body]);
    return {ok: !body, status: body ? 409 : 200, json: async () => ({options})};
  }});
  const store = new Store(herald, () => {}, 'a/b');
  const email = () => [store.snapshot.rows[0].channels.email.on, store.snapshot.rows[0].channels.email.inherited];
  await settle();

  herald.emit('preferences', {channels: {'*': {email: false}}});
  herald.emit('frame', {type: 'workspace', workspace: 'other', preferences: {channels: {'*': {email: true}}}});
  assert.deepEqual(email(), [false, true]);

  herald.emit('frame', {type: 'workspace', workspace: 'a/b', preferences: {channels: {'*': {email: true}}}});
  assert.deepEqual(email(), [true, false]);

  assert.equal(await store.reset('*'), false);
  assert.deepEqual(patches, [['preferences/workspaces/a%2Fb', '{"muted":null,"channels":null}']]);
  assert.deepEqual([email(), store.snapshot.failed, store.snapshot.error.status], [[true, false], 'save', 409]);
});

test("a workspace's store that gets 404 leaves the general one working", async () => {
  const request = async (path) => (path.includes('workspaces') ? {ok: false, status: 404, json: async () => ({})} : {ok: true, json: async () => ({})});
  const store = new Store(Object.assign(new Emitter(), {state: 'open', userId: 'alice', request}), () => {}, 'acme');
  await settle();

  assert.deepEqual([store.snapshot.loaded, store.snapshot.failed], [false, 'load']);
  assert.equal(await store.general.setChannel('*', 'email', false), true);
});

test("a path's query is joined with the client's", () => {
  assert.equal(new Gateway(globalThis, 'https://a.test/ws?b=1', () => undefined).url('preferences?include=options'), 'https://a.test/preferences?include=options&b=1');
});

/** A store for Acme, or with `inAcme` undefined the general one, whose changes stay pending. */
async function storeWith(general, inAcme, kinds = [{kind: 'a'}, {kind: 'b'}, {kind: 'tips', default: {email: false}}]) {
  const sent = [];
  const request = (path, {body}) => {
    if (!body) return {ok: true, json: async () => ({options, kinds, ...(path.includes('acme') ? inAcme : general)})};

    sent.push([path, JSON.parse(body)]);
    return new Promise(() => {});
  };
  const store = Object.assign(new Store(Object.assign(new Emitter(), {state: 'open', userId: 'alice', request}), () => {}, inAcme && 'acme'), {sent});
  await settle();

  return store;
}

test('each cause of no email has a sentence, and its button ends it', async () => {
  const off = (...patterns) => ({channels: Object.fromEntries(patterns.map((pattern) => [pattern, {email: false}]))});
  const unsubscribed = (pattern) => ({...off(pattern), unsubscribed: [pattern]});

  for (const [general, inAcme, text, mailed] of [
    [{muted: ['*']}, undefined, 'off-all', 'a,b'],
    [off('a', 'b'), undefined, 'off-listed', 'a,b'],
    [{}, off('*', 'b'), 'off-workspace', 'a'],
    [off('*'), off('*'), 'off-workspace', ''],
  ]) {
    const store = await storeWith(general, inAcme);
    const what = JSON.stringify([general, inAcme]);
    const causes = causesOf(store);
    assert.deepEqual(causes.map((cause) => cause.text), [text], what);

    resumeEmail(causes[0].store);
    assert.equal(store.snapshot.rows.slice(1).filter((row) => row.channels.email.on).map((row) => row.kind).join(), mailed, what);
  }

  for (const [general, inAcme, text, ends] of [
    [off('*'), undefined, 'off-all', {kind: '*'}],
    [off('*'), {}, 'off-all', {kind: '*'}],
    [off('*'), off('b'), 'off-all', {kind: '*'}],
    [{...off('*', 'a'), unsubscribed: ['a']}, undefined, 'off-all', {kind: '*'}],
    [off('b'), unsubscribed('*'), 'off-workspace', {workspace: 'acme', kind: '*'}],
    [off('*'), unsubscribed('*'), 'off-workspace', {workspace: 'acme', kind: '*'}],
  ]) {
    const store = await storeWith(general, inAcme);
    const causes = causesOf(store);
    resumeEmail(causes[0].store);
    await settle();

    assert.deepEqual([causes.map((cause) => cause.text), store.sent], [[text], [['preferences/resubscribe', ends]]], JSON.stringify([general, inAcme]));
  }

  const texts = async (...args) => causesOf(await storeWith(...args)).map((cause) => cause.text);
  assert.deepEqual(await texts(off('a')), []);
  assert.deepEqual(await texts(unsubscribed('a'), undefined, []), ['off-kind']);
  assert.deepEqual(await texts({options: {...options, address: 'suppressed', workspacesOff: [{id: 'x'}, {id: 'y', partly: true}]}}),
    ['address-suppressed', 'off-workspace', 'off-partly']);
});

test('locked kinds ignore mutes too, and the closest entry decides', () => {
  const kinds = [{kind: 'a.*', ignoreMutes: true}, {kind: 'a.b'}, {kind: 'a.c', ignoreMutes: false}, {kind: 'bill', locked: true}, {kind: 'd'}];
  assert.deepEqual(ignoringMutes(kinds).map(({kind}) => kind), ['a.*', 'a.b', 'bill']);
});

test('a resubscribe that fails writes no switch', async () => {
  for (const status of [404, 502]) {
    const {store, respond, requests} = await loaded({channels: {'*': {email: false}}, options});
    const saved = store.resubscribe();
    await respond({}, status);
    assert.deepEqual([await saved, requests, store.snapshot.failed], [false, [], 'save']);
  }
});

test('a kind that is still off after its unsubscribe has ended is turned on, also after the panel has closed', async () => {
  const kinds = [{kind: 'tips', default: {email: false}}];
  const {store, respond, listeners} = await loaded({kinds, channels: {tips: {email: false}}, unsubscribed: ['tips']});
  store.resubscribe('tips');
  store.close();

  assert.deepEqual(await respond({ended: [{kind: 'tips'}]}), {kind: 'tips'});
  await respond({kinds});
  assert.deepEqual(await respond({}), {channels: {tips: {email: true}}});
  assert.equal(listeners.size, 0);
});

test('two patches can be sent as one', () => {
  const stored = {muted: ['a'], channels: {a: {email: false, inbox: true}, b: {email: true}}, quietHours: {from: '22:00', to: '07:00', timezone: 'UTC'}};
  const patches = [{channels: null}, {channels: {a: null}}, {channels: {a: {email: true}}}, {channels: {b: {email: null}, c: {inbox: false}}},
    {muted: ['b']}, {muted: null}, {quietHours: null}, {quietHours: {from: '21:00', to: '06:00'}}];

  for (const first of patches) {
    for (const second of patches) {
      assert.deepEqual(merge(stored, compose(stored, first, second)), merge(merge(stored, first), second), JSON.stringify([first, second]));
    }
  }
});

test("a page that is left sends its changes at once, and no later request undoes the user's last choice", async (t) => {
  const page = new EventTarget();
  globalThis.addEventListener = page.addEventListener.bind(page);
  t.after(() => delete globalThis.addEventListener);

  const {store, respond, requests} = await loaded({});
  for (const [kind, on] of [['a', false], ['b', false], ['b', true]]) store.update({channels: {[kind]: {email: on}}});
  await settle();

  for (const type of ['beforeunload', 'pagehide']) page.dispatchEvent(new Event(type));
  assert.deepEqual(requests.splice(1).map(({patch}) => patch), [{channels: {a: {email: false}, b: {email: true}}}]);

  await respond({channels: {a: {email: false}}});
  assert.deepEqual(await respond({}), {channels: {b: {email: true}}});
});

/** A store on a gateway where the end of an unsubscribe leaves the documents `after`. It records the writes. */
async function storeUntil(before, after, workspace) {
  const kinds = [{kind: 'tips', default: {email: false}}];
  const sent = [];
  let documents = before;

  const request = async (path, {body}) => {
    if (body) sent.push([path, JSON.parse(body)]);
    if (path.endsWith('resubscribe')) documents = after;

    const document = path.includes('acme') ? documents.acme : documents.general;
    return {ok: true, json: async () => ({kinds, options: {...options, workspacesChanged: [{id: 'acme', switches: true}]}, ...document})};
  };
  const store = new Store(Object.assign(new Emitter(), {state: 'open', userId: 'alice', request}), () => {}, workspace);
  await settle();

  return {store, sent};
}

test('"Turn on" adds an opt-in only if none has returned, and only where the user is', async () => {
  const before = {general: {channels: {tips: {email: false}}, unsubscribed: ['tips']}};
  const optIn = {channels: {tips: {email: true}}};

  for (const [workspace, acme, writes] of [
    ['acme', optIn, []],
    [undefined, optIn, []],
    ['acme', {channels: {'*': {email: false}}, unsubscribed: ['*']}, []],
    ['acme', {}, [['preferences/workspaces/acme', optIn]]],
    [undefined, {}, [['preferences', optIn]]],
  ]) {
    const {store, sent} = await storeUntil(before, {acme}, workspace);
    assert.equal(await store.resubscribe('tips'), true);
    assert.deepEqual(sent, [['preferences/resubscribe', {kind: 'tips'}], ...writes], JSON.stringify([workspace, acme]));
  }
});

test('an unsubscribe ends although the page is hidden at once', async (t) => {
  const page = new EventTarget();
  globalThis.addEventListener = page.addEventListener.bind(page);
  t.after(() => delete globalThis.addEventListener);

  for (const [pattern, act, ending] of [
    ['*', (store) => store.reset('*'), {workspace: 'acme', kind: '*'}],
    ['tips', (store) => store.reset('tips'), {channels: {tips: {email: true}}}],
    ['tips', resumeEmail, {channels: {tips: {email: true}}}],
  ]) {
    const {store, sent} = await storeUntil({acme: {channels: {[pattern]: {email: false}}, unsubscribed: [pattern]}}, {}, 'acme');
    const saved = act(store);
    page.dispatchEvent(new Event('pagehide'));

    assert.equal(await saved, true);
    assert.deepEqual(sent[0][1], ending);
  }
});

test('an entry that a daily email has spared is automatic until the user chooses for it', async () => {
  const kinds = [{kind: 'a.*'}, {kind: 'a.b*'}, {kind: 'a.b.c'}];
  const emailSchedule = {'a.*': 'daily', 'a.b*': 'immediate'};
  const document = {kinds, emailSchedule, options: {...options, asPublished: ['a.b*']}};
  const shown = ({snapshot}) => snapshot.rows.slice(1).map(({schedule}) => schedule.chosen || schedule.inherited);

  assert.deepEqual(shown(await storeWith(document, {})), ['daily', '', '']);

  const {store, respond, emit} = await loaded({kinds, options});
  emit('preferences', {emailSchedule});
  await respond(document);
  assert.deepEqual(shown(store), ['daily', '', '']);

  store.setSchedule('a.b*', 'immediate');
  assert.deepEqual(shown(store), ['daily', 'immediate', 'immediate']);
  assert.deepEqual(await respond({emailSchedule}), {emailSchedule: {'a.b*': 'immediate'}});
  assert.deepEqual(shown(store), ['daily', 'immediate', 'immediate']);
});

test('a kind that is only emailed can be turned on, whatever has muted it', () => {
  const kinds = [{kind: 'export', channels: ['email']}, {kind: 'tips'}];
  const mailed = (stored) => rowsOf(stored, kinds, ['email']).slice(1).map(({channels: {email}}) => [email.on, email.disabled]);

  for (const stored of [{muted: ['*']}, {channels: {'*': {inbox: false, email: false}}}]) {
    assert.deepEqual(mailed(stored), [[false, false], [false, true]]);

    for (const row of ['export', '*']) {
      const on = merge(stored, switchPatch(stored, kinds, row, 'email', true));
      assert.deepEqual(mailed(on), [[true, false], [false, true]]);
      assert.deepEqual(mailed(merge(on, switchPatch(on, kinds, row, 'email', false))), mailed(stored));
    }
  }
});

test('an email-only kind has no switch for the inbox, unless the user has muted it', () => {
  const kinds = [{kind: 'export.*', emailOnly: true}, {kind: 'export.failed', emailOnly: false}, {kind: 'export.done'}];
  const offered = (stored) => rowsOf(stored, kinds).slice(1).map(({channels}) => channels.inbox.offered);

  assert.deepEqual(offered({}), [false, true, false]);
  assert.deepEqual(offered({muted: ['export.done']}), [false, true, true]);
});
