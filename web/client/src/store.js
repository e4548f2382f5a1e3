/**
 * Keeps the position of each user: in the session storage of the tab, so that a reload goes on where
 * this tab was, and in the local storage of the browser, where new tabs begin.
 */
export class Store {
  #areas;
  #key;

  /**
   * @param {typeof globalThis} env
   * @param {string} key
   * @param {boolean|import('./types.js').Storage} [choice] Options.store
   */
  constructor(env, key, choice = true) {
    this.#key = key;
    this.#areas = typeof choice === 'object' ? [choice] : choice ? [area(() => env.sessionStorage), area(() => env.localStorage)] : [];
  }

  /**
   * The last user, or the given one, and the position; nothing if none is known.
   *
   * @param {string} [user]
   * @returns {Promise<{user?: string, last?: number}>}
   */
  async load(user) {
    for (const area of this.#areas) {
      try {
        const who = user ?? await area.getItem(this.#key);
        const last = who && await area.getItem(`${this.#key} ${who}`);
        if (last) return {user: who, last: Number(last)};
      } catch { /* as if it were empty */ }
    }
    return {};
  }

  /**
   * Keeps who the user is or, with `last`, the user's position.
   *
   * @param {boolean} browser for new tabs too
   * @param {string} user
   * @param {number} [last]
   */
  save(browser, user, last) {
    const [name, value] = last === undefined ? ['', user] : [` ${user}`, String(last)];
    for (const area of browser ? this.#areas : this.#areas.slice(0, 1)) put(area, this.#key + name, value);
  }

  /**
   * Removes what is kept of a user.
   *
   * @param {string} user
   * @param {string} [mark] of a logout: it stays until the next login, for tabs that hear no message
   */
  forget(user, mark) {
    if (mark) this.note(logoutOf(user), mark);
    for (const area of this.#areas) {
      for (const name of [user, `toasted ${user}`, `due ${user}`, `marks ${user}`]) put(area, `${this.#key} ${name}`);
      (async () => { if (await area.getItem(this.#key) === user) put(area, this.#key); })().catch(() => {});
    }
  }

  /**
   * The mark of the user's logout, unless a login has followed it.
   *
   * @param {string|undefined} user
   */
  logout(user) { return user && this.note(logoutOf(user)) || undefined; }

  /**
   * Removes that mark.
   *
   * @param {string} user
   */
  login(user) { if (this.logout(user)) put(this.#areas[this.#areas.length - 1], `${this.#key} ${logoutOf(user)}`); }

  /**
   * Reads or writes a note that all tabs share. An asynchronous storage has none.
   *
   * @param {string} name
   * @param {string} [value]
   */
  note(name, value) {
    const area = this.#areas[this.#areas.length - 1];
    if (!area) return;
    if (value !== undefined) return put(area, `${this.#key} ${name}`, value);
    try {
      const known = area.getItem(`${this.#key} ${name}`);
      return typeof known === 'string' ? known : undefined;
    } catch { /* as if it were empty */ }
  }
}

/**
 * The name of a note. It has a hash, because a logout leaves no id in the storage.
 *
 * @param {string} user
 */
function logoutOf(user) { return `logout ${[...user].reduce((hash, c) => Math.imul(hash ^ c.charCodeAt(0), 16_777_619) >>> 0, 1)}`; }

/**
 * @param {import('./types.js').Storage} area
 * @param {string} key
 * @param {string} [value] without it, the key is removed
 */
function put(area, key, value) {
  try {
    Promise.resolve(value === undefined && area.removeItem ? area.removeItem(key) : area.setItem(key, value ?? '')).catch(() => {});
  } catch { /* full, or forbidden */ }
}

/**
 * Storage of the browser, or one that is always empty: a sandboxed page may not even ask for it.
 *
 * @param {() => globalThis.Storage} get
 * @returns {import('./types.js').Storage}
 */
function area(get) {
  try {
    return get() ?? {getItem: () => null, setItem() {}};
  } catch {
    return {getItem: () => null, setItem() {}};
  }
}
