// Lists and deletes streams.
import { laneOf } from './lanes.js';
import { refuseUnknown, withoutNulls } from './options.js';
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
  const options = withoutNulls(given);
  refuseUnknown(options, ['url', 'token', 'prefix', 'deadlineMs', 'signal']);
  const { url, token, signal } = options;
  const prefix = options.prefix?.normalize() ?? '';
  const query = { limit: 1_000, prefix: prefix || undefined, after: undefined };
  streamsAddress(url, ''); // throws at once if the option 'url' is wrong

  const nextPage = async () => {
    const page = JSON.parse(await askForText(streamsAddress(url, '', query), token, { signal }));
    if (page.complete !== false) return page;
    throw errorOf('unavailable', `the list lacks the streams of unreachable shards: ${page.missing_shards}`, { retryable: true });
  };
  do {
    const page = await retrying(nextPage, options).catch(failure => {
      if (failure?.parameter !== 'prefix') throw failure;
      // An older server can only list all.
      query.prefix = undefined;
      return retrying(nextPage, options);
    });
    yield* page.streams.filter((/** @type {Api.StreamInfo} */ { stream }) => stream.startsWith(prefix));
    query.after = page.next;
  } while (query.after);
}

/** @type {typeof Api.deleteStream} */
export async function deleteStream(stream, given) {
  const options = withoutNulls(given);
  refuseUnknown(options, ['url', 'token']);
  if (typeof stream !== 'string' || ['', '.', '..'].includes(stream)) throw unusable(`no stream can have the name '${stream}'`);
  const address = addressOf(options.url, stream, '');
  const lane = laneOf(options.url, stream);
  // One try only: a second one could hit a new stream of this name.
  const text = await new Promise((resolve, reject) => lane.add(() => {
    lane.cursor = undefined;
    lane.isReplaced = false;
    return askForText(address, options.token, { method: 'DELETE', waitMs: DELETION_MS }).then(resolve, reject);
  }));
  if (text) console.warn(`deleting '${stream}': ${JSON.parse(text).warning}`);
}
