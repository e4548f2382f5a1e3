// Whether a person uses the page. Scripts can cause trusted `focus`, `scroll` and `input` events, so those do not count.
//
// Limit: In a frame of another origin only keys, clicks and taps count as use, and not scrolling.
// Limit: Without the Navigation API, a person's link to the same page counts only from the next input.

import {listen} from './listen.js';

const IDLE = 120_000; // ms without input after which the user no longer looks at the page
const POLL = 1_000; // ms; no longer than any browser keeps a user activation
const BY_PERSON = 'herald navigated'; // in sessionStorage

const OF_PEOPLE = ['pointerdown', 'pointermove', 'keydown', 'keyup', 'wheel'];

/** Assistive technology may cause only these. So can a script, as by clicking a label, but without a user activation. */
const AMBIGUOUS = ['click', 'beforeinput'];

/** When each page was last used. A client does not count as use: a page makes a new one when its token changes. */
const usedAt = /** @type {WeakMap<Document, number>} */ (new WeakMap());

/** @param {Document} document */
export const isInUse = (document) => document.hasFocus?.() && Math.abs(Date.now() - (usedAt.get(document) ?? 0)) < IDLE;

/**
 * Tells the tab's next page whether a person's link or form leads to it, and returns what was told before.
 *
 * @param {typeof globalThis} env
 * @param {boolean} [byPerson]
 */
function swapByPerson(env, byPerson) {
  try {
    const storage = env.sessionStorage;
    const before = storage.getItem(BY_PERSON);

    if (byPerson) storage.setItem(BY_PERSON, '1');
    else storage.removeItem(BY_PERSON);

    return before;
  } catch { /* site data is blocked */ }
}

/**
 * Returns when a person opened the page, or 0 if the page may have loaded itself again, even with another query.
 *
 * @param {any} env
 */
function openedAt(env) {
  const {document, performance, navigation} = env;
  const entry = performance?.getEntriesByType?.('navigation')[0];
  const byPerson = swapByPerson(env);

  // A page may send no referrer.
  const arrival = navigation?.activation;
  const previous = arrival?.navigationType === 'replace' ? arrival.from?.url : document.referrer;
  const samePage = previous && previous.split(/[?#]/)[0] === entry?.name.split(/[?#]/)[0];

  if (entry?.type === 'reload' || (entry?.type === 'navigate' && samePage && !byPerson)) return 0;

  return Date.now() - (entry ? performance.now() : 0);
}

/**
 * @param {typeof globalThis} env with a document
 * @param {AbortSignal} signal ends it
 * @param {() => void} used is called after each input
 */
export function followInput(env, signal, used) {
  const {document} = env;
  const activation = env.navigator?.userActivation;

  if (!usedAt.has(document)) usedAt.set(document, openedAt(env));

  listen(/** @type {any} */ (env).navigation, 'navigate', (event) => swapByPerson(env, event.userInitiated), signal);

  const use = () => {
    usedAt.set(document, Date.now());
    used();
  };

  /** @param {Event} event */
  const onInput = ({isTrusted, type}) => {
    if (isTrusted && (OF_PEOPLE.includes(type) || activation?.isActive !== false)) use();
  };

  /** @param {Pick<Window, 'addEventListener'>} target a second call for it adds nothing */
  const listenTo = (target) => {
    for (const type of [...OF_PEOPLE, ...AMBIGUOUS]) target.addEventListener?.(type, onInput, {signal, capture: true, passive: true});
  };

  // Events stay inside their frame, but its user activation reaches the page, whatever its origin.
  const pollFrame = () => {
    if (signal.aborted) return;
    env.setTimeout(pollFrame, POLL);

    let focused = /** @type {any} */ (document.activeElement);
    while (focused?.shadowRoot) focused = focused.shadowRoot.activeElement;

    if (focused?.contentWindow && activation.isActive) use();
    if (focused?.contentDocument) listenTo(focused.contentWindow);
  };

  listenTo(env);
  if (activation) pollFrame();
}
