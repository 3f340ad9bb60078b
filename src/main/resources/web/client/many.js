// Appends to many streams with one request. The envelopes of one stream are a part, and only parts that can still succeed are sent again.
import { noAcknowledgement } from './batches.js';
import { asError, Call } from './calls.js';
import { jsonOf } from './json.js';
import { isTimeout, mayHaveStored, mayPass, TIMES, tryMs } from './network.js';
import { checkTimeLimit, optionsOf } from './options.js';
import { errorOfPart } from './parts.js';
import { ENVELOPES, checkedHeaders, checkedKey } from './payloads.js';
import { unusable } from './problems.js';
import { newProducer } from './producers.js';
import { ask, streamsAddress } from './requests.js';
import { lastMessageOf, pauseMs, sleep } from './retries.js';
import { ISOLATES_CALLS } from './runtime.js';
import { sourceOf } from './tokens.js';

/** @import * as Api from '../../../../../packaging/npm/tidemark.js' */
/** @import { WholeResponse } from './dispatch.js' */

const MANY_OPTIONS = ['url', 'token', 'deadlineMs', 'finishAfterIdle', 'expireAfter', 'maxQueuedBytes', 'timeoutMs', 'useFetch', 'idempotencyKey'];
const FAILED_SHOWN_MAX = 5;

/** @typedef {{stream: string, lines: string[], inDoubt: boolean, appended?: Api.AppendedTo, failure?: any}} Part */

/** @type {Map<string, {producer: import('./producers.js').Producer, last: Promise<void>}>} by server; each has one request under way */
const manyWriters = new Map();

/** @type {typeof Api.appendMany} */
export function appendMany(envelopes, given) {
  try {
    const options = optionsOf(given, MANY_OPTIONS);
    checkTimeLimit('timeoutMs', options.timeoutMs, 1);
    if (typeof envelopes === 'string' || !envelopes?.[Symbol.iterator]) throw unusable('appendMany takes an array such as [{ stream, data }]');
    const all = Array.from(envelopes);
    const keys = keysOf(all, options.idempotencyKey);
    const parts = partsOf(all, keys);
    // The route lies beside /v1/streams.
    const address = streamsAddress(options.url, '/../events', { finish_after_idle: options.finishAfterIdle, expire_after: options.expireAfter });
    const events = parts.reduce((sum, part) => sum + part.lines.length, 0);
    const call = new Call({ type: ENVELOPES, body: bodyOfParts(parts), lines: 0, events, hasKeys: keys.length > 0 },
      { ...options, idempotencyKey: undefined }, parts.length > 1 ? `${parts[0].stream}, …` : parts[0].stream);
    call.onTimeout = failure => settleParts(parts.map(part => (
      part.failure && !mayPass(part.failure) ? part : { ...part, failure, inDoubt: part.inDoubt || call.stored === 'unknown' })), call);
    const server = address.origin + address.pathname;
    const writer = manyWriters.get(server) ?? { producer: newProducer(), last: Promise.resolve() };
    if (!ISOLATES_CALLS) manyWriters.set(server, writer);
    writer.last = writer.last.then(() => sendParts(address, parts, call, writer.producer));
    return /** @type {Promise<any>} */ (call.result);
  } catch (failure) {
    return Promise.reject(Object.assign(asError(failure), { stored: 'no' }));
  }
}

/**
 * A request with keys has no producer. So if any event has a key, the others get random ones, and a retry stays safe.
 *
 * @param {Api.Envelope[]} envelopes
 * @param {unknown} keyOf the option
 * @returns {(string | undefined)[]} a key for each envelope but a finish; empty if none has one
 */
function keysOf(envelopes, keyOf) {
  if (keyOf !== undefined && typeof keyOf !== 'function') throw unusable("for appendMany, the option 'idempotencyKey' is a function of the envelope");
  if (!keyOf && envelopes.every(envelope => (envelope?.idempotency_key ?? undefined) === undefined)) return [];
  return envelopes.map((envelope, at) => (typeof envelope?.finish === 'string'
    ? undefined
    : checkedKey(envelope?.idempotency_key ?? (keyOf ? keyOf(envelope) : newProducer().id), `the key of the envelope at index ${at}`)));
}

/**
 * @param {Api.Envelope[]} envelopes
 * @param {(string | undefined)[]} keys
 * @returns {Part[]} in the order of their first envelopes
 */
function partsOf(envelopes, keys) {
  /** @type {Map<string, Part>} */
  const parts = new Map();
  envelopes.forEach((envelope, at) => {
    const stream = envelope?.stream;
    if (typeof stream !== 'string') throw unusable(`the envelope at index ${at} has no 'stream'`);
    const part = parts.get(stream) ?? { stream, lines: [], inDoubt: false };
    parts.set(stream, part);
    part.lines.push(jsonOf(keys[at] === undefined ? envelope : { ...envelope, idempotency_key: keys[at] }, `the envelope at index ${at}`));
    checkedHeaders(envelope.headers);
  });
  if (parts.size === 0) throw new RangeError('there is nothing to append');
  return [...parts.values()];
}

/** @param {Part[]} parts */
function bodyOfParts(parts) {
  return parts.flatMap(part => part.lines).join('\n');
}

/**
 * Tries until each part is stored, refused for good, or out of time. Never rejects.
 *
 * @param {URL} address
 * @param {Part[]} parts
 * @param {Call} call
 * @param {import('./producers.js').Producer} producer
 */
async function sendParts(address, parts, call, producer) {
  const writer = { 'Producer-Id': producer.id, 'Producer-Epoch': `${producer.epoch++}`, 'Producer-Seq': '0' };
  const headers = { 'Content-Type': ENVELOPES, ...!call.hasKeys && writer };
  for (let open = parts, failures = 0, timeouts = 0; open.length > 0 && call.isOpen; failures++) {
    const body = open.length === parts.length ? call.payload.body : bodyOfParts(open);
    // The server begins parts for as long as an ordinary append may take.
    const until = performance.now() + TIMES.answer + tryMs(call.bytes, timeouts);
    call.stored = 'unknown';
    const askedMs = await tryParts(address, open, () => ask(address, call.access, { method: 'POST', headers, body, until }));
    call.stored = 'no';
    if (isTimeout(open[0].failure) && timeouts++ === 0 && call.options.deadlineMs === undefined) call.until += tryMs(call.bytes) - tryMs(0);
    const mayGainRight = failures === 0 && open.some(lacksRight) && await hasOtherToken(call);
    open = open.filter(part => !part.appended && (mayPass(part.failure) || (mayGainRight && lacksRight(part))));
    const pause = Math.min(askedMs, Math.max(0, call.until - Date.now()) / 2) + pauseMs(failures) / 5;
    if (open.length === 0 || !(Date.now() + pause < call.until)) break;
    await sleep(pause);
    // A page may have slept for longer than the server remembers.
    if (Date.now() > call.until + TIMES.answer) break;
  }
  if (call.isOpen) settleParts(parts, call);
}

/** @param {Part} part */
function lacksRight({ appended, failure, inDoubt }) {
  return !appended && !inDoubt && failure?.status === 403;
}

/** @param {Call} call */
async function hasOtherToken(call) {
  const source = sourceOf(call.access.token);
  return await source?.otherThan(await source.current().catch(() => undefined)) !== undefined;
}

/**
 * Notes the outcome of one try in each part.
 *
 * @param {URL} address
 * @param {Part[]} parts
 * @param {() => Promise<WholeResponse>} post
 * @returns {Promise<number>} the pause that the server asks for, in milliseconds
 */
async function tryParts(address, parts, post) {
  /** @type {any} */
  let response;
  try {
    response = await outcomesIn(await post(), address, parts.length);
  } catch (failure) {
    response = failure;
  }
  const hasOutcomes = response.streams?.length === parts.length;
  const refused = response.line && parts.flatMap(({ stream, lines }) => lines.map((_, at) => `at index ${at} for '${stream}'`))[response.line - 1];
  if (refused) response.message += `; that line is the event ${refused}`;
  parts.forEach((part, at) => {
    const outcome = hasOutcomes ? response.streams[at] : { problem: response };
    if (!outcome.problem) {
      part.appended = outcome;
      return;
    }
    part.failure = hasOutcomes ? errorOfPart(outcome.problem) : response;
    part.inDoubt ||= mayHaveStored(part.failure);
  });
  return response.retry_after_ms ?? 0;
}

/**
 * @param {WholeResponse} answer with a status of success, which alone proves nothing
 * @param {URL} address
 * @param {number} count of the parts that were sent
 * @returns {Promise<{streams: Api.AppendedTo[]}>}
 */
async function outcomesIn(answer, address, count) {
  const fields = /json/.test(answer.headers.get('Content-Type') ?? '') ? await answer.json() : undefined;
  if (fields?.streams?.length === count && fields.streams.every((/** @type {any} */ part) => typeof part?.last === 'string')) return fields;
  throw noAcknowledgement(answer, address, 'unknown');
}

/**
 * @param {Part[]} parts
 * @param {Call} call
 */
function settleParts(parts, call) {
  const appended = parts.flatMap(part => part.appended ?? []);
  const failed = parts.filter(part => !part.appended).map(({ stream, failure, inDoubt }) => (
    Object.assign(new Error(lastMessageOf(failure), { cause: failure.cause }), failure, { stream, stored: inDoubt ? 'unknown' : 'no' })));
  if (failed.length === 0) return call.settle(/** @type {any} */ (appended));
  const names = failed.slice(0, FAILED_SHOWN_MAX).map(({ stream, stored }) => `'${stream}' (stored: ${stored})`);
  if (failed.length > FAILED_SHOWN_MAX) names.push('…');
  const others = appended.length > 0 ? '; the others have their events' : '';
  const message = `${failed[0].message}; ${failed.length} of ${parts.length} streams failed: ${names.join(', ')}${others}`;
  const stored = appended.length === 0 && failed.every(part => part.stored === 'no') ? 'no' : 'unknown';
  const error = Object.assign(new Error(message, { cause: failed[0].cause }), failed[0], { message, stored, failed, appended });
  delete error.stream;
  call.settle(Promise.reject(error));
}
