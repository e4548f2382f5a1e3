// Clicks and keys, as far as they need no browser. The rest is in tests/e2e.
import assert from 'node:assert/strict';
import {test} from 'node:test';
import {anchorProps} from '../../inbox/links.js';
import {Search} from '../../inbox/search.js';
import {takeClicks} from '../src/clicks.js';
import {advance, connected, controlPage, current, happen, json, paths, world} from './page.mjs';

controlPage();

test('a link has the same href in a page and on a server', () => {
  const hrefs = () => ['/orders/7', 'https://app.test/a', 'data:text/html,x', 7].map((url) => anchorProps(url, () => {}).href);
  const inPage = hrefs();
  delete globalThis.document;

  assert.deepEqual(hrefs(), inPage);
  assert.deepEqual(inPage, ['/orders/7', 'https://app.test/a', undefined, undefined]);
});

test('leaving the page does not repeat a read that the gateway has', async () => {
  const {client} = await connected();
  client.read(100);
  current().drop(); // before the confirmation
  await advance(5_000);
  current().hello({read: 100});

  client.mark(99, {read: false});
  world.requests = [];
  await happen('pagehide');

  assert.deepEqual(paths(), ['state']);
});

// The gateway replaces a link that a push cannot have with the home page.
for (const [name, url, routes] of [
  ['the home page', '/', true],
  ['the origin', 'https://app.test', true],
  ['an email address', 'mailto:help@app.test', false],
  ['a very long path', `/${'a'.repeat(2_000)}`, false],
]) {
  test(`a push for ${name} ${routes ? 'routes' : 'does not route'} to the home page`, async () => {
    const serviceWorker = Object.assign(new EventTarget(), {startMessages() {}});
    Object.defineProperty(globalThis, 'navigator', {value: {serviceWorker}, configurable: true});
    globalThis.location = new URL('https://app.test/draft');
    world.answers.inbox = json({items: [{id: 7, message: {url}}]});

    const {client} = await connected();
    client.addEventListener('notificationclick', (e) => e.preventDefault());
    takeClicks(client);

    const click = {url: 'https://app.test/', notification: {id: 7, message: {}}, deadline: Date.now() + 1_000};
    const routed = await new Promise((postMessage) => {
      serviceWorker.dispatchEvent(Object.assign(new Event('message'), {data: {herald: true, user: '42', click}, ports: [{postMessage}]}));
    });

    assert.equal(routed, routes);
  });
}

test('keys that edit the search do not reach the page\'s shortcuts', () => {
  const create = () => ({setAttribute() {}, append() {}, appendChild: (child) => child});
  Object.assign(world.page, {createElement: create, createElementNS: create});
  const {input} = new Search(() => {});

  const reachesPage = (press) => {
    const event = Object.assign(new Event('keydown'), press);
    input.onkeydown(event);
    return !event.cancelBubble;
  };
  const editing = [{key: 'a'}, {key: 'Backspace'}, {key: 'Delete'}, {key: 'ArrowLeft'}, {key: 'Enter'}, {key: '@', ctrlKey: true, altKey: true}];
  const others = [{key: 'Tab'}, {key: 'Escape'}, {key: 'k', ctrlKey: true}, {key: 'k', metaKey: true}];

  assert.deepEqual([...editing, ...others].filter(reachesPage), others);
});
