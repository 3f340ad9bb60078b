// The tokens that a function returns. docs/security.md has their life cycle.
import { errorOf, unusable } from './problems.js';
import { ISOLATES_CALLS } from './runtime.js';

/** @import * as Api from '../../../../../packaging/npm/tidemark.js' */

const TOKEN_MS_MAX = 10_000;
/** Least time between two calls of a function whose token is valid, but lacks a right. */
const RECHECK_MS_MIN = 1_000;
/** Longest time between two such calls for a follower that waits for its stream. */
const RECHECK_MS_MAX = 15_000;
/** A follower or worker whose tokens have expired tries this often, with this pause. */
const EXPIRED_TRIES_MAX = 30;
const EXPIRED_PAUSE_MS = 1_000;
/** The form of RFC 6750. A token of another form is still sent, because a tokens file can have the hash of any text. */
const USUAL_TOKEN = /^[\w.~+/-]+=*$/;
/** A longer text of another form is an error page, and may not fit into a request. */
const UNUSUAL_CHARS_MAX = 1000;
/** No header can have these characters. */
export const UNSENDABLE = /[^\t -~\x80-\xff]/;

/** @type {WeakMap<Function, TokenSource>} */
const sources = new WeakMap();
/** @type {Set<(token: Function) => void>} */
const renewalListeners = new Set();

/** The tokens of one function, until the next `renewToken`. Calls that need a token at the same time share one call of the function. */
export class TokenSource {
  /** @type {(() => string | Promise<string>) | undefined} undefined after `renewToken`, because the function may now serve another user */
  #function;
  /** @type {string | undefined} */
  #kept;
  /** @type {Promise<string> | undefined} */
  #pending;
  #recheckedMs = -Infinity;
  /** True once the server has accepted a token. */
  hasWorked = false;
  /** True if the token that was refused last has the form of none, as an error page has. */
  wasMalformed = false;

  /** @param {() => string | Promise<string>} token */
  constructor(token) {
    this.#function = token;
  }

  /** @returns {Promise<string>} */
  current() {
    return this.#kept === undefined ? this.#next() : Promise.resolve(this.#kept);
  }

  /** @returns {Promise<string>} */
  #next() {
    if (this.#pending && !ISOLATES_CALLS) return this.#pending;
    if (!this.#function) return Promise.reject(errorOf('token_failed', 'this call was made before renewToken(), and its token is gone', { stored: 'no' }));
    const pending = this.#pending = newToken(this.#function);
    const settle = (/** @type {string | undefined} */ text) => {
      if (this.#pending === pending) [this.#kept, this.#pending] = [text, undefined];
    };
    pending.then(settle, () => settle(this.#kept));
    return pending;
  }

  /** @param {string} refused a token that has got 401 */
  discard(refused) {
    this.wasMalformed = !USUAL_TOKEN.test(refused);
    if (this.#kept === refused) this.#kept = undefined;
  }

  /** Makes the next call ask the function. */
  drop() {
    this.#kept = this.#pending = undefined;
  }

  /** Leaves the kept token to the calls that were made before. */
  retire() {
    this.#function = undefined;
  }

  /**
   * Looks for a token with more rights. Never rejects.
   *
   * @param {string | undefined} lacking a valid token that lacks a right
   * @returns {Promise<string | undefined>} undefined if there is no other token now
   */
  async otherThan(lacking) {
    if (this.#kept === lacking && !this.#pending) {
      if (performance.now() < this.#recheckedMs + RECHECK_MS_MIN) return undefined;
      this.#recheckedMs = performance.now();
    }
    const text = await (this.#kept === lacking ? this.#next() : this.current()).catch(() => undefined);
    return text === lacking ? undefined : text;
  }
}

/**
 * @param {Api.Token | TokenSource | null | undefined} token the option
 * @returns {TokenSource | undefined} undefined unless the tokens come from a function
 */
export function sourceOf(token) {
  if (typeof token !== 'function') return token instanceof TokenSource ? token : undefined;
  const source = sources.get(token) ?? new TokenSource(token);
  sources.set(token, source);
  return source;
}

/** @type {typeof Api.renewToken} */
export function renewToken(token) {
  if (typeof token !== 'function') throw unusable("renewToken takes the function that your calls have as their option 'token'");
  const earlier = sources.get(token);
  earlier?.retire();
  sources.set(token, Object.assign(new TokenSource(token), { hasWorked: earlier?.hasWorked ?? false }));
  [...renewalListeners].forEach(listener => listener(token));
}

/**
 * @param {(token: Function) => void} listener called by `renewToken`
 * @returns {() => void} removes the listener
 */
export function whenRenewed(listener) {
  renewalListeners.add(listener);
  return () => renewalListeners.delete(listener);
}

/**
 * @param {number} waitedMs time that a follower has waited for its stream
 * @returns {number} the pause before it asks for a token with more rights
 */
export function recheckMs(waitedMs) {
  return Math.min(RECHECK_MS_MAX, Math.max(RECHECK_MS_MIN, waitedMs));
}

/**
 * Decides on a follower or worker that has got 401. A login library may renew its token a moment late, so an expired token gets more tries.
 *
 * @param {TokenSource} source
 * @param {{detail?: string}} problem
 * @param {number} refusals number of 401s in a row, with this one
 * @returns {number | undefined} the pause before the next try; undefined if there is none
 */
export function pauseAfterRefusal(source, problem, refusals) {
  if (refusals === 1) return 0;
  const mayBeExpired = !/^the token isn't valid: (?!.*(expired|isn't a signed))/.test(problem.detail ?? '');
  return source.hasWorked && mayBeExpired && refusals <= EXPIRED_TRIES_MAX ? EXPIRED_PAUSE_MS : undefined;
}

/**
 * @param {string} reason never quotes the function's result, which may hold a secret
 * @param {unknown} [cause]
 * @returns {Error & Api.Problem} is retryable, because a login service may be unreachable for a moment
 */
export function tokenFailure(reason = "its result isn't a token; check the status of your backend's response", cause = undefined) {
  return errorOf('token_failed', `the function 'token' failed: ${reason}`, { retryable: true, stored: 'no', ...cause !== undefined && { cause } });
}

/**
 * @param {() => string | Promise<string>} source
 * @returns {Promise<string>}
 */
async function newToken(source) {
  let timer;
  let text;
  try {
    text = await Promise.race([source(), new Promise((_, reject) => {
      timer = setTimeout(() => reject(new Error(`no token after ${TOKEN_MS_MAX} ms`)), TOKEN_MS_MAX);
    })]);
  } catch (/** @type {any} */ cause) {
    throw tokenFailure(`${cause?.message ?? cause}`, cause);
  } finally {
    clearTimeout(timer);
  }
  if (typeof text !== 'string') throw tokenFailure('it must return a string');
  const isPage = text.trim().startsWith('<') || (text.length > UNUSUAL_CHARS_MAX && !USUAL_TOKEN.test(text.trim()));
  if (UNSENDABLE.test(text.trim()) || isPage) throw tokenFailure();
  return text.trim();
}
