// The names under which this program writes. They are used again and again, because a stream remembers only so many.

/** Appends under way to one server. Further ones wait for their turn. */
export const REQUESTS_MAX = 64;

/** @typedef {{id: string, epoch: number}} Producer A writer as the server knows it, for one request at a time to each stream. */

/** @returns {(send: (producer: Producer) => Promise<void>) => Promise<void>} calls `send`, which never rejects, once a producer is free */
export function spareProducers() {
  let made = 0;
  /** @type {Producer[]} */
  const idle = [];
  /** @type {((producer: Producer) => void)[]} */
  const waiting = [];
  return async send => {
    /** @type {Producer} */
    const producer = idle.pop() ?? (made++ < REQUESTS_MAX ? newProducer() : await new Promise(resolve => waiting.push(resolve)));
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
