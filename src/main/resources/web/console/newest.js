// The newest event of each stream on a page, and its age.

// @ts-expect-error The build puts lit-html there.
import { html, nothing } from '../lit-html/lit-html.js';
import { parsePage } from '../client/messages.js';
import { read } from './api.js';
import { dateTime, duration } from './format.js';

const SHOWN_CHARS = 300;
/** A stream is silent if its newest event is older than a minute, and so many times as old as that of most others. A few streams show no norm. */
const SILENT_FACTOR = 10;
const SILENT_MS_MIN = 60_000;
const COMPARED_MIN = 5;

/** @typedef {{stream: string, tail?: string | null, finished?: boolean}} Listed */

export class Newest {
  /** @type {Map<string, {tail?: string | null, at?: number, text: string}>} */
  #known = new Map();
  #usualAt = 0;

  /**
   * @param {import('./visit.js').Visit} visit
   * @param {Listed[]} streams only those with a new tail are read
   */
  async load(visit, streams) {
    const tails = new Map(streams.map(({ stream, tail }) => [stream, tail]));
    this.#known = new Map([...this.#known].filter(([stream]) => tails.get(stream)));
    let open = [...tails.keys()].filter(stream => tails.get(stream) && tails.get(stream) !== this.#known.get(stream)?.tail);
    while (open.length > 0) {
      const request = { method: 'POST', headers: { 'Content-Type': 'application/json' }, body: JSON.stringify({ streams: open }) };
      const page = parsePage((await read(visit, 'v1/tails?n=1', request)).text(), 'streams', entry => parsePage(entry));
      for (const { stream, events: [event] = [], complete, problem } of page.streams) {
        const text = `${complete ? '' : 'Newer events may be missing. '}${event?.raw ?? event?.content_type ?? problem?.detail ?? ''}`;
        this.#known.set(stream, { tail: complete ? tails.get(stream) : undefined, at: event?.at, text: text.slice(0, SHOWN_CHARS) });
      }
      open = open.filter(stream => page.next && stream > page.next);
    }
    const times = [...this.#known.values()].flatMap(({ at }) => at ?? []).sort((a, b) => a - b);
    this.#usualAt = times.length < COMPARED_MIN ? 0 : times[times.length >> 1];
  }

  /** @param {Listed} listed */
  view({ stream, finished }) {
    const { at, text } = this.#known.get(stream) ?? {};
    const ageMs = Math.max(0, Date.now() - (at ?? 0));
    const isSilent = !finished && ageMs > Math.max(SILENT_MS_MIN, SILENT_FACTOR * (Date.now() - this.#usualAt));
    const age = isSilent ? `silent for ${duration(ageMs)}` : `${duration(ageMs)} ago`;
    return html`<p class="latest">${at ? html`<time class=${isSilent ? 'silent' : ''} title=${dateTime(at)}>${age}</time>` : nothing}<code>${text}</code></p>`;
  }
}
