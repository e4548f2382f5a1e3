// Plays random faults against pages that watch live resources, and judges the pages by the promises of docs/live.md.
// LIVE_ROUNDS=1000 plays more rounds.
import assert from 'node:assert/strict';
import {open} from './in-browser.mjs';
import {onEachTransport} from './live-browser.mjs';

const ROUNDS = Number(process.env.LIVE_ROUNDS ?? 30);
const GRANT = 60_000; // ms
const LONG_GRANT = 600_000; // ms; a short one hides a lost fetch, because its renewal fetches too
const LONGEST_FETCH = 60; // s from `missed` to fresh data, without faults
const LONGEST_WAIT = 330_000; // ms: five minutes of backoff, and a renewal that times out

/** An app's backend with one counter, which goes up by one with each update. */
class App {
  version = 0;
  member = true;
  trouble; // returns the response to a renewal instead of a grant
  delay = 0; // ms that a response takes
  ttl = GRANT;
  grantEnd = 0;
  lapses = 0; // renewals that came after the grant's end

  constructor(resources, about) { Object.assign(this, {resources, about}); }

  update(lost) { this.resources.update(this.about, ++this.version, {lost}); }

  /** The stored update expires. Another comes and expires unseen, so the next has `prev` 0 and `missed`. */
  async skip(pass) {
    this.resources.expire(this.about);
    await pass(1_000);
    this.version++;
    this.resources.update(this.about, ++this.version, {missed: true});
  }

  withdraw() {
    this.member = false;
    this.resources.deny(this.about);
  }

  /** Answers a renewal as the guide's route does. */
  respond() {
    if (this.trouble) return this.trouble();
    if (!this.member) return {status: 403};

    const {now} = this.resources.clock;
    if (now > this.grantEnd) this.lapses++;
    this.grantEnd = Math.max(this.grantEnd, now + this.ttl);

    return {status: this.resources.allow(this.about, {ttl: this.ttl}) ? 200 : 503, version: this.version};
  }
}

const TROUBLES = [
  () => ({status: 502}), () => ({status: 429}), () => ({status: 408}),
  () => { throw new TypeError('failed to fetch'); },
  () => { throw Object.assign(new Error('unavailable'), {status: 503}); },
];

/** A page that shows the counter. With `refetch`, it takes a message only as "one more". */
class Page {
  shows; // the version, or undefined after `denied` or `clear`
  last; // the last message
  mayHaveEnded = false; // its app has refused it, or its user has logged out, since its last update
  renewals = 0;
  denials = 0;
  owed; // set from `missed` until a fetch that began afterwards has succeeded

  constructor(tab, app, faults, style) {
    Object.assign(this, {tab, app, faults, style});

    tab.client.on('clear', ({loggedOut}) => {
      this.shows = this.owed = undefined;
      this.loggedOut ||= loggedOut;
    });
    this.watch();
  }

  watch() {
    const {refetch, background} = this.style;
    this.stop?.();
    this.mayHaveEnded = this.loggedOut = false;
    this.last = undefined;

    this.stop = this.tab.client.live(this.app.about, (update) => this.#take(update), {
      refetch,
      background,
      renew: ({signal}) => this.#renew(signal),
      denied: () => {
        this.shows = this.owed = undefined;
        this.denials++;
      },
    });
  }

  #take({message, missed}) {
    if (message === undefined) return;
    if (missed && this.style.refetch) this.owed = {seconds: 0};
    if (!missed && message !== this.last + 1) this.faults.push(`${this} got ${message} after ${this.last}, without missed`);

    if (missed) this.unbrokenSince = message;
    this.last = message;
    this.mayHaveEnded &&= this.pending > 0;
    if (!this.style.refetch || (!missed && this.shows === message - 1)) this.shows = message;
  }

  async #renew(signal) {
    const {tab, app, style, owed} = this;
    this.renewals++;

    const response = app.respond();
    this.pending = (this.pending ?? 0) + 1;
    await new Promise((done) => tab.env.setTimeout(done, app.delay));
    this.pending--;
    if (style.usesSignal) signal.throwIfAborted();

    // It replays the messages that came during the fetch.
    const replayed = response.version >= this.unbrokenSince ? this.last ?? 0 : 0;
    if (response.status === 200 && !this.loggedOut && (style.refetch || style.draws)) this.shows = Math.max(this.shows ?? 0, response.version, replayed);
    if (response.status === 200 && !signal.aborted && this.owed === owed) this.owed = undefined;
    if (response.status === 403) this.mayHaveEnded = true;
    if (response.status === 403 && style.throws) throw Object.assign(new Error('forbidden'), response);

    return response;
  }

  toString() { return `the page of ${this.app.about} (${JSON.stringify(this.style)})`; }
}

onEachTransport('once the faults stop, a page has the newest state or has heard that it has no access', async ({browser, gateway, resources, pass, connect}) => {
  const {random} = browser;
  const faults = [];
  const tabs = [await connect(), await connect()];
  const apps = ['a', 'b', 'c'].map((about) => new App(resources, about));
  apps[2].ttl = LONG_GRANT;
  const flip = () => random() < 0.5;
  let pages = [];

  const steps = [
    (app) => app.update(),
    (app) => [true, false].forEach((lost) => app.update(lost)),
    (app) => app.skip(pass),
    (app) => app.withdraw(),
    (app) => { app.member = true; },
    (app) => { app.member = true; },
    (app) => { app.trouble = flip() ? random.one(TROUBLES) : undefined; },
    (app) => { app.delay = random.one([0, 0, 300, 4_000, 20_000]); },
    (_, tab) => tab.show(flip()),
    () => { browser.clockError = random.one([0, -3_600_000, 3_600_000]); },
    () => flip() && gateway.close(),
    () => {
      gateway.status = random.one([0, 0, 0, 503]);
      if (gateway.status) gateway.close();
    },
    (_, tab) => {
      if (random() < 0.3) tab.client.logout();
      if (random() < 0.3) tab.client.reconnect();
    },
  ];

  const endFaults = async () => {
    gateway.status = 0;
    for (const app of apps) Object.assign(app, {trouble: undefined, delay: 0});
    for (const tab of tabs) tab.show(true);
    await pass(1_000);

    for (const tab of tabs) if (tab.client.state === 'closed') tab.client.reconnect();
    for (let waited = 0; waited < LONGEST_WAIT; waited += 1_000) {
      await pass(1_000);
      for (const page of pages) {
        if (page.owed && page.app.member && ++page.owed.seconds === LONGEST_FETCH) faults.push(`${page} has not fetched after missed`);
      }
    }
  };

  const judge = (when) => {
    for (const page of pages) {
      const want = page.app.member ? page.app.version : undefined;
      const excused = page.loggedOut || page.mayHaveEnded;
      if (page.shows !== want && !(excused && page.shows === undefined)) faults.push(`${page} shows ${page.shows}, and not ${want}`);
    }

    assert.deepEqual(faults, [], when);
  };

  for (let round = 0; round < ROUNDS; round++) {
    for (const page of pages) page.stop();
    for (const app of apps) app.update();

    // Some pages open during an outage that outlasts their first grant.
    const outage = random() < 0.3;
    if (outage) {
      gateway.status = 503;
      gateway.close();
      await pass(1_000);
    }

    const style = () => ({refetch: flip(), background: flip(), usesSignal: flip(), throws: flip(), draws: flip()});
    pages = tabs.flatMap((tab) => apps.map((app) => new Page(tab, app, faults, style())));

    if (outage) {
      await pass(2 * GRANT);
      gateway.status = 0;
    }

    for (let i = random.below(40); i >= 0; i--) {
      await random.one(steps)(random.one(apps), random.one(tabs));
      await pass(1 + random.below(random.one([100, 3_000, 3_000, 30_000])));
    }

    // Sometimes an app is down for so long that the backoff of its denied pages has grown.
    if (flip()) {
      const app = Object.assign(random.one(apps), {trouble: random.one(TROUBLES)});
      app.resources.deny(app.about);
      await pass(LONGEST_WAIT);
      app.update();
    }

    // Sometimes a response is so slow that it arrives after a withdrawal has ended the watch.
    if (random() < 0.3) {
      const app = Object.assign(apps[0], {member: true, trouble: undefined, delay: 2 * GRANT});
      await pass(GRANT);
      app.delay = 0;
      app.withdraw();
    }

    // Sometimes access returns without an update, so the page needs the message that it has had before.
    if (flip()) {
      await endFaults();
      resources.deny(apps[1].about);
    }

    // Sometimes the last fault breaks the connection during the fetch that follows `missed`, or makes that fetch fail.
    if (flip()) {
      const fails = round % 2 === 1;
      const app = Object.assign(apps[2], fails ? {trouble: TROUBLES[0], delay: 0} : {delay: 4_000});
      for (const lost of [true, false]) app.update(lost);
      await pass(2_000);
      if (!fails) gateway.close();
    }

    await endFaults();
    judge(`round ${round}`);

    // Without faults, a page renews its grant in time and not much more often, and one without access has given up.
    for (const page of pages) page.renewals = page.denials = 0;
    for (const app of apps) app.lapses = 0;
    gateway.close(); // a new connection must not make a page forget its grant
    await pass(2 * GRANT);
    for (const app of apps) if (app.lapses) faults.push(`the grant for ${app.about} ended before its renewal`);

    for (const page of pages) page.renewals = 0;
    for (const tab of tabs) tab.show(flip());
    await pass(2 * GRANT);

    for (const app of apps) app.update();
    await pass(1_000);

    pages = pages.filter((page) => {
      const most = page.app.member ? 5 : 0;
      if (page.renewals > most || page.denials) faults.push(`${page} has had ${page.renewals} renewals and ${page.denials} denials`);

      const awake = page.style.background || page.tab.env.document.visibilityState === 'visible';
      if (!awake) page.stop();

      return awake;
    });
    judge(`after round ${round}`);
  }
});

/** A page that draws a list from `added` alone. Each message is `[list, n]`, in which n counts up from 0 in each list. */
class ListPage {
  drawn = [];

  constructor(tab, about, faults, resources) {
    Object.assign(this, {tab, about, faults});

    this.stop = tab.client.live(about, (update) => this.#take(update), {
      renew: () => ({status: resources.allow(about, {ttl: GRANT}) ? 200 : 503}),
      denied: () => { this.drawn = []; },
    });
  }

  #take({message, messages, added, missed}) {
    const fault = (what) => this.faults.push(`${this.about}: ${what}: ${JSON.stringify({drawn: this.drawn, messages, added, missed})}`);
    const replaces = added === messages;
    const [oldList] = this.drawn.at(-1) ?? [];
    const [list, first] = messages[0] ?? [];

    if (messages.some(([other, n], i) => other !== list || n !== first + i)) fault('a hole, a repeat or a wrong order');
    if (replaces && !missed && first > 0) fault('a lost beginning without missed');
    if (replaces && !missed && oldList && list !== oldList + 1) fault('a skipped or repeated list without missed');
    if (!replaces && (missed || !added.length)) fault('an append that is empty or has missed');
    if (message && messages.length !== 1) fault('a message beside others');

    this.drawn = replaces ? added : [...this.drawn, ...added];
    if (String(this.drawn) !== String(messages)) fault('added does not lead to messages');
  }
}

onEachTransport('once the faults stop, a page has the stored list, in order and without repeats', async ({browser, gateway, resources, pass, connect}) => {
  const {random} = browser;
  const names = ['a', 'b'];
  const lists = {a: 0, b: 0}; // how many each resource has had
  const faults = [];
  const flip = () => random() < 0.5;
  let tabs = [await connect()];
  let pages = [];

  const append = (about, lost) => {
    const [list, n] = resources.messages(about).at(-1) ?? [++lists[about], -1];
    resources.append(about, Array.from({length: 1 + random.below(3)}, (_, i) => [list, n + 1 + i]), {lost});
  };
  const close = (tab) => {
    tab.close(flip());
    tabs = tabs.filter((other) => other !== tab);
    pages = pages.filter((page) => page.tab !== tab);
  };
  const begin = (about, tab) => pages.push(new ListPage(tab, about, faults, resources));

  const steps = [
    (about) => append(about),
    (about) => append(about),
    (about) => [true, false].forEach((lost) => append(about, lost)),
    (about) => { for (let i = random.below(20); i >= 0; i--) append(about); },
    (about) => random() < 0.3 && resources.update(about, [++lists[about], 0]),
    (about) => random() < 0.2 && resources.expire(about),
    (about) => random() < 0.2 && resources.rollBack(about, 1 + random.below(3)),
    (about) => random() < 0.2 && resources.deny(about),
    begin,
    begin,
    () => pages.splice(random.below(pages.length + 2), 1)[0]?.stop(),
    (_, tab) => tab.show(random() < 0.7),
    (_, tab) => (tab.frozen ? tab.thaw() : flip() && tab.freeze(flip())),
    (_, tab) => (tabs.length > 3 ? close(tab) : tabs.push(open(browser, {visible: flip()}))),
    () => random() < 0.3 && gateway.close(),
  ];

  for (let round = 0; round < ROUNDS; round++) {
    for (const page of pages.splice(0, pages.length - 4)) page.stop();
    resources.capacity = random.one([8, 40, Infinity]);
    resources.pieceLength = random.one([3, 10]);
    browser.late = random.one([0, 500]);

    for (let i = 0; i < 80; i++) {
      random.one(steps)(random.one(names), random.one(tabs));
      await pass(1 + random.below(random.one([30, 300, 300, 300, 12_000])));
    }

    for (const tab of tabs) {
      tab.thaw();
      tab.show(true);
    }
    await pass(90_000);
    assert.deepEqual(faults, [], `round ${round}`);

    // A page keeps the beginning of a list that the gateway has trimmed since.
    for (const {about, drawn} of pages) {
      const stored = resources.messages(about);
      const trimmed = stored[0]?.[1] > 0;
      assert.deepEqual(trimmed ? drawn.slice(-stored.length) : drawn, stored, `round ${round}`);
    }
  }
});
