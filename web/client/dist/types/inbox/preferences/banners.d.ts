/** A sentence for each cause of no e-mail, with a button if the user can end it. */
export declare class Banners {
    #private;
    node: HTMLDivElement;
    /**
     * @param {(name: string) => string} text
     * @param {(cause: import('./causes.js').Cause) => void} end
     */
    constructor(text: (name: string) => string, end: (cause: import('./causes.js').Cause) => void);
    /**
     * @param {import('./store.js').Store|undefined} store the one that the table shows, if that has e-mail
     * @param {string} lang
     * @param {string|undefined} id of the panel's workspace
     * @param {string|null|undefined} workspaceName
     */
    draw(store: import('./store.js').Store | undefined, lang: string, id: string | undefined, workspaceName: string | null | undefined): void;
}
