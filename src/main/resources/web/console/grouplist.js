// Reads the groups of all streams.

import { json } from './api.js';

/** A page covers at most 1,000 streams with groups, and may be empty. One look reads at most so many pages. */
const PAGES_MAX = 20;

/**
 * @typedef {object} GroupList
 * @property {import('./groups.js').Group[]} groups
 * @property {{stream: string, detail: string}[]} unavailable streams whose groups can't be read
 * @property {string | null} next the stream after which the list continues
 * @property {boolean} complete false if a part of the cluster hasn't reported its groups
 */

/**
 * Reads pages until they have so many groups.
 *
 * @param {import('./visit.js').Visit} visit
 * @param {{limit: number, trouble: boolean, after?: string, prefix?: string}} query
 */
export async function listGroups(visit, { limit, trouble, after = '', prefix = '' }) {
  /** @type {GroupList} */
  const list = { groups: [], unavailable: [], next: after, complete: true };
  for (let pages = 0, room = limit; pages < PAGES_MAX && room > 0 && list.next !== null; pages++) {
    const query = new URLSearchParams({ limit: String(room), trouble: String(trouble), ...(list.next && { after: list.next }), ...(prefix && { prefix }) });
    const page = await json(visit, `v1/groups?${query}`);
    list.groups.push(...page.groups);
    list.unavailable.push(...page.unavailable);
    list.next = page.next;
    list.complete &&= !page.missing_shards;
    room -= page.groups.length + page.unavailable.length;
  }
  return list;
}
