// A worker of a consumer group.
import { group } from './group.js';
import { mayPass } from './network.js';
import { endOf, errorOf, isAbsence, tell, unusable } from './problems.js';
import { LOOK_MS, pauseMs, sleep } from './retries.js';
import { whenOnline } from './silence.js';
import { pauseAfterRefusal, sourceOf, whenRenewed } from './tokens.js';

/** @import * as Api from '../../../../../packaging/npm/tidemark.js' */

/** The server holds a take this long while it has no event. */
const TAKE_WAIT_MS = 20_000;
/** Longest time between two extensions of held events. Far below the usual `ack_wait`, which may be lowered while a worker runs. */
const EXTEND_MS_MAX = 1_000;
const REASON_BYTES_MAX = 200;
/** The default of the option `max` for a handler of batches. */
const TAKEN_BATCH_MAX = 100;
/** A worker that holds no event waits this long for the server when it closes. */
const LEAVE_MS = 2_000;
/** Ends a waiting take at `renewToken`. */
const RENEWED = new Error('the token was renewed');
/** @type {Record<string, number>} */
const UNITS_MS = { ms: 1, s: 1_000, m: 60_000, h: 3_600_000, d: 86_400_000 };

/** @typedef {{open: Api.Delivery[], done: string[]}} Held Events without an outcome, and the ids of those that are done, but not acknowledged. */

/** @typedef {{call: (events: Api.Delivery[], signal?: AbortSignal) => unknown, takesAll: boolean}} Handler Gets one event, or all of a take. */

/** Thrown by the handler of `consume` for an event that no further try can help. The event becomes a dead letter at once. */
export class Rejection extends Error {}

/** Thrown by the handler of `consume` for an event whose time hasn't come. This is no failure, and the delivery doesn't count. */
export class Postponement extends Error {
  /** @param {string | number} delay such as '30m', or milliseconds */
  constructor(delay) {
    const ms = typeof delay === 'number' ? Math.max(0, Math.ceil(delay)) : millisecondsOf(delay);
    if (!(ms <= 366 * UNITS_MS.d)) throw unusable(`a postponement takes milliseconds or a time such as '30m', up to '366d', not '${delay}'`);
    super(`postponed by ${ms} ms`);
    this.delayMs = ms;
  }
}

/**
 * @param {string} duration
 * @returns {number} infinite unless the text is a duration
 */
function millisecondsOf(duration) {
  const [, amount = Infinity, unit = 'ms'] = /^(\d+)(ms|[smhd])$/.exec(duration) ?? [];
  return Number(amount) * UNITS_MS[unit];
}

/**
 * @param {string} stream
 * @param {string} name of the group
 * @param {string} consumer
 * @param {Handler} handler
 * @param {{[K in keyof Api.ConsumeOptions]: NonNullable<Api.ConsumeOptions[K]>}} options
 * @param {NonNullable<Api.ConsumeOptions['onState']>} onState
 * @param {(hasEvents: boolean) => Promise<void>} watch warns of the group's trouble
 * @returns {Api.Worker}
 */
export function startWorker(stream, name, consumer, handler, options, onState, watch) {
  const { url, token, useFetch, max = handler.takesAll ? TAKEN_BATCH_MAX : 1 } = options;
  const { onFailed } = options;
  const onGap = options.onGap ?? (gap => console.warn(`group '${name}' has missed events of '${stream}'`, gap));
  const verbs = group(stream, name, { url, token, useFetch });
  const closing = new AbortController();
  /** @type {Held} the events of the last take */
  let held = { open: [], done: [] };
  /** The consumer may hold events of an earlier run. Their delivery counts, because one of them may have ended that run. */
  let mayInherit = options.consumer !== undefined;
  /** The consumer may hold events of an earlier run, or of a lost answer. An ordered group would give it later ones first. */
  let mayHoldUnseen = mayInherit;
  let hasTaken = false;
  let ordered = false;
  let connected = false;
  let ackWaitMs = Infinity;
  let extendedAt = 0;
  /** @type {(() => Promise<void>) | undefined} reports a handler's failure, until the server has it */
  let report;
  /** @type {ReturnType<typeof setInterval>} */
  let extending;

  /**
   * Makes a call until it succeeds. Throws if that makes no sense, or the worker is closed.
   *
   * @template T
   * @param {() => Promise<T>} call
   * @returns {Promise<T>}
   */
  async function persist(call, passes = mayPass) {
    for (let failures = 0, refusals = 0; ; failures++) {
      try {
        const result = await call();
        if (!connected) tell(onState, 'open');
        connected = true;
        return result;
      } catch (/** @type {any} */ failure) {
        if (failure === RENEWED) continue;
        const source = failure.status === 401 && sourceOf(token);
        // Each call has tried two tokens.
        const refusedMs = source ? pauseAfterRefusal(source, failure, ++refusals + 1) : undefined;
        if (closing.signal.aborted || !(refusedMs || passes(failure) || failure.status >= 500)) throw failure;
        connected = false;
        tell(onState, 'waiting', failure);
        await sleep(refusedMs ?? (isAbsence(failure) ? LOOK_MS : pauseMs(failures)), closing.signal);
        closing.signal.throwIfAborted();
      }
    }
  }

  /** @param {Held} events */
  async function acknowledge(events) {
    const ids = new Set(events.done);
    if (ids.size > 0) await verbs.ack([...ids]);
    events.done = events.done.filter(id => !ids.has(id));
  }

  /** @param {Held} events */
  async function extend(events) {
    if (events.open.length === 0) return;
    const lost = new Set((await verbs.extend(consumer, events.open.map(event => event.id))).ignored);
    events.open = events.open.filter(event => !lost.has(event.id));
    extendedAt = Date.now();
  }

  /**
   * @param {{id: string}[]} events
   * @param {Api.ReleaseOptions} how
   * @param {string} [delay]
   */
  async function release(events, how, delay) {
    if (events.length > 0) await verbs.release(consumer, events.map(event => event.id), delay, how);
  }

  /**
   * Only a take that doesn't wait carries acknowledgements, so that their answer comes at once.
   *
   * @param {boolean} idle
   * @returns {ReturnType<Api.Group['take']>}
   */
  async function take(idle) {
    if (mayHoldUnseen) {
      await acknowledge(held);
      const { events } = await verbs.pending({ consumer, limit: 10_000 });
      const open = events.filter(event => event.state === 'held');
      await (mayInherit ? release(open, {}, '0s') : release(open, { untried: true }));
      mayInherit = false;
    }
    mayHoldUnseen = hasTaken = true;
    const taken = await (idle ? awaitEvents() : verbs.take(consumer, { max, ack: held.done }));
    mayHoldUnseen = false;
    return taken;
  }

  /** @returns {ReturnType<Api.Group['take']>} */
  async function awaitEvents() {
    closing.signal.throwIfAborted();
    const abort = new AbortController();
    /** @type {Promise<void> | undefined} */
    let stopping;
    // The server ends the take. One that was only cut off here could still arrive after the worker has left.
    const stop = () => { stopping = verbs.leave(consumer, { signal: AbortSignal.timeout(LEAVE_MS) }).catch(() => {}).then(() => abort.abort()); };
    closing.signal.addEventListener('abort', stop);
    const stopListening = whenOnline(() => abort.abort(new Error('the network has changed')));
    const ignoreRenewals = whenRenewed(renewed => renewed === token && abort.abort(RENEWED));
    try {
      return await verbs.take(consumer, { max, waitMs: TAKE_WAIT_MS, signal: abort.signal });
    } catch (/** @type {any} */ failure) {
      if (abort.signal.reason === RENEWED) throw RENEWED;
      if (failure.status !== 401 || typeof token !== 'function') throw failure;
      // Even a new token may expire during the wait. A take that doesn't wait shows whether the tokens are wrong.
      return { events: [], gaps: [], more: true };
    } finally {
      closing.signal.removeEventListener('abort', stop);
      stopListening();
      ignoreRenewals();
      await stopping;
    }
  }

  /** @param {Api.Delivery[]} events */
  async function handle(events) {
    const [event] = events;
    const ids = events.map(one => one.id);
    const handled = new Set(events);
    const drop = () => { held.open = held.open.filter(other => !handled.has(other)); };
    let lapsed = false;
    try {
      await runHandler(handler.call, [...events], options.handlerTimeoutMs).finally(() => {
        lapsed = Date.now() - extendedAt > ackWaitMs || held.open[ids.length - 1] !== events.at(-1);
      });
      drop();
      held.done.push(...ids);
    } catch (failure) {
      if (!(failure instanceof Postponement)) {
        if (onFailed) events.forEach(one => tell(onFailed, one, failure));
        else console.warn(`event ${event.id}${events.length > 1 ? ` and ${events.length - 1} more` : ''} of '${stream}' failed`, failure);
      }
      const reason = reasonOf(failure);
      // In an ordered group, a release makes all held events due. So those before it are acknowledged first, and those behind it dropped.
      report = async () => {
        await acknowledge(held);
        if (failure instanceof Rejection) await verbs.reject(consumer, ids, reason);
        else if (failure instanceof Postponement) await verbs.postpone(consumer, ids, `${failure.delayMs}ms`);
        else await release(events, { reason: reason || undefined, restUntried: ordered || undefined });
        drop();
        await extend(held);
      };
      await persist(report);
      report = undefined;
    }
    if (!lapsed) return;
    console.warn(`event ${event.id} of '${stream}' wasn't extended within ack_wait, so another worker may have got it too;`
      + ' the server was unreachable, or the thread was blocked');
    await persist(() => extend(held));
  }

  /** Settles the events that the handler got, and gives the others back uncounted. */
  async function leave() {
    await report?.();
    await acknowledge(held);
    const signal = held.open.length === 0 ? AbortSignal.timeout(LEAVE_MS) : undefined;
    await verbs.leave(consumer, { forget: options.consumer === undefined, signal }).catch(() => release(held.open, { untried: true }));
  }

  async function work() {
    const settings = { ...options.settings };
    const joined = await persist(() => verbs.create(settings), failure => {
      const awaited = isAbsence(failure);
      // All that the stream will have is newer than this call.
      if (awaited && settings.after === 'latest') settings.after = 'earliest';
      return awaited || mayPass(failure);
    });
    ackWaitMs = millisecondsOf(joined.settings.ack_wait);
    ordered = joined.settings.ordered;
    /** @type {Promise<void> | undefined} */
    let keeping;
    extending = setInterval(() => {
      // A failure is tried again with the next round, and one that lasts ends the work.
      if (held.open.length > 0) keeping ??= Promise.allSettled([extend(held), acknowledge(held)]).then(() => { keeping = undefined; });
    }, Math.min(EXTEND_MS_MAX, ackWaitMs / 3));
    for (let idle = false; !closing.signal.aborted;) {
      const { events, gaps, more, finished: isOver } = await persist(() => take(idle));
      held = { open: events, done: [] };
      extendedAt = Date.now();
      gaps.forEach(gap => tell(onGap, gap));
      if (joined.settings.due_at || joined.settings.order_key) await watch(events.length > 0);
      if (isOver && events.length === 0) return tell(onState, 'ended', endOf(stream));
      idle = events.length === 0 && !more;
      while (held.open.length > 0 && !closing.signal.aborted) await handle(held.open.slice(0, handler.takesAll ? undefined : 1));
    }
  }

  const working = work();
  const ended = working.catch(problem => closing.signal.aborted || tell(onState, 'ended', problem)).then(async () => {
    clearInterval(extending);
    // Events that don't reach the server now are due after `ack_wait`.
    if (hasTaken) await leave().catch(() => {});
  });
  const done = ended.then(() => (closing.signal.aborted ? undefined : working)).then(() => {});
  return { consumer, done, close: () => { closing.abort(); return ended; } };
}

/**
 * @param {Handler['call']} handler
 * @param {Api.Delivery[]} events
 * @param {number | undefined} timeoutMs after this time the handler counts as failed, and its signal aborts
 */
async function runHandler(handler, events, timeoutMs) {
  if (timeoutMs === undefined) return handler(events);
  const abort = new AbortController();
  const overdue = new Promise((_, reject) => abort.signal.addEventListener('abort', () => reject(abort.signal.reason)));
  const timer = setTimeout(() => abort.abort(errorOf('handler_timeout', `the handler took longer than ${timeoutMs} ms`)), timeoutMs);
  try {
    return await Promise.race([overdue, handler(events, abort.signal)]);
  } finally {
    clearTimeout(timer);
  }
}

/**
 * @param {any} failure anything that a handler throws
 * @returns {string} its message in the form that the server takes
 */
function reasonOf(failure) {
  const said = failure?.message ?? failure;
  const message = typeof said === 'object' ? 'the handler threw an object without a message' : String(said);
  const bytes = new Uint8Array(REASON_BYTES_MAX);
  const { written } = new TextEncoder().encodeInto(message.replace(/[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/gu, ' '), bytes);
  return new TextDecoder().decode(bytes.subarray(0, written));
}
