// Turns the text of the search field into a filter, and a value into a condition.

/** A longer value would leave no room in a filter. */
const LITERAL_MAX = 300;
/** A phrase in straight, curly or angle quotes, or else a word. Phones and editors replace straight quotes. */
const TERM = /(?:"([^"]+)"|["“”„«»]([^"“”„«»]+)["“”«»]|[‘‚](.+?)[’‘])(?=\s|$)|\S+/g;

/** A filter that ends with a condition as {@link conditionOf} and {@link headerCondition} write it. */
const LAST_VALUE = /^(?:(.*) && )?(@(?:\.\w+|\[(?:\d+|'(?:[^'\\]|\\.)*')\])+|header\("[^"]+"\)) == (?:"(?:[^"\\]|\\.)*"|[\w.+-]+)$/s;

/**
 * True if a search is a filter: it begins with `@`, `!`, `(` or a function. Any other search is words.
 *
 * @param {string} search
 */
export const isFilter = search => /^\s*([@!(]|(contains|has_text|has_text_any_case|header|starts_with|number|text)\()/.test(search);

/**
 * The filter for a search; empty for none. The payload's text must have each word and each "phrase in quotes". Other quotes are part of
 * their word, so that `"level":"error"` is searched as it stands. Curly ones also find straight ones.
 *
 * @param {string} search
 * @param {{case?: string}} [place] words match in any case if its `case` is `any`
 */
export function filterOf(search, place = {}) {
  if (isFilter(search)) {
    return search;
  }
  const test = place.case === 'any' ? 'has_text_any_case' : 'has_text';
  return [...search.matchAll(TERM)]
    .map(([word, straight, double, single]) => {
      const term = straight ?? double ?? single ?? word;
      const spellings = new Set([term, term.replace(/[“”„]/g, '"').replace(/[‘’]/g, "'")]);
      const tests = [...spellings].map(spelling => `${test}(@, ${JSON.stringify(spelling)})`).join(' || ');
      return spellings.size === 1 ? tests : `(${tests})`;
    })
    .join(' && ');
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

/**
 * The condition that a header has this value, or begins like a long one.
 *
 * @param {string} name
 * @param {string} value
 */
export function headerCondition(name, value) {
  const header = `header(${JSON.stringify(name)})`;
  const start = [...value].slice(0, LITERAL_MAX / 2).join('');
  return start === value ? `${header} == ${JSON.stringify(value)}` : `starts_with(${header}, ${JSON.stringify(start)})`;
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
 * @param {{case?: string}} [place]
 */
export function narrowed(search, condition, place) {
  const filter = filterOf(search, place).trim();
  if (filter === '') {
    return condition;
  }
  if (filter.includes('||')) {
    return `(${filter}) && ${condition}`;
  }
  return ` && ${filter} && `.includes(` && ${condition} && `) ? filter : `${filter} && ${condition}`;
}

/**
 * The path of the value that was chosen last, and the search without its condition. Null if a search doesn't end with one.
 *
 * @param {string} search
 */
export function lastChosen(search) {
  const [, rest = '', path] = (isFilter(search) && LAST_VALUE.exec(search)) || [];
  return path ? { path, rest } : null;
}
