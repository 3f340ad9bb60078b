// Makes the body of an append. It is made at the call, so the caller may change its values afterwards.
import { jsonOf } from './json.js';
import { unusable } from './problems.js';
import { typeOf } from './runtime.js';

export const NDJSON = 'application/x-ndjson';
export const ENVELOPES = 'application/vnd.tidemark.events+ndjson';
/** The server splits, decodes or refuses a body of these types, so an envelope would store something else. */
const NOT_PLAIN_BYTES = /^\s*(text|multipart)\/|json|charset|x-www-form-urlencoded/i;
/** The types of a body with an event on each line. */
const MANY_EVENTS = /^[^;]*([nl]d-?json|jsonl|json-?lines|json-?nd)\s*(;|$)/i;
/** For a larger event, Base64 costs more than a request of its own. */
const JOINED_BYTES_MAX = 16 << 10;
const ENVELOPE_CHARS = 36;

/** @typedef {string | Blob | Uint8Array<ArrayBuffer>} Body */

/**
 * @typedef {object} Payload
 * @property {string} type media type of the body
 * @property {Body} body
 * @property {number} [events] their number, unless that is 1
 * @property {number} lines the number of events if the body can be joined with others as lines, else 0
 * @property {Uint8Array} [binary] the bytes of an event that joins others as an envelope
 * @property {boolean} [hasKeys] true if the body is envelopes with an idempotency key in each
 */

/**
 * @param {unknown} value
 * @param {string | undefined} contentType
 * @param {boolean} [finishes] true if the request finishes the stream. An empty body is then no event
 * @param {object} [headers]
 * @returns {Payload}
 */
export function payloadOfOne(value, contentType, finishes, headers) {
  if (headers) {
    if (isBlob(value)) throw unusable("with 'eventHeaders', pass await blob.arrayBuffer() instead of a Blob");
    if (MANY_EVENTS.test(contentType ?? '')) throw unusable("with 'eventHeaders', append() takes one event; use appendAll() for several");
    return payloadOfAll([value], contentType, false, headers);
  }
  if (contentType === undefined) return { type: 'application/json', body: jsonOf(value, 'the value'), lines: 1 };
  if (!/^[!-~][ -~]*$/.test(contentType)) throw unusable("the option 'contentType' isn't a media type such as text/plain");
  const binary = isBlob(value) ? (value.size === 0 ? new Uint8Array() : undefined) : exactBytes(value);
  const body = binary ?? /** @type {Blob} */ (value);
  if (!binary || binary.length > JOINED_BYTES_MAX || NOT_PLAIN_BYTES.test(contentType)) return { type: contentType, body, lines: 0 };
  if (finishes && binary.length === 0) return { type: contentType, body, lines: 0 };
  // The server refuses an empty body.
  return binary.length > 0 ? { type: contentType, body, lines: 1, binary } : { type: ENVELOPES, body: envelopeOf(binary, contentType), lines: 1, binary };
}

/**
 * Refuses what JSON would turn into no headers, such as a Map. The server checks names and values.
 *
 * @param {object | null | undefined} headers
 * @returns {object | undefined} undefined if there are none
 */
export function checkedHeaders(headers) {
  if (headers === undefined || headers === null) return undefined;
  if (typeOf(headers) !== 'Object') throw unusable("an event's headers are an object such as { type: 'paid' }");
  jsonOf(headers, "the object of an event's headers");
  return Object.values(headers).some(value => value !== undefined) ? headers : undefined;
}

/**
 * @param {Payload[]} payloads those that can be joined
 * @returns {{type: string, body: string}} plain lines, unless a payload needs an envelope
 */
export function joinedBody(payloads) {
  if (!payloads.some(({ type, binary }) => binary || type === ENVELOPES)) return { type: NDJSON, body: payloads.map(({ body }) => body).join('\n') };
  return { type: ENVELOPES, body: payloads.map(envelopesOf).join('\n') };
}

/** @param {Payload} payload one that can be joined, or that of {@link payloadOfAll} */
function envelopesOf({ type, body, binary }) {
  if (typeof body !== 'string') return envelopeOf(binary, type);
  return type === ENVELOPES ? body : `{"data":${body.replaceAll('\n', '}\n{"data":')}}`;
}

/**
 * @param {Payload} payload as for {@link envelopesOf}
 * @param {string[]} keys one for each event
 * @returns {Payload}
 */
export function withKeys(payload, keys) {
  const body = envelopesOf(payload).split('\n').map((line, at) => `{"idempotency_key":${JSON.stringify(keys[at])},${line.slice(1)}`).join('\n');
  return { type: ENVELOPES, body, lines: keys.length, events: keys.length, hasKeys: true };
}

/**
 * @param {unknown} key a whole number counts as its digits
 * @param {string} what names the key's source in an error
 * @returns {string}
 */
export function checkedKey(key, what) {
  if (typeof key === 'bigint' || Number.isSafeInteger(key)) return `${key}`;
  if (typeof key === 'string' && /^[ -~]{1,255}$/.test(key) && key.trim()) return key;
  throw unusable(`${what} must be a string of 1 to 255 printable ASCII characters; a function may also return a whole number`);
}

/**
 * @param {Payload} payload
 * @returns {number} about the bytes that it takes in a request
 */
export function sizeOf({ type, body, binary }) {
  if (typeof body === 'string') return body.length;
  return binary ? Math.ceil(binary.length * 4 / 3) + type.length + ENVELOPE_CHARS : lengthOf(body);
}

/** @param {Blob | Uint8Array} bytes */
export function lengthOf(bytes) {
  return ArrayBuffer.isView(bytes) ? bytes.length : bytes.size;
}

/**
 * @param {unknown} value
 * @returns {value is Blob}
 */
function isBlob(value) {
  return ['Blob', 'File'].includes(typeOf(value));
}

/**
 * @param {Iterable<unknown>} values
 * @param {string | undefined} contentType
 * @param {boolean} mayBeEmpty
 * @param {object} [headers] of each event
 * @param {(value: unknown, at: number) => unknown} [see] gets each value, because an iterator gives it only once
 * @returns {Payload}
 */
export function payloadOfAll(values, contentType, mayBeEmpty, headers, see) {
  if (typeof values === 'string' || !values?.[Symbol.iterator]) throw new TypeError('appendAll takes an array of values');
  if (typeOf(values) === 'Uint8Array') throw unusable("appendAll() would make an event of each byte; use append() with 'contentType'");
  const isJson = contentType === undefined;
  const lines = Array.from(values, (value, at) => {
    see?.(value, at);
    return isJson ? jsonOf(value, `the value at index ${at}`) : envelopeOf(value, contentType);
  });
  if (lines.length === 0 && !mayBeEmpty) throw new RangeError('there is nothing to append');
  if (headers) {
    const head = `{"headers":${JSON.stringify(headers)},`;
    const body = lines.map(line => head + (isJson ? `"data":${line}}` : line.slice(1))).join('\n');
    return { type: ENVELOPES, body, lines: lines.length, events: lines.length };
  }
  return { type: isJson ? NDJSON : ENVELOPES, body: lines.join('\n'), lines: isJson ? lines.length : 0, events: lines.length };
}

/**
 * @param {unknown} value
 * @returns {Uint8Array<ArrayBuffer>} a copy
 */
function exactBytes(value) {
  if (typeof value === 'string' && /\p{Surrogate}/u.test(value)) throw unusable("the text has half of a surrogate pair, which UTF-8 can't keep");
  if (typeof value === 'string') return new TextEncoder().encode(value);
  if (ArrayBuffer.isView(value)) return new Uint8Array(value.buffer, value.byteOffset, value.byteLength).slice();
  if (typeOf(value) === 'ArrayBuffer') return new Uint8Array(/** @type {ArrayBuffer} */ (value)).slice();
  throw unusable("with 'contentType', a value is a string, an ArrayBuffer or a view of one; append() also takes a Blob");
}

/**
 * @param {unknown} value
 * @param {string} contentType
 * @returns {string}
 */
function envelopeOf(value, contentType) {
  return JSON.stringify({ content_type: contentType, base64: btoa(Array.from(exactBytes(value), byte => String.fromCharCode(byte)).join('')) });
}
