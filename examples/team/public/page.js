// Optional extras around the bell: counts in the workspace switcher, and a page that stays current.
import { morph } from './morph.js';
/** @import { Notification } from 'herald-client' */
/** @import { HeraldInbox } from 'herald-client/inbox' */

const TIMEOUT_MS = 15_000;
const RETRY_MS = 3000;

await customElements.whenDefined('herald-inbox');
const inbox = /** @type {HeraldInbox} */ (document.querySelector('herald-inbox'));
const { herald } = inbox;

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
const staleNotice = /** @type {HTMLElement} */ (document.getElementById('stale'));
const { viewing } = inbox;
let retryTimer = 0;

/** `viewing` marks the project's comments as read, so only a current page has it. @param {boolean} current */
function setCurrent(current) {
  inbox.viewing = current ? viewing : undefined;
  staleNotice.hidden = current;
}

/** Fetches this page again, which also renews the grant to watch it, and shows what has changed. It throws without a grant. */
async function fetchPage() {
  clearTimeout(retryTimer);

  const response = await fetch(location.pathname, { signal: AbortSignal.timeout(TIMEOUT_MS) }).catch(console.warn);
  const text = await response?.text().catch(console.warn);
  const page = new DOMParser().parseFromString(text ?? '', 'text/html');

  if (response?.status === 404) { // the project was deleted, or the user has left it
    setCurrent(false);
    main.replaceChildren(...page.querySelectorAll('main > *'));
    stopWatching?.();
    return;
  }

  const watch = page.querySelector('main')?.dataset.watch;
  if (!watch) {
    setCurrent(false);
    if (!response?.redirected) retryTimer = window.setTimeout(refresh, RETRY_MS); // a redirect leads to the login
    throw new Error('Cannot fetch the page');
  }

  for (const part of document.querySelectorAll('[data-live]')) {
    const fresh = page.getElementById(part.id);
    if (fresh) morph(part, fresh);
  }
  setCurrent(true);

  if (JSON.parse(watch).since === undefined) throw new Error('No grant');
}

const refresh = coalesced(fetchPage);
const { about, workspace, since } = JSON.parse(main.dataset.watch ?? '');
const stopWatching = herald?.live(about, refresh, { workspace, since, renew: refresh, denied: refresh });

/**
 * A comment becomes read when its notification arrives, and fetching the page can be slow or fail. So the
 * notification's text stands in for the comment until then.
 * @param {Notification} notification
 */
function showComment({ about, ref, message }) {
  if (!ref || about !== viewing || document.getElementById(ref)) return;

  const comment = document.createElement('article');
  comment.id = ref;
  comment.append(Object.assign(document.createElement('p'), { dir: 'auto', textContent: message.text }));
  document.getElementById('comments')?.append(comment);
  refresh();
}

// With this filter, the listener does not claim to show other workspaces' notifications, which keep their email.
herald?.on('notification', showComment, () => false);

herald?.on('open', showCounts);
herald?.on('unread', showCounts);
showCounts();
