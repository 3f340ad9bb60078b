// An append from its call to its result, and the memory that all of them hold.
import { errorOf } from './problems.js';
import { DEADLINE_MS } from './retries.js';

/** @import * as Api from '../../../../../packaging/npm/tidemark.js' */

/** The default of the option `maxQueuedBytes`. */
const QUEUED_BYTES_MAX = 512 << 20;
/** About the heap of a waiting call, without its payload. */
const CALL_BYTES = 512;
/** Calls share a request only if these options are the same. */
const SHARED_OPTIONS = /** @type {const} */ (['token', 'finishAfterIdle', 'expireAfter', 'sameStream']);

/** @typedef {{[K in keyof Api.AppendOptions]: NonNullable<Api.AppendOptions[K]>}} CallOptions */

let queuedBytes = 0;

export class Call {
  /** @type {((outcome: Api.Appended | Promise<never>) => void) | undefined} undefined once the call has its outcome */
  #resolve;
  /** @type {Promise<Api.Appended>} */
  result = new Promise(resolve => { this.#resolve = resolve; });

  /**
   * Throws if too much is waiting already.
   *
   * @param {import('./payloads.js').Payload} payload
   * @param {CallOptions} options
   */
  constructor(payload, options) {
    const { deadlineMs = DEADLINE_MS, maxQueuedBytes = QUEUED_BYTES_MAX } = options;
    this.payload = payload;
    this.options = options;
    this.until = Date.now() + deadlineMs;
    this.bytes = typeof payload.body === 'string' ? payload.body.length : payload.body.size;
    if (queuedBytes > 0 && queuedBytes + this.bytes + CALL_BYTES > maxQueuedBytes) {
      throw errorOf('queue_full', `waiting appends would exceed 'maxQueuedBytes' (${maxQueuedBytes}); await earlier ones`, { retryable: true });
    }
    queuedBytes += this.bytes + CALL_BYTES;
  }

  get isOpen() {
    return this.#resolve !== undefined;
  }

  get hasCondition() {
    return this.options.ifMatch !== undefined || Boolean(this.options.ifEmpty);
  }

  get #goesAlone() {
    return this.payload.lines === 0 || this.options.finish !== undefined || this.options.keepalive || this.hasCondition;
  }

  /** @param {Call} other */
  maySendWith(other) {
    return !this.#goesAlone && !other.#goesAlone && SHARED_OPTIONS.every(name => this.options[name] === other.options[name]);
  }

  /** @param {Api.Appended | Promise<never>} outcome ignored if the call has one */
  settle(outcome) {
    if (!this.#resolve) return;
    queuedBytes -= this.bytes + CALL_BYTES;
    this.#resolve(outcome);
    this.#resolve = undefined;
  }

  /**
   * Rejects with a copy of the failure, which other calls may share.
   *
   * @param {unknown} failure
   * @param {Api.Problem['stored']} stored
   */
  fail(failure, stored) {
    if (!this.isOpen) return;
    const shared = asError(failure);
    const message = shared.message + (stored === 'unknown' ? '; the events may have been stored' : '');
    const error = new (shared instanceof TypeError ? TypeError : Error)(message, 'cause' in shared ? { cause: shared.cause } : {});
    this.settle(Promise.reject(Object.assign(error, shared, { message, stored })));
  }
}

/**
 * @param {any} failure
 * @returns {Error} one whose fields can be set
 */
export function asError(failure) {
  return failure instanceof Error && !(failure instanceof DOMException) ? failure : new Error(failure?.message, { cause: failure });
}
