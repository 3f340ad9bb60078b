// JSON in colours, with values that can be chosen as a filter. Users' text only ever becomes text nodes.

import { tokensOf } from './json.js';
import { conditionOf } from './query.js';
import { visible } from './visible.js';

/** The rest of a long text stays plain, because each colour costs time. */
const TOKENS_MAX = 1500;

/**
 * A name or value in its colour. A value that a filter can name has the class `value`, and its condition in `data-condition`.
 *
 * @param {Parameters<typeof conditionOf>[0]} token
 * @param {string} shown
 */
export function paintedToken(token, shown = token.text) {
  const span = document.createElement('span');
  const condition = visible(conditionOf(token) ?? '');
  span.textContent = visible(shown);
  span.className = `json-${token.kind}${condition ? ' value' : ''}`;
  if (condition) {
    span.dataset.condition = condition;
    span.title = `Filter by ${condition}`;
  }
  return span;
}

/**
 * The same text in colours, with its invisible characters as escapes.
 *
 * @param {string} json may be cut
 */
export function painted(json) {
  const all = document.createDocumentFragment();
  let end = 0;
  let left = TOKENS_MAX;
  for (const token of tokensOf(json)) {
    if (left-- === 0) {
      break;
    }
    if (token.kind !== 'open' && token.kind !== 'close') {
      all.append(visible(json.slice(end, token.start)), paintedToken(token));
      end = token.start + token.text.length;
    }
  }
  all.append(visible(json.slice(end)));
  return all;
}

/**
 * JSON whose values are buttons. They are one stop for Tab, and the arrow keys move among them.
 *
 * @param {string} json
 * @param {(condition: string) => void} chosen
 */
export function choosable(json, chosen) {
  const code = document.createElement('code');
  code.append(painted(json));
  const values = /** @type {HTMLElement[]} */ ([...code.querySelectorAll('.value')]);
  values.forEach((value, i) => {
    value.setAttribute('role', 'button');
    value.tabIndex = i === 0 ? 0 : -1;
  });
  code.addEventListener('click', ({ target }) => {
    const { condition } = /** @type {HTMLElement} */ (target).dataset;
    if (condition && getSelection()?.isCollapsed) {
      chosen(condition);
    }
  });
  code.addEventListener('keydown', event => {
    const value = /** @type {HTMLElement} */ (event.target);
    const step = { ArrowDown: 1, ArrowRight: 1, ArrowUp: -1, ArrowLeft: -1 }[event.key];
    const next = step && values[values.indexOf(value) + step];
    if (next) {
      event.preventDefault();
      values.forEach(one => (one.tabIndex = one === next ? 0 : -1));
      next.focus();
    } else if ((event.key === 'Enter' || event.key === ' ') && value.dataset.condition) {
      event.preventDefault();
      chosen(value.dataset.condition);
    }
  });
  return code;
}
