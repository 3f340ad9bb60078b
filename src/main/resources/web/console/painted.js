// JSON in colours, with values that can be chosen as a filter. Users' text only ever becomes text nodes.

import { tokensOf } from './json.js';
import { conditionOf, headerCondition } from './query.js';
import { visible } from './visible.js';

/** The rest of a long text stays plain, because each colour costs time. */
const TOKENS_MAX = 1500;
/** Characters of a header's value in a list, so that a trace context leaves room for the payload. */
const HEADER_SHOWN = 20;
const SENDER = 'tidemark-sender';

/**
 * A name or value in its colour. A value that a filter can name has the class `value`, and its condition in `data-condition`.
 *
 * @param {Parameters<typeof conditionOf>[0]} token
 * @param {string} shown
 */
export function paintedToken(token, shown = token.text) {
  return paintedText(`json-${token.kind}`, shown, visible(conditionOf(token) ?? ''));
}

/**
 * An event's headers as `name=value`, each with its condition and a space after it.
 *
 * @param {Record<string, string>} headers
 */
export function paintedHeaders(headers, shownMax = HEADER_SHOWN) {
  const all = document.createDocumentFragment();
  for (const [name, value] of Object.entries(headers)) {
    const start = [...value].slice(0, shownMax).join('');
    all.append(paintedText('event-header', `${name}=${start}${start === value ? '' : '…'}`, visible(headerCondition(name, value))), ' ');
  }
  return all;
}

/**
 * The headers of a row in a list. The sender stands apart, before all text of the writer's choice.
 *
 * @param {Record<string, string>} [all]
 * @returns {{sender?: DocumentFragment, others?: Record<string, string>}}
 */
export function splitHeaders(all) {
  if (all?.[SENDER] === undefined) {
    return { others: all };
  }
  const { [SENDER]: value, ...others } = all;
  const start = [...value].slice(0, HEADER_SHOWN).join('');
  const shown = start === value ? value : `${start}…`;
  const sender = document.createDocumentFragment();
  sender.append(paintedText('event-sender', shown, visible(headerCondition(SENDER, value))), ' '.repeat(Math.max(1, HEADER_SHOWN + 2 - shown.length)));
  return { sender, others: Object.keys(others).length > 0 ? others : undefined };
}

/**
 * @param {string} className
 * @param {string} shown
 * @param {string} condition empty for none
 */
function paintedText(className, shown, condition) {
  const span = document.createElement('span');
  span.textContent = visible(shown);
  span.className = `${className}${condition ? ' value' : ''}`;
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
 * Painted JSON or headers whose values are buttons. They are one stop for Tab, and the arrow keys move among them.
 *
 * @param {DocumentFragment} content
 * @param {(condition: string) => void} chosen
 */
export function choosable(content, chosen) {
  const code = document.createElement('code');
  code.append(content);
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
