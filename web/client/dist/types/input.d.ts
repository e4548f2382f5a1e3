/** @param {Document} document */
export declare const isInUse: (document: Document) => boolean;
/**
 * @param {typeof globalThis} env with a document
 * @param {AbortSignal} signal ends it
 * @param {() => void} used is called after each input
 */
export declare function followInput(env: typeof globalThis, signal: AbortSignal, used: () => void): void;
