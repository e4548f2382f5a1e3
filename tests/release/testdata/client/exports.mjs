// node exports.mjs SPECIFIER...: prints as JSON what each module exports, with the members of classes.
// It runs in a project that has the package installed.

/**
 * The members that a class, or its instances, have beyond those of every object.
 *
 * @param {object} object
 * @returns {Record<string, true>}
 */
function members(object) {
  /** @type {Record<string, true>} */
  const all = {};
  for (; object && object !== Object.prototype && object !== Function.prototype; object = Object.getPrototypeOf(object)) {
    for (const key of Reflect.ownKeys(object)) {
      const {get, set, value} = Object.getOwnPropertyDescriptor(object, key) ?? {};
      if (typeof key === 'symbol' && key !== Symbol.asyncIterator) continue; // internals of Node.js
      all[String(key) + (typeof value === 'function' ? '()' : '')] = true;
      if (get && set) all[`${String(key)} =`] = true;
    }
  }
  return all;
}

/** @type {Record<string, Record<string, object>>} */
const modules = {};
for (const specifier of process.argv.slice(2)) {
  modules[specifier] = {};
  for (const [name, value] of Object.entries(await import(specifier))) {
    if (name.startsWith('$')) continue; // private: the package's own modules share these
    modules[specifier][name] = {type: typeof value, static: members(value), members: members(value?.prototype)};
  }
}
console.log(JSON.stringify(modules));
