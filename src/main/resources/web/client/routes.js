// Chooses the route of each batch: its stream's own, or a request that the batches of several streams share.
import { bodyOfBatch, handOut, sendBatch } from './batches.js';
import { BatchSize, mayPass } from './network.js';
import { partOf, postParts } from './parts.js';
import { newProducer, REQUESTS_MAX, spareProducers } from './producers.js';
import { streamsAddress } from './requests.js';
import { ISOLATES_CALLS } from './runtime.js';

/** @import { Call } from './calls.js' */
/** @import { WholeResponse } from './dispatch.js' */
/** @import { Lane } from './lanes.js' */

/** Streams begin to share requests when so many have their own. */
const OWN_REQUESTS_BEFORE_SHARING = 4;
const SHARED_REQUESTS_MAX = 4;
const SHARED_PARTS_MAX = 256;
const SHARED_EVENTS_MAX = 5_000;
const SHARED_BYTES_MAX = 512 << 10;
const PART_BYTES_MAX = 64 << 10;
/** More parts than this go in two halves, so that the client prepares one while the server stores the other. */
const UNDIVIDED_PARTS_MAX = 64;
/** A few parts wait up to this long for the callers of larger requests. Alone, they would make many requests for few events. */
const STRAGGLERS_MS = 20;
/** No request is shared for this long after one was refused, as by a proxy. */
const REFUSED_MS = 300_000;

/**
 * @typedef {object} Turn A lane's next batch. It is made when a request is free, so that later calls can join.
 * @property {Lane} lane
 * @property {Call} first
 * @property {() => void} done
 * @property {import('./batches.js').SharedTry} [tried]
 */

/** @type {Map<string | undefined, Routes>} by the option `url`, in each spelling */
const routesByUrl = new Map();

/**
 * @param {string | undefined} url the option
 * @returns {Routes}
 */
export function routesOf(url) {
  let routes = routesByUrl.get(url);
  if (!routes) {
    const server = streamsAddress(url, '/../..').href;
    routes = routesByUrl.get(server) ?? new Routes();
    if (!ISOLATES_CALLS) routesByUrl.set(server, routes).set(url, routes);
  }
  return routes;
}

/**
 * @param {Call} call
 * @param {any} refusal of its part
 * @returns {boolean} true if the stream's own route may succeed: with the next token, or with a key that the stream knows for a whole body
 */
function maySucceedAlone(call, refusal) {
  return (typeof call.options.token === 'function' && [401, 403].includes(refusal.status)) || (call.key !== undefined && refusal.status === 409);
}

/** The appends to one server. */
export class Routes {
  /** Writes all that is ordered. A producer stays with one stripe or member, which keeps its order. */
  producer = newProducer();
  /** Lends another producer, for a request beside that of the main one. */
  withSpare = spareProducers();
  /** @type {Map<string, Lane>} the busy and the remembered ones, by their stream's normalized name */
  lanes = new Map();
  size = new BatchSize();
  #own = { underWay: 0, waiting: /** @type {Turn[]} */ ([]) };
  #shared = { underWay: 0, waiting: /** @type {Turn[]} */ ([]) };
  #partsUnderWay = 0;
  #gathers = false;
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  #stragglers;
  #announced = false;
  #refusedUntil = 0;

  /**
   * @param {Lane} lane
   * @param {Call} first
   * @returns {Promise<void>} resolves when the calls of the batch have their outcomes
   */
  send(lane, first) {
    return new Promise(done => this.#place({ lane, first, done }));
  }

  /** @param {WholeResponse | undefined} answer to an append, which says whether all nodes take shared requests */
  noteSupport(answer) {
    const announced = answer?.headers?.get('Tidemark-Parts') === '1' && Date.now() >= this.#refusedUntil;
    if (announced === this.#announced) return;
    this.#announced = announced;
    for (const turn of (announced ? this.#own : this.#shared).waiting.splice(0)) this.#place(turn);
  }

  /** @param {Turn} turn */
  #place(turn) {
    const isBusy = this.#own.underWay >= OWN_REQUESTS_BEFORE_SHARING || this.#shared.underWay + this.#shared.waiting.length > 0;
    // A retry takes the stream's own route, so that an unreachable shard holds up no other stream.
    if (isBusy && this.#announced && !turn.tried && turn.first.mayBePart && turn.first.bytes <= PART_BYTES_MAX) {
      this.#shared.waiting.push(turn);
      if (!this.#gathers) this.#gather();
    } else if (this.#own.underWay < REQUESTS_MAX) {
      this.#sendOwn(turn);
    } else {
      this.#own.waiting.push(turn);
    }
  }

  /** @param {Turn | undefined} turn */
  async #sendOwn(turn) {
    this.#own.underWay++;
    for (; turn; turn = this.#own.waiting.shift()) {
      await sendBatch(turn.lane, turn.tried?.calls ?? turn.lane.batchFrom(turn.first), this.producer, turn.tried);
      turn.done();
    }
    this.#own.underWay--;
  }

  /** Lets the callers that are ready to run join, without a timer. */
  async #gather() {
    this.#gathers = true;
    await undefined;
    this.#gathers = false;
    this.#sendWaiting(false);
  }

  /** @param {boolean} evenFew */
  #sendWaiting(evenFew) {
    const { waiting } = this.#shared;
    while (waiting.length > 0 && this.#shared.underWay < SHARED_REQUESTS_MAX) {
      if (!evenFew && waiting.length * SHARED_REQUESTS_MAX < this.#partsUnderWay) {
        this.#stragglers ??= setTimeout(() => {
          this.#stragglers = undefined;
          this.#sendWaiting(true);
        }, STRAGGLERS_MS);
        return;
      }
      clearTimeout(this.#stragglers);
      this.#stragglers = undefined;
      this.#sendShared(this.#takeParts());
    }
  }

  /** @returns {(Required<Turn> & {part: import('./parts.js').Framed})[]} the oldest turn, and others that fit its request */
  #takeParts() {
    const half = Math.ceil((this.#shared.waiting.length + this.#partsUnderWay) / 2);
    const turns = this.#shared.waiting.splice(0, Math.min(SHARED_PARTS_MAX, Math.max(UNDIVIDED_PARTS_MAX, half)));
    const taken = [];
    const passed = [];
    let [events, bytes] = [0, 0];
    for (const turn of turns) {
      const { lane, first, done } = turn;
      const fits = events + first.events <= SHARED_EVENTS_MAX && bytes + PART_BYTES_MAX <= SHARED_BYTES_MAX && bytes < this.size.bytesMax;
      if (taken.length > 0 && !(fits && first.hasOptionsOf(taken[0].first))) {
        passed.push(turn);
        continue;
      }
      const calls = lane.batchFrom(first, SHARED_EVENTS_MAX - events, Math.min(PART_BYTES_MAX, this.size.bytesMax)).filter(call => call.isOpen);
      if (calls.length === 0) {
        done();
        continue;
      }
      const epoch = this.producer.epoch++;
      const part = partOf(lane.stream, first.hasKeys ? undefined : this.producer.id, epoch, bodyOfBatch(calls));
      for (const call of calls) {
        events += call.events;
        call.stored = 'unknown';
      }
      bytes += part.bytes;
      taken.push({ lane, first, done, part, tried: { calls, epoch } });
    }
    this.#shared.waiting.unshift(...passed);
    return taken;
  }

  /** @param {(Required<Turn> & {part: import('./parts.js').Framed})[]} turns */
  async #sendShared(turns) {
    if (turns.length === 0) return;
    this.#shared.underWay++;
    this.#partsUnderWay += turns.length;
    const ids = turns.some(turn => turn.tried.calls.length > 1);
    const bytes = turns.reduce((sum, { part }) => sum + part.head.length + part.bytes, 0);
    const began = performance.now();
    await postParts(turns.map(turn => turn.part), turns[0].first, ids).then(({ answer, outcomes }) => {
      this.size.carried(bytes, performance.now() - began);
      this.noteSupport(answer);
      turns.forEach((turn, at) => {
        const outcome = outcomes[at];
        if (outcome instanceof Error) return this.#retry(turn, outcome, !mayPass(outcome) && !maySucceedAlone(turn.first, outcome));
        handOut(turn.lane, turn.tried.calls, outcome);
        turn.done();
      });
    }, failure => {
      this.size.failed(bytes, failure);
      if (![401, 408, 429].includes(failure.status)) {
        if (!mayPass(failure)) this.#refusedUntil = Date.now() + REFUSED_MS;
        this.noteSupport(undefined);
      }
      for (const turn of turns) this.#retry(turn, failure, false);
    });
    this.#shared.underWay--;
    this.#partsUnderWay -= turns.length;
    if (!this.#gathers) this.#gather();
  }

  /**
   * @param {Required<Turn>} turn
   * @param {unknown} failure of the shared try
   * @param {boolean} isFinal the own route would give the same response
   */
  #retry(turn, failure, isFinal) {
    Object.assign(turn.tried, { failure, isFinal });
    this.#place(turn);
  }
}
