// Reads a stream's history page by page, with or without a filter.

import { read, streamPath } from './api.js';
import { rankOf } from './ids.js';
import { endOf } from './json.js';
import { pace } from './pace.js';

/** Most events in the list. */
export const ROWS = 400;
/** Most events that one request asks for. */
const LIMIT_MAX = 5000;
const EVENTS = '"events":[';

/** @typedef {{after?: string, before?: string, from?: string, last?: string}} Range Without a part, it begins with the newest events. */
/** @typedef {{type: 'gap', from: string | null, to: string | null, reason: string, events?: number}} Gap */
/** @typedef {string | Gap} Item An event, as the text that the server sent, or a gap. */

export class Pages {
  /** True once the server has said that no page follows. */
  ended = false;
  /** False if the server has left out events, and has named no gap for them. */
  complete = true;
  /** The reason, while the pages aren't complete. */
  cause = 'A part of the stream couldn’t be read.';
  /** Events that a filter was applied to. */
  looked = 0;
  /** Those of them that were left out with a value of another type. */
  incomparable = 0;
  /** @type {number | undefined} the time that a search has reached */
  at;
  /** @type {string | undefined} the stream's end, if the range begins there */
  end;
  #next = null;
  #gaps = new Set();

  /**
   * Reads forwards `after` a cursor or `from` a time, and backwards otherwise.
   *
   * @param {string} stream
   * @param {string} filter empty for none
   * @param {Range} range
   * @param {string} [newestBy] the path of the key, for only the newest event of each
   */
  constructor(stream, filter, range, newestBy = '') {
    this.newestBy = newestBy;
    this.isSearch = Boolean(filter || newestBy);
    this.stream = stream;
    this.filter = filter;
    this.range = range;
    this.backwards = Boolean(range.last || range.before || !(range.after || range.from));
  }

  /**
   * Reads the next page, which may be empty. After a failure, the next call reads the same page.
   *
   * @param {number} most events
   * @param {import('./visit.js').Visit} visit
   * @returns {Promise<Item[]>} oldest first
   */
  async read(most, visit) {
    const limit = Math.min(most, LIMIT_MAX);
    let before = this.#next ?? (this.range.last ? undefined : this.range.before);
    if (this.newestBy && before && !this.#next) {
      // The newer pages must replace events too, as with the server's own `next`.
      before += `~${(await read(visit, streamPath(this.stream, '/tail?n=0'))).json().cursor}`;
    }
    if (this.backwards && !before && !this.newestBy) {
      // Only a filtered tail lists its gaps. Pages always do.
      return this.#tail(this.filter ? limit : 1, visit);
    }
    const { after, from } = this.range;
    const start = this.#next ? { after: this.#next } : from ? { from } : after === 'earliest' ? {} : { after };
    const query = { limit, on_gap: 'continue', ...(this.backwards ? { order: 'desc', ...(before && { before }) } : start) };
    const page = await this.#ask('/events', { ...query, ...(this.newestBy && { newest_by: this.newestBy }) }, visit);
    this.complete &&= page.complete || (page.next !== null && !page.hint);
    if (page.hint && !page.complete) {
      this.cause = `The server says: ${page.hint}.`;
    }
    return this.#take(page, this.backwards ? page.events.reverse() : page.events, page.next);
  }

  async #tail(n, visit) {
    const page = await this.#ask('/tail', { n }, visit);
    this.end = page.cursor;
    this.complete = page.complete || Boolean(page.next || page.gaps?.length);
    return this.#take(page, page.events, page.next ?? (page.events.length === n ? idOf(page.events[0]) : null));
  }

  #take({ gaps = [], searched }, events, next) {
    this.#next = next;
    this.ended = next === null;
    this.looked += searched?.events ?? 0;
    this.incomparable += searched?.incomparable ?? 0;
    this.at = searched?.at ?? this.at;
    const items = [...events];
    for (const gap of gaps) {
      const key = JSON.stringify(gap);
      if (!this.#gaps.has(key)) {
        this.#gaps.add(key);
        items.splice(placeOf(gap, items), 0, { type: 'gap', ...gap });
      }
    }
    return items;
  }

  async #ask(route, query, visit) {
    const parameters = new URLSearchParams({ ...query, ...(this.filter && { filter: this.filter }) });
    const page = await pageOf((await read(visit, streamPath(this.stream, `${route}?${parameters}`))).text());
    visit.signal.throwIfAborted();
    return page;
  }
}

/** Parses a page, but leaves each event a text. */
async function pageOf(text) {
  const events = [];
  let at = text.indexOf(EVENTS) + EVENTS.length;
  while (text[at] === '{') {
    const end = endOf(text, at);
    events.push(text.slice(at, end));
    at = text[end] === ',' ? end + 1 : end;
    await pace();
  }
  return { ...JSON.parse(`{${EVENTS}${text.slice(at)}`), events };
}

const idOf = event => /"id":"([^"]+)"/.exec(event)[1];

/** The index of the first item behind a gap. */
function placeOf({ from }, items) {
  const rank = from ? rankOf(from) : -1n;
  let low = 0;
  for (let high = items.length; low < high; ) {
    const middle = (low + high) >> 1;
    const id = typeof items[middle] === 'string' ? idOf(items[middle]) : items[middle].from;
    if (id && rankOf(id) > rank) {
      high = middle;
    } else {
      low = middle + 1;
    }
  }
  return low;
}
