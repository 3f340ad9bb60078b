// Sends the events of one or more calls as one request, and gives each call its own outcome.
import { cursorWithin, sameGeneration } from './cursors.js';
import { CONTENT_REFUSALS, Identity } from './identities.js';
import { withKeepalive } from './keepalive.js';
import { isKnown, isTidemarks, isTimeout, isTooSlow, isUnsettled, mayPass, TIMES, tryMs } from './network.js';
import { joinedBody } from './payloads.js';
import { errorOf, PROBLEM } from './problems.js';
import { addressOf, ask, redirectOf } from './requests.js';
import { pauseMs, sleep } from './retries.js';

/** @import * as Api from '../../../../../packaging/npm/tidemark.js' */
/** @import { Call } from './calls.js' */
/** @import { WholeResponse } from './dispatch.js' */
/** @import { Lane } from './lanes.js' */

/** @typedef {{calls: Call[], epoch: number, failure?: any, isFinal?: boolean}} SharedTry A batch's failed try in a shared request. */

/**
 * Tries until each call is stored, refused for good, or out of time. Never rejects.
 *
 * @param {Lane} lane
 * @param {Call[]} calls
 * @param {import('./producers.js').Producer} producer
 * @param {SharedTry} [tried]
 * @returns {Promise<void>}
 */
export function sendBatch(lane, calls, producer, tried) {
  const identity = new Identity(producer, tried?.epoch, calls[0].hasKeys);
  if (tried?.failure) identity.note(calls, tried.failure);
  return sendAs(identity, lane, calls, tried);
}

/**
 * @param {Identity} identity
 * @param {Lane} lane
 * @param {Call[]} calls
 * @param {SharedTry} [tried]
 * @returns {Promise<void>}
 */
async function sendAs(identity, lane, calls, tried) {
  let isFixed = Boolean(tried?.failure && isUnsettled(tried.failure));
  /** @type {Call[] | undefined} an earlier body that the server may have stored in place of these calls */
  let earlier;
  let guard = guardOf(lane, calls[0]);
  let timeouts = 0;
  for (let failures = 0; calls.some(call => call.isOpen); failures++) {
    // A request without an outcome has to be repeated as it was.
    if (!isFixed && !calls.every(call => call.isOpen)) calls = calls.filter(call => call.isOpen);
    const sent = earlier ?? calls;
    try {
      if (calls[0].options.sameStream && lane.isReplaced) throw replacementOf(lane.stream);
      if (failures === 0 && tried?.isFinal) throw tried.failure;
      for (const call of calls) call.stored = 'unknown';
      handOut(lane, sent, await postBatch(lane, sent, { ...identity.headers, ...guard }, timeouts));
      identity.forget();
      if (!earlier) return;
      identity.renew();
      earlier = undefined;
      isFixed = false;
    } catch (/** @type {any} */ failure) {
      isFixed ||= isUnsettled(failure);
      identity.note(sent, failure);
      const isChanged = failure.type === `${PROBLEM}body_changed`;
      const other = isChanged && !calls[0].hasKeys ? identity.otherThan(sent) : undefined;
      if (other) isFixed = true;
      const stored = isFixed || identity.mayHaveStored(calls[0], failure) ? 'unknown' : 'no';
      for (const call of calls) call.stored = stored;
      const bytes = bytesOfBatch(sent);
      lane.routes.size.failed(bytes, failure);
      if (isTimeout(failure) && timeouts++ === 0) lane.allowForUpload(calls, tryMs(bytes) - tryMs(0));
      // Without an identity, the calls are sent again only while nothing can be stored.
      const mayFollow = identity.headers !== undefined || (stored === 'no' && (!failure.status || isTidemarks(failure)));
      const maySplit = mayFollow && (!isFixed || calls[0].hasKeys) && calls.length > 1;
      if (other) {
        earlier = other;
      } else if (guard && failure.status === 412) {
        // In the same generation, only another writer has come between.
        if (sameGeneration(failure.cursor, lane.cursor)) guard = undefined;
        else calls.forEach(call => call.fail(replacementOf(lane.stream), stored));
      } else if (!isFixed && identity.yieldsTo(failure)) {
        continue;
      } else if (maySplit && isTooSlow(failure, bytes) && !isTidemarks(failure) && !identity.hasRepeated) {
        identity.hasRepeated = true;
      } else if (maySplit && (CONTENT_REFUSALS.includes(failure.status) || isTooSlow(failure, bytes) || (isChanged && calls[0].hasKeys))) {
        for (const half of [calls.slice(0, calls.length >> 1), calls.slice(calls.length >> 1)]) {
          identity.renewUnlessNeeded();
          await sendAs(identity, lane, half);
        }
      } else if (mayFollow && mayPass(failure)) {
        lane.failOverdue(failure);
        await pauseForRetry(calls, failure, failures, stored);
      } else {
        calls.forEach(call => call.fail(failure, stored));
      }
    }
  }
}

/**
 * Pauses, and fails the calls that have no time for another try.
 *
 * @param {Call[]} calls
 * @param {any} failure
 * @param {number} failures number of failures before this one
 * @param {'no' | 'unknown'} stored
 */
async function pauseForRetry(calls, failure, failures, stored) {
  /** @param {number} time */
  const failUnlessLaterThan = time => calls.filter(call => !(call.until > time)).forEach(call => call.fail(failure, stored));
  const left = Math.max(0, ...calls.map(call => call.until - Date.now()));
  const pause = Math.min(failure.retry_after_ms ?? 0, left / 2) + pauseMs(failures) / 5;
  failUnlessLaterThan(Date.now() + pause);
  if (calls.some(call => call.isOpen)) await sleep(pause);
  // A page may have slept for longer than the server remembers.
  failUnlessLaterThan(Date.now() - TIMES.answer);
}

/**
 * @param {Lane} lane
 * @param {Call} call
 * @returns {Record<string, string> | undefined} the header that keeps `sameStream` from creating a stream; only where order is final at once
 */
function guardOf({ cursor }, call) {
  return call.options.sameStream && !call.hasCondition && !call.payload.hasKeys && cursor?.startsWith('1') ? { 'If-Match': `"${cursor}"` } : undefined;
}

/**
 * @param {Call[]} calls
 * @returns {{type: string, body: import('./payloads.js').Body}} the same for each try, on either route
 */
export function bodyOfBatch(calls) {
  return calls.length > 1 ? joinedBody(calls.map(call => call.sharedPayload)) : calls[0].sharedPayload;
}

/** @param {Call[]} calls */
function bytesOfBatch(calls) {
  return calls.reduce((sum, call) => sum + call.bytes, 0);
}

/**
 * @param {Lane} lane
 * @param {Call[]} calls
 * @param {Record<string, string>} headers
 * @param {number} timeouts earlier tries that got no response in time
 * @returns {Promise<Api.Appended & {ids?: string[]}>}
 */
async function postBatch(lane, calls, headers, timeouts) {
  const { url, keepalive, finish, finishAfterIdle, expireAfter, ifMatch, ifEmpty } = calls[0].options;
  const ids = calls.length > 1 || undefined;
  const key = calls.length > 1 ? undefined : calls[0].key;
  const { type, body } = key === undefined ? bodyOfBatch(calls) : calls[0].payload;
  const address = (ids ?? finish ?? finishAfterIdle ?? expireAfter) === undefined
    ? lane.address ??= addressOf(url, lane.stream, 'events')
    : addressOf(url, lane.stream, 'events', { ids, finish, finish_after_idle: finishAfterIdle, expire_after: expireAfter });
  headers['Content-Type'] = type;
  if (key !== undefined) headers['Idempotency-Key'] = key;
  if (ifMatch !== undefined) headers['If-Match'] = `"${`${ifMatch}`.replaceAll('"', '')}"`;
  if (ifEmpty) headers['If-None-Match'] = '*';
  const bytes = bytesOfBatch(calls);
  const began = performance.now();
  const until = began + tryMs(bytes, timeouts);
  const post = async (keepalive = false) => {
    const answer = await ask(address, calls[0].access, { method: 'POST', headers, body, until, keepalive });
    lane.routes.size.carried(bytes, performance.now() - began);
    lane.routes.noteSupport(answer);
    return acknowledgementIn(answer, address);
  };
  return keepalive ? withKeepalive(calls[0], post) : post();
}

/**
 * @param {Lane} lane
 * @param {Call[]} calls
 * @param {Api.Appended & {ids?: string[], skipped?: number[]}} whole the acknowledgement, which loses those two
 */
export function handOut(lane, calls, whole) {
  const { ids } = whole;
  const skipped = whole.skipped && new Set(whole.skipped);
  if (ids !== undefined) delete whole.ids;
  if (skipped) delete whole.skipped;
  const isNew = lane.cursor !== undefined && !sameGeneration(lane.cursor, whole.cursor);
  lane.isReplaced = isNew && Boolean(calls[0].options.sameStream);
  if (isNew) {
    const replacement = replacementOf(lane.stream);
    if (lane.isReplaced) return calls.forEach(call => call.fail(replacement, 'yes'));
    console.warn(`${replacement.message}. A new stream has begun; the option 'sameStream' makes this an error`);
  }
  // After its own finish, a writer that uses the name again means a new stream.
  lane.cursor = whole.finished ? undefined : whole.cursor;
  let at = 0;
  for (const call of calls) {
    const count = call.payload.lines;
    const last = calls.length > 1 && ids?.[at + count - 1];
    let own = last ? { ...whole, count, first: ids[at], last, cursor: cursorWithin(whole.cursor, last) } : whole;
    if (last && skipped) own = withoutSkipped(own, ids.slice(at, at + count).filter((_, index) => !skipped.has(at + index)));
    call.settle(call.key === undefined ? own : asByHeader(own));
    at += count;
  }
}

/**
 * @param {Api.Appended} all the result of a call, as if all its events were stored now
 * @param {string[]} stored the ids of those that were
 * @returns {Api.Appended}
 */
function withoutSkipped(all, stored) {
  const { length } = stored;
  return { ...all, count: length, duplicates: all.count - length, duplicate: length === 0, first: stored[0] ?? all.first, last: stored.at(-1) ?? all.last };
}

/**
 * @param {Api.Appended} result of a call with one key
 * @returns {Api.Appended} the same whether or not the call has shared its request
 */
function asByHeader({ duplicates = 0, ...rest }) {
  return { ...rest, count: rest.count + duplicates };
}

/** @param {string} stream */
function replacementOf(stream) {
  const detail = `stream '${stream}' has expired or was deleted since the last append, and its earlier events are gone`;
  return errorOf('generation_changed', detail, { stored: 'no' });
}

/**
 * Status 200 alone proves nothing: after a redirect with 301, 302 or 303, fetch sends a GET, and another server may accept anything.
 *
 * @param {WholeResponse} answer to an append, with a status of success
 * @param {URL} address
 * @returns {Promise<Api.Appended>} the server's acknowledgement; rejects if the answer isn't one
 */
async function acknowledgementIn(answer, address) {
  const text = await answer.text();
  let fields;
  try {
    fields = JSON.parse(text);
  } catch (cut) {
    if (/json/.test(answer.headers.get('Content-Type') ?? '')) throw cut;
  }
  if (isAcknowledgement(fields)) return fields;
  throw noAcknowledgement(answer, address, answer.redirected && Array.isArray(fields?.events) ? 'no' : 'unknown');
}

/** @param {any} fields */
export function isAcknowledgement(fields) {
  return typeof fields?.first === 'string' && typeof fields.last === 'string' && (fields.count > 0 || fields.duplicates > 0);
}

/**
 * @param {WholeResponse} answer
 * @param {URL} address
 * @param {'no' | 'unknown'} stored
 */
export function noAcknowledgement(answer, address, stored) {
  const retryable = isKnown(address) && (answer.redirected || !/json/.test(answer.headers.get('Content-Type') ?? ''));
  return Object.assign(new Error(`the answer isn't an acknowledgement of Tidemark${redirectOf(answer)}`), { retryable, stored });
}
