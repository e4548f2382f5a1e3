/**
 * A row's label in a language: the closest, else one of that language in another script, English, any, or the pattern.
 *
 * @param {{kind: string, label?: import('./rules.js').Kind['label']}} row
 * @param {string} lang
 */
export declare function labelOf({ kind, label }: {
    kind: string;
    label?: import('./rules.js').Kind['label'];
}, lang: string): string;
/**
 * The labels of several rows, as a list in a sentence.
 *
 * @param {Parameters<typeof labelOf>[0][]} rows
 * @param {string} lang
 */
export declare const labelsOf: (rows: Parameters<typeof labelOf>[0][], lang: string) => string;
/**
 * The nodes of a text with `{name}`. A customer chooses the name, so it must not change the direction of the words around it.
 *
 * @param {string} text
 * @param {string} name
 */
export declare const withName: (text: string, name: string) => (string | HTMLElement)[];
