/**
 * A row's label. A kind that only a wider entry of the catalogue names gets that entry's label and the words that
 * tell it from the entry's other kinds: `comment.new_reply` under `comment.*` is "Comments (new reply)".
 *
 * @param {import('./rules.js').Row} row
 * @param {import('./rules.js').Kind[]} kinds
 * @param {string} lang
 */
export declare function nameOf(row: import('./rules.js').Row, kinds: import('./rules.js').Kind[], lang: string): string;
