// Uses one version of the browser client as an app does, and posts what it has seen to ./report. The
// response is the address of the next version's page.

/** @type {{gateway: string, token: string}} */
const {gateway, token} = await (await fetch('settings')).json();

/** @type {Record<string, any>} */
const seen = {};

/**
 * @param {string} what
 * @param {() => unknown} ok
 */
async function until(what, ok) {
  for (const deadline = Date.now() + 60_000; !ok(); await new Promise((resolve) => setTimeout(resolve, 20))) {
    if (Date.now() > deadline) throw new Error(`waited a minute for ${what}`);
  }
}

/**
 * @param {unknown} message
 * @param {object} [fields]
 * @returns {Promise<number>} the id
 */
const publish = async (message, fields) => (await fetch('publish', {method: 'POST', body: JSON.stringify({kind: 'a', message, ...fields})})).json();

/** @param {Iterable<string>} names */
const set = (names) => Object.fromEntries([...names].map((name) => [name, true]));

/** The API of 0.1.0: an EventTarget. */
async function useEvents() {
  const {Herald} = await import('./dist/herald.js');
  const herald = new Herald(`${gateway}/ws`, {token: async () => token, since: 0});
  for (const type of ['open', 'notification', 'read', 'state']) {
    herald.addEventListener(type, (/** @type {CustomEvent} */ e) => {
      if (type === 'state' && e.detail.state !== 'open') return;
      seen[`event ${type}`] ??= {detail: e.detail, type: e.type, target: e.target === herald};
    });
  }
  await until('open', () => seen['event open']);
  const id = await publish('first');
  await until('the notification', () => seen['event notification']);
  herald.read(id);
  await until('read', () => seen['event read']);
  seen.properties = {state: herald.state, lastId: herald.lastId === id};
  herald.close();
  seen.closed = herald.state;
}

/** The API that came with the inbox. */
async function useMethods() {
  const {Herald} = await import('./dist/herald.js');
  const herald = new Herald(gateway, {token, store: false, share: false});
  for (const type of ['unread', 'unseen']) herald.on(type, (/** @type {number} */ n) => { seen[`on ${type}`] = n; });
  herald.on('frame', (/** @type {{type: string}} */ frame) => { if (frame.type === 'state') seen['on frame'] ??= frame; });
  seen.ready = await herald.ready();
  const next = herald[Symbol.asyncIterator]().next();
  const id = await publish('second');
  seen.iterated = (await next).value;
  await until('the counts', () => herald.unread === 1 && herald.unseen === 1);
  herald.seen();
  await until('seen', () => herald.unseen === 0);
  herald.mark(id, {archived: true});
  await until('the mark', () => seen['on frame'] && herald.unread === 0);
  seen.archive = await herald.inbox({archived: true, limit: 1});
  seen.request = (await herald.request('push/key')).status;
  herald.close();
}

/** What a page's HTML, CSS and scripts can name of the element. */
async function useElement() {
  const {HeraldInbox} = await import('./dist/inbox.js');
  const element = new HeraldInbox();
  const root = /** @type {ShadowRoot} */ (element.shadowRoot);
  const attributes = new Set(HeraldInbox.observedAttributes);
  for (const method of ['getAttribute', 'hasAttribute']) {
    element[method] = (/** @type {string} */ name) => attributes.add(name) && HTMLElement.prototype[method].call(element, name);
  }
  /** @type {Set<string>[]} */
  const [parts, slots] = [new Set(), new Set()];
  /** Collects only once these parts are shown: whether a poll sees an earlier state depends on timing. */
  const has = (/** @type {string[]} */ ...wanted) => {
    if (!wanted.every((part) => root.querySelector(`[part~=${part}]`))) return false;
    for (const node of root.querySelectorAll('[part]')) for (const name of node.part) parts.add(name);
    for (const node of root.querySelectorAll('slot')) slots.add(node.name);
    return true;
  };
  element.setAttribute('src', gateway);
  element.setAttribute('token-url', 'token');
  element.setAttribute('search', ''); // without it there is no field to style
  element.setAttribute('text-title', 'Own title');
  element.renderers = {'*': (/** @type {{message: string}} */ n) => ({title: `Own ${n.message}`, text: 'Text', url: '#followed'})};
  element.addEventListener('notificationclick', (/** @type {CustomEvent} */ e) => {
    seen.notificationclick = {detail: e.detail, bubbles: e.bubbles, composed: e.composed, cancelable: e.cancelable};
    e.preventDefault();
  });
  document.body.append(element);
  await until('the element to connect', () => element.herald?.state === 'open');
  await publish('third');
  await until('a toast', () => has('toast'));
  element.show();
  await until('the list and the switch', () => has('unread', 'push-switch'));
  const title = /** @type {HTMLElement} */ (root.querySelector('[part~=item] [part~=item-title]'));
  title.click();
  seen.element = {
    defined: customElements.get('herald-inbox') === HeraldInbox, open: element.open,
    title: root.querySelector('[part~=title]')?.textContent, rendered: title.textContent,
    parts: set(parts), slots: set(slots),
    // Texts are read when they are shown, which depends on timing. The element observes them.
    attributes: set([...attributes].filter((name) => !name.startsWith('text-') || HeraldInbox.observedAttributes.includes(name))),
    properties: set(root.adoptedStyleSheets.flatMap((sheet) => [...sheet.cssRules]).flatMap((rule) => rule.cssText.match(/--herald-[\w-]+/g) ?? [])),
  };
  element.remove();
}

/** A row for each thing, its keys, and undo. */
async function useStack() {
  for (const kind of ['comment', 'mention']) await publish({title: kind}, {kind, about: 'issue:1'});

  document.body.innerHTML = `<herald-inbox inline stack src="${gateway}" token-url="token" text-stack-more-other="Own {n}"></herald-inbox>`;
  const element = document.body.firstElementChild;
  const all = (/** @type {string} */ part) => [...element.shadowRoot.querySelectorAll(`[part~=${part}]`)];
  const row = () => all('stack').find((node) => node.textContent.includes('Own 1'));
  const partsIn = (/** @type {Element} */ node) => set([node, ...node.querySelectorAll('[part]')].flatMap((child) => [...child.part]));
  const press = (/** @type {HTMLElement} */ node, /** @type {string} */ key) => {
    node.focus();
    node.dispatchEvent(new KeyboardEvent('keydown', {key, code: `Key${key.toUpperCase()}`, bubbles: true, composed: true}));
  };

  // The list may be shown before the connection has brought the counts.
  await until('one row for both', () => row() && all('keys-button').length && element.herald.state === 'open');
  await until('the parts that need the list of kinds', () => row().querySelector('[part~=mute]'));
  const before = element.herald.unread;
  seen.stack = {property: element.stack, row: partsIn(row())};

  press(row(), 'x');
  await until('its items', () => all('nested').length);

  press(row(), 'e');
  await until('both to be archived', () => !row() && element.herald.unread === before - 2 && all('undo-notice').length);
  seen.stack.notice = partsIn(all('undo-notice')[0]);

  all('undo')[0].click();
  await until('the undo', () => row() && element.herald.unread === before);
  element.remove();
}

/** A words file, and the notice of a pause with its button. */
async function usePause() {
  const url = `${gateway}/preferences`;
  const headers = {Authorization: `Bearer ${token}`, 'Content-Type': 'application/json'};
  const pausedUntil = new Date(Date.now() + 3_600_000);
  await fetch(url, {method: 'PATCH', headers, body: JSON.stringify({pausedUntil})});

  document.documentElement.lang = 'pl';
  document.body.innerHTML = `<herald-inbox inline src="${gateway}" token-url="token" words="words.pl.json" text-paused="Own pause"></herald-inbox>`;
  const element = document.body.firstElementChild;
  const part = (/** @type {string} */ name) => /** @type {HTMLElement} */ (element.shadowRoot.querySelector(`[part~=${name}]`));
  const showsPause = () => part('paused')?.checkVisibility() && part('paused').textContent.includes('Own pause');

  await until('the Polish title', () => part('title')?.textContent === 'Powiadomienia');
  await until('the notice of the pause', showsPause);

  part('resume').click();
  await until('the notice to go', () => !showsPause());
  seen.pause = {inStatus: Boolean(part('status'))};
  element.remove();
}

try {
  await useEvents();
  await useMethods();
  await useElement();
  await useStack();
  await usePause();
} catch (err) {
  seen.failed = String(err);
}
location.href = await (await fetch('report', {method: 'POST', body: JSON.stringify(seen)})).text();
