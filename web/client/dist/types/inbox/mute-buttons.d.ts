/** What the control says, as in words.js. The other languages are in lang/. */
export declare const muteWords: {
    en: {
        mute: string;
        'mute-hint': string;
        unmute: string;
        muted: string;
        unmuted: string;
        undo: string;
    };
};
/**
 * Gives each item that a mute would stop the button that mutes or unmutes its thing.
 *
 * @param {import('herald-client').Herald} herald
 * @param {Iterable<import('./feed.js').Drawn>} articles
 * @param {(name: string) => string} text
 * @param {() => void} changed is called after each change of a mute
 * @returns {() => void} stops calling `changed`
 */
export declare function drawMuteButtons(herald: import('herald-client').Herald, articles: Iterable<import('./feed.js').Drawn>, text: (name: string) => string, changed: () => void): () => void;
