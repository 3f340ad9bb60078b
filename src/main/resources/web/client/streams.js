// Lists, configures and deletes streams.
import { laneOf } from './lanes.js';
import { optionsOf } from './options.js';
import { errorOf, unusable } from './problems.js';
import { addressOf, askForText, streamsAddress } from './requests.js';
import { retrying } from './retries.js';

/** @import * as Api from '../../../../../packaging/npm/tidemark.js' */

/** Further time for a deletion, which erases the archive before its response. */
const DELETION_MS = 50_000;

/**
 * @param {Api.ListOptions} [given]
 * @returns {ReturnType<typeof Api.listStreams>}
 */
export async function* listStreams(given) {
  const options = optionsOf(given, ['url', 'token', 'prefix', 'deadlineMs', 'signal', 'useFetch']);
  const { url, signal } = options;
  const prefix = options.prefix?.normalize() ?? '';
  const query = { limit: 1_000, prefix: prefix || undefined, after: undefined };
  streamsAddress(url, ''); // throws at once if the option 'url' is wrong

  const nextPage = async () => {
    const page = JSON.parse(await askForText(streamsAddress(url, '', query), options, { signal }));
    if (page.complete !== false) return page;
    throw errorOf('unavailable', `the list lacks the streams of unreachable shards: ${page.missing_shards}`, { retryable: true });
  };
  do {
    const page = await retrying(nextPage, options);
    yield* page.streams;
    query.after = page.next;
  } while (query.after);
}

/** @type {typeof Api.settings} */
export function settings(stream, given) {
  return askForSettings(stream, given, {});
}

/** @type {typeof Api.configure} */
export async function configure(stream, changes, given) {
  if (Object.prototype.toString.call(changes) !== '[object Object]') throw unusable("configure takes settings such as { expire_after: '24h' }");
  return askForSettings(stream, given, { method: 'PUT', body: changes });
}

/**
 * @param {string} stream
 * @param {Api.PagingOptions | undefined} given
 * @param {{method?: string, body?: object}} request
 * @returns {Promise<Api.StreamSettings>}
 */
async function askForSettings(stream, given, request) {
  const options = optionsOf(given, ['url', 'token', 'deadlineMs', 'signal', 'useFetch']);
  const address = addressOfStream(options.url, stream);
  return JSON.parse(await retrying(() => askForText(address, options, { ...request, signal: options.signal }), options)).settings;
}

/**
 * @param {string | undefined} url
 * @param {string} stream
 */
export function addressOfStream(url, stream) {
  if (typeof stream !== 'string' || ['', '.', '..'].includes(stream)) throw unusable(`no stream can have the name '${stream}'`);
  return addressOf(url, stream, '');
}

/** @type {typeof Api.deleteStream} */
export async function deleteStream(stream, given) {
  const options = optionsOf(given, ['url', 'token', 'useFetch']);
  const address = addressOfStream(options.url, stream);
  const lane = laneOf(options.url, stream);
  // One try only: a second one could hit a new stream of this name.
  const text = await new Promise((resolve, reject) => lane.add(() => {
    lane.cursor = undefined;
    lane.isReplaced = false;
    return askForText(address, options, { method: 'DELETE', waitMs: DELETION_MS }).then(resolve, reject);
  }));
  if (text) console.warn(`deleting '${stream}': ${JSON.parse(text).warning}`);
}
