// Shows the characters that would reorder or hide users' text as JSON escapes, such as \u202e. Within a JSON string, that keeps its meaning.

/** Control and format characters, separators of lines and paragraphs, and the fillers that look like nothing. */
const INVISIBLE = /[\p{Cc}\p{Cf}\p{Zl}\p{Zp}\u115f\u1160\u3164\uffa0]/u;
/** Layout, the joiners within emoji and words of other scripts, and the tags of a flag. */
const HARMLESS = /[\t\n]|\r\n|(?<=[^\p{ASCII}\p{Cf}])[\u200c\u200d](?=[^\p{ASCII}\p{Cf}])|\u{1f3f4}[\u{e0061}-\u{e007a}]{4,6}\u{e007f}/u;
const EITHER = new RegExp(`(${HARMLESS.source})|${INVISIBLE.source}`, 'gu');

const BLANK = /^[\p{Z}\p{Default_Ignorable_Code_Point}\u2800]+$/u;

/** The end of a template's text before a value that is used, not read. */
const NOT_SHOWN = /\s(?:href|value|\.\w+|data-[\w-]+)="?$/;

/** @param {string} character */
function escaped(character) {
  return character
    .split('')
    .map(unit => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`)
    .join('');
}

/** @param {string} text */
export function visible(text) {
  return INVISIBLE.test(text) ? text.replace(EITHER, (found, harmless) => harmless ?? escaped(found)) : text;
}

/**
 * Escapes a name that would look like nothing, such as a space.
 *
 * @param {string} name
 */
export const visibleName = name => (BLANK.test(name) ? escaped(name) : name);

/**
 * A view of lit-html with all its texts made visible, also those of nested templates and lists.
 *
 * @param {unknown} view
 * @returns {unknown}
 */
export function visibleView(view) {
  if (typeof view === 'string') {
    return visible(view);
  }
  if (Array.isArray(view)) {
    return view.map(visibleView);
  }
  if (view && typeof view === 'object' && 'strings' in view && 'values' in view) {
    const { strings, values } = /** @type {{strings: string[], values: unknown[]}} */ (view);
    return {
      ...view,
      values: values.map((value, i) => {
        const shown = visibleView(value);
        return shown !== value && typeof value === 'string' && NOT_SHOWN.test(strings[i]) ? value : shown;
      }),
    };
  }
  return view;
}
