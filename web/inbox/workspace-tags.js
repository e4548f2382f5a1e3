import {h, say} from './dom.js';
import {retryLater} from './retry.js';

const TIMEOUT = 10_000; // ms for a request

/** @typedef {import('./feed.js').Drawn} Drawn */

const tags = /** @type {WeakMap<Drawn, HTMLElement>} */ (new WeakMap());

/** Names the workspace of rows whose thing has a namesake in another. */
export class WorkspaceTags {
  #names = /** @type {Map<string, string>} */ (new Map());
  #closed = false;

  /** Stops fetching names. */
  close() { this.#closed = true; }

  /**
   * @param {import('herald-client').Herald} herald
   * @param {Drawn[]} articles
   * @param {() => void} changed is called when a name has arrived
   */
  draw(herald, articles, changed) {
    const last = new Map(articles.map(({row: {n}}) => [n.about, n.workspace]));
    const ambiguous = new Set(articles.filter(({row: {n}}) => n.about && n.workspace !== last.get(n.about)).map(({row}) => row.n.about));

    for (const article of articles) {
      const {n: {about, workspace}, parent} = article.row;
      if (!workspace || parent || !(ambiguous.has(about) || tags.has(article))) continue;

      if (!this.#names.has(workspace)) this.#fetch(herald, workspace, changed);
      say(tags.get(article) ?? addTag(article), this.#names.get(workspace) ?? '');
    }
  }

  /**
   * @param {import('herald-client').Herald} herald
   * @param {string} id stands in for a name that is not registered, or cannot be fetched
   * @param {() => void} changed
   */
  async #fetch(herald, id, changed) {
    this.#names.set(id, this.#names.get(id) ?? '');

    const path = `preferences/workspaces/${encodeURIComponent(id)}?include=options`;
    const response = await herald.request(path, {signal: AbortSignal.timeout(TIMEOUT)}).catch(() => undefined);
    const found = await response?.json().catch(() => undefined);

    this.#names.set(id, found?.options?.workspaceName || id);
    changed();
    if (!found?.options) retryLater(herald, () => this.#closed || this.#fetch(herald, id, changed), response);
  }
}

/** @param {Drawn} article */
function addTag(article) {
  const name = h('bdi', '');
  const tag = h('span', 'workspace', {}, name);
  const summary = article.content.querySelector('[part~="stack-summary"]');
  tags.set(article, name);

  if (summary) {
    summary.prepend(tag);
  } else {
    article.extras.push(tag);
    article.time.before(tag);
  }

  return name;
}
