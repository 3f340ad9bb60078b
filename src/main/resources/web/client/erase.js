// Erases events.
import { optionsOf } from './options.js';
import { unusable } from './problems.js';
import { addressOf, askForText } from './requests.js';
import { retrying } from './retries.js';
import { addressOfStream } from './streams.js';

/** @import * as Api from '../../../../../packaging/npm/tidemark.js' */

/** Further time, because the events are archived first. */
const ERASURE_MS = 20_000;

/** @type {typeof Api.erase} */
export async function erase(stream, id, given) {
  // Any other text could lead to another route, as '..' does.
  if (typeof id !== 'string' || !/^[\w-]+$/.test(id)) throw unusable(`erase takes the id of an event, not '${id}'`);
  return send(stream, `events/${id}`, {}, given);
}

/** @type {typeof Api.eraseBefore} */
export async function eraseBefore(stream, bound, given) {
  if (typeof bound !== 'string' && !(bound instanceof Date)) throw unusable(`eraseBefore takes the id of an event or a Date, not '${bound}'`);
  return send(stream, 'events', bound instanceof Date ? { to: bound.toISOString() } : { before: bound }, given);
}

/**
 * @param {string} stream
 * @param {string} path
 * @param {Record<string, string>} query
 * @param {Api.PagingOptions | undefined} given
 * @returns {Promise<Api.Erased>}
 */
async function send(stream, path, query, given) {
  const options = optionsOf(given, ['url', 'token', 'deadlineMs', 'signal', 'useFetch']);
  addressOfStream(options.url, stream); // throws if no stream can have the name
  const address = addressOf(options.url, stream, path, query);
  return JSON.parse(await retrying(() => askForText(address, options, { method: 'DELETE', waitMs: ERASURE_MS, signal: options.signal }), options));
}
