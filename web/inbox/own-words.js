/**
 * Calls `wordsFromFile`, whose module only an element with a `words` attribute has to load.
 *
 * @type {typeof import('./words-file.js').wordsFromFile}
 */
export async function loadOwnWords(element, lang, section, english, failed) {
  if (!element.getAttribute('words')) return undefined;

  const loaded = await import('./words-file.js').catch((error) => {
    reportError(error);
    failed?.(error);
  });

  return loaded?.wordsFromFile(element, lang, section, english, failed);
}
