// The differences between runtimes.

/** True if a runtime ends all work of an HTTP request with that request, as Cloudflare's workerd does. No call may then wait for another one. */
export const ISOLATES_CALLS = globalThis.navigator?.userAgent === 'Cloudflare-Workers';

/**
 * Unlike `instanceof`, this works for values of another realm, such as jsdom's.
 *
 * @param {unknown} value
 * @returns {string} the name of a built-in type, such as `ArrayBuffer`
 */
export function typeOf(value) {
  return Object.prototype.toString.call(value).slice('[object '.length, -1);
}
