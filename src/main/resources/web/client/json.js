// Writes a value as JSON, unless that would drop or change a part of it.
import { unusable } from './problems.js';
import { typeOf } from './runtime.js';

/** The JSON of these objects is their plain value. */
const WRAPPERS = ['Number', 'String', 'Boolean'];

/** @typedef {{path: string, what: string}} Flaw A part of a value that JSON can't keep. */

/**
 * @param {unknown} value
 * @param {string} name names the value in an error
 * @returns {string}
 */
export function jsonOf(value, name) {
  const flaw = flawIn(value, '', []);
  if (flaw) throw unusable(`${name} ${flaw.path ? `has ${flaw.what} at ${flaw.path}` : `is ${flaw.what}`}, which JSON can't keep; convert it first`);
  return JSON.stringify(value);
}

/**
 * @param {any} given
 * @param {string | number} key its place in its parent
 * @param {object[]} parents
 * @returns {Flaw | undefined}
 */
function flawIn(given, key, parents) {
  if (typeof given === 'string' || typeof given === 'boolean' || given === null) return undefined;
  if (typeof given === 'number') return Number.isFinite(given) ? undefined : { path: '', what: `${given}` };
  // A Buffer has toJSON too, which makes an object of numbers.
  if (ArrayBuffer.isView(given)) return { path: '', what: `bytes (${typeOf(given)})` };
  if (typeof given?.toJSON !== 'function') return flawInPlain(given, parents);
  const value = given.toJSON(`${key}`);
  if (value === null && typeOf(given) === 'Date') return { path: '', what: 'an invalid Date' };
  return typeof value?.toJSON === 'function' ? flawInPlain(value, parents) : flawIn(value, key, parents);
}

/**
 * @param {any} value taken as it is, without `toJSON`
 * @param {object[]} parents
 * @returns {Flaw | undefined}
 */
function flawInPlain(value, parents) {
  const type = typeOf(value);
  if (WRAPPERS.includes(type)) return flawIn(value.valueOf(), '', parents);
  if (type !== 'Object' && type !== 'Array') return { path: '', what: value === undefined ? 'undefined' : `a value of the type ${type}` };
  if (parents.includes(value)) return { path: '', what: 'a circular reference' };
  parents.push(value);
  const flaw = type === 'Array' ? flawInArray(value, parents) : flawInObject(value, parents);
  parents.pop();
  const symbol = Object.getOwnPropertySymbols(value).find(key => Object.prototype.propertyIsEnumerable.call(value, key));
  return flaw ?? (symbol && { path: `[${symbol.toString()}]`, what: 'a field with a symbol as its name' });
}

/**
 * @param {unknown[]} array
 * @param {object[]} parents
 * @returns {Flaw | undefined}
 */
function flawInArray(array, parents) {
  for (let at = 0; at < array.length; at++) {
    const flaw = flawIn(array[at], at, parents);
    if (flaw) return { ...flaw, path: `[${at}]${flaw.path}` };
  }
  const named = Object.keys(array)[array.length];
  return named === undefined ? undefined : { path: stepTo(named), what: 'a named field of an array' };
}

/**
 * An undefined field is no flaw: readers get the same for an absent one.
 *
 * @param {Record<string, unknown>} object
 * @param {object[]} parents
 * @returns {Flaw | undefined}
 */
function flawInObject(object, parents) {
  let hasFields = false;
  for (const key in object) {
    const value = object[key];
    const isOwn = Object.hasOwn(object, key);
    hasFields ||= isOwn;
    if (value === undefined || (!isOwn && typeof value === 'function')) continue;
    const flaw = isOwn ? flawIn(value, key, parents) : { path: '', what: 'an inherited field' };
    if (flaw) return { ...flaw, path: stepTo(key) + flaw.path };
  }
  if (hasFields) return undefined;
  const prototype = Object.getPrototypeOf(object);
  const isOfClass = prototype && Object.getPrototypeOf(prototype);
  return isOfClass ? { path: '', what: `an object of the class ${prototype.constructor?.name} without public fields` } : undefined;
}

/** @param {string} key */
function stepTo(key) {
  return /^[a-z_$][\w$]*$/i.test(key) ? `.${key}` : `[${JSON.stringify(key)}]`;
}
