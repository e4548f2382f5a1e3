// The elements load this module only if they have a `words` attribute.
import {failure} from '../client/src/failure.js';
import {closest} from './closest.js';
import {checkWords} from './words-check.js';

/** The requests by URL, which all elements share. One that fails is forgotten. */
const requests = /** @type {Map<string, Promise<string>>} */ (new Map());

/** Finds overlapping texts that have the form of a tag: a language, and perhaps a script, a region and a variant. */
const TAGS = /\b(?=([a-z]{2,3}(-[A-Za-z]{4})?(-[A-Za-z]{2}|-\d{3})?(-[a-z]{5,8})?)\b)/g;

/** The place of a tag just before `.json`. Ordinary names such as `app.json` match too. */
const BEFORE_EXTENSION = /[./]([a-z]{2,3}(-\w+)*)\.json\b/;

/** The places in which any text is a tag, even if the browser does not know its language. A hash may follow the tag. */
const CERTAIN_PLACE = /(?:words\.|words-(?=[a-z]+(?:-[\w-]{8}|-\w*\d\w*)?\.)|#)([a-z]{2,3}(-\w+)*)\b/i;

/**
 * Returns the language tags in a text, without parts of hashes, or words such as `min`.
 *
 * @param {string} text
 */
const tagsIn = (text = '') => [...text.matchAll(TAGS)].map((match) => match[1]).filter((tag) => Intl.PluralRules.supportedLocalesOf(tag.split('-')[0])[0]);

/**
 * Returns the language tag in one of its usual places, without the hash that a build may have appended.
 *
 * @param {string} url
 */
function usualTag(url) {
  const last = BEFORE_EXTENSION.exec(url)?.[1];
  const certain = CERTAIN_PLACE.exec(url)?.[1];

  // `my-words.json` is not Burmese.
  return tagsIn(last?.replace(/.*words.*/, ''))[0] ?? tagsIn(certain)[0] ?? certain;
}

/**
 * Returns the language tag of each file, or ''. The rest of a URL counts only if it tells several files apart, because a
 * single file such as `/my/words.json` serves every language.
 *
 * @param {string[]} names the files' URLs
 */
function tagsOf(names) {
  const urls = names.map((url) => url.replaceAll('_', '-'));
  const unclear = urls.filter((url) => !usualTag(url));

  return urls.map((url) => usualTag(url) ??
    tagsIn(url).find((tag) => unclear.some((other) => !tagsIn(other).includes(tag))) ??
    /[./]([a-z]{2,3})\.json\b/.exec(url)?.[1] ?? '');
}

/** @param {string} url */
async function download(url) {
  const response = await fetch(url);
  if (!response.ok) throw failure(`HTTP ${response.status}`, response.status);

  return response.text();
}

/**
 * The texts from the file in an element's `words` attribute that suits a language best. It returns undefined if there
 * is no such file, and also after it has reported that the file cannot be used.
 *
 * @param {Element} element
 * @param {string} lang
 * @param {'inbox'|'preferences'} section
 * @param {() => Promise<Record<string, string>>} english loads all texts of that section; the result does not wait for it
 * @param {(error: unknown) => void} [failed] is called if the file could not be fetched
 * @returns {Promise<Record<string, string>|undefined>}
 */
export async function wordsFromFile(element, lang, section, english, failed) {
  const urls = element.getAttribute('words')?.match(/\S+/g) ?? [];
  const tags = tagsOf(urls);
  const tag = closest(tags.filter(Boolean), lang) ?? '';
  const [url, rival] = urls.filter((_, i) => tags[i] === tag);
  if (!url) return undefined;

  try {
    if (rival && !tag) throw new Error(`it has no language tag, and neither has ${rival}. End each URL with its tag, as in #pl`);
    if (!requests.has(url)) requests.set(url, download(url));

    const request = /** @type {Promise<string>} */ (requests.get(url));
    request.catch((error) => failed?.(error));

    const file = JSON.parse(await request);
    if (!file?.inbox && !file?.preferences) throw new Error('it has neither "inbox" nor "preferences"');

    english().then((texts) => checkWords(url, file, section, texts), reportError);

    return file[section] && Object.fromEntries(Object.entries(file[section]).filter(([, text]) => text && typeof text === 'string'));
  } catch (error) {
    requests.delete(url);
    reportError(new Error(`Herald cannot use the words file ${url}: ${/** @type {Error} */ (error).message}`));

    return undefined;
  }
}
