// Runs the pages of a site, each with globals of its own. It reads one command per line, and prints its result as JSON.
// An error ends the process.
import {readFileSync} from 'node:fs';
import {request} from 'node:http';
import {createInterface} from 'node:readline';
import {createContext, runInContext, SourceTextModule, SyntheticModule} from 'node:vm';

const SHORT = 1_000; // ms; a page at rest has no timer of up to this length
const TIMEOUT = 120_000; // ms for a command

let ahead = 0; // ms by which the site's clock is ahead

/**
 * Is fetch with a new connection each time, because a jump of the clock ends idle ones.
 *
 * @param {string|URL} url
 * @param {{method?: string, headers?: HeadersInit, body?: string}} [init]
 * @returns {Promise<Response>}
 */
function fetchOnce(url, {method, headers, body} = {}) {
  return new Promise((resolve, reject) => {
    const options = {method, headers: Object.fromEntries(new Headers(headers)), agent: false};

    request(url, options, (response) => {
      const init = {status: response.statusCode, headers: /** @type {Record<string, string>} */ (response.headers)};
      response.toArray().then((chunks) => resolve(new Response(chunks.length ? Buffer.concat(chunks) : null, init)), reject);
    }).on('error', reject).end(body);
  });
}

class Page {
  shown = /** @type {Set<string>} */ (new Set());
  acked = false; // since the last sync

  #herald = /** @type {any} */ (undefined);
  #snapshot = /** @type {any} */ (undefined); // of the list
  #socket = /** @type {WebSocket|undefined} */ (undefined);
  #pings = 0; // on #socket, without a pong
  #requests = 0;
  #shortTimers = /** @type {Map<NodeJS.Timeout, () => void>} */ (new Map());
  #closed = false;

  /** @param {{url: string, token: string, workspace: string, hidden: boolean, hooks: string}} options */
  async open({url, token, workspace, hidden, hooks}) {
    const context = createContext(this.#globals(url, hidden));
    runInContext('{ const {now} = Date; Date.now = () => now() + clockAhead(); globalThis.performance = {now: Date.now}; }', context);

    const client = new SourceTextModule(await (await fetchOnce(`${url}/herald.js`)).text(), {context});
    const react = this.#react(context);
    const inbox = new SourceTextModule(readFileSync(hooks, 'utf8'), {context});
    await inbox.link((name) => (name === 'react' ? react : client));
    await inbox.evaluate();

    this.#herald = new client.namespace.Herald(`${url}/ws`, {token: () => token, store: false});
    inbox.namespace.useInbox(this.#herald, {workspace: workspace || undefined});

    await this.rest();
    if (!this.#snapshot.loaded) throw new Error(`The list has not loaded: ${JSON.stringify(this.#snapshot)}`);
  }

  /** Returns when the page has all that the gateway has sent, and the gateway has read all that the page would send. */
  async rest() {
    for (let confirmed = false; ;) {
      const {state} = this.#herald;
      if (state === 'closed') return;

      const connected = this.#socket?.readyState === WebSocket.OPEN;
      if (state === 'waiting' || (state === 'open' && !connected)) {
        this.#herald.reconnect();
        confirmed = false;
      } else if (state !== 'open' || this.#requests || this.#pings) {
        confirmed &&= !this.#requests;
      } else if (this.#shortTimers.size) {
        [...this.#shortTimers.values()].forEach((fire) => fire());
        confirmed = false;
      } else if (confirmed) {
        return;
      } else {
        this.#socket?.send('{"type":"ping"}');
        confirmed = true;
      }

      await new Promise((resolve) => { setTimeout(resolve, 1); });
    }
  }

  disconnect() { this.#socket?.close(); }

  close() {
    this.#herald.close();
    this.#closed = true;
  }

  /**
   * @param {string} url
   * @param {boolean} hidden
   */
  #globals(url, hidden) {
    return {
      AbortController, AbortSignal, CustomEvent, Event, EventTarget, Headers, TextDecoder, TextEncoder, URL, URLSearchParams,
      atob, btoa, console, crypto, performance, queueMicrotask, structuredClone,
      clockAhead: () => ahead,
      location: new URL(url),
      navigator: {},
      document: Object.assign(new EventTarget(), {baseURI: url, visibilityState: hidden ? 'hidden' : 'visible', hasFocus: () => !hidden}),
      WebSocket: this.#socketClass(),
      fetch: this.#fetch,
      setTimeout: this.#setTimeout,
      clearTimeout: this.#clearTimeout,
    };
  }

  /** @type {typeof fetchOnce} */
  #fetch = async (url, init) => {
    if (this.#closed) throw new TypeError('The page is closed.');
    if (/\/(events|poll)\b/.test(String(url))) throw new TypeError('The page has only WebSockets.');

    this.#requests++;
    try {
      return await fetchOnce(url, init);
    } finally {
      this.#requests--;
    }
  };

  /**
   * @param {() => void} callback
   * @param {number} [ms]
   */
  #setTimeout = (callback, ms = 0) => {
    const fire = () => {
      if (ms <= SHORT && !this.#shortTimers.has(timer)) return; // an earlier one of the same batch has cleared it

      this.#clearTimeout(timer);
      if (!this.#closed) callback();
    };
    const timer = setTimeout(fire, ms);

    if (ms <= SHORT) this.#shortTimers.set(timer, fire);
    return timer;
  };

  /** @param {NodeJS.Timeout} timer */
  #clearTimeout = (timer) => {
    clearTimeout(timer);
    this.#shortTimers.delete(timer);
  };

  /** Returns a WebSocket class that tells the page of its pings and acks. */
  #socketClass() {
    const page = this;

    return class extends WebSocket {
      /**
       * @param {string} url
       * @param {string[]} protocols
       */
      constructor(url, protocols) {
        super(url, protocols);
        page.#socket = this;
        page.#pings = 0;

        this.addEventListener('message', ({data}) => {
          if (page.#socket === this && JSON.parse(data).type === 'pong') page.#pings--;
        });
      }

      /** @param {string} text */
      send(text) {
        const {type} = JSON.parse(text);
        if (type === 'ping') page.#pings++;
        if (type === 'ack') page.acked = true;

        super.send(text);
      }
    };
  }

  /**
   * Returns as much of React as one render of a hook needs. It follows the hook's store.
   *
   * @param {import('node:vm').Context} context
   */
  #react(context) {
    const run = (/** @type {() => unknown} */ f) => f();
    const exports = {
      Component: class {},
      Suspense: undefined,
      createElement: undefined,
      isValidElement: undefined,
      useEffect: run,
      useLayoutEffect: run,
      useMemo: run,
      useRef: (/** @type {unknown} */ current) => ({current}),
      useState: (/** @type {unknown} */ value) => [value, () => {}],
      useSyncExternalStore: (/** @type {(changed: () => void) => void} */ subscribe, /** @type {() => any} */ read) => {
        const render = () => {
          this.#snapshot = read();
          for (const item of this.#snapshot.items) this.shown.add(JSON.stringify(item));
        };

        subscribe(render);
        render();
        return this.#snapshot;
      },
    };

    return new SyntheticModule(Object.keys(exports), function define() {
      for (const [name, value] of Object.entries(exports)) this.setExport(name, value);
    }, {context});
  }
}

const pages = /** @type {Map<number, Page>} */ (new Map());

/** @type {Record<string, (options: any) => unknown>} */
const commands = {
  async open(options) {
    const page = new Page();
    pages.set(options.id, page);
    await page.open(options);
  },

  async shown({id}) {
    await pages.get(id).rest();
    return [...pages.get(id).shown];
  },

  async close({id}) {
    const shown = await commands.shown({id});
    pages.get(id).close();
    pages.delete(id);

    return shown;
  },

  async sync() {
    const all = [...pages.values()];
    await Promise.all(all.map((page) => page.rest()));

    const acked = all.some((page) => page.acked);
    for (const page of all) page.acked = false;

    return acked;
  },

  disconnect() { pages.forEach((page) => page.disconnect()); },
};

for await (const line of createInterface(process.stdin)) {
  const command = JSON.parse(line);
  ({ahead} = command);

  const deadline = setTimeout(() => { throw new Error(`No result of ${line}`); }, TIMEOUT);
  console.log(JSON.stringify(await commands[command.name](command.arguments) ?? null));
  clearTimeout(deadline);
}
