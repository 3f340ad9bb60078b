// Reads and follows many streams at once.
import { Crowd } from './crowds.js';
import { FOLLOW_OPTIONS, followIn } from './follow.js';
import { parsePage } from './messages.js';
import { TIMES } from './network.js';
import { nameOf, optionsOf } from './options.js';
import { errorOf, unusable } from './problems.js';
import { askForText, streamsAddress } from './requests.js';
import { reading, retrying } from './retries.js';
import { STREAMS_MAX } from './shared.js';

/** @import * as Api from '../../../../../packaging/npm/tidemark.js' */

const CONNECTION_OPTIONS = ['url', 'token', 'transport', 'useFetch'];
const TAILS_OPTIONS = ['prefix', 'streams', 'cursors', 'url', 'token', 'view', 'deadlineMs', 'signal', 'useFetch'];
/** Further time for a page, whose first entry may come from object storage. */
const TAILS_MS = 20_000;

/** @type {typeof Api.followMany} */
export function followMany(given) {
  const common = optionsOf(given, FOLLOW_OPTIONS);
  const crowd = new Crowd(common.url, common.token, 'always');
  /** @type {Map<string, Api.Subscription>} */
  const followed = new Map();
  let closed = false;
  return {
    add(stream, onEvent, own) {
      const options = optionsOf(own, FOLLOW_OPTIONS.filter(option => !CONNECTION_OPTIONS.includes(option)));
      if (closed) throw unusable('these subscriptions are closed');
      const name = nameOf(stream);
      if (followed.has(name)) throw unusable(`stream '${name}' is followed already; remove it first`);
      const subscription = followIn(crowd, name, onEvent, { awaitHandler: true, ...common, ...options }, () => followed.delete(name));
      followed.set(name, subscription);
      return subscription;
    },
    remove: stream => followed.get(nameOf(stream))?.close(),
    renewToken: token => crowd.renew(token ?? crowd.token),
    close() {
      closed = true;
      followed.forEach(subscription => subscription.close());
    },
  };
}

/**
 * @param {Api.TailsOf & Api.TailsOptions} which
 * @param {number} [n]
 * @param {Api.TailsOptions} [given]
 * @returns {ReturnType<typeof Api.tails>}
 */
export async function* tails(which, n, given) {
  const options = { ...optionsOf(which, TAILS_OPTIONS), ...optionsOf(/** @type {typeof which} */ (given), TAILS_OPTIONS) };
  const { prefix, streams, url, view, signal } = options;
  if ((prefix === undefined) === !(streams ?? options.cursors) || typeof streams === 'string') {
    throw unusable('tails takes either { prefix }, or { streams: [name] } and { cursors: { name: cursor } }');
  }
  const places = options.cursors instanceof Map ? [...options.cursors] : Object.entries(options.cursors ?? {});
  const cursors = new Map(places.map(([name, cursor]) => [name.normalize(), cursor]));
  streamsAddress(url, ''); // throws at once if the option 'url' is wrong

  /** @type {(names?: string[], after?: string, silenceMs?: number) => Promise<{streams: Api.StreamTail[], next?: string}>} */
  const pageOf = async (names, after, silenceMs) => {
    const address = streamsAddress(url, '/../tails', { n, view, after, prefix: names ? undefined : prefix || undefined });
    const body = names && { streams: names, cursors: Object.fromEntries(names.map(name => [name, cursors.get(name) ?? undefined])) };
    const text = await askForText(address, options, { method: body && 'POST', body, waitMs: TAILS_MS, silenceMs, signal });
    const page = parsePage(text, 'streams', entry => ({ events: [], complete: false, ...parsePage(entry) }));
    if (!page.missing_shards) return page;
    throw errorOf('unavailable', `the tails lack the streams of unreachable shards: ${page.missing_shards}`, { retryable: true });
  };

  const names = [...new Set([...streams ?? [], ...cursors.keys()].map(nameOf))].sort();
  const lots = Array.from({ length: Math.ceil(names.length / STREAMS_MAX) }, () => names.splice(0, STREAMS_MAX));
  for (const lot of prefix === undefined ? lots : [undefined]) {
    /** @type {string | undefined} */
    let after;
    do {
      const page = await reading(silenceMs => pageOf(lot, after, silenceMs), TIMES.answer + TAILS_MS, options);
      yield* await withRetriedEntries(page.streams, pageOf, options);
      after = page.next;
    } while (after);
  }
}

/**
 * Asks again for the entries whose problem can pass. At the deadline, they keep their problem.
 *
 * @param {Api.StreamTail[]} entries
 * @param {(names: string[]) => Promise<{streams: Api.StreamTail[]}>} pageOf
 * @param {{deadlineMs?: number, signal?: AbortSignal}} options
 */
async function withRetriedEntries(entries, pageOf, options) {
  const byName = new Map(entries.map(entry => [entry.stream, entry]));
  const open = () => [...byName.values()].filter(entry => entry.problem?.retryable).map(entry => entry.stream);
  if (open().length === 0) return entries;
  await retrying(async () => {
    for (const entry of (await pageOf(open())).streams) byName.set(entry.stream, entry);
    if (open().length > 0) throw errorOf('unavailable', 'some streams are away', { retryable: true });
  }, options).catch(() => options.signal?.throwIfAborted());
  return [...byName.values()];
}
