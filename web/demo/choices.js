// The choices that apply to all tabs of this browser, such as a logout or a cut network.
//
// The demo stores nothing in the browser. Instead, each tab holds a shared Web Lock for each choice, from which a new
// or reloaded tab learns of it. So the choices end when the last tab closes.
//
// Limit: A page without HTTPS has no locks, except on localhost. It only learns of choices that are made while it is open.

const PREFIX = 'demo-choice ';

const otherTabs = new BroadcastChannel('demo-choices');
const releases = /** @type {Map<string, (value?: unknown) => void>} */ (new Map()); // of the locks, by choice
let changed = () => {};

/** @param {string} choice */
export const isChosen = (choice) => releases.has(choice);

/** @param {string} choice @param {boolean} chosen */
function keep(choice, chosen) {
  if (chosen === isChosen(choice)) return;

  if (chosen) {
    const released = new Promise((release) => { releases.set(choice, release); });
    navigator.locks?.request(PREFIX + choice, {mode: 'shared'}, () => released).catch(console.warn);
  } else {
    releases.get(choice)?.();
    releases.delete(choice);
  }

  changed();
}

/** Makes or ends a choice in all tabs. @param {string} choice @param {boolean} chosen */
export function choose(choice, chosen) {
  keep(choice, chosen);
  otherTabs.postMessage({choice, chosen});
}

/**
 * Adopts the choices of the other tabs, and follows them from now on.
 *
 * @param {() => void} listener is called after each later change, also in this tab
 */
export async function followChoices(listener) {
  otherTabs.addEventListener('message', ({data}) => keep(data.choice, data.chosen));

  const locks = await navigator.locks?.query().catch(console.warn);
  for (const {name} of locks?.held ?? []) {
    if (name?.startsWith(PREFIX)) keep(name.slice(PREFIX.length), true);
  }

  changed = listener;
}
