// The name under which the server stores a batch at most once.
import { isTidemarks, mayHaveStored } from './network.js';
import { PROBLEM } from './problems.js';

/** @import { Call } from './calls.js' */

/** Refusals that may be due to one call of several, or to their sum. */
export const CONTENT_REFUSALS = [400, 413, 415, 422];

/**
 * A proxy may refuse a batch that it has passed on. So the halves keep the batch's identity until the server has stored one body under it.
 * The server then refuses any other body, and acknowledges the stored one again.
 */
export class Identity {
  /** @type {Record<string, string> | undefined} undefined if the stream has no place to remember a writer */
  headers;
  /** True once a proxy's 408 has led to a repetition. */
  hasRepeated = false;
  /** @type {Map<Call[], boolean>} the bodies that have failed, and whether each counts as possibly stored */
  #failed = new Map();
  #producer;
  #hasKeys;

  /**
   * @param {import('./producers.js').Producer} producer
   * @param {number} [epoch] of a try in a shared request
   * @param {boolean} [hasKeys] true if the calls have their own idempotency keys, which nothing replaces
   */
  constructor(producer, epoch, hasKeys) {
    this.#producer = producer;
    this.#hasKeys = hasKeys;
    this.renew(epoch);
  }

  /** With an epoch for each request, the server refuses a late copy of one that was given up. */
  renew(epoch = this.#producer.epoch++) {
    this.headers = this.#hasKeys ? {} : { 'Producer-Id': this.#producer.id, 'Producer-Epoch': `${epoch}`, 'Producer-Seq': '0' };
    this.hasRepeated = false;
    this.forget();
  }

  /** Notes that no failed body is stored. */
  forget() {
    this.#failed.clear();
  }

  /** Keeps the identity only for calls that it may have stored. */
  renewUnlessNeeded() {
    if (![...this.#failed.keys()].some(calls => calls.some(call => call.isOpen))) this.renew();
  }

  /**
   * Changes to a key, and then to nothing, if the stream has no place for this writer. So it has stored none of the bodies.
   *
   * @param {any} failure
   * @returns {boolean} false after any other failure
   */
  yieldsTo(failure) {
    const { headers } = this;
    if (!headers || this.#hasKeys || failure.type !== PROBLEM + (headers['Producer-Id'] ? 'too_many_producers' : 'too_many_keys')) return false;
    this.headers = headers['Producer-Id'] ? { 'Idempotency-Key': `${this.#producer.id}-${this.#producer.epoch++}` } : undefined;
    this.forget();
    return true;
  }

  /**
   * @param {Call[]} calls
   * @param {any} failure of their try
   */
  note(calls, failure) {
    if (isTidemarks(failure) && CONTENT_REFUSALS.includes(failure.status)) this.#failed.delete(calls);
    else this.#failed.set(calls, this.#failed.get(calls) || mayHaveStored(failure));
  }

  /**
   * @param {Call} call the first of a half, which lies within each earlier body or outside of it
   * @param {any} failure of its last try. Content that the server refuses was refused in each earlier body too
   */
  mayHaveStored(call, failure) {
    if (isTidemarks(failure) && CONTENT_REFUSALS.includes(failure.status)) return false;
    for (const [calls, isPossible] of this.#failed) {
      if (isPossible && calls.includes(call)) return true;
    }
    return false;
  }

  /**
   * @param {Call[]} refused a body that isn't the stored one
   * @returns {Call[] | undefined} the newest body that may be
   */
  otherThan(refused) {
    this.#failed.delete(refused);
    const others = [...this.#failed.keys()];
    for (const calls of others) this.#failed.set(calls, true);
    return others.at(-1);
  }
}
