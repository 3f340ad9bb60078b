// The names under which this program writes. They are used again and again, because a stream remembers only so many.

/** Appends under way to one server. Further ones wait for their turn. */
const REQUESTS_MAX = 64;

/** @typedef {{id: string, epoch: number}} Producer A writer as the server knows it, for one request at a time to each stream. */

/** @type {Map<string, Producers>} */
const producersByServer = new Map();

/**
 * @param {string} server its address
 * @returns {Producers}
 */
export function producersOf(server) {
  const producers = producersByServer.get(server) ?? new Producers();
  producersByServer.set(server, producers);
  return producers;
}

class Producers {
  /** Writes all that is ordered. A producer stays with one stripe or member, which keeps its order. */
  main = newProducer();
  /** Lends the main producer. */
  inTurn = lender(() => this.main);
  /** Lends another one, for a request beside that of the main producer. */
  withSpare = lender(newProducer);
}

/**
 * @param {() => Producer} make
 * @returns {(send: (producer: Producer) => Promise<void>) => Promise<void>} calls `send`, which never rejects, once a producer is free
 */
function lender(make) {
  let made = 0;
  /** @type {Producer[]} */
  const idle = [];
  /** @type {((producer: Producer) => void)[]} */
  const waiting = [];
  return async send => {
    /** @type {Producer} */
    const producer = idle.pop() ?? (made++ < REQUESTS_MAX ? make() : await new Promise(resolve => waiting.push(resolve)));
    await send(producer);
    const next = waiting.shift();
    if (next) next(producer);
    else idle.push(producer);
  };
}

/** @returns {Producer} */
export function newProducer() {
  const random = globalThis.crypto?.getRandomValues(new Uint32Array(4)) ?? [Date.now(), Math.random(), Math.random()];
  return { id: `js-${random.join('-')}`, epoch: 0 };
}
