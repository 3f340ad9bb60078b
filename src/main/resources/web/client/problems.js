// The failures that the client itself finds, in the form of the server's problems.
/** @import * as Api from '../../../../../packaging/npm/tidemark.js' */

export const PROBLEM = 'urn:tidemark:problem:';
export const FINISHED = `${PROBLEM}finished`;

/**
 * @param {string} kind the end of the problem's URN
 * @param {string} detail
 * @returns {Api.Problem}
 */
export function problemOf(kind, detail) {
  const title = kind[0].toUpperCase() + kind.slice(1).replaceAll('_', ' ');
  return { type: PROBLEM + kind, problem: PROBLEM + kind, title, detail, retryable: false };
}

/**
 * @param {string} kind
 * @param {string} detail
 * @param {object} [fields]
 * @returns {Error & Api.Problem}
 */
export function errorOf(kind, detail, fields) {
  return Object.assign(new Error(detail), problemOf(kind, detail), fields);
}

/**
 * @param {string} stream
 * @returns {Api.Problem} the reason why a subscription or a worker ends with its stream
 */
export function endOf(stream) {
  return problemOf('finished', `stream '${stream}' is finished`);
}

/**
 * @param {Api.Problem | undefined} problem
 * @returns {boolean} true if the stream doesn't exist, or the token may not read it
 */
export function isAbsence(problem) {
  return problem?.status === 404 && Boolean(problem.detail?.startsWith('there is no stream'));
}

/**
 * @param {string} message never quotes an option, which may hold a secret
 * @returns {TypeError} the failure of a request that can't be sent
 */
export function unusable(message) {
  return Object.assign(new TypeError(message), { retryable: false, stored: 'no' });
}

/**
 * Calls back. An exception is reported as any other of the page, and nothing is missed because of it.
 *
 * @template {unknown[]} A
 * @param {(...what: A) => unknown} callback
 * @param {A} what
 */
export function tell(callback, ...what) {
  try {
    callback(...what);
  } catch (e) {
    queueMicrotask(() => { throw e; });
  }
}
