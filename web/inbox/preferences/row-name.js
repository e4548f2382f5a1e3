import {labelOf} from './label.js';
import {covering} from './rules.js';

/**
 * A row's label. A kind that only a wider entry of the catalogue names gets that entry's label and the words that
 * tell it from the entry's other kinds: `comment.new_reply` under `comment.*` is "Comments (new reply)".
 *
 * @param {Parameters<typeof labelOf>[0]} row
 * @param {import('./rules.js').Kind[]} kinds
 * @param {string} lang
 */
export function nameOf(row, kinds, lang) {
  const entry = covering(row.kind).map((pattern) => kinds.find(({kind, label}) => label && kind === pattern)).find(Boolean);
  if (row.label || !entry) return labelOf(row, lang);

  const words = row.kind.slice(entry.kind.length - 1).replace(/[-_.:/]+/g, ' ').trim();

  return `${labelOf(entry, lang)} (${words || row.kind})`;
}
