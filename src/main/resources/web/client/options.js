// Checks the options of calls.
import { unusable } from './problems.js';
import { typeOf } from './runtime.js';

/** A timer for a longer time fires at once. */
const TIMER_MS_MAX = 2 ** 31 - 1;

/** @type {Set<string>} */
const warnings = new Set();

/**
 * Throws for an option that the call doesn't have.
 *
 * @template {object} T
 * @param {T | null | undefined} options
 * @param {string[]} known
 * @param {string} [advice] ends the error's message
 * @returns {{[K in keyof T]?: NonNullable<T[K]>}} a copy without the options that are null or undefined, so that defaults apply
 */
export function optionsOf(options, known, advice = '') {
  const given = /** @type {any} */ (options ?? {});
  if (typeOf(given) !== 'Object') throw unusable(`options are an object with fields such as '${known[0]}', not a value of the type ${typeOf(given)}`);
  const copy = /** @type {any} */ ({});
  // Options may be inherited, as the methods and getters of a class are. A class may have other methods too.
  for (let owner = given; owner && owner !== Object.prototype; owner = Object.getPrototypeOf(owner)) {
    for (const name of Object.getOwnPropertyNames(owner)) {
      if (known.includes(name)) {
        if (given[name] !== undefined && given[name] !== null) copy[name] = given[name];
      } else if (owner === given || (typeof given[name] !== 'function' && name !== '__proto__')) {
        throw unusable(`there is no option '${name}'; allowed are ${known.join(', ')}${advice}`);
      }
    }
  }
  return copy;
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

/**
 * @param {unknown} stream a number counts as its text
 * @returns {string} the name as the server compares it
 */
export function nameOf(stream) {
  if (typeof stream === 'string' || typeof stream === 'bigint' || Number.isFinite(stream)) return `${stream}`.normalize();
  throw unusable(`a stream's name is a string, not ${typeof stream === 'object' && stream ? 'an object' : String(stream)}`);
}
