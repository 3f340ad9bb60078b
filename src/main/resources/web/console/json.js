// Reads the text of JSON without JSON.parse, which would round large numbers. The text is valid, but it may be cut anywhere.

/** A filter's path has at most so many steps. Deeper values get no path. */
const DEPTH_MAX = 8;
const TOKEN = /"[^"\\]*(?:\\.[^"\\]*)*(?:(")|\\?$)|[{}[\],:]|[^\s"{}[\],:]+/gs;

/** @typedef {(string | number)[]} Path Names and indexes that lead from the payload to a value. */

/**
 * @typedef {object} Token
 * @property {'name' | 'string' | 'number' | 'word' | 'open' | 'close' | 'cut'} kind a word is `true`, `false` or `null`
 * @property {string} text
 * @property {number} start
 * @property {Path | null} path of the value that the token is, opens or closes
 */

/**
 * All tokens but commas and colons.
 *
 * @param {string} json
 * @returns {Generator<Token>}
 */
export function* tokensOf(json) {
  /** @type {Path} */
  const steps = [];
  let wantsName = false;
  const path = () => (steps.length > DEPTH_MAX ? null : [...steps]);
  for (const { 0: text, 1: closed, index: start = 0 } of json.matchAll(TOKEN)) {
    const last = steps.length - 1;
    const step = steps[last];
    if (text === ',') {
      wantsName = typeof step === 'string';
      steps[last] = typeof step === 'number' ? step + 1 : step;
    } else if (text === '{' || text === '[') {
      yield { kind: 'open', text, start, path: path() };
      wantsName = text === '{';
      steps.push(wantsName ? '' : 0);
    } else if (text === '}' || text === ']') {
      steps.pop();
      wantsName = false;
      yield { kind: 'close', text, start, path: path() };
    } else if (closed && wantsName) {
      steps[last] = stringOf(text);
      wantsName = false;
      yield { kind: 'name', text, start, path: null };
    } else if (text !== ':') {
      const cut = text[0] === '"' ? !closed : last >= 0 && start + text.length === json.length;
      const kind = cut ? 'cut' : closed ? 'string' : /^[tfn]/.test(text) ? 'word' : 'number';
      yield { kind, text, start, path: wantsName ? null : path() };
    }
  }
}

/**
 * @param {string} literal a whole string of JSON, with its quotes
 * @returns {string}
 */
export const stringOf = literal => (literal.includes('\\') ? JSON.parse(literal) : literal.slice(1, -1));

/**
 * @typedef {object} Field
 * @property {Path} path
 * @property {Token['kind']} kind `open` for an array, or an object that isn't taken apart
 * @property {string} text the value as it was written
 */

/**
 * The fields of an object, with those of the objects in it. An array is one value. If a name repeats, the last one counts.
 *
 * @param {string} json
 * @returns {Map<string, Field>} by a key that is the same for the same path; empty if the text is no object
 */
export function fieldsOf(json) {
  /** @type {Map<string, Field>} */
  const fields = new Map();
  if (!/^\s*\{/.test(json)) {
    return fields;
  }
  /** @type {{path: Path, start: number} | null} the value that is being passed over */
  let whole = null;
  for (const { kind, text, start, path } of tokensOf(json)) {
    if (!path?.length) {
      continue;
    }
    if (whole) {
      if (kind === 'close' && path.length === whole.path.length) {
        fields.set(JSON.stringify(path), { path, kind: 'open', text: json.slice(whole.start, start + 1) });
        whole = null;
      }
    } else if (kind === 'open') {
      const isTakenApart = text === '{' && path.length < DEPTH_MAX && !/^\s*\}/.test(json.slice(start + 1));
      whole = isTakenApart ? null : { path, start };
    } else if (kind !== 'close') {
      fields.set(JSON.stringify(path), { path, kind, text });
    }
  }
  if (whole) {
    fields.set(JSON.stringify(whole.path), { path: whole.path, kind: 'cut', text: json.slice(whole.start) });
  }
  return fields;
}

/**
 * Finds the end of an object or array, much faster than `tokensOf`.
 *
 * @param {string} json
 * @param {number} start index of the opening bracket
 * @returns {number} index behind the closing bracket
 */
export function endOf(json, start) {
  let depth = 0;
  let inString = false;
  for (let at = start; at < json.length; at++) {
    const char = json[at];
    if (inString) {
      inString = char !== '"';
      at += char === '\\' ? 1 : 0;
    } else if (char === '"') {
      inString = true;
    } else if (char === '{' || char === '[') {
      depth++;
    } else if ((char === '}' || char === ']') && --depth === 0) {
      return at + 1;
    }
  }
  throw new Error('The server’s answer was cut off.');
}
