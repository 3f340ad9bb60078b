// The calls that write to a stream.
import { asError, Call } from './calls.js';
import { laneOf } from './lanes.js';
import { checkTimeLimit, optionsOf } from './options.js';
import { checkedHeaders, checkedKey, payloadOfAll, payloadOfOne, withKeys } from './payloads.js';
import { unusable } from './problems.js';
import { newProducer } from './producers.js';
import { ISOLATES_CALLS } from './runtime.js';

/** @import * as Api from '../../../../../packaging/npm/tidemark.js' */

const APPEND_OPTIONS = ['url', 'token', 'deadlineMs', 'keepalive', 'finish', 'finishAfterIdle', 'expireAfter', 'contentType', 'ifMatch',
  'ifEmpty', 'sameStream', 'maxQueuedBytes', 'shareRequests', 'timeoutMs', 'useFetch', 'eventHeaders', 'idempotencyKey'];
const FINISH_OPTIONS = APPEND_OPTIONS.filter(option => option !== 'finish');

/** @type {typeof Api.append} */
export function append(stream, value, given) {
  if (typeof given?.idempotencyKey === 'function') return appendAll(stream, [value], given);
  return store(stream, given, options => payloadOfOne(value, options.contentType, options.finish !== undefined, checkedHeaders(options.eventHeaders)));
}

/** @type {typeof Api.appendAll} */
export function appendAll(stream, values, given) {
  return store(stream, given, options => {
    /** @type {string[]} */
    const keys = [];
    const keyOf = options.idempotencyKey;
    /** @type {((value: any, at: number) => unknown) | undefined} */
    const noteKey = typeof keyOf !== 'function' ? undefined : (value, at) => keys.push(checkedKey(keyOf(value), `the key of the value at index ${at}`));
    const payload = payloadOfAll(values, options.contentType, options.finish !== undefined, checkedHeaders(options.eventHeaders), noteKey);
    if (noteKey) options.idempotencyKey = undefined;
    return keys.length > 0 ? withKeys(payload, keys) : payload;
  });
}

/** @type {typeof Api.finish} */
export async function finish(stream, reason, given) {
  if (typeof (reason ?? '') === 'object') throw unusable('finish takes a reason or null before its options');
  return appendAll(stream, [], { ...optionsOf(given, FINISH_OPTIONS), finish: `${reason ?? 'done'}` });
}

/**
 * @param {string} stream
 * @param {Api.AppendOptions | undefined} given
 * @param {(options: import('./calls.js').CallOptions) => import('./payloads.js').Payload} encode
 * @returns {Promise<Api.Appended>}
 */
function store(stream, given, encode) {
  try {
    const options = optionsOf(given, APPEND_OPTIONS);
    if (options.finish === false) options.finish = undefined;
    if (typeof options.finish === 'object') throw unusable("the option 'finish' is a reason, such as 'done'");
    if (options.ifMatch !== undefined && !/^"?[\w-]+"?$/.test(options.ifMatch)) throw unusable("the option 'ifMatch' isn't a cursor or an id");
    const key = options.idempotencyKey;
    if (key !== undefined && typeof key !== 'function') checkedKey(typeof key === 'string' && key, "the option 'idempotencyKey'");
    // Such a call has a producer of its own, and a stream remembers far more keys than producers.
    if (ISOLATES_CALLS) options.idempotencyKey ??= newProducer().id;
    checkTimeLimit('timeoutMs', options.timeoutMs, 1);
    const payload = encode(options);
    const lane = laneOf(options.url, stream);
    const call = new Call(payload, options, stream);
    lane.add(call);
    return call.result;
  } catch (failure) {
    return Promise.reject(Object.assign(asError(failure), { stored: 'no' }));
  }
}
