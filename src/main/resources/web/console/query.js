// Turns the text of the search field into a filter, and a value into a condition.

/** A longer value would leave no room in a filter. */
const LITERAL_MAX = 300;

/**
 * True if a search is a filter: it begins with `@`, `!`, `(` or a function. Any other search is words.
 *
 * @param {string} search
 */
export const isFilter = search => /^\s*([@!(]|(contains|starts_with|number|text)\()/.test(search);

/**
 * The filter for a search; empty for none. The payload's text must have each word and each "phrase in quotes". Other quotes are part of
 * their word, so that `"level":"error"` is searched as it stands.
 *
 * @param {string} search
 */
export function filterOf(search) {
  if (isFilter(search)) {
    return search;
  }
  return [...search.matchAll(/"([^"]+)"(?=\s|$)|\S+/g)]
    .map(([word, phrase]) => anySpelling(phrase ?? word))
    .join(' && ');
}

/**
 * The condition that a payload has a text. JSON escapes backslashes, and many writers also escape all that isn't ASCII.
 *
 * @param {string} text
 */
function anySpelling(text) {
  const escaped = text.replaceAll('\\', '\\\\');
  const ascii = escaped.replace(/[\u0080-\uffff]/g, unit => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`);
  const conditions = [...new Set([text, escaped, ascii])].map(spelling => `contains(text(@), ${JSON.stringify(spelling)})`);
  return conditions.length === 1 ? conditions.join('') : `(${conditions.join(' || ')})`;
}

/**
 * The condition that a value is the same as this one; null if a filter can't say so.
 *
 * @param {{kind: string, text: string, path: import('./json.js').Path | null}} value its text stays as it was written
 */
export function conditionOf({ kind, text, path }) {
  const isComparable = kind === 'string' || kind === 'number' || kind === 'word';
  return path && isComparable && text.length <= LITERAL_MAX ? `@${path.map(stepOf).join('')} == ${text}` : null;
}

/** @param {string | number} step */
function stepOf(step) {
  if (typeof step === 'number') {
    return `[${step}]`;
  }
  if (/^[A-Za-z_]\w*$/.test(step)) {
    return `.${step}`;
  }
  const escaped = JSON.stringify(step).slice(1, -1);
  return `['${escaped.replace(/\\.|'/g, found => (found === '\\"' ? '"' : found === "'" ? "\\'" : found))}']`;
}

/**
 * A search that also demands a condition.
 *
 * @param {string} search
 * @param {string} condition
 */
export function narrowed(search, condition) {
  const filter = filterOf(search).trim();
  if (filter === '') {
    return condition;
  }
  if (filter.includes('||')) {
    return `(${filter}) && ${condition}`;
  }
  return ` && ${filter} && `.includes(` && ${condition} && `) ? filter : `${filter} && ${condition}`;
}
