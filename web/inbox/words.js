import {closest} from './closest.js';

/**
 * What the inbox says, by language. An attribute `text-<name>` replaces one of them: `{n}` is a
 * number, `{text}` the notification.
 */
export const words = /** @type {Record<string, Record<string, string>>} */ ({
  en: {
    title: 'Notifications',
    'bell-paused': 'Notifications are paused',
    new: '{n} new',
    'read-all': 'Mark all read',
    'archive-read': 'Archive all read',
    'view-inbox': 'All',
    'view-unread': 'Unread',
    'view-archived': 'Archived',
    read: 'Mark as read',
    'mark-unread': 'Mark as unread',
    archive: 'Archive',
    restore: 'Move to inbox',
    'events-other': '{n} updates',
    older: 'Show older',
    empty: 'You’re all caught up',
    'empty-hint': 'New notifications appear here.',
    'empty-archived': 'Nothing is archived',
    search: 'Search notifications',
    'empty-search': 'No results',
    loading: 'Loading …',
    offline: 'No connection. Trying again …',
    closed: 'Disconnected',
    'logged-out': 'You are logged out',
    failed: 'Could not be loaded',
    retry: 'Try again',
    close: 'Close',
    arrived: 'New notification: {text}',
    now: 'now',
    settings: 'Settings',
    back: 'Back',
    more: 'Show more',
    less: 'Show less',
    info: 'Information',
    success: 'Success',
    warning: 'Warning',
    error: 'Error',
    progress: 'Progress',
    'action-chosen': 'Your response:',
    'action-taken': 'You have already responded.',
    'action-failed': 'That did not work. Please try again.',
    comma: ', ',
    and: ' and ',
    'others-one': '{n} other',
    'others-other': '{n} others',
  },
});

// Each path is written out, because bundlers follow no others.
const files = /** @type {Record<string, () => Promise<{default: Record<string, string>}>>} */ ({
  ar: () => import('herald-client/inbox-ar'),
  de: () => import('herald-client/inbox-de'),
  es: () => import('herald-client/inbox-es'),
  fr: () => import('herald-client/inbox-fr'),
  ja: () => import('herald-client/inbox-ja'),
  pt: () => import('herald-client/inbox-pt'),
  zh: () => import('herald-client/inbox-zh'),
  'zh-Hant': () => import('herald-client/inbox-zh-Hant'),
});

const chosen = /** @type {Record<string, string>} */ ({}); // by language, because each text of each item asks

/** The texts that each element has from a words file. */
export const ownWords = /** @type {WeakMap<Element, Record<string, string>|undefined>} */ (new WeakMap());

/** @param {string} lang */
const fileFor = (lang) => chosen[lang] ??= closest(Object.keys(files), lang) ?? lang.split('-')[0];

/** The texts of a language, if there are any and they are loaded. @param {string} lang */
export const wordsIn = (lang) => words[fileFor(lang)];

/**
 * The language of an element's times and numbers: that of its texts, which the page may have translated itself.
 *
 * @param {Element} element
 * @param {string} lang
 */
export const formatFor = (element, lang) => (wordsIn(lang) || ownWords.get(element) || element.hasAttribute('text-now') ? lang : 'en');

/**
 * Adds a language to `words`, if there is a file for it. If that cannot be loaded, the texts stay English.
 *
 * @param {string} lang a tag such as `pt-BR`
 * @param {(error: unknown) => void} [failed]
 */
export async function loadWords(lang, failed) {
  const file = fileFor(lang);
  try {
    if (Object.hasOwn(files, file)) words[file] ??= (await files[file]()).default;
  } catch (err) {
    reportError(err);
    failed?.(err);
  }
}

/**
 * A text of an element: its attribute, its words file's, the language's, or the English one.
 *
 * @param {Element} element
 * @param {string} lang
 * @param {string} name
 * @param {string|number} [filled] replaces the placeholder; a number also selects the plural form, `<name>-one` and so on
 */
export function wordFor(element, lang, name, filled = '') {
  const names = (/** @type {string} */ plurals) =>
    (typeof filled === 'number' ? [`${name}-${new Intl.PluralRules(plurals).select(filled)}`, `${name}-other`] : [name]);
  const own = names(lang);
  const translated = [ownWords.get(element), wordsIn(lang)].flatMap((texts) => own.map((n) => texts?.[n]));
  const found = [...own.map((n) => element.getAttribute(`text-${n}`)), ...translated, ...names('en').map((n) => words.en[n])];
  return (found.find((text) => typeof text === 'string') ?? '').replace(/{\w+}/, () => filled.toLocaleString(formatFor(element, lang)));
}

const MOST = 99; // on the badge and in a tab

/**
 * @param {number} count
 * @param {string} lang
 */
export const figureFor = (count, lang) => Math.min(count, MOST).toLocaleString(lang) + (count > MOST ? '+' : '');

const MINUTE = 60_000; // ms
const DAY = 86_400_000; // ms
const steps = /** @type {[Intl.RelativeTimeFormatUnit, number][]} */ ([['day', 1440], ['hour', 60], ['minute', 1]]);

/**
 * Words for times in one language. Making a formatter costs far more than using it, and a list has many times.
 *
 * @param {string} lang
 * @param {string} now the word for less than a minute
 */
export function times(lang, now) {
  const relative = new Intl.RelativeTimeFormat(lang, {style: 'short'});
  const date = new Intl.DateTimeFormat(lang, {day: 'numeric', month: 'short'});
  const today = new Date();
  return {
    /**
     * "3 min. ago", and after a week the date.
     *
     * @param {number} ts Unix ms
     */
    ago(ts) {
      const minutes = (Number(today) - ts) / MINUTE;
      if (minutes >= 7 * 1440) return date.format(ts);
      const step = steps.find(([, size]) => minutes >= size);
      return step ? relative.format(-Math.floor(minutes / step[1]), step[0]) : now;
    },

    /**
     * How many midnights have passed. Rounded, because a day may have 23 or 25 hours.
     *
     * @param {number} ts
     */
    daysSince: (ts) => Math.max(0, Math.round((new Date(today).setHours(0, 0, 0, 0) - new Date(ts).setHours(0, 0, 0, 0)) / DAY)),

    /**
     * "Today", "Yesterday" or the date.
     *
     * @param {number} ts
     */
    day(ts) {
      const days = this.daysSince(ts);
      const text = days < 2 ? new Intl.RelativeTimeFormat(lang, {numeric: 'auto'}).format(-days, 'day')
        : new Date(ts).toLocaleDateString(lang, {weekday: 'long', day: 'numeric', month: 'long', year: days > 300 ? 'numeric' : undefined});
      return text[0].toLocaleUpperCase(lang) + text.slice(1);
    },
  };
}
