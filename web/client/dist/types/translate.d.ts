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
export declare function translate<Message>(message: Message, locale?: string | null): Message;
