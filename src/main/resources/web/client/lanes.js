// Keeps the writes to each stream in the order of their calls.
import { sendBatch } from './batches.js';
import { Call } from './calls.js';
import { nameOf } from './options.js';
import { routesOf } from './routes.js';
import { ISOLATES_CALLS } from './runtime.js';

/** Limit of a request that several calls share. */
const BATCH_EVENTS_MAX = 1_000;
/** Streams whose last cursor is remembered while nothing is written to them. */
const IDLE_LANES_MAX = 10_000;

/** @type {Set<Lane>} the least recently used comes first */
const idleLanes = new Set();

/**
 * @param {string | undefined} url the option
 * @param {string} stream
 * @returns {Lane}
 */
export function laneOf(url, stream) {
  const routes = routesOf(url);
  const name = nameOf(stream);
  return routes.lanes.get(name) ?? new Lane(name, routes, stream);
}

/** The queue of one stream. One request is under way at a time, and the calls that come meanwhile share the next one. */
export class Lane {
  #name;
  #isBusy = false;
  /** @type {(Call | (() => Promise<unknown>))[]} a function is another step in the order, and never rejects */
  #waiting = [];
  /** @type {string | undefined} the place after the last append */
  cursor;
  /** True once an append with `sameStream` has reached a new stream. No further one is sent. */
  isReplaced = false;
  /** @type {URL | undefined} of appends without parameters */
  address;

  /**
   * @param {string} name the stream's, normalized
   * @param {import('./routes.js').Routes} routes
   * @param {string} stream
   */
  constructor(name, routes, stream) {
    encodeURIComponent(name); // throws at once if the name has half a character
    this.#name = name;
    this.routes = routes;
    this.stream = stream;
  }

  /** @param {Call | (() => Promise<unknown>)} step */
  add(step) {
    if (!this.#isBusy) {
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

  /**
   * Keeps the time of an upload out of the default deadline. Otherwise a large body on a dead connection would get no second try.
   *
   * @param {Call[]} calls of the request that has timed out
   * @param {number} ms
   */
  allowForUpload(calls, ms) {
    for (const step of [...calls, ...this.#waiting]) {
      if (step instanceof Call && step.options.deadlineMs === undefined) step.until += ms;
    }
  }

  async #drain() {
    if (!idleLanes.delete(this)) this.routes.lanes.set(this.#name, this);
    this.#isBusy = true;
    for (let next; (next = this.#waiting.shift());) {
      const step = next;
      if (!(step instanceof Call)) await step();
      else if (step.options.keepalive) await sendBatch(this, [step], this.routes.producer);
      else await this.routes.send(this, step);
    }
    this.#isBusy = false;
    idleLanes.add(this);
    if (!this.cursor || ISOLATES_CALLS) this.#forget();
    if (idleLanes.size > IDLE_LANES_MAX) {
      const [oldest] = idleLanes;
      oldest.#forget();
    }
  }

  #forget() {
    idleLanes.delete(this);
    this.routes.lanes.delete(this.#name);
  }

  /**
   * @param {Call} first
   * @returns {Call[]} that call and the next ones that fit its request, which leave the queue
   */
  batchFrom(first, eventsMax = BATCH_EVENTS_MAX, bytesMax = this.routes.size.bytesMax) {
    const calls = [first];
    if (this.#waiting.length === 0) return calls;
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
