// Whether a person uses the page. Scripts can cause trusted `focus`, `scroll` and `input` events, so those do not count.
//
// Limit: In a frame of another origin only keys, clicks and taps count as use, and not scrolling.

const IDLE = 120_000; // ms without input after which the user no longer looks at the page
const POLL = 1_000; // ms; no longer than any browser keeps a user activation

const OF_PEOPLE = ['pointerdown', 'pointermove', 'keydown', 'keyup', 'wheel'];

/** Assistive technology may cause only these. So can a script, as by clicking a label, but without a user activation. */
const AMBIGUOUS = ['click', 'beforeinput'];

/** When each page was last used. A client does not count as use: a page makes a new one when its token changes. */
const usedAt = /** @type {WeakMap<Document, number>} */ (new WeakMap());

/** @param {Document} document */
export const isInUse = (document) => document.hasFocus?.() && Date.now() - (usedAt.get(document) ?? 0) < IDLE;

/**
 * @param {typeof globalThis} env with a document
 * @param {AbortSignal} signal ends it
 * @param {() => void} used is called after each input
 */
export function followInput(env, signal, used) {
  const {document, performance} = env;
  const activation = env.navigator?.userActivation;

  // Opening the page counts, but a script may have reloaded it.
  const navigation = /** @type {PerformanceNavigationTiming|undefined} */ (performance?.getEntriesByType?.('navigation')[0]);
  if (!usedAt.has(document) && navigation?.type !== 'reload') usedAt.set(document, Date.now() - (navigation ? performance.now() : 0));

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
