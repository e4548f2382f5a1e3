/**
 * Puts the panel below the bell, or above it where there is more room.
 *
 * @param {HTMLElement} panel
 * @param {HTMLElement} bell
 */
export declare function place(panel: HTMLElement, bell: HTMLElement): void;
