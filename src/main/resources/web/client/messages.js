// Reads events and their payloads.
/** @import * as Api from '../../../../../packaging/npm/tidemark.js' */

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
    const char = text[at];
    if (char === '"') {
      for (at++; at < text.length && text[at] !== '"'; at++) at += text[at] === '\\' ? 1 : 0;
    } else if (char === '{' || char === '[') {
      if (++depth === 3) start = at;
      if (depth === 2 && char === '{') return JSON.parse(text);
      if (depth === 2) list = at + 1;
    } else if (char === '}' || char === ']') {
      if (--depth === 2) events.push(parseItem(text.slice(start, at + 1)));
      if (depth === 1) return { ...JSON.parse(text.slice(0, list) + text.slice(at)), [field]: events };
    }
  }
  throw new Error('the answer was cut off');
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
