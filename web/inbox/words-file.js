import {closest} from './closest.js';

/** The requests by URL, which the elements of a bundle share. One that fails is forgotten. */
const requests = /** @type {Map<string, Promise<any>>} */ (new Map());

/** @param {string} url */
const tagOf = (url) => /[./]([a-z]{2,3}(?:-\w+)*)\.json\b/.exec(url)?.[1] ?? '';

/** @param {string} url */
async function read(url) {
  const response = await fetch(url);
  if (!response.ok) throw new Error(`HTTP ${response.status}`);

  return response.json();
}

/**
 * The texts from the file in an element's `words` attribute that suits a language best. It returns undefined if there
 * is no such file, and also after it has reported that the file cannot be used.
 *
 * @param {Element} element
 * @param {string} lang
 * @param {'inbox'|'preferences'} section
 * @returns {Promise<Record<string, string>|undefined>}
 */
export async function wordsFromFile(element, lang, section) {
  const urls = element.getAttribute('words')?.match(/\S+/g) ?? [];
  const tag = closest(urls.map(tagOf).filter(Boolean), lang) ?? '';
  const url = urls.find((each) => tagOf(each) === tag);
  if (!url) return undefined;

  try {
    if (!requests.has(url)) requests.set(url, read(url));

    const file = await requests.get(url);
    if (!file?.inbox && !file?.preferences) throw new Error('it has neither "inbox" nor "preferences"');

    return file[section] && Object.fromEntries(Object.entries(file[section]).filter(([, text]) => text && typeof text === 'string'));
  } catch (error) {
    requests.delete(url);
    reportError(new Error(`Herald cannot use the words file ${url}: ${/** @type {Error} */ (error).message}`));

    return undefined;
  }
}
