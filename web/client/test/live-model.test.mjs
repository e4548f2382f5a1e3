// Plays random faults against pages that watch live resources, and judges the pages by the promises of docs/live.md.
// LIVE_ROUNDS=1000 plays more rounds.
import assert from 'node:assert/strict';
import {onEachTransport} from './live-browser.mjs';

const ROUNDS = Number(process.env.LIVE_ROUNDS ?? 12);
const GRANT = 60_000; // ms
const LONGEST_WAIT = 330_000; // ms: five minutes of backoff, and a renewal that times out

/** An app's backend with one counter, which goes up by one with each update. */
class App {
  version = 0;
  member = true;
  trouble; // returns the response to a renewal instead of a grant
  delay = 0; // ms that a response takes

  constructor(resources, about) { Object.assign(this, {resources, about}); }

  update(lost) { this.resources.update(this.about, ++this.version, {lost}); }

  withdraw() {
    this.member = false;
    this.resources.deny(this.about);
  }

  /** Answers a renewal as the guide's route does. */
  respond() {
    if (this.trouble) return this.trouble();
    if (!this.member) return {status: 403};

    return {status: this.resources.allow(this.about, {ttl: GRANT}) ? 200 : 503, version: this.version};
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

  constructor(tab, app, faults, style) {
    Object.assign(this, {tab, app, faults, style});

    tab.client.on('clear', ({loggedOut}) => {
      this.shows = undefined;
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
        this.shows = undefined;
        this.denials++;
      },
    });
  }

  #take({message, missed}) {
    if (!missed && message !== this.last + 1) this.faults.push(`${this} got ${message} after ${this.last}, without missed`);

    this.last = message;
    this.mayHaveEnded &&= this.pending > 0;
    if (!this.style.refetch || (!missed && this.shows === message - 1)) this.shows = message;
  }

  async #renew(signal) {
    const {tab, app, style} = this;
    this.renewals++;

    const response = app.respond();
    this.pending = (this.pending ?? 0) + 1;
    await new Promise((done) => tab.env.setTimeout(done, app.delay));
    this.pending--;
    if (style.usesSignal) signal.throwIfAborted();

    if (response.status === 200 && !this.loggedOut) this.shows = Math.max(this.shows ?? 0, response.version);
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
  const flip = () => random() < 0.5;
  let pages = [];

  const steps = [
    (app) => app.update(),
    (app) => [true, false].forEach((lost) => app.update(lost)),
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
    await pass(LONGEST_WAIT);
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

    const style = () => ({refetch: flip(), background: flip(), usesSignal: flip(), throws: flip()});
    pages = tabs.flatMap((tab) => apps.map((app) => new Page(tab, app, faults, style())));

    for (let i = random.below(40); i >= 0; i--) {
      random.one(steps)(random.one(apps), random.one(tabs));
      await pass(1 + random.below(random.one([100, 3_000, 3_000, 30_000])));
    }

    await endFaults();
    judge(`round ${round}`);

    // Without faults, a page renews its grant in time and not much more often, and one without access has given up.
    for (const page of pages) page.renewals = page.denials = 0;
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
