// Reads events and their payloads.
/** @import * as Api from '../../../../../packaging/npm/tidemark.js' */

const QUOTE = 0x22;
const BACKSLASH = 0x5c;
const OPEN_LIST = 0x5b;
const CLOSE_LIST = 0x5d;
const OPEN_OBJECT = 0x7b;
const CLOSE_OBJECT = 0x7d;

/**
 * Reads a message. `raw` is the exact text of the payload, JSON or not: JSON.parse rounds numbers above 2^53. `data` always comes last.
 *
 * @param {string} text
 * @returns {any}
 */
export function parse(text) {
  const message = JSON.parse(text);
  const data = text.indexOf(',"data":');
  return Object.defineProperty(message, 'raw', { value: data < 0 ? message.text ?? damagedText(message) : text.slice(data + 8, -1) });
}

/**
 * Reads an object whose first list has events. Each event is cut out of the text, so that it has `raw`.
 *
 * @param {string} text
 * @param {string} field name of the list
 * @param {(text: string) => unknown} parseItem
 * @returns {any}
 */
export function parsePage(text, field = 'events', parseItem = parse) {
  const events = [];
  for (let at = 0, depth = 0, start = 0, list = 0; at < text.length; at++) {
    const code = text.charCodeAt(at);
    if (code === QUOTE) {
      at = closingQuote(text, at);
    } else if (code === OPEN_OBJECT || code === OPEN_LIST) {
      if (++depth === 3) start = at;
      if (depth === 2 && code === OPEN_OBJECT) return JSON.parse(text);
      if (depth === 2) list = at + 1;
    } else if (code === CLOSE_OBJECT || code === CLOSE_LIST) {
      if (--depth === 2) events.push(parseItem(text.slice(start, at + 1)));
      if (depth === 1) return { ...JSON.parse(text.slice(0, list) + text.slice(at)), [field]: events };
    }
  }
  throw new Error('the answer was cut off');
}

/**
 * @param {string} text
 * @param {number} opening
 * @returns {number} the text's length if the string has no end
 */
function closingQuote(text, opening) {
  for (let at = opening + 1; at < text.length; at++) {
    const code = text.charCodeAt(at);
    if (code === QUOTE) return at;
    if (code === BACKSLASH) at++;
  }
  return text.length;
}

/**
 * @param {{content_type?: string, base64?: string}} event
 * @returns {string | undefined} a payload of text that isn't UTF-8, with U+FFFD for each bad byte
 */
function damagedText({ content_type: type = '', base64 }) {
  if (base64 === undefined || !/^text\//i.test(type)) return undefined;
  return new TextDecoder().decode(bytesOf({ base64 }));
}

/** @type {typeof Api.bytesOf} */
export function bytesOf({ base64, text, raw, data }) {
  if (base64 !== undefined) return Uint8Array.from(atob(base64), char => char.charCodeAt(0));
  return new TextEncoder().encode(text ?? raw ?? JSON.stringify(data));
}
