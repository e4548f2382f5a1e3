/** The button that shows `<herald-preferences>` in place of the list, and the one that leads back. */
export declare class Settings {
    #private;
    button: HTMLButtonElement;
    back: HTMLButtonElement;
    node: HTMLDivElement;
    shown: boolean;
    /** Its script could not be loaded. */
    failed: boolean;
    /**
     * @param {HTMLElement & {herald: unknown}} host
     * @param {() => void} draw draws the inbox at once
     * @param {() => Promise<typeof import('./on-demand.js')>} load
     */
    constructor(host: HTMLElement & {
        herald: unknown;
    }, draw: () => void, load: () => Promise<typeof import('./on-demand.js')>);
    show(): Promise<void>;
    close(): void;
    /** @param {(name: string) => string} text */
    draw(text: (name: string) => string): void;
}
