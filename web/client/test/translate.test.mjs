// The cases are shared with the gateway's lookup, in internal/translation.
import {test} from 'node:test';
import assert from 'node:assert/strict';
import {readFileSync} from 'node:fs';
import {translate} from '../src/herald.js';

for (const {name, message, locale, want} of JSON.parse(readFileSync(new URL('translations.json', import.meta.url), 'utf8'))) {
  test(name, () => {
    const before = structuredClone(message);
    assert.deepEqual(translate(message, locale), want);
    assert.deepEqual(message, before);
  });
}

test('without a locale the message keeps its own language', () => {
  assert.deepEqual(translate({title: 'Hello', translations: {de: {title: 'Hallo'}}}), {title: 'Hello'});
});
