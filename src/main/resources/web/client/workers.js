// Runs the workers of one call of `consume` side by side, and reports their states as one.
import { startWorker } from './consume.js';
import { group } from './group.js';
import { jsonOf } from './json.js';
import { checkTimeLimit, optionsOf } from './options.js';
import { FINISHED, tell, unusable } from './problems.js';

/** @import * as Api from '../../../../../packaging/npm/tidemark.js' */

const CONSUME_OPTIONS = ['consumer', 'max', 'settings', 'url', 'token', 'onFailed', 'onGap', 'onFinish', 'onState', 'handlerTimeoutMs',
  'concurrency', 'useFetch'];
const CONCURRENCY_MAX = 256;
const TROUBLE_MS = 10_000;

/** @type {typeof Api.consume} */
export function consume(stream, name, onEvent, given) {
  return startWorkers(stream, name, { call: ([event], ...signal) => onEvent(event, ...signal), takesAll: false }, given);
}

/** @type {typeof Api.consumeBatches} */
export function consumeBatches(stream, name, onBatch, given) {
  return startWorkers(stream, name, { call: onBatch, takesAll: true }, given);
}

/**
 * @param {string} stream
 * @param {string} name of the group
 * @param {import('./consume.js').Handler} handler
 * @param {Api.ConsumeOptions | undefined} given
 * @returns {Api.Worker}
 */
function startWorkers(stream, name, handler, given) {
  const options = optionsOf(given, CONSUME_OPTIONS, ". 'after' and 'filter' belong into 'settings'");
  if (!jsonOf(options.settings ?? {}, "the option 'settings'").startsWith('{')) throw unusable("the option 'settings' is an object such as { ack_wait: '1m' }");
  checkTimeLimit('handlerTimeoutMs', options.handlerTimeoutMs, 1);
  const { concurrency = 1, consumer = `worker-${Math.random().toString(36).slice(2)}`, onState = logOfStates(stream) } = options;
  if (!Number.isInteger(concurrency) || concurrency < 1 || concurrency > CONCURRENCY_MAX) {
    throw unusable(`the option 'concurrency' must be a whole number from 1 to ${CONCURRENCY_MAX}`);
  }
  /** @type {string | undefined} */
  let last;
  const watch = troubleWatch(stream, name, options);
  const workers = Array.from({ length: concurrency }, (_, at) => (
    startWorker(stream, name, at === 0 ? consumer : `${consumer}-${at + 1}`, handler, options, (...change) => {
      const [state, problem] = change;
      if (last === 'ended' || (last === 'open' && state === 'open')) return;
      last = state;
      if (state === 'ended') {
        workers.forEach((worker, other) => other === at || worker.close());
        if (problem?.type === FINISHED && options.onFinish) tell(options.onFinish);
      }
      onState(...change);
    }, watch)));
  const ends = workers.map(worker => worker.done);
  const done = Promise.allSettled(ends).then(() => Promise.all(ends)).then(() => {});
  done.catch(() => {}); // `onState` has told of the failure
  return { consumer, done, close: () => Promise.all(workers.map(worker => worker.close())).then(() => {}) };
}

/**
 * Warns of each cause of a group's `trouble` once. The first events get a look at once.
 *
 * @param {string} stream
 * @param {string} name
 * @param {Api.ConsumeOptions} options
 * @returns {(hasEvents: boolean) => Promise<void>} to be called after a take
 */
function troubleWatch(stream, name, { url, token, useFetch }) {
  const causes = new Set(['']);
  let lookedAt = 0;
  let hadEvents = false;
  return async hasEvents => {
    if ((hadEvents || !hasEvents) && Date.now() - lookedAt < TROUBLE_MS) return;
    hadEvents ||= hasEvents;
    lookedAt = Date.now();
    const trouble = await group(stream, name, { url, token, useFetch }).show().then(shown => shown.trouble ?? '', () => '');
    const cause = trouble.replace(/;.*|^the last .*? no /g, '');
    if (!causes.has(cause)) console.warn(`group '${name}' of '${stream}': ${trouble}`);
    causes.add(cause);
  };
}

/**
 * @param {any} failure
 * @returns {string} its message and that of its cause, without their stacks
 */
function briefly({ message, detail, cause }) {
  const inner = cause?.message || cause?.code;
  return inner && !`${message}`.includes(inner) ? `${message} (${inner})` : message ?? detail;
}

/**
 * @param {string} stream
 * @returns {NonNullable<Api.ConsumeOptions['onState']>}
 */
function logOfStates(stream) {
  let warned = false;
  return (state, problem) => {
    if (state === 'ended' && problem?.type !== FINISHED) console.error(`consuming '${stream}' ended`, problem);
    if (state === 'waiting' && !warned) console.warn(`consuming '${stream}' waits, and tries again: ${briefly(problem)}`);
    warned = state === 'waiting';
  };
}
