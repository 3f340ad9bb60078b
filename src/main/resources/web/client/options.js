// Checks the options of calls.
import { unusable } from './problems.js';

/** A timer for a longer time fires at once. */
const TIMER_MS_MAX = 2 ** 31 - 1;

/** @type {Set<string>} */
const warnings = new Set();

/**
 * @template {object} T
 * @param {T | null | undefined} options
 * @returns {{[K in keyof T]?: NonNullable<T[K]>}} a copy in which null is undefined, so that defaults apply
 */
export function withoutNulls(options) {
  const given = /** @type {any} */ (options ?? {});
  const copy = /** @type {any} */ ({});
  // Options may be inherited, as the methods and getters of a class are.
  for (let owner = given; owner && owner !== Object.prototype; owner = Object.getPrototypeOf(owner)) {
    for (const name of Object.getOwnPropertyNames(owner).filter(name => !(name in copy))) {
      const enumerable = Object.prototype.propertyIsEnumerable.call(given, name);
      if (enumerable) copy[name] = given[name] ?? undefined;
      else Object.defineProperty(copy, name, { value: given[name] ?? undefined, enumerable, writable: true });
    }
  }
  return copy;
}

/**
 * @param {object} options
 * @param {string[]} known
 * @returns {string[]} a message for each option that isn't known
 */
export function unknownIn(options, known) {
  const unknown = Object.keys(options ?? {}).filter(option => !known.includes(option));
  return unknown.map(option => `there is no option '${option}'; allowed are ${known.join(', ')}`);
}

/**
 * @param {object} options
 * @param {string[]} known
 */
export function refuseUnknown(options, known) {
  const [unknown] = unknownIn(options, known);
  if (unknown) throw unusable(unknown);
}

/**
 * Warns once of each unknown option. `follow` and `append` don't refuse one, because working programs pass them objects with other fields.
 *
 * @param {string} call name of the function
 * @param {object} options
 * @param {string[]} known
 */
export function warnOfUnknown(call, options, known) {
  for (const unknown of unknownIn(options, known)) warnOnce(`${call}() ignores an option: ${unknown}`);
}

/** @param {string} warning one of few texts, because each is remembered */
export function warnOnce(warning) {
  if (!warnings.has(warning)) console.warn(warning);
  warnings.add(warning);
}

/**
 * @param {string} name of the option
 * @param {unknown} ms its value, if it was given
 * @param {number} least
 */
export function checkTimeLimit(name, ms, least) {
  if (ms === undefined || (typeof ms === 'number' && ms >= least && ms <= TIMER_MS_MAX)) return;
  throw unusable(`the option '${name}' must be a number of milliseconds from ${least} to ${TIMER_MS_MAX}`);
}
