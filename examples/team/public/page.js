// Optional extras around the bell: counts in the workspace switcher, and a page that stays current.
/** @import { HeraldInbox } from 'herald-client/inbox' */

await customElements.whenDefined('herald-inbox');
const { herald } = /** @type {HeraldInbox} */ (document.querySelector('herald-inbox'));

/**
 * Returns a function that runs the task, or runs it once more if it is already running. It resolves to the last run's
 * result, which has a `status` if the task has thrown.
 * @param {() => Promise<unknown>} task
 */
function coalesced(task) {
  let pending = 0;
  let finished = Promise.resolve(/** @type {unknown} */ (undefined));

  async function run() {
    let result;

    while (pending) {
      const covered = pending;
      result = await task().catch((error) => {
        console.warn(error);
        return { status: 503 };
      });
      pending -= covered;
    }

    return result;
  }

  return () => {
    if (!pending++) finished = run();
    return finished;
  };
}

const showCounts = coalesced(async () => {
  const counts = herald?.userId ? (await herald.counts()).workspaces : {};
  for (const badge of document.querySelectorAll('[data-workspace]')) {
    const count = counts[badge.getAttribute('data-workspace') ?? ''] ?? 0;
    badge.textContent = `${count} unread`;
    badge.toggleAttribute('hidden', count === 0);
  }
});

const main = /** @type {HTMLElement} */ (document.querySelector('main'));

/** Fetches this page again, which also renews the grant to watch it, and shows what has changed. It throws without a grant. */
async function fetchPage() {
  const response = await fetch(location.pathname);
  const page = new DOMParser().parseFromString(await response.text(), 'text/html');

  if (response.status === 404) { // the project was deleted, or the user has left it
    main.replaceChildren(...page.querySelectorAll('main > *'));
    stopWatching?.();
  }

  for (const part of document.querySelectorAll('[data-live]')) {
    const fresh = page.getElementById(part.id);
    if (part.querySelector('details[open]')) continue; // the user is editing a comment
    if (fresh && !fresh.isEqualNode(part)) part.replaceWith(fresh);
  }

  const watch = JSON.parse(page.querySelector('main')?.dataset.watch || '{}');
  if (watch.since === undefined && (response.ok || response.status > 404)) throw new Error(`No grant, status ${response.status}`);
}

const refresh = coalesced(fetchPage);
const { about, workspace, since } = JSON.parse(main.dataset.watch ?? '');
const stopWatching = herald?.live(about, refresh, { workspace, since, renew: refresh, denied: refresh });

// Shows the changes that arrived while the user was editing.
main.addEventListener('toggle', () => main.querySelector('details[open]') || refresh(), true);

herald?.on('open', showCounts);
herald?.on('unread', showCounts);
showCounts();

export {};
