// Events as CSV (RFC 4180), with a column for each field.

import { fieldsOf, stringOf } from './json.js';

/** An event with fields beyond these columns also has its whole payload in the column `event_payload`. */
export const FIELD_COLUMNS_MAX = 200;

const FORMULA_STARTS = /^(?=\s*[=+\-@]|[\t\r])|(?<=[;\t\r\n])(?=[ "]*[=+\-@])/g;

/** Also with separators of thousands, or a decimal comma. */
const SIGNED_NUMBER = /^ *[+-]\.?\d+([.,]\d+)*\.?(e[+-]?\d+)? *$/i;

/** No field's column gets one of these names. */
const OWN_COLUMNS = ['event_id', 'event_time', 'event_headers', 'event_payload', 'missing_events'];

/**
 * A cell that a spreadsheet takes for text. An apostrophe goes before anything that could begin a formula. Spreadsheets that split at semicolons or
 * tabs ignore quotes in the middle of a line, so a formula could also begin behind these signs, or behind a line break. A plain number stays as it is.
 *
 * @param {string} text
 */
export const textCell = text => `"${(SIGNED_NUMBER.test(text) ? text : text.replace(FORMULA_STARTS, "'")).replaceAll('"', '""')}"`;

/** @param {{kind: string, text: string}} value */
const valueCell = ({ kind, text }) => (kind === 'number' || kind === 'word' ? text : textCell(kind === 'string' ? stringOf(text) : text));

/** @param {{id: string, at?: number}} event */
const firstCells = ({ id, at }) => [id, at === undefined ? '' : new Date(at).toISOString()];

/** @typedef {{text: string, cells: number}} Row Lacks the cells of columns that were found later. */

export class Csv {
  #names = ['event_id', 'event_time'];
  /** @type {Map<string, number>} */
  #indexes = new Map();
  #fieldColumns = 0;

  /**
   * @param {{id: string, at?: number, headers?: object}} event
   * @param {string} payload
   * @param {boolean} isJson
   * @returns {Row}
   */
  event(event, payload, isJson) {
    const cells = firstCells(event);
    if (event.headers) {
      cells[this.#column('event_headers')] = textCell(JSON.stringify(event.headers));
    }
    const fields = fieldsOf(isJson ? payload : '');
    let isWhole = fields.size > 0;
    for (const [key, field] of fields) {
      if (!this.#indexes.has(key) && this.#fieldColumns < FIELD_COLUMNS_MAX) {
        this.#fieldColumns++;
        this.#column(key, this.#freeName(field.path.join('.')));
      }
      const index = this.#indexes.get(key);
      if (index === undefined) {
        isWhole = false;
      } else {
        cells[index] = valueCell(field);
      }
    }
    if (!isWhole) {
      cells[this.#column('event_payload')] = isJson && /^\s*[-\d]/.test(payload) ? payload.trim() : textCell(payload);
    }
    return rowOf(cells);
  }

  /**
   * The row of the event that finishes the stream. No event follows it, so its column takes no field's name.
   *
   * @param {{id: string, at?: number}} event
   * @param {string} reason
   * @returns {Row}
   */
  finish(event, reason) {
    const cells = firstCells(event);
    cells[this.#names.push(this.#freeName('stream_finished')) - 1] = textCell(reason);
    return rowOf(cells);
  }

  /**
   * A row that is no event, and tells of missing ones.
   *
   * @param {string} text
   * @returns {Row}
   */
  note(text) {
    const cells = [''];
    cells[this.#column('missing_events')] = textCell(text);
    return rowOf(cells);
  }

  /**
   * The name, or if another column has it, the name with `_2`, `_3` and so on.
   *
   * @param {string} wanted
   */
  #freeName(wanted) {
    const taken = new Set([...OWN_COLUMNS, ...this.#names].map(textCell));
    let name = wanted;
    for (let n = 2; taken.has(textCell(name)); n++) {
      name = `${wanted}_${n}`;
    }
    return name;
  }

  /** @param {string} key */
  #column(key, name = key) {
    const index = this.#indexes.get(key) ?? this.#names.push(name) - 1;
    this.#indexes.set(key, index);
    return index;
  }

  /** The first line. Like `line`, it is asked for when all rows are made. */
  get head() {
    return `${this.#names.map(textCell).join(',')}\r\n`;
  }

  /** @param {Row} row */
  line({ text, cells }) {
    return `${text}${','.repeat(this.#names.length - cells)}\r\n`;
  }
}

/** @param {string[]} cells may have holes */
const rowOf = cells => ({ text: cells.join(','), cells: cells.length });
