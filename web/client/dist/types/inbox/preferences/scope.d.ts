/** The choice between the general preferences and those for a workspace. */
export declare class Scope {
    #private;
    node: HTMLDivElement;
    /**
     * @param {(name: string) => string} text
     * @param {() => void} changed
     */
    constructor(text: (name: string) => string, changed: () => void);
    chooseWorkspace(): void;
    get inWorkspace(): boolean;
    /**
     * @param {boolean} offered
     * @param {string|null|undefined} name of the workspace
     */
    draw(offered: boolean, name: string | null | undefined): void;
}
