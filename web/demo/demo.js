// The demo page: a sample app with two workspaces and the bell, buttons that act as its backend, a second user, and
// buttons that disturb their connections. With ?live=, live pages take the app's place. Everything from the network
// reaches the page as textContent, never as markup.
import {Herald} from '/herald.js';
import '/inbox.js';
import {Arrivals} from './arrivals.js';
import {Cards} from './cards.js';
import {choose, followChoices, isChosen} from './choices.js';
import '/assets/doubleclick.js';
import {curl, format, keepInAddress, notificationPath, phrase, scenes} from './scenes.js';
import {Switcher} from './switcher.js';

const FLOOD = 500; // notifications to each user
const BATCH = 100; // in one request
const TRIES = 10;
const LINES = 60; // kept of the wire's log
const FRAMES = 3;
const BREAK = 1_000; // ms
const REVOKED = 4002; // the close code after a logout

const $ = (id) => document.getElementById(id);
/** @param {string} id of a user */
const loggedOutChoice = (id) => `logged out ${id}`;
/** @param {string} id of a user */
const cutChoice = (id) => `cut ${id}`;

const demo = document.body.dataset.demo === 'on';
const showsLivePages = new URLSearchParams(location.search).has('live');
const FIRST_ABOUT = $('about').textContent;
const FIRST_RESULT = $('result').textContent;

// The attributes of the app's bell that depend on the language switch.
function inLanguage() {
  const lang = $('language').value;
  return {lang, tabs: JSON.stringify(['all', 'unread', {label: phrase('Mentions', lang), kinds: ['mention']}, 'archived'])};
}

function el(tag, attributes = {}, ...children) {
  const node = document.createElement(tag);
  for (const [name, value] of Object.entries(attributes)) node.setAttribute(name, value);
  node.append(...children);
  return node;
}

// Errors are application/problem+json (RFC 9457): `detail` is meant for people.
async function call(method, path, body, headers = {}, send = fetch) {
  let res;
  try {
    res = await send(path, {method, headers: {'Content-Type': 'application/json', ...headers}, body: body && format(body), cache: 'no-store'});
  } catch {
    throw new Error('The gateway can’t be reached.');
  }
  const answer = await res.json().catch(() => null);
  if (!res.ok) throw Object.assign(new Error(answer?.detail || answer?.title || `The gateway answered ${res.status}.`), {status: res.status});
  return answer;
}

// Only one run at a time; the button is dimmed meanwhile.
async function busy(button, work) {
  if (button.getAttribute('aria-busy') === 'true') return;
  button.setAttribute('aria-busy', 'true');
  try { await work(); } finally { button.removeAttribute('aria-busy'); }
}

const tell = (text) => { $('result').textContent = text; };

// --- The wire: each frame of the WebSockets, and a switch for each user's network ---

let line = {};

// Frames that are left out: they come every few seconds, or with each notification.
const usual = /^{"type":"(ping|pong|ack|seen)"/;

function log(who, way, frame) {
  const {type, id, upTo, message, kind, unread, code, about, denied, users, append, visitor} = frame;
  const said = {
    hello: visitor ? 'without a user' : `${unread} unread`, notification: kind ?? message?.text ?? JSON.stringify(message), read: `up to #${upTo}`, gap: 'something is missing', bye: code,
    watch: about, unwatch: about, live: denied ? `${about} denied` : `${append ? `+ ${JSON.stringify(append)} ` : ''}${about}`, viewers: users?.join(', '),
  }[type] ?? '';
  const key = `${who}${way}${type}`;
  if (line.key !== key || type !== 'notification') {
    line = {key, count: 0, node: el('li', {'data-way': way})};
    $('wire').prepend(line.node);
    if ($('wire').children.length > LINES) $('wire').lastElementChild.remove();
  }
  line.count++;
  line.node.replaceChildren(el('b', {}, `${way} ${who} `), type, line.count > 1 ? ` × ${line.count}` : ` ${id ? `#${id} ` : ''}${said}`);
}

const realFetch = fetch;
let cutPaths = new Set(); // of this page's users whose network is cut
globalThis.fetch = (url, init) => {
  const {pathname} = new URL(url, location.href);
  return [...cutPaths].some((path) => pathname.startsWith(path)) ? Promise.reject(new TypeError('The network is cut.')) : realFetch(url, init);
};

// A WebSocket on a dead network: it closes without ever having opened.
function deadSocket() {
  const socket = Object.assign(new EventTarget(), {send() {}, close() {}});
  setTimeout(() => socket.dispatchEvent(new CloseEvent('close', {code: 1006})));
  return socket;
}

/**
 * Returns a stand-in for the WebSocket class, whose frames are in the log.
 *
 * @param {{id: string, path?: string}} user
 */
function loggedSocket(user) {
  return function Wire(url, protocols) {
    if (cutPaths.has(user.path)) return deadSocket();
    const socket = new WebSocket(url, protocols);
    const send = socket.send.bind(socket);
    socket.send = (text) => {
      if (!usual.test(text)) log(user.id, '↑', JSON.parse(text));
      send(text);
    };
    socket.addEventListener('message', ({data}) => {
      if (!usual.test(data)) log(user.id, '↓', JSON.parse(data));
    });
    return socket;
  };
}

// --- One user ---

let floodId = 0; // tells this tab's flood from another tab's

class User {
  id = '';
  path = ''; // of this user's cookie: the browser sends each user's session only there
  herald = null;
  got = []; // numbers of the flood that have arrived
  flooded = () => {};
  cards = null; // of the app's board
  switcher = null; // of the app's workspaces

  // Without a node, the user gets a card whose inbox is always open.
  constructor(node) {
    this.node = node ?? $('stage').appendChild($('user').content.firstElementChild.cloneNode(true));
    this.look = {push: 'off', stack: '', ...node ? {search: '', ...inLanguage()} : {inline: ''}};
    this.on('.login', 'submit', async () => {
      await this.logIn(this.$('.login input').value.trim());
      if (showsLivePages) await openLivePage(); // it watches with the old client
    });
    this.on('.send', 'submit', () => this.send());
    this.on('.logout', 'click', () => this.logOut());
  }

  $(selector) { return this.node.querySelector(selector); }

  on(selector, type, work) {
    const node = this.$(selector);
    node.addEventListener(type, (event) => {
      event.preventDefault();
      busy(event.submitter ?? node, async () => {
        this.$('.error').textContent = '';
        try { await work(); } catch (err) { this.$('.error').textContent = err.message; }
      });
    });
  }

  async logIn(userId) {
    const answer = await call('POST', '/demo/login', {userId});
    if (answer.userId !== this.id) {
      this.forget();
      if (this === users[0]) history.replaceState(null, '', answer.path + location.search);
      keepInAddress('with', this === users[0] ? this.other.id : answer.userId);
    }

    this.id = answer.userId;
    this.path = answer.path;
    choose(loggedOutChoice(this.id), false);
    applyChoices();
    this.connect(answer.userId, `${answer.path}ws`);
    if (this === users[0] && !showsLivePages && !$('requests').hasChildNodes()) showFirstRequest();
  }

  // Removes what the user has written or received, because the next person at this page may be someone else.
  forget() {
    this.$('.send').reset();
    this.cards?.close();
    this.flooded();
    if (cutPaths.has(this.path)) choose(cutChoice(this.id), false);
    if (this === users[0] && $('frames').hasChildNodes()) openTabs();

    line = {};
    present('', showsLivePages ? '' : FIRST_ABOUT);
    tell(FIRST_RESULT);
    for (const id of ['mail', 'page']) $(id).close();
    for (const id of ['wire', 'mail-body']) $(id).replaceChildren();
  }

  connect(id, url, options = {}) {
    this.id = id;
    this.herald?.close();
    const herald = this.herald = new Herald(url, {...options, WebSocket: loggedSocket(this)});
    const inbox = el('herald-inbox', this.look);
    inbox.herald = herald;
    this.$('.inbox').replaceChildren(inbox);
    herald.on('state', (change) => { if (herald === this.herald) this.show(change); });
    herald.on('open', ({userId}) => this.name(userId));
    herald.on('notification', ({message}) => {
      if (floodId && message?.flood === floodId) this.got.push(message.number);
      if (this.got.length >= FLOOD) this.flooded();
    }, () => false); // this listener shows nothing, so the other workspace's notifications keep their email
    this.cards?.connect(herald);
    this.switcher?.connect(herald);
    this.name(id);
  }

  name(id) {
    this.id = id;
    this.$('.name').textContent = id;
    this.$('.avatar').textContent = id.slice(0, 1).toUpperCase();
    this.node.setAttribute('aria-label', id);
    users.forEach((user) => user.label());
  }

  label() {
    const text = `Write to ${this.other?.id}`;
    Object.assign(this.$('.send input'), {placeholder: text, ariaLabel: text});
  }

  get loggedIn() { return Boolean(this.herald) && this.herald.state !== 'closed'; }

  get other() { return users.find((user) => user !== this); }

  show({state, reason = '', code = 0}) {
    const pill = this.$('.pill');
    pill.dataset.state = state;
    if (state === 'open') this.$('.error').textContent = '';
    pill.title = reason;
    pill.textContent = {open: 'live', waiting: 'offline', closed: 'logged out'}[state] ?? state;
    const out = demo && state === 'closed';
    this.$('.login').hidden = !out;
    this.$('.inbox').hidden = this.$('.logout').hidden = out;
    this.$('.send').hidden = out || !demo;
    if (!out) return;

    if (code === REVOKED) choose(loggedOutChoice(this.id), true); // perhaps in another browser
    this.$('.login input').value = this.id;
    this.forget();
  }

  async send() {
    const text = this.$('.send input').value.trim();
    if (!text) return;
    await call('POST', `${this.path}notify`, {userId: this.other.id, message: {title: this.id, text}});
    if (this.$('.send input').value.trim() === text) this.$('.send').reset();
  }

  // Ends all sessions of the user, and with them the connections.
  async logOut() {
    if (!this.path) return location.reload();

    await call('DELETE', `${this.path}sessions`);
    choose(loggedOutChoice(this.id), true);
  }

  // Sends half of the 1,000 to the other user.
  async flood() {
    for (let first = 0; first < FLOOD; first += BATCH) {
      await this.publish(Array.from({length: BATCH}, (_, i) => (
        {userId: this.other.id, kind: 'flood', message: {text: `${first + i + 1} of ${FLOOD}`, flood: floodId, number: first + i}})));
    }
  }

  // Repeats what a busy gateway refuses. The key keeps it from being published twice.
  async publish(notifications) {
    const key = `${Date.now()} ${Math.random()}`;
    for (let left = TRIES; ; left--) {
      try {
        return await call('POST', `${this.path}notify/batch`, {notifications}, {'Idempotency-Key': key});
      } catch (err) {
        if (![409, 503].includes(err.status) || !left) throw err;
        await new Promise((done) => setTimeout(done, BREAK));
      }
    }
  }
}

const users = [];

const bell = () => $('app').querySelector('herald-inbox');

// --- The app's backend ---

// Adds an entry to the list of requests, with a button that copies its text.
function showCode(title, text) {
  const code = el('pre', {}, text);
  const copy = el('button', {type: 'button', class: 'quiet'}, 'Copy');
  copy.addEventListener('click', async () => {
    getSelection().selectAllChildren(code); // pages without HTTPS have no clipboard, except on localhost
    copy.textContent = await navigator.clipboard?.writeText(text).then(() => 'Copied', () => '') || 'Selected';
  });
  return el('li', {}, el('div', {}, el('b', {}, title), copy), code);
}

// Sends a request of the HTTP API below a demo user's path, where a cookie stands in for the API key.
// A backend is not affected by a browser's network, so the request also works while that is cut.
/** @param {string} method @param {string} path @param {object} [body] */
async function callBackend(method, path, body) {
  const sender = users.find((user) => user.loggedIn);
  if (!sender) throw new Error('Log in first.');

  return call(method, sender.path + path, body, {}, realFetch);
}

// Also lists the request, with its response.
async function request(list, method, path, body, title = `${method} /${path.split('/')[0]}${path.includes('/') ? '/…' : ''}`) {
  const response = el('p');
  const entry = showCode(title, curl(method, path, body));
  entry.append(response);
  list(entry);
  try {
    const answer = await callBackend(method, path, body);
    response.textContent = `200 ${format(answer.action ? {action: answer.action, ...answer} : answer)}`; // a receipt is long
    return answer;
  } catch (err) {
    response.className = 'failed';
    response.textContent = `${err.status ?? ''} ${err.message}`.trim();
    throw err;
  }
}

let current; // identifies what the list of requests shows

// Empties the list of requests. Returns a function that adds to it until it is emptied again.
function present(name, about) {
  const mine = current = {};
  for (const id of Object.keys(scenes)) $(id).ariaCurrent = String(id === name);
  $('about').textContent = about;
  $('about').classList.remove('failed');
  $('requests').replaceChildren();
  return (entry) => { if (current === mine) $('requests').append(entry); };
}

function fail(err) {
  $('about').textContent = err.message;
  $('about').classList.add('failed');
}

function play(name) {
  $('mail').close();
  const list = present(name, scenes[name].about);
  const {id: userId, switcher: {current: here, other}} = users[0];
  const show = (title, ...shown) => list(showCode(title, curl(...shown)));
  const arrivals = (steps) => new Arrivals(steps, list, (id) => call('GET', `${users[0].path}steps/${id}`, undefined, {}, realFetch));
  return scenes[name].play({userId, here, other, request: (...args) => request(list, ...args), show, preview, openPage, arrivals}).catch(fail);
}

function openPage() {
  const [{look, herald, loggedIn}] = users;
  if (!loggedIn) throw new Error('Log in first.');

  const inbox = Object.assign(el('herald-inbox', {...look, inline: ''}), {herald});
  inbox.addEventListener('notificationclick', ({url}) => url && $('page').close());

  $('page-body').replaceChildren(inbox);
  $('page').showModal();
  inbox.shadowRoot.querySelector('[part~="panel"]').focus();
}

function closeOnEscape({key}) { if (key === 'Escape') $('mail').close(); }

async function preview() {
  const [user] = users;
  if (!user.loggedIn) throw new Error('Log in first.');
  const frame = el('iframe', {title: 'The email', src: `${user.path}digest?workspace=${user.switcher.current.id}`});
  frame.addEventListener('load', () => {
    // The app cannot be framed, so its links open here.
    for (const link of frame.contentDocument?.links ?? []) {
      keepUsers(link);
      link.target = '_top';
      link.addEventListener('click', (e) => {
        if (!e.ctrlKey && !e.metaKey && !e.shiftKey && !e.altKey) $('mail').close();
      });
    }
    frame.contentDocument?.addEventListener('keydown', closeOnEscape);
  });
  $('mail-body').replaceChildren(frame);
  if (!$('mail').open) $('mail').show();
}

// Shows both sides of a click on a notification's button: the page's event, and the backend's receipt.
async function showAction({type, detail}) {
  const {notification: {id}, action} = detail;
  const list = present('invitation', 'The page gets an event. The backend reads the receipt, or gets the webhook notification.action.');
  list(el('li', {}, el('div', {}, el('b', {}, 'The page learns')), el('pre', {}, `${type}\n{notification: {id: ${id}, …}, action: ${JSON.stringify(action)}}`)));
  await request(list, 'GET', notificationPath(users[0].id, id), undefined, 'The backend learns').catch(fail);
}

// A click outside the panel closes it. Whoever had it open wants to see what the click changes there.
function keepPanelOpen(node) {
  let wasOpen = false;
  node.addEventListener('pointerdown', () => { wasOpen = bell()?.open; });
  node.addEventListener('click', () => {
    if (wasOpen) bell().show();
    wasOpen = false;
  });
}

function showFirstRequest() {
  $('requests').append(showCode('POST /notify', curl('POST', 'notify', {userId: users[0].id, message: {text: 'Hello'}})));
}

function offerScenes() {
  for (const name of Object.keys(scenes)) {
    if (!['digest', 'monday'].includes(name)) keepPanelOpen($(name)); // those replace the app
    $(name).addEventListener('click', () => busy($(name), () => play(name)));
  }
  let pointed = false; // opening the panel takes the focus, which a keyboard needs for the next option
  for (const type of ['pointerdown', 'keydown']) $('language').addEventListener(type, () => { pointed = type === 'pointerdown'; });
  $('language').addEventListener('change', () => {
    for (const [name, value] of Object.entries(Object.assign(users[0].look, inLanguage()))) bell()?.setAttribute(name, value);
    if (pointed && users[0].loggedIn) bell().show();
  });
  $('app').addEventListener('notificationaction', showAction);
  $('page-close').addEventListener('click', () => $('page').close());
  $('page').addEventListener('close', () => $('page-body').replaceChildren());
  $('mail-close').addEventListener('click', () => $('mail').close());
  $('mail').addEventListener('keydown', closeOnEscape);
}

function offerCards(user) {
  user.cards = new Cards({
    user: () => user,
    workspace: () => user.switcher.current.id,
    view: (about) => user.$('.inbox > herald-inbox')?.setAttribute('viewing', about),
    publish: (explanation, body) => request(present('', explanation), 'POST', 'notify', body).catch((err) => {
      fail(err);
      throw err;
    }),
    busy,
  });
}

function offerWorkspaces(user) {
  const follow = () => {
    const {id, project} = user.switcher.current;
    user.look.workspace = id;
    $('project').textContent = project;
    $('bell-tag').textContent = `<herald-inbox workspace="${id}">`;
  };

  user.switcher = new Switcher(() => {
    follow();
    bell()?.setAttribute('workspace', user.look.workspace);
    user.cards?.close(); // the other workspace's card would become read
    if ($('mail').open) preview().catch(fail);
  });
  follow();
  keepPanelOpen(user.$('.switcher'));
}

// --- Live pages ---

// What the backend does for each of them. Each has a button and a file of its name.
const livePages = {
  board: 'The backend says who may watch the board. Each page then gets its updates and its viewers.',
  answer: 'The backend appends each word, and ends with the whole text. Only the first append is listed. This page plays the backend, and resumes after a reload.',
  price: 'The demo makes one name public. Your gateway lists its own in HERALD_LIVE_PUBLIC. Place a bid to see the request.',
};

/** @type {import('./pane.js').LivePage|undefined} */
let livePage;

// Opens the page that the address names. Its code, and with it the client's code for live resources, is loaded only here.
async function openLivePage() {
  const name = Object.keys(livePages).find((id) => id === new URLSearchParams(location.search).get('live')) ?? 'board';
  for (const id of Object.keys(livePages)) $(id).ariaCurrent = String(id === name);

  showLivePage(undefined);
  let list = present('', livePages[name]);
  const shown = current;

  const {default: Page} = await import(`./${name}.js`).catch(() => { throw new Error('The gateway can’t be reached. Reload the page when it is back.'); });
  if (current !== shown) return; // another page has been chosen

  const page = new Page({
    users,
    // Without HERALD_LIVE_PUBLIC, only the demo's paths accept visitors. The name in the path means nothing to a visitor.
    connectVisitor: () => new Herald('/demo/as/-/ws', {visitor: true, WebSocket: loggedSocket({id: 'visitor'})}),
    post: (path, body) => callBackend('POST', path, body),
    postAndShow(path, body, explanation) {
      if (explanation && page === livePage) list = present('', explanation);
      return request(list, 'POST', path, body, `POST /${path}`);
    },
    showButton,
    fail,
  });

  showLivePage(page);
  await page.start();
}

/** @param {import('./pane.js').LivePage|undefined} page */
function showLivePage(page) {
  for (const pane of livePage?.panes ?? []) pane.close();
  livePage?.close?.();
  livePage = page;

  $('live-hint').textContent = page?.hint;
  $('live-body').replaceChildren(...page?.panes.map(({node}) => node) ?? []);
  showButton();
}

function showButton() {
  Object.assign($('live-action'), {textContent: livePage?.action, hidden: !livePage});
}

function offerLivePages() {
  $('live').hidden = false;
  $('scenes').hidden = true;
  $('backend-title').textContent = 'What the backend sends';

  for (const name of Object.keys(livePages)) {
    $(name).addEventListener('click', () => busy($(name), () => {
      keepInAddress('live', name);
      keepInAddress('answer', '');
      return openLivePage().catch(fail);
    }));
  }

  $('live-action').addEventListener('click', () => busy($('live-action'), () => livePage.act().catch(fail)));
}

// The links between the demo's two parts keep its current users.
function offerViews() {
  $(showsLivePages ? 'to-live' : 'to-notifications').ariaCurrent = 'page';

  for (const link of [$('to-notifications'), $('to-live')]) {
    link.addEventListener('click', () => {
      const query = new URLSearchParams(location.search);
      query.delete('live');
      query.delete('answer');
      if (link === $('to-live')) query.set('live', 'board');

      link.href = `${location.pathname}?${query}`;
    });
  }
}

// --- Disturbances ---

// Applies the choices that all tabs share. Any of them may hold a user's connection, so all must cut the network.
function applyChoices() {
  // The address keeps a reload of the only tab from undoing a logout.
  for (const [i, {id}] of users.entries()) keepInAddress(`out${i}`, isChosen(loggedOutChoice(id)) ? '1' : '');

  const before = cutPaths;
  cutPaths = new Set(users.filter(({id, path}) => path && isChosen(cutChoice(id))).map(({path}) => path));

  // The client asks whether the gateway is there, and finds out for whom it is not.
  if (cutPaths.size !== before.size) dispatchEvent(new Event(cutPaths.size > before.size ? 'offline' : 'online'));

  const off = cutPaths.has(users[0].path);
  $('cut').setAttribute('aria-pressed', String(off));
  $('cut').textContent = off ? 'Mend the network' : 'Cut the network';
}

function cut() {
  const [user] = users;
  const off = !cutPaths.has(user.path);
  choose(cutChoice(user.id), off);
  tell(off
    ? `${user.id} is offline. Send something, then mend the network.`
    : `${user.id} is back. What was missed arrives now, and nothing arrives twice.`);
}

// Pages of their own, which share the connection as tabs do.
function openTabs() {
  const [user] = users;
  const open = $('frames').childElementCount > 0;
  if (!open && user.herald.state !== 'open') return tell(`${user.id} is not connected, so there is no connection to share.`);

  $('frames').hidden = open;
  $('tabs').textContent = open ? 'Three more tabs' : 'Close the tabs';
  if (open) return $('frames').replaceChildren();
  for (let i = 0; i < FRAMES; i++) {
    const frame = el('iframe', {title: `Tab ${i + 2} of ${user.id}`});
    $('frames').append(frame);
    const page = frame.contentDocument;
    frame.contentWindow.tab = {url: `${user.path}ws`, WebSocket: loggedSocket(user), fetch: globalThis.fetch};
    page.documentElement.lang = 'en';
    page.title = frame.title;
    page.head.append(
      el('link', {rel: 'stylesheet', href: '/assets/brand.css'}),
      el('link', {rel: 'stylesheet', href: '/assets/demo.css'}),
      el('script', {type: 'module', src: '/assets/tab.js'}),
    );
  }
  tell(`Four tabs of ${user.id}, and still one connection: the others hear it from the first.`);
}

async function flood() {
  const began = performance.now();
  floodId = Date.now();
  const arrived = Promise.all(users.map((user) => {
    user.got = [];
    return new Promise((done) => { user.flooded = done; });
  }));
  tell('Publishing 1,000 notifications …');
  try {
    await Promise.all(users.map((user) => user.flood()));
  } catch (err) {
    return tell(err.message);
  }
  await arrived;
  if (!users.every((user) => user.loggedIn)) return;

  const orderly = users.every(({got}) => got.length === FLOOD && got.every((n, i) => n === i));
  tell(`1,000 notifications in ${((performance.now() - began) / 1000).toFixed(1)} s, ${orderly ? 'each once and in order' : 'but not each once and in order: please report this'}.`);
}

// --- The start ---

// Returns the two users that the address names.
function firstLogins() {
  const [, inPath = 'alice'] = location.pathname.match(/^\/demo\/as\/([^/]+)\/$/) ?? [];
  const query = new URLSearchParams(location.search);
  const first = decodeURIComponent(inPath);
  const second = query.get('with') ?? (first === 'bob' ? 'alice' : 'bob');

  return [first, second].map((id, i) => ({id, loggedOut: query.has(`out${i}`)}));
}

/** Makes a link to the demo stay with this page's current users. @param {HTMLAnchorElement} link */
function keepUsers(link) {
  const toDemo = link.origin === location.origin && /^\/(demo\/as\/[^/]+\/)?$/.test(link.pathname);
  if (toDemo) link.href = new URL(link.hash, location.href).href;
}

async function start() {
  $('showcase').hidden = $('stage').hidden = false;
  const logins = firstLogins();
  users.push(new User($('app')), new User());
  users.forEach((user, i) => user.name(logins[i].id));
  for (const link of document.querySelectorAll('.top a:not(#dashboard, .views a)')) link.addEventListener('click', () => keepUsers(link));
  offerViews();
  offerScenes();
  offerWorkspaces(users[0]);
  if (showsLivePages) offerLivePages();
  else offerCards(users[0]);
  for (const [id, work] of Object.entries({cut, tabs: openTabs, flood})) {
    $(id).addEventListener('click', () => (users[0].loggedIn ? busy($(id), work) : tell('Log in first.')));
  }

  await followChoices(applyChoices);
  for (const {id, loggedOut} of logins) {
    if (loggedOut) choose(loggedOutChoice(id), true);
  }
  applyChoices();

  for (const user of users) {
    if (isChosen(loggedOutChoice(user.id))) {
      user.show({state: 'closed'});
      continue;
    }

    await user.logIn(user.id).catch((err) => {
      user.show({state: 'closed'});
      user.$('.error').textContent = err.message;
    });
  }

  if (showsLivePages) await openLivePage().catch(fail);
  else users[0].cards.load(); // an open card needs both users' inboxes
}

// Without the demo's log-in: one user, whose JWT is pasted.
function connectWithToken(event) {
  event.preventDefault();
  const token = $('connect-token').value.replace(/\s+/g, '');
  const good = /^[\w-]+\.[\w-]+\.[\w-]+$/.test(token);
  $('connect-error').textContent = good ? '' : 'That is not a JWT: three parts with dots between them.';
  $('connect-token').setAttribute('aria-invalid', String(!good));
  if (!good) return $('connect-token').focus();
  $('connect-token').value = '';
  $('connect').hidden = true;
  $('stage').hidden = false;
  $('controls').hidden = true;
  const user = new User();
  users.push(user);
  user.connect('…', '/ws', {token});
  user.herald.on('state', ({state, reason}) => {
    if (state !== 'closed') return;
    user.node.remove();
    users.length = 0;
    $('stage').hidden = true;
    $('connect').hidden = false;
    $('connect-error').textContent = reason;
  });
}

if (demo) {
  start();
} else {
  $('connect').hidden = false;
  $('connect').addEventListener('submit', connectWithToken);
}
