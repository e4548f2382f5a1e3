/** @param {unknown} value */
const isObject = (value) => typeof value === 'object' && value && !Array.isArray(value);

/** @param {unknown} value */
const isText = (value) => typeof value === 'string' && value;

/** @param {string} tag */
const subtags = (tag) => tag.toLowerCase().split(/[-_]/);

/**
 * Returns a copy of a message with its `title`, `text`, `url` and action labels in a language, and without
 * `translations`. Each field is looked up as in RFC 4647: `de-AT`, then `de`, then the message itself.
 * Malformed translations are skipped. A message without `translations` is returned as it is.
 *
 * @template Message
 * @param {Message} message
 * @param {string|null} [locale] a language tag; case is ignored, and `_` counts as `-`
 * @returns {Message}
 */
export function translate(message, locale) {
  if (/** @type {any} */ (message)?.translations === undefined) return message;
  const {translations, ...result} = /** @type {any} */ (message);
  const entries = Object.entries(isObject(translations) ? translations : {});
  // From the widest range to the narrowest, so that the narrowest wins. test/translations.json holds Go to the same rules.
  subtags(locale ?? '').forEach((last, i, all) => {
    const range = all.slice(0, i + 1).join('-');
    for (const [tag, fields] of entries) {
      if (!range || last.length === 1 || subtags(tag).join('-') !== range || !isObject(fields)) continue;
      for (const name of ['title', 'text', 'url']) if (isText(fields[name])) result[name] = fields[name];
      if (!isObject(fields.actions) || !Array.isArray(result.actions)) continue;
      result.actions = result.actions.map((/** @type {any} */ action) => {
        const label = typeof action?.id === 'string' && fields.actions[action.id];
        return isText(label) ? {...action, label} : action;
      });
    }
  });
  return result;
}
