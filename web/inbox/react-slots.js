// JSX from renderers. The inbox shows a renderer's node in a named slot, so it gets an empty node, and React
// renders the JSX as another child of the element for the same slot. Unlike a portal, that needs no
// react-dom, which apps that use only the hooks may lack.
import {Component, createElement, isValidElement, Suspense, useMemo, useSyncExternalStore} from 'react';

/**
 * @typedef {import('herald-client').Notification} Notification
 * @typedef {(n: Notification) => ReturnType<import('./content.js').Renderer>|import('react').ReactElement|null} Renderer
 * @typedef {{slot: string, kind: string, n: Notification}} Filled
 */

const standIns = /** @type {WeakMap<Node, {kind: string, n: Notification}>} */ (new WeakMap());
const none = /** @type {Filled[]} */ ([]);

/** @param {Notification} n */
function plain({message}) {
  const texts = typeof message === 'string' ? [message] : [message?.title, message?.text ?? message?.body];
  return texts.filter((text) => text && typeof text === 'string').join(': ');
}

/**
 * Runs a renderer for the element.
 *
 * @param {Record<string, Renderer>|undefined} renderers
 * @param {string} kind
 * @param {Notification} n
 */
export function render(renderers, kind, n) {
  const drawn = renderers?.[kind]?.(n);
  if (!isValidElement(drawn)) return drawn;
  const standIn = document.createElement('span');
  standIn.textContent = plain(n); // for the announcement to screen readers, which mounts nothing
  standIns.set(standIn, {kind, n});
  return standIn;
}

/**
 * The JSX of the items and toasts that the element shows now.
 *
 * @param {{element: {current: HTMLElement|null}, renderers: Record<string, Renderer>}} props
 */
export function Slots({element, renderers}) {
  const store = useMemo(() => {
    let filled = none;
    return {
      /** @param {() => void} changed */
      subscribe(changed) {
        const host = /** @type {HTMLElement} */ (element.current);
        const scan = () => {
          const found = [...host.children].flatMap(({slot, firstChild}) => {
            const standsFor = firstChild && standIns.get(firstChild);
            if (!standsFor) return [];
            firstChild.textContent = '';
            return {slot, ...standsFor};
          });
          // React's own children are observed too.
          if (found.length === filled.length && found.every(({slot, n}, i) => slot === filled[i].slot && n === filled[i].n)) return;
          filled = found;
          changed();
        };
        const observer = new MutationObserver(scan);
        observer.observe(host, {childList: true});
        scan();
        return () => observer.disconnect();
      },
      snapshot: () => filled,
    };
  }, [element]);
  // Sorted, because a node that React moves loses the focus.
  return [...useSyncExternalStore(store.subscribe, store.snapshot, () => none)].sort((a, b) => (a.slot < b.slot ? -1 : 1)).map(({slot, kind, n}) =>
    createElement('div', {slot, key: slot},
      createElement(Guard, {n}, createElement(Suspense, {fallback: plain(n)}, createElement(Item, {renderer: renderers[kind], n})))));
}

/** @param {{renderer?: Renderer, n: Notification}} props */
function Item({renderer, n}) {
  const drawn = renderer?.(n);
  return isValidElement(drawn) || typeof drawn === 'string' ? drawn : plain(n);
}

/** @typedef {typeof Component<{n: Notification, children?: import('react').ReactNode}, {n?: Notification, failed?: boolean}>} GuardBase */

/** An error boundary, so that one unexpected message cannot unmount the app. */
class Guard extends /** @type {GuardBase} */ (Component) {
  state = /** @type {{n?: Notification, failed?: boolean}} */ ({});

  static getDerivedStateFromError() { return {failed: true}; }

  /** @type {(props: {n: Notification}, state: {n?: Notification}) => object|null} an update gets another try */
  static getDerivedStateFromProps = ({n}, state) => (n === state.n ? null : {n, failed: false});

  render() { return this.state.failed ? plain(this.props.n) : this.props.children; }
}
