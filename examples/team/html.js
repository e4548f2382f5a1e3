// A template tag that escapes every value, except the results of other templates.

/** @typedef {Html | string | number | false | undefined | Value[]} Value */

export class Html {
  /** @param {string} source */
  constructor(source) {
    this.source = source;
  }
}

/** @param {Value} value @returns {string} */
function render(value) {
  if (value instanceof Html) return value.source;
  if (Array.isArray(value)) return value.map(render).join('');
  if (value === false || value === undefined) return '';
  return String(value).replace(/[&<>"']/g, (c) => `&#${c.charCodeAt(0)};`);
}

/** @param {TemplateStringsArray} strings @param {Value[]} values */
export const html = (strings, ...values) =>
  new Html(strings.map((string, i) => string + render(values[i])).join(''));
