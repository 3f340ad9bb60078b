// Makes a file of the events in a range. The file says what it lacks.

import { Csv } from './csv.js';
import { count, events } from './format.js';
import { endsWithFinish, whole } from './message.js';
import { pace } from './pace.js';

export const EVENTS_MAX = 100_000;
/** The page that passes this size is the last one. */
export const CHARACTERS_MAX = 64 << 20;
/** Size of the pieces that are handed to the browser. */
const PIECE_CHARACTERS = 256 << 10;

/** @typedef {import('./pages.js').Item} Item */

export class Export {
  events = 0;
  gaps = 0;
  /** True if one of the events is the stream's finish. */
  hasFinish = false;
  /** Why the file ends before its range does; empty if it doesn't. */
  cut = '';

  /**
   * @param {import('./visit.js').Visit} visit the export's own. Its end ends the file with the events that have come
   * @param {import('./pages.js').Pages} pages
   * @param {'ndjson' | 'csv'} format
   * @param {(gap: import('./pages.js').Gap) => string} inWords
   */
  constructor(visit, pages, format, inWords) {
    this.visit = visit;
    this.pages = pages;
    this.format = format;
    this.inWords = inWords;
  }

  /** Says what the file lacks; empty if it is whole. */
  get lack() {
    const gaps = this.gaps === 0 ? '' : `The range has ${this.gaps === 1 ? 'a gap' : `${count(this.gaps)} gaps`}.`;
    return [this.cut, gaps, this.pages.complete ? '' : this.pages.cause].filter(Boolean).join(' ');
  }

  /** The file, with its oldest event first. Fails only if no page could be read. */
  async file() {
    const items = await this.#read();
    const pieces = [];
    let piece = '';
    for await (const line of this.format === 'csv' ? this.#csv(items) : this.#ndjson(items)) {
      piece += line;
      if (piece.length > PIECE_CHARACTERS) {
        pieces.push(new Blob([piece]));
        piece = '';
      }
      await pace();
    }
    return new Blob([...pieces, piece], { type: this.format === 'csv' ? 'text/csv' : 'application/x-ndjson' });
  }

  async #read() {
    const { pages, visit } = this;
    const wanted = Number(pages.range.last) || Infinity;
    /** @type {Item[][]} */
    const read = [];
    let characters = 0;
    while (!pages.ended && this.events < wanted && !this.cut) {
      if (this.events >= EVENTS_MAX || characters > CHARACTERS_MAX) {
        this.#cutShort('The download has reached its limit');
        break;
      }
      try {
        const items = await pages.read(Math.min(wanted, EVENTS_MAX) - this.events, visit);
        const texts = items.filter(item => typeof item === 'string');
        read.push(items);
        this.hasFinish ||= endsWithFinish(items);
        this.events += texts.length;
        this.gaps += items.length - texts.length;
        characters += texts.map(text => String(text).length).reduce((sum, length) => sum + length, 0);
        visit.draw();
      } catch (failure) {
        if (read.length === 0) {
          throw visit.isOver ? new Error('The download was stopped.') : failure;
        }
        this.#cutShort(visit.isOver ? 'The download was stopped' : `The download failed (${/** @type {Error} */ (failure).message})`);
      }
    }
    return (pages.backwards ? read.reverse() : read).flat();
  }

  /** @param {string} cause */
  #cutShort(cause) {
    this.cut = `${cause} after ${events(this.events)}, so ${this.pages.backwards ? 'older' : 'newer'} ones may be missing.`;
  }

  /**
   * Lines as the server writes them. JSON has line breaks only between its tokens.
   *
   * @param {Item[]} items
   */
  *#ndjson(items) {
    for (const item of items) {
      yield `${typeof item === 'string' ? item.replace(/[\r\n]/g, ' ') : JSON.stringify(item)}\n`;
    }
    yield `${JSON.stringify({ type: 'end', complete: !this.lack, ...(this.lack && { detail: this.lack }) })}\n`;
  }

  /** @param {Item[]} items */
  async *#csv(items) {
    const csv = new Csv();
    const rows = [];
    for (const item of items) {
      if (typeof item === 'string') {
        const event = whole(item);
        rows.push(event.finish ? csv.finish(event, JSON.parse(event.payload).reason) : csv.event(event, event.payload, event.isJson));
      } else {
        rows.push(csv.note(this.inWords(item)));
      }
      await pace();
    }
    if (this.lack) {
      rows.push(csv.note(this.lack));
    }
    // Without a byte order mark, Excel takes UTF-8 for a local code page.
    yield `\uFEFF${csv.head}`;
    for (const row of rows) {
      yield csv.line(row);
    }
  }
}
