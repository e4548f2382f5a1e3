import {listen, onAbort} from './listen.js';

/**
 * Whether the user sees the app or the page; undefined if there is neither.
 *
 * @param {typeof globalThis} env
 * @param {import('./types.js').AppState} [app]
 * @returns {boolean|undefined}
 */
export const isVisible = ({document}, app) => (app ? app.currentState === 'active' : document?.visibilityState && document.visibilityState !== 'hidden');

/**
 * Follows the page and its network, where there are any.
 *
 * @param {typeof globalThis} env
 * @param {AbortSignal} signal ends it
 * @param {Record<'online'|'offline'|'network'|'shown'|'background'|'freeze'|'thaw'|'stored', () => void>} when a frozen page may never wake up
 * @param {import('./types.js').AppState} [app]
 */
export function followPage(env, signal, when, app) {
  const {document, navigator} = env;
  /** @type {(target: any, type: string, f: () => void) => void} */
  const on = (target, type, f) => listen(target, type, f, signal);
  on(env, 'online', when.online);
  on(env, 'offline', when.offline);
  on(/** @type {any} */ (navigator)?.['connection'], 'change', when.network);
  on(document, 'visibilitychange', () => { if (isVisible(env, app)) when.shown(); });
  const subscription = app?.addEventListener('change', () => (isVisible(env, app) ? when.shown() : when.background()));
  onAbort(signal, () => subscription?.remove());
  on(env, 'storage', when.stored);
  on(env, 'pagehide', when.freeze);
  on(document, 'freeze', when.freeze);
  on(env, 'pageshow', when.thaw);
  on(document, 'resume', when.thaw);
}
