// Counts events by time, and adds up the responses of a long scan.
import { parse } from './messages.js';
import { TIMES } from './network.js';
import { optionsOf } from './options.js';
import { PAGE_MS, timeOf } from './read.js';
import { addressOf, askForText } from './requests.js';
import { retrying } from './retries.js';

/** @import * as Api from '../../../../../packaging/npm/tidemark.js' */

const COUNT_OPTIONS = ['url', 'token', 'from', 'to', 'buckets', 'filter', 'value', 'by', 'onProgress', 'deadlineMs', 'signal', 'useFetch'];

/** @type {typeof Api.counts} */
export async function counts(stream, given) {
  const options = optionsOf(given, COUNT_OPTIONS);
  const { url, buckets, filter, value, by, signal } = options;
  const query = { from: timeOf(options.from), to: timeOf(options.to), buckets, filter, value, by };
  /** @type {Api.Counts | undefined} */
  let all;
  for (let after; ;) {
    const address = addressOf(url, stream, 'counts', { ...query, after });
    const ask = async () => parse(await askForText(address, options, { silenceMs: TIMES.answer + PAGE_MS, signal }));
    /** @type {Api.Counts & {next?: string | null}} */
    const { next, ...part } = await retrying(ask, options);
    all = all ? addCounts(all, part, !next) : part;
    if (!next) return all;
    options.onProgress?.(all);
    after = next;
  }
}

/**
 * @param {Api.Counts} earlier
 * @param {Api.Counts} later
 * @param {boolean} isLast
 * @returns {Api.Counts}
 */
function addCounts(earlier, later, isLast) {
  const buckets = earlier.buckets.map((bucket, at) => {
    const { exact, complete, groups } = later.buckets[at];
    return {
      ...addStats(bucket, later.buckets[at]),
      exact: bucket.complete && exact,
      complete: bucket.complete && complete,
      ...groups && { groups: addGroups([...bucket.groups ?? [], ...groups]) },
    };
  });
  const complete = isLast && buckets.every(bucket => bucket.complete);
  const events = (earlier.searched?.events ?? 0) + (later.searched?.events ?? 0);
  const incomparable = (earlier.searched?.incomparable ?? 0) + (later.searched?.incomparable ?? 0);
  return { ...later, exact: complete, complete, buckets, searched: { ...later.searched, events, ...incomparable > 0 && { incomparable } } };
}

/**
 * @param {Api.KeyGroup[]} groups
 * @returns {Api.KeyGroup[]} one for each key, in their order
 */
function addGroups(groups) {
  /** @type {Map<string | null, Api.KeyGroup>} */
  const byKey = new Map();
  for (const one of groups) {
    const known = byKey.get(one.key);
    byKey.set(one.key, known ? addStats(known, one) : one);
  }
  return [...byKey.values()].sort((one, other) => (one.key !== null && (other.key === null || one.key < other.key) ? -1 : 1));
}

/**
 * @template {{events: number, value?: Api.Stats}} T
 * @param {T} earlier
 * @param {T} later
 * @returns {T}
 */
function addStats(earlier, later) {
  const [one, other] = [earlier.value, later.value];
  const value = one?.count && other?.count
    ? {
      count: one.count + other.count,
      sum: addDecimals(one.sum, other.sum),
      min: Math.min(Number(one.min), Number(other.min)),
      max: Math.max(Number(one.max), Number(other.max)),
    }
    : other?.count ? other : one;
  return { ...earlier, events: earlier.events + later.events, ...value && { value } };
}

/**
 * Adds two numbers as they are written, so that 0.1 and 0.2 make 0.3.
 *
 * @param {number} one
 * @param {number} other
 */
function addDecimals(one, other) {
  if (!Number.isFinite(one + other)) return one + other;
  const parts = [one, other].map(number => {
    const [digits, exponent] = number.toExponential().split('e');
    const [whole, fraction = ''] = digits.split('.');
    return { units: BigInt(whole + fraction), exponent: Number(exponent) - fraction.length };
  });
  const least = Math.min(parts[0].exponent, parts[1].exponent);
  return Number(`${parts.reduce((sum, part) => sum + part.units * 10n ** BigInt(part.exponent - least), 0n)}e${least}`);
}
