// internal/notify/translation has the same rules in Go, and both pass test/translations.json and test/nearest.json.
import {
  LONGER_FORM, NO_REGION, OTHER_REGION, OTHER_VARIANT, PARENT_REGION, RANK_LIMIT, READERS_OWN, RELATED_RANK,
  SAME_VARIETY, STEP_SIZE, USUAL_REGION, aliases, parents, regions, related, scripts, varieties,
} from './tags.js';

// The client's language tables are generated from those in internal/notify/translation. Without Intl.PluralRules,
// as in Hermes, any two or three letters count as a language.

/** @param {unknown} value */
const isObject = (value) => typeof value === 'object' && value && !Array.isArray(value);

/** @param {unknown} value */
const isText = (value) => typeof value === 'string' && value;

/** @param {any} fields */
const hasText = (fields) => isText(fields.title) || isText(fields.text) || isText(fields.body);

/** `zh_TW` as `zh-tw-`, so that a shorter form is a prefix. @param {unknown} tag */
const plain = (tag) => `${tag}-`.toLowerCase().replace(/[_.@]/g, '-');

/**
 * A tag in the forms that are compared; Go's type `tag` describes them.
 *
 * @param {unknown} tag
 */
function parse(tag) {
  const spelled = plain(tag);
  const [, code, script, rest, region = ''] = /** @type {string[]} */ (/(.*?)-(?:([a-z]{4})-)?((?:([a-z]{2}|\d{3})-)?.*)/s.exec(spelled));
  const language = aliases[code] ?? code;
  const writing = language + (script ?? scripts[code + region] ?? scripts[code] ?? 'latn');
  const usual = regions[writing] ?? regions[language] ?? language;
  const listed = (/** @type {string} */ one) => !!varieties[writing]?.split?.(' ').includes(one);
  return {spelled, writing, rest, region, usual, second: listed(region || usual) !== listed(usual)};
}

/**
 * The step of a tag of the reader's writing, and whether the reader's locale inherits from it.
 *
 * @param {ReturnType<typeof parse>} tag
 * @param {ReturnType<typeof parse>} reader
 * @returns {[number, boolean]}
 */
function nearness(tag, reader) {
  const variety = tag.second === reader.second ? SAME_VARIETY : 0;

  if (!tag.rest) return [variety + NO_REGION, true];
  if (reader.rest.startsWith(tag.rest)) return [READERS_OWN + tag.rest.length, true];
  if (tag.region && tag.region === reader.region) return [variety + LONGER_FORM, false];
  if (tag.rest !== `${tag.region}-`) return [OTHER_VARIANT, false];

  const namesScript = tag.writing.startsWith('zhhan'); // as zh-CN and zh-TW usually do
  if (tag.region === tag.usual) return [variety + USUAL_REGION, namesScript && !reader.rest];

  const parent = parents[tag.writing]?.split?.(' ').indexOf(tag.region) ?? -1;
  if (parent < 0) return [variety + OTHER_REGION, false];

  return [variety + PARENT_REGION + parent, reader.second];
}

/**
 * How well a tag suits a reader, 0 for not at all, and whether the reader's locale inherits from it.
 *
 * @param {unknown} key
 * @param {unknown} locale
 * @returns {[number, boolean]}
 */
function match(key, locale) {
  const tag = parse(key);
  const reader = parse(locale);
  const spelled = reader.spelled.startsWith(tag.spelled) ? tag.spelled.length : 0;

  if (tag.writing === reader.writing) {
    const [step, inherited] = nearness(tag, reader);
    return [step * STEP_SIZE + spelled, inherited];
  }
  if (spelled) return [spelled, true]; // zh for the reader zh-TW

  return [related[reader.writing] === tag.writing ? RELATED_RANK : 0, false];
}

/** @param {unknown} tag @param {unknown} locale */
const rank = (tag, locale) => match(tag, locale)[0];

/** Where Intl cannot tell, as in Hermes, the form decides. @param {unknown} tag */
const isKnown = (tag) => isText(tag) && /^[a-z]{2,3}-/.test(plain(tag)) &&
  globalThis.Intl?.PluralRules?.supportedLocalesOf(plain(tag).split('-')[0]).length !== 0;

/**
 * Returns a copy of a message with its `title`, `text`, `body`, `url` and actions in a language, and without
 * `translations`. Each field comes from the translation that suits the reader best, or else stays. Malformed
 * translations are skipped. A message without `translations` is returned as it is.
 *
 * @template Message
 * @param {Message} message
 * @param {string|null} [locale] a language tag; case is ignored, and `_` counts as `-`
 * @param {Record<string, string|false>} [languages] receives the tags that `title`, `text` and `body` are from,
 *   and as `lang` that of the fields which stay, if it is known
 * @returns {Message}
 */
export function translate(message, locale, languages = {}) {
  if (/** @type {any} */ (message)?.translations === undefined) return message;
  const {translations, ...result} = /** @type {any} */ (message);
  const lang = languages.lang = isKnown(result.lang) && result.lang;
  const tags = Object.keys(isObject(translations) ? translations : {})
    .filter((tag) => /\w\w-$/.test(plain(tag)) && isObject(translations[tag]));
  /** The tags that have a rank, the best last, so that it wins. @param {(tag: string) => any} by */
  const sorted = (by) => tags.filter(by).sort((a, b) => by(a) - by(b) || +(plain(a) < plain(b)) - +(plain(a) > plain(b)));

  // The ranks that an inherited translation must reach, and that another must exceed; see Go's `thresholds`.
  const own = hasText(message) && lang ? rank(lang, locale) : 0;
  const general = tags.filter((tag) => !parse(tag).rest).map((tag) => rank(tag, locale)).filter((n) => n >= STEP_SIZE);
  const other = hasText(message) && !lang ? Math.min(...general) : own;
  for (const tag of [
    ...sorted((tag) => !hasText(message) && hasText(translations[tag]) && rank(tag, lang) * RANK_LIMIT + rank(tag, 'en') + 1).slice(-1),
    ...sorted((tag) => {
      const [n, inherited] = match(tag, locale);
      return (inherited ? n >= own : n > other) && n;
    }),
  ]) {
    const fields = translations[tag];
    /** @param {any} to @param {any} from @param {string[]} names */
    const copy = (to, from, names) => {
      for (const name of names) {
        if (!isText(from[name])) continue;
        to[name] = from[name];
        languages[name] = tag;
      }
      return to;
    };
    if (isText(result.text)) copy(result, {text: fields.body}, ['text']); // which would hide the body
    copy(result, fields, ['title', 'text', 'body', 'url']);
    if (!isObject(fields.actions) || !Array.isArray(result.actions)) continue;
    result.actions = result.actions.map((/** @type {any} */ action) => {
      const label = typeof action?.id === 'string' && fields.actions[action.id];
      return label ? copy({...action}, isText(label) ? {label} : label, ['label', 'url']) : action;
    });
  }
  return result;
}
