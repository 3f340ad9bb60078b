// Reads stored events: the newest ones, or a range.
import { parse, parsePage } from './messages.js';
import { TIMES } from './network.js';
import { optionsOf } from './options.js';
import { NDJSON } from './payloads.js';
import { errorOf, unusable } from './problems.js';
import { addressOf, askForText } from './requests.js';
import { reading } from './retries.js';

/** @import * as Api from '../../../../../packaging/npm/tidemark.js' */

const TAIL_OPTIONS = ['url', 'token', 'before', 'filter', 'view', 'deadlineMs', 'signal', 'useFetch'];
const READ_OPTIONS = ['url', 'token', 'after', 'before', 'from', 'to', 'order', 'limit', 'filter', 'newestBy', 'view', 'onGap', 'deadlineMs',
  'signal', 'useFetch'];
const FIRST_PAGE_EVENTS = 1_000;
const PAGE_EVENTS = 5_000;
/** Further time for a page, which may have 16 MiB and come from object storage. */
export const PAGE_MS = 110_000;

/** @type {typeof Api.tail} */
export async function tail(stream, n, given) {
  const options = optionsOf(given, TAIL_OPTIONS);
  const { url, view, filter, before, signal } = options;
  n ??= 10;
  const address = before
    ? addressOf(url, stream, 'events', { order: 'desc', before, limit: n, on_gap: 'continue', view, filter })
    : addressOf(url, stream, 'tail', { n, view, filter });
  const ask = async (/** @type {number} */ silenceMs) => linesOfTail(await askForText(address, options, { accept: NDJSON, silenceMs, signal }));
  const { lines, end } = await reading(ask, Infinity, options, 0);
  if (!before) return { events: lines, ...end };
  const gaps = lines.reverse().filter(line => line.type === 'gap');
  return { events: lines.filter(line => !line.type), ...end, complete: end.complete && gaps.length === 0, next: null, gaps };
}

/**
 * @param {string} text
 * @returns {{lines: any[], end: any}} throws unless the last line is the end
 */
function linesOfTail(text) {
  const lines = text.trimEnd().split('\n').map(parse);
  const { type, ...end } = lines.pop();
  if (type !== 'end') throw Object.assign(new Error(end.detail ?? 'the answer was cut off'), type === 'error' && end);
  return { lines, end };
}

/**
 * @param {string} stream
 * @param {Api.RangeOptions} [given]
 * @returns {ReturnType<typeof Api.read>}
 */
export async function* read(stream, given) {
  const options = optionsOf(given, READ_OPTIONS);
  const { url, after, before, from, to, order, limit = Infinity, filter, newestBy, view, signal } = options;
  if (!(limit >= 0)) throw unusable("the option 'limit' must be a number of events, from 0");
  const onGap = options.onGap ?? (gap => {
    throw errorOf('gap', `events of '${stream}' are missing (${gap.reason}); the option 'onGap' reads on`, { gap });
  });
  const query = { after: after === 'earliest' ? undefined : after, before, from: timeOf(from), to: timeOf(to), order, filter, newest_by: newestBy, view };
  const descends = order === 'desc';
  const abort = new AbortController();
  const stop = () => abort.abort(signal?.reason);
  const pageOf = (/** @type {number} */ events) => {
    const address = addressOf(url, stream, 'events', { ...query, on_gap: 'continue', limit: events });
    const ask = async (/** @type {number} */ silenceMs) => wholePage(stream, await askForText(address, options, { silenceMs, signal: abort.signal }));
    return reading(ask, TIMES.answer + PAGE_MS, { ...options, signal: abort.signal });
  };
  signal?.throwIfAborted();
  signal?.addEventListener('abort', stop);
  try {
    /** @type {Promise<Page> | undefined} */
    let ahead;
    for (let left = limit, isFirst = true; left > 0; isFirst = false) {
      const page = await (ahead ?? pageOf(Math.min(left, isFirst ? FIRST_PAGE_EVENTS : PAGE_EVENTS)));
      query[descends ? 'before' : 'after'] = page.next ?? undefined;
      // Once a read is known to be long, the server reads the next page while this one is parsed.
      ahead = !isFirst && page.next && left > page.events.length ? pageOf(Math.min(left - page.events.length, PAGE_EVENTS)) : undefined;
      ahead?.catch(() => {}); // the next round throws
      for (const item of inReadingOrder(page, descends)) {
        signal?.throwIfAborted();
        if (typeof item !== 'string') {
          await onGap(item);
          continue;
        }
        const event = parse(item);
        if (!event.finish) {
          left--;
          yield event;
        }
      }
      if (page.hint && !page.complete) throw errorOf('incomplete', page.hint);
      if (!page.next) return;
    }
  } finally {
    signal?.removeEventListener('abort', stop);
    abort.abort();
  }
}

/** @param {Date | string | number | undefined} time */
export function timeOf(time) {
  return time instanceof Date ? time.toISOString() : time;
}

/** @typedef {{events: string[], gaps: Omit<Api.Gap, 'earliest'>[], next: string | null, complete: boolean, hint?: string}} Page */

/**
 * @param {string} stream
 * @param {string} text
 * @returns {Page} throws if the page lacks events for which it has no gap
 */
function wholePage(stream, text) {
  const page = parsePage(text, 'events', event => event);
  if (!page.lacks_newest && (page.next || page.complete || page.hint)) return page;
  throw errorOf('unavailable', `a part of stream '${stream}' can't be read now`, { retryable: true });
}

/**
 * @param {Page} page
 * @param {boolean} descends
 * @returns {(Page['events'][0] | Page['gaps'][0])[]} the events, with each gap before the first event beyond it
 */
function inReadingOrder({ events, gaps }, descends) {
  /** Makes the ids of adopted streams sort as texts too. */
  const sortable = (/** @type {string | null} */ id) => (id ?? '').split('-').map(part => part.padStart(20, '0')).join();
  const idOf = (/** @type {string} */ event) => /"id": *"([^"]*)"/.exec(event)?.[1] ?? null;
  /** @type {ReturnType<typeof inReadingOrder>} */
  const items = [...events];
  for (const gap of gaps) {
    const beyond = items.findIndex(item => typeof item === 'string' && sortable(idOf(item)) > sortable(gap.from) !== descends);
    items.splice(beyond < 0 ? items.length : beyond, 0, gap);
  }
  return items;
}
