// The form of a request that several streams share. A part has the very bytes that its stream's own route would get, under a head line,
// so the server recognizes a retry on either route.
import { isAcknowledgement, noAcknowledgement } from './batches.js';
import { asError } from './calls.js';
import { tryMs } from './network.js';
import { lengthOf } from './payloads.js';
import { ask, streamsAddress } from './requests.js';

/** @import * as Api from '../../../../../packaging/npm/tidemark.js' */
/** @import { WholeResponse } from './dispatch.js' */
/** @import { Body } from './payloads.js' */

/** @typedef {{head: string, body: Body, bytes: number}} Framed */

const BEYOND_ASCII = /[^\0-\x7f]/;

/**
 * @param {string} stream
 * @param {string | undefined} producer undefined if the events have keys
 * @param {number} epoch
 * @param {{type: string, body: Body}} content
 * @returns {Framed}
 */
export function partOf(stream, producer, epoch, { type, body }) {
  const bytes = typeof body !== 'string' ? lengthOf(body) : (BEYOND_ASCII.test(body) ? new TextEncoder().encode(body) : body).length;
  const writer = `"stream":${JSON.stringify(`${stream}`)}${producer ? `,"producer":"${producer}","epoch":${epoch},"seq":0` : ''}`;
  return { head: `{${writer},"content_type":${JSON.stringify(`${type}`.trim())},"bytes":${bytes}}`, body, bytes };
}

/**
 * Makes one try. Rejects if the whole request has failed.
 *
 * @param {Framed[]} parts
 * @param {import('./calls.js').Call} first has the options of all
 * @param {boolean} ids asks for the id of each event
 * @returns {Promise<{answer: WholeResponse, outcomes: (Error | Api.Appended & {ids?: string[]})[]}>}
 */
export async function postParts(parts, { options: { url, finishAfterIdle, expireAfter }, access }, ids) {
  const address = streamsAddress(url, '/../events', { ids: ids || undefined, finish_after_idle: finishAfterIdle, expire_after: expireAfter });
  const body = parts.every(part => typeof part.body === 'string')
    ? parts.map(part => `${part.head}\n${part.body}\n`).join('')
    : concatenated(parts.flatMap(part => [`${part.head}\n`, part.body, '\n']));
  const until = performance.now() + tryMs(parts.reduce((sum, part) => sum + part.head.length + part.bytes, 0));
  const headers = { 'Content-Type': 'application/vnd.tidemark.parts' };
  try {
    const answer = await ask(address, access, { method: 'POST', headers, body, until });
    const entries = /json/.test(answer.headers.get('Content-Type') ?? '') ? (await answer.json())?.streams : undefined;
    if (!Array.isArray(entries) || entries.length !== parts.length || !entries.every(entry => entry?.problem || isAcknowledgement(entry))) {
      throw noAcknowledgement(answer, address, 'unknown');
    }
    return { answer, outcomes: entries.map(entry => (entry.problem ? errorOfPart(entry.problem) : entry)) };
  } catch (failure) {
    throw asError(failure);
  }
}

/**
 * @param {Body[]} pieces
 * @returns {Body} a Blob only if a piece is one, because jsdom's Blob can't be sent
 */
function concatenated(pieces) {
  if (!pieces.every(piece => typeof piece === 'string' || ArrayBuffer.isView(piece))) return new Blob(pieces);
  const encoded = pieces.map(piece => (typeof piece === 'string' ? new TextEncoder().encode(piece) : piece));
  const whole = new Uint8Array(encoded.reduce((sum, piece) => sum + piece.length, 0));
  let at = 0;
  for (const piece of encoded) {
    whole.set(piece, at);
    at += piece.length;
  }
  return whole;
}

/** @param {Api.Problem} problem */
export function errorOfPart(problem) {
  return Object.assign(new Error(problem.detail), problem, { problem: problem.type });
}
