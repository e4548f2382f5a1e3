/**
 * Parses the gateway's JSON. An integer that a number cannot hold safely, such as a 64-bit ID, becomes a string of its digits.
 *
 * @param {string} text
 */
export const parse = (text) => JSON.parse(text, /** @type {any} */ (keepDigits));

/**
 * @param {string} _key
 * @param {unknown} value
 * @param {{source?: string}} [context]
 */
function keepDigits(_key, value, context) {
  const unsafe = typeof value === 'number' && !Number.isSafeInteger(value);

  return unsafe && /^-?\d+$/.test(context?.source ?? '') ? context?.source : value;
}
