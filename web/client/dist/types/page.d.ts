/**
 * Whether the user sees the app or the page; undefined if there is neither.
 *
 * @param {typeof globalThis} env
 * @param {import('./types.js').AppState} [app]
 * @returns {boolean|undefined}
 */
export declare const isVisible: ({ document }: typeof globalThis, app?: import('./types.js').AppState) => boolean | undefined;
/**
 * Follows the page and its network, where there are any.
 *
 * @param {typeof globalThis} env
 * @param {AbortSignal} signal ends it
 * @param {Record<'online'|'offline'|'network'|'shown'|'background'|'freeze'|'thaw'|'stored', () => void>} when a frozen page may never wake up
 * @param {import('./types.js').AppState} [app]
 */
export declare function followPage(env: typeof globalThis, signal: AbortSignal, when: Record<'online' | 'offline' | 'network' | 'shown' | 'background' | 'freeze' | 'thaw' | 'stored', () => void>, app?: import('./types.js').AppState): void;
