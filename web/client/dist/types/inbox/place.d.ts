/**
 * Keeps an open panel at its bell, or on a phone shows it as a modal sheet.
 *
 * @param {HTMLElement} panel
 * @param {HTMLElement} bell
 * @param {AbortSignal} signal aborts when the panel closes
 */
export declare function present(panel: HTMLElement, bell: HTMLElement, signal: AbortSignal): void;
