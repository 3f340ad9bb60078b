// Columns for the fields of JSON events. A field gets its column when it is first seen, and columns only grow, so no row is drawn twice.

import { fieldsOf, stringOf } from './json.js';
import { paintedHeaders, paintedToken } from './painted.js';
import { visible } from './visible.js';

const COLUMNS_MAX = 16;
/** In characters. The last column also takes the room that is left. */
const WIDTH_MAX = 48;
/** Objects with fewer fields are read as easily without columns. */
const FIELDS_MIN = 3;
const SAMPLE = 20;
const OF_A_COPY = ['generation', 'id', 'cursor', 'at'];
/** The key of the column for all headers. No field has that key. */
const HEADERS = '';

/**
 * True if most of the first events are objects with several fields.
 *
 * @param {{payload: string, isJson?: boolean}[]} events
 */
export function suitColumns(events) {
  const sample = events.slice(0, SAMPLE);
  return sample.filter(({ payload, isJson }) => isJson && fieldsOf(payload).size >= FIELDS_MIN).length > sample.length / 2;
}

export class Columns {
  /** The row with the names. */
  head = Object.assign(document.createElement('div'), { className: 'names' });
  /** @type {Map<string, number>} the width of each field's column */
  #widths = new Map();
  #timeWidth = 0;

  constructor() {
    this.head.setAttribute('role', 'presentation');
    this.head.append(cell('Time'));
  }

  /** The value for CSS's `grid-template-columns`. */
  get template() {
    const widths = [...this.#widths.values()];
    const last = `minmax(${widths.pop() ?? WIDTH_MAX}ch, 1fr)`;
    return [...[this.#timeWidth, ...widths].map(width => `${width}ch`), last].join(' ');
  }

  /**
   * The cells of a row, behind its time. Fields that have no column are only in the event's panel.
   *
   * @param {string} time
   * @param {string} json
   * @param {Record<string, string>} [headers]
   * @returns {HTMLElement[] | null} null if no field has a column
   */
  cells(time, json, headers) {
    this.#timeWidth = Math.max(this.#timeWidth, time.length);
    const fields = payloadFirst(fieldsOf(json));
    if (headers && !this.#widths.has(HEADERS)) {
      this.#widths.set(HEADERS, 'Headers'.length);
      this.head.append(cell('Headers'));
    }
    for (const [key, { path }] of fields) {
      if (!this.#widths.has(key) && this.#widths.size < COLUMNS_MAX) {
        const name = visible(path.join('.'));
        this.#widths.set(key, Math.min(WIDTH_MAX, name.length));
        this.head.append(cell(name));
      }
    }
    const cells = [...this.#widths].map(([key, width]) => {
      if (key === HEADERS && headers) {
        const all = cell(paintedHeaders(headers));
        this.#widths.set(key, Math.max(width, Math.min(2 * WIDTH_MAX, (all.textContent?.length ?? 0) + all.childElementCount)));
        return all;
      }
      const field = fields.get(key);
      if (!field) {
        return cell('');
      }
      const shown = visible((field.kind === 'string' ? stringOf(field.text) || '""' : field.text).replace(/[\n\r\t]/g, ' '));
      this.#widths.set(key, Math.max(width, Math.min(WIDTH_MAX, shown.length)));
      return cell(paintedToken(field, shown));
    });
    return [...fields.keys()].some(key => this.#widths.has(key)) ? cells : null;
  }
}

/**
 * Moves the fields that a collection adds to a copy behind the source's name and payload.
 *
 * @param {ReturnType<typeof fieldsOf>} fields
 */
function payloadFirst(fields) {
  const nameOf = (/** @type {{path: unknown[]}} */ { path }) => (path.length === 1 ? `${path[0]}` : '');
  const names = [...fields.values()].map(nameOf);
  if (!['stream', ...OF_A_COPY].every(name => names.includes(name))) {
    return fields;
  }
  return new Map([...fields].sort(([, a], [, b]) => Number(OF_A_COPY.includes(nameOf(a))) - Number(OF_A_COPY.includes(nameOf(b)))));
}

/** @param {string | Node} content */
function cell(content) {
  const span = document.createElement('span');
  span.append(content);
  return span;
}
