import {h, say} from './dom.js';

/** @typedef {import('./feed.js').Drawn} Drawn */

const tags = /** @type {WeakMap<Drawn, HTMLElement>} */ (new WeakMap());

/** Names the workspace of rows whose thing has a namesake in another. */
export class WorkspaceTags {
  #names = /** @type {Map<string, string>} */ (new Map());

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

      if (!this.#names.has(workspace)) this.#fetch(herald, workspace).then(changed);
      say(tags.get(article) ?? addTag(article), this.#names.get(workspace) ?? '');
    }
  }

  /**
   * @param {import('herald-client').Herald} herald
   * @param {string} id stands in for a name that is not registered, or cannot be fetched
   */
  async #fetch(herald, id) {
    this.#names.set(id, '');

    const path = `preferences/workspaces/${encodeURIComponent(id)}?include=options`;
    const found = await herald.request(path).then((response) => response.json()).catch(() => undefined);

    this.#names.set(id, found?.options?.workspaceName || id);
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
