// Overlapping changes of the push subscription, with each of their requests and calls of the push service delayed in turn.
import {test} from 'node:test';
import assert from 'node:assert/strict';
import {Push} from '../src/push.js';
import {endPushAtLogout as inAnotherTab} from '../src/push-logout.js?another-tab';
import {connected, controlPage, happen, json, settle, world} from './page.mjs';

controlPage();

const MAX_STEPS = 11; // more than one change has

/** Sets the globals for a browser without a subscription, whose steps can be delayed. */
function browser(t) {
  const stored = new Map();
  const state = {stored, subscription: null, record: undefined, atGateway: new Set()};
  const delays = new Map(); // by the number of the step
  let steps = 0;
  let endpoints = 0;

  /** A step is the way to a service, or the way back. */
  const slow = (effect) => async (...args) => {
    await delays.get(steps++);
    const result = effect(...args);
    await delays.get(steps++);
    return result;
  };

  /** Starts a change, and lets it run up to its nth step. Returns a function that lets it go on. */
  state.delay = async (n, start) => {
    const {promise, resolve} = Promise.withResolvers();
    delays.set(steps + n, promise);
    start();
    await settle();
    delays.clear();

    return async () => {
      resolve();
      await settle();
    };
  };

  const unsubscribe = slow(() => { state.subscription = null; });
  const registration = {
    scope: 'http://gateway.test/herald-push/', active: {}, getNotifications: async () => [],
    pushManager: {
      getSubscription: async () => state.subscription,
      subscribe: slow(() => state.subscription ??= {endpoint: `e${++endpoints}`, unsubscribe}),
    },
  };
  const serviceWorker = Object.assign(new EventTarget(), {
    startMessages() {}, register: async () => registration, getRegistration: async () => registration, getRegistrations: async () => [registration],
  });

  const queues = new Map();
  const locks = {request(name, options, task) {
    const result = (queues.get(name) ?? Promise.resolve()).then(task);
    queues.set(name, result.catch(() => {}));
    return result;
  }};

  const later = (request, event) => (queueMicrotask(() => request[event]()), request);
  const objectStore = () => ({get: () => ({result: state.record}), put(value) { state.record = value; }, delete() { state.record = undefined; }});

  const removeItem = (key) => stored.delete(key) && world.page.dispatchEvent(Object.assign(new Event('storage'), {key}));

  for (const [name, value] of Object.entries({
    navigator: {serviceWorker, locks}, PushManager: class {}, location: {href: 'http://gateway.test/'},
    Notification: {permission: 'granted', requestPermission: async () => 'granted'},
    localStorage: {getItem: (key) => stored.get(key) ?? null, setItem: (key, item) => stored.set(key, item), removeItem},
    indexedDB: {open: () => later({result: {close() {}, transaction: () => later({objectStore}, 'oncomplete')}}, 'onsuccess')},
  })) Object.defineProperty(globalThis, name, {value, configurable: true});

  // These respond within a microtask, so that settle() waits for them.
  t.mock.method(crypto.subtle, 'digest', async () => new ArrayBuffer(32));
  world.answers.key = slow(({url}) => ({ok: true, url: url.href, json: async () => ({key: 'k'})}));
  world.answers.subscriptions = slow(({method, body}) => {
    state.atGateway[method === 'POST' ? 'add' : 'delete'](JSON.parse(body).endpoint);
    return json({})();
  });

  return state;
}

/** Bob's token cannot remove Ana's subscription from the gateway. */
function logInBob() {
  const listeners = {};
  inAnotherTab({userId: 'bob', ready: async () => {}, request: async () => {}, on(type, listener) { listeners[type] = listener; }});
  listeners.open({userId: 'bob'});
}

/** Calls `play` for each pair of steps, in a new browser in which Ana has turned push on. */
async function forAllSteps(t, play) {
  for (let first = 0; first < MAX_STEPS; first++) {
    for (let second = 0; second < MAX_STEPS; second++) {
      const state = browser(t);
      const {client} = await connected({token: 'ana', share: false}, {userId: 'ana'});
      const push = new Push(client);
      await settle();
      await push.enable();

      await play({state, push, first, second, message: `steps ${first} and ${second}`});
      client.close();
    }
  }
}

function assertOn({state: {subscription, record, atGateway}, push, message}) {
  const endpoint = subscription?.endpoint;
  assert.deepEqual([push.state, atGateway.has(endpoint), record?.subscription.endpoint], ['on', true, endpoint], message);
}

const renew = () => happen('pageshow');

for (const [ending, end] of [['disable()', (push) => push.disable()], ["Bob's login", logInBob]]) {
  test(`a renewal from before ${ending} leaves the next subscription alone`, (t) => forAllSteps(t, async (run) => {
    const {state, push} = run;
    const finishRenewal = await state.delay(run.first, renew);
    end(push);
    await settle();

    const finishEnable = await state.delay(run.second, () => push.enable());
    await finishRenewal();
    await finishEnable();
    assertOn(run);
  }));

  test(`an ending by ${ending} leaves the next subscription alone`, (t) => forAllSteps(t, async (run) => {
    const {state, push} = run;
    const finishEnding = await state.delay(run.first, () => end(push));
    const finishEnable = await state.delay(run.second, () => push.enable());
    await finishEnding();
    await finishEnable();
    assertOn(run);
  }));

  test(`a renewal during ${ending} leaves no subscription`, (t) => forAllSteps(t, async ({state, push, first, second, message}) => {
    const finishRenewal = await state.delay(first, renew);
    const finishEnding = await state.delay(second, () => end(push));
    await finishRenewal();
    await finishEnding();
    assert.deepEqual([push.state, state.subscription, state.record, state.stored.size], ['off', null, undefined, 0], message);
  }));
}

test('disable() does not wait for a renewal', async (t) => {
  const state = browser(t);
  const push = new Push((await connected({share: false})).client);
  await push.enable();

  await state.delay(0, renew);
  push.disable();
  await settle();
  assert.deepEqual([state.subscription, state.atGateway.size], [null, 0]);
});
