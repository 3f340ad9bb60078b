// The state of a collection, and the sources of its copies.

// @ts-expect-error The build puts lit-html there.
import { html, nothing } from '../lit-html/lit-html.js';
import { duration } from './format.js';
import { link } from './place.js';
import { visibleName } from './visible.js';

/** Enough for the fields before a copy's payload. */
const HEAD_BYTES = 2_000;

/** @param {{settings: {collect?: string}, collecting?: {lag_ms: number, backfill: boolean, trouble: string | null}}} stream */
export function collectionFacts({ settings: { collect: prefix }, collecting }) {
  return collecting
    ? html`<p class="facts collecting">
        <span>Collects <a href=${link({ prefix })}>${visibleName(prefix || 'all streams')}</a></span>
        <span>lag <b>${collecting.lag_ms > 0 ? duration(collecting.lag_ms) : 'none'}</b></span>
        <span>backfill <b>${collecting.backfill ? 'under way' : 'done'}</b></span>
        ${collecting.trouble ? html`<span class="trouble">${collecting.trouble}</span>` : nothing}
      </p>`
    : nothing;
}

/** @param {Uint8Array} payload of a copy or a notice */
export function sourceLink(payload) {
  const head = new TextDecoder().decode(payload.subarray(0, HEAD_BYTES));
  const [, name, event] = /^\{"stream":("(?:[^"\\]|\\.)*"),"generation":"\w+"(?:,"id":"([\w-]+)")?/.exec(head) ?? [];
  const stream = name && JSON.parse(name);
  return stream ? html`<p class="quiet source">${event ? 'Copied from' : 'About'} <a href=${link({ stream, event })}>${visibleName(stream)}</a></p>` : nothing;
}
