// The pending events of a group that no consumer works on, because they wait for their time.

import { json } from './api.js';
import { count, duration } from './format.js';

/**
 * A sentence about those among the first 1,000 pending events; empty if there are none.
 *
 * @param {import('./visit.js').Visit} visit
 * @param {string} path the group's
 */
export async function delayed(visit, path) {
  /** @type {{events: {state: string, due_in_ms: number}[], next: string | null}} */
  const { events, next } = await json(visit, `${path}/pending?limit=1000`);
  const waits = events.filter(({ state }) => state === 'delayed').map(event => event.due_in_ms);
  if (waits.length === 0) {
    return '';
  }
  return `Delayed: ${count(waits.length)} of ${next ? 'the first ' : ''}${count(events.length)} pending. The next of these is due in ${duration(Math.min(...waits))}.`;
}
