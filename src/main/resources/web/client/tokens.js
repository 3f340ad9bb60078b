// The tokens that a function gives. Each is kept until the server refuses it.
import { errorOf, unusable } from './problems.js';

const TOKEN_MS_MAX = 10_000;

/** @type {WeakMap<Function, Promise<string>>} */
const tokens = new WeakMap();

/**
 * Calls that need a token at the same time share one call of the function.
 *
 * @param {() => string | Promise<string>} source
 * @returns {{text: Promise<string>, discard: () => void}} after `discard`, the function is called again, unless it was since
 */
export function tokenFrom(source) {
  const text = tokens.get(source) ?? newToken(source);
  tokens.set(source, text);
  const discard = () => { if (tokens.get(source) === text) tokens.delete(source); };
  text.catch(discard);
  return { text, discard };
}

/**
 * @param {() => string | Promise<string>} source
 * @returns {Promise<string>} rejects as retryable if the function fails, because a login service may be unreachable for a moment
 */
async function newToken(source) {
  let timer;
  let text;
  try {
    text = await Promise.race([source(), new Promise((_, reject) => {
      timer = setTimeout(() => reject(new Error(`no token after ${TOKEN_MS_MAX} ms`)), TOKEN_MS_MAX);
    })]);
  } catch (/** @type {any} */ cause) {
    throw errorOf('token_failed', `the function 'token' failed: ${cause?.message ?? cause}`, { retryable: true, stored: 'no', cause });
  } finally {
    clearTimeout(timer);
  }
  if (typeof text !== 'string') throw unusable("the function 'token' must return a string");
  return text.trim();
}
