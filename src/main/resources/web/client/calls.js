// An append from its call to its result, and the memory that all of them hold.
import { sizeOf, withKeys } from './payloads.js';
import { errorOf } from './problems.js';
import { DEADLINE_MS, lastMessageOf } from './retries.js';
import { ISOLATES_CALLS } from './runtime.js';
import { sourceOf } from './tokens.js';

/** @import * as Api from '../../../../../packaging/npm/tidemark.js' */

/** The default of the option `maxQueuedBytes`. */
const QUEUED_BYTES_MAX = 512 << 20;
/** About the heap of a waiting call, without its payload. */
const CALL_BYTES = 512;
/** Calls share a request only if these options are the same. */
const SHARED_OPTIONS = /** @type {const} */ (['finishAfterIdle', 'expireAfter', 'sameStream', 'shareRequests', 'useFetch']);

/** @typedef {{[K in keyof Api.AppendOptions]: NonNullable<Api.AppendOptions[K]>}} CallOptions */

const STREAMS_SHOWN_MAX = 5;

let queuedBytes = 0;
/** @type {Map<string, number> | undefined} the events without an outcome, by stream */
let unconfirmed;

/**
 * Counts events, to warn of those that `process.exit` or an uncaught error leaves behind.
 *
 * @param {string} stream
 * @param {number} change
 */
function countUnconfirmed(stream, change) {
  if (!unconfirmed) {
    const counts = unconfirmed = new Map();
    try {
      /** @type {any} */ (globalThis).process?.on('exit', () => {
        const shown = [...counts].slice(0, STREAMS_SHOWN_MAX).map(([name, count]) => `${count} of '${name}'`);
        if (counts.size > STREAMS_SHOWN_MAX) shown.push('…');
        if (counts.size > 0) console.warn(`the program ends with unsent or unconfirmed events (${shown.join(', ')}); await the appends`);
      });
    } catch {
      // Some runtimes have only a stub of `process`.
    }
  }
  const count = (unconfirmed.get(stream) ?? 0) + change;
  if (count > 0) unconfirmed.set(stream, count);
  else unconfirmed.delete(stream);
}

export class Call {
  /** @type {((outcome: Api.Appended | Promise<never>) => void) | undefined} undefined once the call has its outcome */
  #resolve;
  /** @type {Promise<Api.Appended>} */
  result = new Promise(resolve => { this.#resolve = resolve; });
  /** @type {'no' | 'unknown'} the truth if the call ended now */
  stored = 'no';
  /** @type {((failure: Error) => void) | undefined} may settle the call at its `timeoutMs` */
  onTimeout;
  #stream;
  #timer;

  /**
   * Throws if too much is waiting already.
   *
   * @param {import('./payloads.js').Payload} payload
   * @param {CallOptions} options
   * @param {string} stream
   */
  constructor(payload, options, stream) {
    const { deadlineMs = DEADLINE_MS, maxQueuedBytes = QUEUED_BYTES_MAX, timeoutMs } = options;
    this.payload = payload;
    this.options = options;
    /** A call keeps the tokens of the user who has made it, also after `renewToken`. */
    this.access = { token: sourceOf(options.token) ?? options.token, useFetch: options.useFetch };
    this.until = Date.now() + deadlineMs;
    this.bytes = sizeOf(payload);
    // An isolated call may end without an outcome, and would then count for ever.
    if (!ISOLATES_CALLS && queuedBytes > 0 && queuedBytes + this.bytes + CALL_BYTES > maxQueuedBytes) {
      throw errorOf('queue_full', `waiting appends would exceed 'maxQueuedBytes' (${maxQueuedBytes}); await earlier ones`, { retryable: true });
    }
    queuedBytes += this.bytes + CALL_BYTES;
    this.events = payload.events || 1;
    this.#stream = stream;
    countUnconfirmed(stream, this.events);
    if (timeoutMs === undefined) return;
    this.#timer = setTimeout(() => {
      const failure = errorOf('append_timeout', `no acknowledgement within ${timeoutMs} ms`, { retryable: true });
      this.onTimeout?.(failure);
      this.fail(failure, this.stored);
    }, timeoutMs);
  }

  get isOpen() {
    return this.#resolve !== undefined;
  }

  get hasCondition() {
    return this.options.ifMatch !== undefined || Boolean(this.options.ifEmpty);
  }

  /** The key of the whole call. */
  get key() {
    return /** @type {string | undefined} */ (this.options.idempotencyKey);
  }

  /** True if keys take the place of a producer. */
  get hasKeys() {
    return this.key !== undefined || Boolean(this.payload.hasKeys);
  }

  /** The payload in a request with other calls. The key of a single event is then in its envelope. */
  get sharedPayload() {
    return this.key === undefined ? this.payload : withKeys(this.payload, [this.key.trim()]);
  }

  /** True if the call's key needs the request's header. */
  get #needsHeader() {
    return this.key !== undefined && (this.payload.lines !== 1 || Boolean(this.options.sameStream));
  }

  get #goesAlone() {
    return this.payload.lines === 0 || this.options.finish !== undefined || this.options.keepalive || this.hasCondition || this.#needsHeader;
  }

  /** True if the call may share a request with those for other streams. */
  get mayBePart() {
    const { shareRequests = true, finish, sameStream, contentType } = this.options;
    // The user's own envelopes may have ids, which only the stream's route takes.
    const mayImport = contentType !== undefined && /vnd\.tidemark/i.test(contentType);
    return shareRequests && finish === undefined && !sameStream && !this.hasCondition && !mayImport && !this.#needsHeader;
  }

  /** @param {Call} other */
  hasOptionsOf(other) {
    return this.access.token === other.access.token && SHARED_OPTIONS.every(name => this.options[name] === other.options[name]);
  }

  /** @param {Call} other */
  maySendWith(other) {
    return !this.#goesAlone && !other.#goesAlone && this.hasKeys === other.hasKeys && this.hasOptionsOf(other);
  }

  /** @param {Api.Appended | Promise<never>} outcome ignored if the call has one */
  settle(outcome) {
    if (!this.#resolve) return;
    queuedBytes -= this.bytes + CALL_BYTES;
    countUnconfirmed(this.#stream, -this.events);
    if (this.#timer) clearTimeout(this.#timer);
    this.#resolve(outcome);
    this.#resolve = undefined;
  }

  /**
   * Rejects with a copy of the failure, which other calls may share. The runtime logs a rejection that nobody handles.
   *
   * @param {unknown} failure
   * @param {Api.Problem['stored']} stored
   */
  fail(failure, stored) {
    if (!this.isOpen) return;
    const shared = asError(failure);
    const message = lastMessageOf(shared) + (stored === 'unknown' ? '; the events may have been stored' : '');
    const error = new (shared instanceof TypeError ? TypeError : Error)(message, 'cause' in shared ? { cause: shared.cause } : {});
    this.settle(Promise.reject(Object.assign(error, shared, { message, stored, stream: this.#stream })));
  }
}

/**
 * @param {any} failure
 * @returns {Error} one whose fields can be set
 */
export function asError(failure) {
  return failure instanceof Error && !(failure instanceof DOMException) ? failure : new Error(failure?.message, { cause: failure });
}
