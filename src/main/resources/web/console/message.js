// Events as texts. A payload is never parsed as JSON: that would round large numbers. `data` is the last field of an event, so the text
// before it can be parsed, and the text after it is the payload, character for character.

const DATA = ',"data":';

/** So much of a payload is kept for a row. The whole is fetched when somebody opens the event. */
const SHOWN = 1000;

/** Takes a message of a subscription, or an event of a page, apart. An event gets `payload`, the beginning of its text. */
export function apart(text) {
  const { base64, ...message } = whole(text);
  if (message.payload !== undefined) {
    message.payload = (base64 === undefined ? message.payload : shownOf(base64, message.content_type)).slice(0, SHOWN);
  }
  return message;
}

/** The same with all of the payload: JSON, text or base64. */
export function whole(text) {
  const data = text.indexOf(DATA);
  if (data < 0) {
    const { text: plain, ...message } = JSON.parse(text);
    return { ...message, payload: plain ?? message.base64, isJson: false };
  }
  return { ...JSON.parse(`${text.slice(0, data)}}`), payload: text.slice(data + DATA.length, -1), isJson: true };
}

/**
 * True if the newest event of a page is the finish of its stream, which passes every filter.
 *
 * @param {import('./pages.js').Item[]} items oldest first
 */
export function endsWithFinish(items) {
  const last = items.findLast(item => typeof item === 'string');
  return last !== undefined && whole(last).finish === true;
}

/**
 * Text that isn't UTF-8 comes as base64. It is shown as text, with U+FFFD for each bad byte.
 *
 * @param {string} base64
 * @param {string} [type] the event's media type
 */
function shownOf(base64, type) {
  if (!/^text\//i.test(type)) {
    return base64;
  }
  return new TextDecoder().decode(Uint8Array.from(atob(base64.slice(0, 8 * SHOWN)), char => char.charCodeAt(0)));
}

/** The same JSON on many lines. Numbers, strings and the order of fields stay as they are. The text may be cut, also within a string. */
export function indented(json) {
  const out = [];
  const line = depth => out.push('\n', '  '.repeat(depth));
  let depth = 0;
  const tokens = /"[^"\\]*(?:\\.[^"\\]*)*"?|[{}[\],:]|[^\s"{}[\],:]+/gs;
  const all = json.match(tokens) ?? [];
  all.forEach((token, i) => {
    if (token === '{' || token === '[') {
      out.push(token);
      if (!isEnd(all[i + 1])) {
        line(++depth);
      }
    } else if (isEnd(token)) {
      if (all[i - 1] !== '{' && all[i - 1] !== '[') {
        line(--depth);
      }
      out.push(token);
    } else {
      out.push(token === ':' ? ': ' : token);
      if (token === ',') {
        line(depth);
      }
    }
  });
  return out.join('');
}

const isEnd = token => token === '}' || token === ']';

/** Bytes as people look at them: place, numbers, characters. */
export function dump(bytes) {
  const lines = [];
  for (let at = 0; at < bytes.length; at += 16) {
    const part = [...bytes.subarray(at, at + 16)];
    const numbers = part.map(byte => byte.toString(16).padStart(2, '0')).join(' ');
    const characters = part.map(byte => (byte >= 32 && byte < 127 ? String.fromCharCode(byte) : '·')).join('');
    lines.push(`${at.toString(16).padStart(6, '0')}  ${numbers.padEnd(47)}  ${characters}`);
  }
  return lines.join('\n');
}
