// The cases are shared with the gateway's lookup, in internal/notify/translation.
import {test} from 'node:test';
import assert from 'node:assert/strict';
import {readFileSync} from 'node:fs';
import {directionOf} from '../../inbox/direction.js';
import {languageOf} from '../../inbox/language.js';
import {translate} from '../src/herald.js';

for (const {name, message, locale, want} of JSON.parse(readFileSync(new URL('translations.json', import.meta.url), 'utf8'))) {
  test(name, () => {
    const before = structuredClone(message);
    assert.deepEqual(translate(message, locale), want);
    assert.deepEqual(message, before);
  });
}

for (const {locale, lang, tags, want} of JSON.parse(readFileSync(new URL('nearest.json', import.meta.url), 'utf8'))) {
  test(`${locale} gets ${want} of ${tags} beside the lang "${lang}"`, () => {
    const translations = Object.fromEntries(tags.map((title) => [title, {title}]));
    assert.equal(translate({lang, title: 'own', translations}, locale).title, want);
  });
}

test('a page\'s lang keeps a script that follows its region, as a device\'s locale does', () => {
  globalThis.navigator ??= {};
  const cases = {'zh_HK_#Hans': 'zh-Hans-HK', 'sr_RS.UTF-8@latin': 'sr-Latn-RS', 'uz_UZ@cyrillic': 'uz-Cyrl-UZ', 'de_DE@euro': 'de-DE'};
  for (const [lang, want] of Object.entries(cases)) {
    assert.equal(languageOf({closest: () => ({getAttribute: () => lang}), getRootNode: () => ({})}), want);
  }
});

test('without a locale the message keeps its own language', () => {
  assert.deepEqual(translate({title: 'Hello', translations: {de: {title: 'Hallo'}}}), {title: 'Hello'});
});

test('it names the languages of the fields', () => {
  const languages = {};
  translate({lang: 'en', title: 'Hello', text: 'Hi', translations: {iw: {title: 'שלום'}}}, 'he', languages);
  assert.deepEqual(languages, {lang: 'en', title: 'iw'});
});

test('it needs no Intl', (t) => {
  const {Intl} = globalThis;
  t.after(() => { globalThis.Intl = Intl; });
  delete globalThis.Intl;
  assert.equal(translate({lang: 'en', title: 'Hello', translations: {'zh-TW': {title: '嗨'}}}, 'zh-HK').title, '嗨');
});

test('a text has the direction of its language, or of its first letter outside isolates', () => {
  for (const {text, lang, want} of JSON.parse(readFileSync(new URL('directions.json', import.meta.url), 'utf8'))) {
    assert.equal(directionOf(text, lang), want || 'auto', `${text} in ${lang}`);
  }
});
