// Keeps the writes to each stream in the order of their calls.
import { sendBatch } from './batches.js';
import { Call } from './calls.js';
import { routesOf } from './routes.js';

/** Limits of a request that several calls share. */
const BATCH_EVENTS_MAX = 1_000;
const BATCH_BYTES_MAX = 1_000_000;
/** Streams whose last cursor is remembered while nothing is written to them. */
const IDLE_LANES_MAX = 10_000;

/** @type {Map<string, Lane>} */
const busyLanes = new Map();
/** @type {Map<string, Lane>} the least recently used comes first */
const idleLanes = new Map();

/**
 * @param {string | undefined} url the option
 * @param {string} stream
 * @returns {Lane}
 */
export function laneOf(url, stream) {
  const routes = routesOf(url);
  const key = routes.server + encodeURIComponent(`${stream}`.normalize());
  return busyLanes.get(key) ?? idleLanes.get(key) ?? new Lane(key, routes, stream);
}

/** The queue of one stream. One request is under way at a time, and the calls that come meanwhile share the next one. */
export class Lane {
  #key;
  /** @type {(Call | (() => Promise<unknown>))[]} a function is another step in the order, and never rejects */
  #waiting = [];
  /** @type {string | undefined} the place after the last append */
  cursor;
  /** True once an append with `sameStream` has reached a new stream. No further one is sent. */
  isReplaced = false;

  /**
   * @param {string} key
   * @param {import('./routes.js').Routes} routes
   * @param {string} stream
   */
  constructor(key, routes, stream) {
    this.#key = key;
    this.routes = routes;
    this.stream = stream;
  }

  /** @param {Call | (() => Promise<unknown>)} step */
  add(step) {
    if (!busyLanes.has(this.#key)) {
      this.#waiting.push(step);
      this.#drain();
    } else if (step instanceof Call && step.options.keepalive) {
      // The page may be gone before this call's turn. Later calls still wait for it.
      const sent = this.routes.withSpare(producer => sendBatch(this, [step], producer));
      this.#waiting.push(() => sent);
    } else {
      this.#waiting.push(step);
    }
  }

  /** @param {unknown} failure of the request ahead, which the waiting calls get if their time is up */
  failOverdue(failure) {
    const now = Date.now();
    for (const step of this.#waiting) {
      if (step instanceof Call && step.until < now) step.fail(failure, 'no');
    }
    this.#waiting = this.#waiting.filter(step => !(step instanceof Call) || step.isOpen);
  }

  async #drain() {
    idleLanes.delete(this.#key);
    busyLanes.set(this.#key, this);
    for (let next; (next = this.#waiting.shift());) {
      const step = next;
      if (!(step instanceof Call)) await step();
      else if (step.options.keepalive) await sendBatch(this, [step], this.routes.producer);
      else await this.routes.send(this, step);
    }
    busyLanes.delete(this.#key);
    if (this.cursor) idleLanes.set(this.#key, this);
    if (idleLanes.size > IDLE_LANES_MAX) {
      const [oldest] = idleLanes.keys();
      idleLanes.delete(oldest);
    }
  }

  /**
   * @param {Call} first
   * @returns {Call[]} that call and the next ones that fit its request, which leave the queue
   */
  batchFrom(first, eventsMax = BATCH_EVENTS_MAX, bytesMax = BATCH_BYTES_MAX) {
    const calls = [first];
    let events = first.payload.lines;
    let bytes = first.bytes;
    for (const step of this.#waiting) {
      if (!(step instanceof Call && step.maySendWith(first))) break;
      events += step.payload.lines;
      bytes += step.bytes;
      if (events > Math.min(eventsMax, BATCH_EVENTS_MAX) || bytes > bytesMax) break;
      calls.push(step);
    }
    this.#waiting.splice(0, calls.length - 1);
    return calls;
  }
}
