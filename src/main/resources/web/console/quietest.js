// The streams whose newest event is oldest. The server lists by name only, so they are sorted here.

import { json } from './api.js';
import { timeOf } from './format.js';

export const COMPARED_MAX = 10_000;
const LISTED = 1000;

/**
 * A page like the server's, from the next `COMPARED_MAX` streams. Those without a known event come first.
 *
 * @param {import('./visit.js').Visit} visit
 * @param {URLSearchParams} query that of the page in the order of names
 */
export async function quietest(visit, query) {
  const asked = new URLSearchParams(query);
  asked.set('limit', String(LISTED));
  asked.delete('delimiter');
  const found = [];
  let page;
  let missing;
  for (let listed = 0; listed < COMPARED_MAX && page?.next !== null; listed += LISTED) {
    page = await json(visit, `v1/streams?${asked}`);
    for (const stream of page.streams) {
      found.push({ stream, at: timeOf(stream.tail) ?? 0 });
    }
    missing ??= page.missing_shards;
    asked.set('after', page.next);
  }
  const streams = found.sort((a, b) => a.at - b.at).slice(0, Number(query.get('limit'))).map(({ stream }) => stream);
  return { streams, next: page.next, missing_shards: missing };
}
