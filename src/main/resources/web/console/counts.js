// Counts a stream's events on the server, and shows the most frequent keys.

// @ts-expect-error The build puts lit-html there.
import { html, nothing } from '../lit-html/lit-html.js';
import { json } from './api.js';
import { count } from './format.js';
import { visible } from './visible.js';

/**
 * @typedef {{key: string | null, events: number}} Group
 * @typedef {{from: number, events: number, exact: boolean, complete: boolean, groups?: Group[]}} Bucket
 * @typedef {{from: number, to: number, step_ms: number, exact: boolean, complete: boolean, buckets: Bucket[], next?: string | null}} Counts
 */

const KEYS_SHOWN = 12;

/**
 * Adds up the responses of a count. A key may then have several groups in a bucket.
 *
 * @param {import('./visit.js').Visit} visit
 * @param {string} address with its query
 * @returns {Promise<Counts>}
 */
export async function counted(visit, address) {
  /** @type {Counts} */
  let all = await json(visit, address);
  while (all.next) {
    /** @type {Counts} */
    const later = await json(visit, `${address}&after=${all.next}`);
    const buckets = all.buckets.map(({ from, events, complete, groups = [] }, i) => {
      const more = later.buckets[i];
      return { from, events: events + more.events, exact: complete && more.exact, complete: complete && more.complete, groups: groups.concat(more.groups ?? []) };
    });
    const complete = buckets.every(bucket => bucket.complete);
    all = { ...later, buckets, exact: complete, complete };
  }
  return all;
}

/**
 * The events of each key in all buckets, the most frequent first.
 *
 * @param {Counts} counts
 */
export function totalsOf({ buckets }) {
  /** @type {Map<string | null, number>} */
  const totals = new Map();
  buckets.flatMap(bucket => bucket.groups ?? []).forEach(({ key, events }) => totals.set(key, (totals.get(key) ?? 0) + events));
  return [...totals].map(([key, events]) => ({ key, events })).sort((one, other) => other.events - one.events);
}

/** @param {Group[]} totals */
export function keyList(totals) {
  const others = totals.slice(KEYS_SHOWN);
  const item = (/** @type {string} */ name, /** @type {number} */ events, isKey = false) =>
    html`<li><span class=${isKey ? 'key' : 'quiet'} title=${name}>${name}</span> <b>${count(events)}</b></li>`;
  return html`<ol class="keys" aria-label="Events by key">
    ${totals.slice(0, KEYS_SHOWN).map(({ key, events }) => item(key === null ? 'no key' : visible(key) || '""', events, key !== null))}
    ${others.length > 0 ? item(`${count(others.length)} more`, others.reduce((sum, { events }) => sum + events, 0)) : nothing}
  </ol>`;
}
