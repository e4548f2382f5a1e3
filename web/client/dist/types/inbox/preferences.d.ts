declare const Base: typeof HTMLElement;
/** `<herald-preferences src="/ws">`: which kinds a user gets on which channels and when, quiet hours, mutes, and Web Push. */
export declare class HeraldPreferences extends Base {
    #private;
    static observedAttributes: string[];
    constructor();
    /** The client. By default the element creates one; set it to share yours. `null`: wait for it. */
    get herald(): import("herald-client").Herald<any> | null | undefined;
    set herald(herald: import("herald-client").Herald<any> | null | undefined);
    /** The options of the client that the element creates. Another `user` or string `token` makes a new one. */
    get options(): import("herald-client").Options;
    set options(options: import("herald-client").Options);
    /** The panel opens on this workspace's preferences, and offers the general ones beside them. */
    get workspace(): string | undefined;
    set workspace(workspace: string | undefined);
    connectedCallback(): void;
    disconnectedCallback(): void;
    /**
     * @param {string} [name]
     * @param {string|null} [was]
     * @param {string|null} [value]
     */
    attributeChangedCallback(name?: string, was?: string | null, value?: string | null): void;
}
export {};
