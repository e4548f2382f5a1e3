// internal/notify/translation/direction has the same rules in Go, and both pass ../client/test/directions.json.

const RTL_LANGUAGE = /^(ar|ckb|dv|fa|he|iw|ps|sd|ug|ur|yi|pa-pk|uz-af)\b(?!-latn|-deva)|^\w+-(arab|hebr|adlm)/i;
const RTL_LETTER = /[\u0590-\u08ff\ufb1d-\ufefc\u200f]/;

/**
 * The `dir` of a text. Its language decides, or else its first letter outside Unicode isolates, which `auto` would
 * look into.
 *
 * @param {string} text
 * @param {string} [lang]
 */
export function directionOf(text, lang) {
  if (lang) return RTL_LANGUAGE.test(lang) ? 'rtl' : 'ltr';
  let depth = 0;
  for (const c of /[\u2066-\u2069]/.test(text) ? text : '') {
    if (/[\u2066-\u2069]/.test(c)) depth = Math.max(0, depth + (c < '\u2069' ? 1 : -1));
    else if (!depth && /[\p{L}\u200e\u200f]/u.test(c)) return RTL_LETTER.test(c) ? 'rtl' : 'ltr';
  }
  return 'auto';
}
