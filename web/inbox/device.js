const TIMEOUT = 10_000; // ms for a request

/**
 * @typedef {object} Registration
 * @property {string} app its name in the gateway's apps file
 * @property {string|null} [token] of FCM, APNs or Expo; without one, the device is not registered
 * @property {string} [locale] the language of its pushes
 * @property {'ios'|'android'} [platform] with `ios`, the badge follows the inbox
 *
 * @typedef {object} DeviceState Each change makes a new object, so React can compare them.
 * @property {string} [id] while the device is registered
 * @property {Error & {status?: number}} [error] why the last request failed; the next connection retries it
 */

/** One request at a time for all clients, so that the removal at a logout cannot overtake the next login. */
let queue = Promise.resolve();

/**
 * Returns the response's JSON. Rejects with the gateway's reason and `status`.
 *
 * @param {import('herald-client').Clear['request']} request
 * @param {string} method
 * @param {string} path
 * @param {string} [body]
 */
async function send(request, method, path, body) {
  const end = new AbortController(); // React Native has no AbortSignal.timeout
  const timer = setTimeout(() => end.abort(), TIMEOUT);
  try {
    const response = await request(path, {method, body, signal: end.signal});
    const {ok, status} = response;
    const data = await response.json().catch(() => null);
    if (ok || method === 'DELETE' && status === 404) return data;
    throw Object.assign(new Error(data?.detail || `HTTP ${status}`), {status});
  } finally {
    clearTimeout(timer);
  }
}

/**
 * Keeps this phone registered for a client's user. It listens for as long as the client lives, because
 * React may unmount a component just before the logout that must remove the device.
 */
export class Device {
  #herald;
  #wanted = /** @type {Registration|undefined} */ (undefined);
  #sent = ''; // the body that the gateway has accepted since the credentials last changed

  snapshot = /** @type {DeviceState} */ ({});
  listeners = /** @type {Set<() => void>} */ (new Set());

  /** @param {import('herald-client').Herald} herald */
  constructor(herald) {
    this.#herald = herald;
    herald.on('open', () => this.#sync());
    herald.on('state', ({code}) => {
      if (code === 4001) this.#sent = ''; // the gateway may have suspended the device
    });
    herald.on('clear', ({loggedOut, byGateway, request}) => this.#enqueue(async () => {
      this.#sent = ''; // the gateway ends a device with its session, and the user may get a new one
      if (byGateway) this.#show({});
      else if (loggedOut) await this.#remove(request);
    }));
  }

  /** @param {Registration} registration */
  set({app, token, locale, platform}) {
    this.#wanted = token ? {app, token, locale, platform} : undefined;
    this.#sync();
  }

  /** @type {import('herald-client').Clear['request']} */
  #request = (path, init) => this.#herald.request(path, init);

  #sync() {
    this.#enqueue(async () => {
      const wanted = this.#wanted;
      if (this.#herald.userId === undefined || wanted && JSON.stringify(wanted) === this.#sent) return;
      this.#sent = '';
      if (!wanted) return this.#remove(this.#request);
      const body = JSON.stringify(wanted);
      const {id} = await send(this.#request, 'POST', 'devices', body);
      // If the old token cannot be removed, its service reports it as gone at the next push.
      if (id !== this.snapshot.id) await this.#remove(this.#request).catch(() => {});
      this.#sent = body;
      this.#show({id});
    });
  }

  /** @param {import('herald-client').Clear['request']} request */
  async #remove(request) {
    const {id, error} = this.snapshot;
    if (id) await send(request, 'DELETE', `devices/${encodeURIComponent(id)}`);
    if (id || error) this.#show({});
  }

  /** @param {() => Promise<void>} work */
  #enqueue(work) { queue = queue.then(work).catch((error) => this.#show({...this.snapshot, error})); }

  /** @param {DeviceState} state */
  #show(state) {
    this.snapshot = state;
    for (const changed of this.listeners) changed();
  }
}
