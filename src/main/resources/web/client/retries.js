// When to try again.
import { isTidemarks, isTimeout, mayPass, TIMES } from './network.js';

const FIRST_PAUSE_MS = 250;
const LAST_PAUSE_MS = 10_000;
/** Pause between two looks for a stream that doesn't exist. */
export const LOOK_MS = 1_000;
/** The default of the option `deadlineMs`. */
export const DEADLINE_MS = 30_000;

/**
 * @param {any} failure of the last try of a call
 * @returns {string} its message, with advice if the try got no response in time
 */
export function lastMessageOf(failure) {
  return failure.message + (isTimeout(failure) ? "; the option 'deadlineMs' limits the retries" : '');
}

/**
 * @param {number} failures number of failures before this one
 * @returns {number} the pause before the next try, which grows, and differs from client to client
 */
export function pauseMs(failures) {
  return Math.min(FIRST_PAUSE_MS * 2 ** failures, LAST_PAUSE_MS) * (0.5 + Math.random() / 2);
}

/**
 * @param {number} ms
 * @param {AbortSignal} [signal] ends the sleep early
 * @returns {Promise<void>}
 */
export function sleep(ms, signal) {
  return new Promise(resolve => {
    const wake = () => {
      clearTimeout(timer);
      signal?.removeEventListener('abort', wake);
      resolve();
    };
    const timer = setTimeout(wake, ms);
    signal?.addEventListener('abort', wake);
  });
}

/**
 * Repeats a call that changes nothing, until it succeeds, is refused for good, or is out of time.
 *
 * @template T
 * @param {() => Promise<T>} call
 * @param {{deadlineMs?: number, signal?: AbortSignal}} options
 * @returns {Promise<T>}
 */
export async function retrying(call, { deadlineMs = DEADLINE_MS, signal }) {
  const until = Date.now() + deadlineMs;
  for (let failures = 0; ; failures++) {
    try {
      return await call();
    } catch (/** @type {any} */ failure) {
      const pause = pauseMs(failures) / 5;
      if (signal?.aborted || !mayPass(failure)) throw failure;
      if (!(Date.now() + pause < until)) {
        if (failure.cause?.name === 'TimeoutError') failure.message = lastMessageOf(failure);
        throw failure;
      }
      await sleep(pause, signal);
    }
  }
}

/**
 * Like `retrying`, for a read that the server may take long for. The first try is short, and is repeated if Tidemark hasn't responded.
 *
 * @template T
 * @param {(silenceMs: number) => Promise<T>} call gets the time that it may wait for a byte
 * @param {number} patientMs that time for a later try
 * @param {{deadlineMs?: number, signal?: AbortSignal}} options
 * @param {number} [usualDeadlineMs]
 * @returns {Promise<T>}
 */
export async function reading(call, patientMs, { deadlineMs, signal }, usualDeadlineMs = DEADLINE_MS) {
  if (deadlineMs !== undefined && deadlineMs <= TIMES.firstRead) {
    return retrying(() => call(patientMs < Infinity ? patientMs : TIMES.firstRead), { deadlineMs, signal });
  }
  const until = Date.now() + (deadlineMs ?? usualDeadlineMs);
  try {
    return await call(Math.min(TIMES.firstRead, patientMs));
  } catch (/** @type {any} */ failure) {
    if (signal?.aborted || !mayPass(failure) || (isTidemarks(failure) && Date.now() >= until)) throw failure;
  }
  await sleep(pauseMs(0) / 5, signal);
  return retrying(() => call(patientMs), { deadlineMs: until - Date.now(), signal });
}
