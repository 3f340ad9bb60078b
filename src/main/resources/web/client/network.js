// The rules for a bad network. docs/limits.md has their table. Nothing here waits.
import { PROBLEM } from './problems.js';

/** In milliseconds. Tests shorten them. */
export const TIMES = {
  /** One try waits this long for its response, and longer by the time that the request is meant to take. */
  answer: 10_000,
  /** The first try of a read waits at most this long, so that a dead connection leaves time for another. */
  firstRead: 25_000,
  /** The server writes to a follower at least every 15 seconds. A connection that is silent for this long is dead. */
  silence: 30_000,
  /** The line that a first try allows for: 80 kbit/s. */
  slowByte: 0.1,
  batch: 4_000,
  batchMax: 5_000,
};

const DOUBLINGS_MAX = 4;
const BATCH_BYTES_FIRST = 32 << 10;
const BATCH_BYTES_MIN = 4 << 10;
const BATCH_BYTES_MAX = 1_000_000;
const BATCH_GROWTH_MAX = 8;
/**
 * Statuses that prove that nothing was stored, whoever has sent them: a moved address, a refusal before the request is read, and those that only
 * the server has a reason for. Any other may replace the server's response, as a gateway's 408 or an error page does.
 */
const UNSTORED = [301, 308, 401, 407, 409, 410, 411, 412, 413, 414, 415, 422, 429, 431];
const KNOWN_ROUTES_MAX = 1_000;
/** The codes of Node.js and Bun, and the words of Deno, for a connection that was never made. */
const UNCONNECTED = /^(ECONNREFUSED|ENOTFOUND|EAI_AGAIN|UND_ERR_CONNECT_TIMEOUT|ConnectionRefused|FailedToOpenSocket)$|client error \(Connect\)/;
const BAD_HANDSHAKE = /^[A-Z_]*(CERT|UNABLE_TO_|ERR_SSL_WRONG_VERSION|ERR_SSL_PACKET_LENGTH)[A-Z_]*$/;

/** @type {Set<string>} Tidemark has responded on these. Each route counts alone, because a proxy may lack a newer one for good. */
const knownRoutes = new Set();

/**
 * @param {number} bytes of a request's body
 * @param {number} [timeouts] earlier tries that got no response in time
 * @returns {number} the time of a try. Buffers hide the progress of an upload, so the time follows from the size
 */
export function tryMs(bytes, timeouts = 0) {
  return TIMES.answer + bytes * TIMES.slowByte * 2 ** Math.min(timeouts, DOUBLINGS_MAX);
}

/**
 * @param {any} failure of one try: a problem of the server, a status of a proxy, or an error of the network
 * @returns {boolean} true if a later try can succeed. The statuses from 520 on are a CDN's words for an unreachable server
 */
export function mayPass(failure) {
  const { status } = failure;
  return !failure.full && (failure.retryable ?? (!status || [408, 429, 502, 503, 504].includes(status) || (status >= 520 && status <= 530)));
}

/** @param {any} failure */
export function isTidemarks(failure) {
  return `${failure?.problem}`.startsWith(PROBLEM) || /^there is no(thing at| stream) /.test(failure?.detail);
}

/** @param {any} failure */
export function isTimeout(failure) {
  return failure?.name === 'TimeoutError' || failure?.cause?.name === 'TimeoutError';
}

/** @param {any} failure */
export function isBadHandshake(failure) {
  return BAD_HANDSHAKE.test(failure?.cause?.code ?? failure?.code);
}

/**
 * @param {any} failure of the network
 * @returns {boolean} true if the request was never sent. A browser doesn't tell
 */
function isUnsent(failure) {
  const { cause } = failure;
  return cause?.syscall === 'connect' || isBadHandshake(failure)
    || [cause?.code, failure.code, cause?.message, failure.message].some(text => UNCONNECTED.test(text));
}

/**
 * @param {any} failure of one try
 * @returns {boolean} true if the try has no known outcome, so that only the same request may follow
 */
export function isUnsettled(failure) {
  if (failure.stored) return failure.stored !== 'no';
  return failure.status ? failure.status >= 500 : !isUnsent(failure);
}

/**
 * @param {any} failure of one try
 * @returns {boolean} true unless it is certain that this try stored nothing
 */
export function mayHaveStored(failure) {
  const isOfAProxy = failure.status > 0 && !failure.stored && !isTidemarks(failure);
  return isUnsettled(failure) || (isOfAProxy && !UNSTORED.includes(failure.status));
}

/** @param {URL} address */
function routeOf({ host, pathname }) {
  const streams = pathname.indexOf('/v1/streams');
  return host + (streams < 0 ? pathname : pathname.slice(0, streams));
}

/** @param {URL} address of a request to which Tidemark has responded */
export function noteKnown(address) {
  if (knownRoutes.size >= KNOWN_ROUTES_MAX) knownRoutes.clear();
  knownRoutes.add(routeOf(address));
}

/**
 * @param {URL} address
 * @returns {boolean} true if another program's response is an outage, and not a wrong URL
 */
export function isKnown(address) {
  return knownRoutes.has(routeOf(address));
}

/** @param {number} status of a response that isn't Tidemark's own, on a known route */
export function isOutage(status) {
  return status < 400 || status === 404 || status >= 500;
}

/**
 * @param {any} failure
 * @param {number} bytes
 * @returns {boolean} true if a batch should go in halves, because its upload may have taken too long
 */
export function isTooSlow(failure, bytes) {
  return failure.status === 408 && bytes > BATCH_BYTES_MIN;
}

/** The bytes that the line to one server carries in a few seconds. */
export class BatchSize {
  bytesMax = BATCH_BYTES_FIRST;
  #ceiling = BATCH_BYTES_MAX;

  /**
   * Learns from a request that was acknowledged.
   *
   * @param {number} bytes
   * @param {number} tookMs
   */
  carried(bytes, tookMs) {
    const fitting = bytes * Math.min(BATCH_GROWTH_MAX, TIMES.batch / tookMs);
    if (tookMs > TIMES.batchMax || fitting > this.bytesMax) this.#set(fitting);
  }

  /**
   * Learns from a request that took too long, or that a proxy has refused for its size.
   *
   * @param {number} bytes
   * @param {any} failure
   */
  failed(bytes, failure) {
    const isTooLarge = failure.status === 413 && !isTidemarks(failure);
    if (isTooLarge) this.#ceiling = Math.min(this.#ceiling, bytes / 2);
    if (isTooLarge || failure.status === 408 || isTimeout(failure)) this.#set(Math.min(this.bytesMax, bytes / 2));
  }

  /** @param {number} bytes */
  #set(bytes) {
    this.bytesMax = Math.max(BATCH_BYTES_MIN, Math.min(this.#ceiling, bytes));
  }
}
