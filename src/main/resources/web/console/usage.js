// The bytes of streams and folders, counted and written as `tidemark streams list` does. The server lists streams only, so they are added up here.

// @ts-expect-error The build puts lit-html there.
import { html } from '../lit-html/lit-html.js';
import { json } from './api.js';

/** @typedef {{stream: string, live_bytes?: number, archive_bytes?: number, missing_members?: number[]}} Listed */
/** @typedef {{archive: number, live: number, isWhole: boolean}} Sum */

export const SIZE_MEANS = 'Disk space in the archive plus memory in Redis, so recent events count twice';

const UNITS = ['B', 'kB', 'MB', 'GB', 'TB'];
const LISTED = 1000;
/** Pages of the open folder that are added up. A folder after these gets one page of its own. */
const PAGES_MAX = 20;
const FRESH_MS = 5_000;
/** A sum stays for this multiple of the time that it took. */
const REST_FACTOR = 50;

/** @param {number} bytes */
export function size(bytes) {
  let unit = 0;
  let number = bytes;
  for (; number >= 1000 && unit < UNITS.length - 1; unit++) {
    number /= 1000;
  }
  return `${number.toFixed(unit === 0 || number >= 100 ? 0 : 1)} ${UNITS[unit]}`;
}

/** @param {Listed} stream */
const sumOf = stream => ({
  archive: stream.archive_bytes ?? 0,
  live: stream.live_bytes ?? 0,
  isWhole: stream.live_bytes !== undefined && !stream.missing_members,
});

/** @param {Sum} sum */
const total = sum => `${sum.isWhole ? '' : '≥ '}${size(sum.archive + sum.live)}`;

/** @param {Sum} sum */
const parts = sum => `${size(sum.archive)} in archives and ${size(sum.live)} in Redis`;

/** @param {Sum | undefined} sum */
const cell = sum => html`<td role="cell" class="number bytes" title=${sum ? parts(sum) : ''}>${sum ? total(sum) : ''}</td>`;

/** @param {Listed} stream */
export const sizeCell = stream => cell(sumOf(stream));

/**
 * The sums of a folder and of those directly in it. A folder that the pages don't reach has none.
 *
 * @param {import('./visit.js').Visit} visit
 * @param {string} prefix
 * @param {number} pagesMax
 */
async function addUp(visit, prefix, pagesMax) {
  /** @type {Map<string, Sum>} */
  const sums = new Map([[prefix, { archive: 0, live: 0, isWhole: true }]]);
  const query = new URLSearchParams({ seam: 'true', limit: String(LISTED), ...(prefix && { prefix }) });
  /** @type {string | null} */
  let next = '';
  let lacksShards = false;
  for (let pages = 0; pages < pagesMax && next !== null; pages++) {
    /** @type {{streams: Listed[], next: string | null, missing_shards?: number[]}} */
    const page = await json(visit, `v1/streams?${query}`);
    for (const stream of page.streams) {
      const one = sumOf(stream);
      const slash = stream.stream.indexOf('/', prefix.length);
      for (const folder of slash < 0 ? [prefix] : [prefix, stream.stream.slice(0, slash + 1)]) {
        const sum = sums.get(folder) ?? { archive: 0, live: 0, isWhole: true };
        sums.set(folder, { archive: sum.archive + one.archive, live: sum.live + one.live, isWhole: sum.isWhole && one.isWhole });
      }
    }
    lacksShards ||= Boolean(page.missing_shards);
    next = page.next;
    query.set('after', next ?? '');
  }
  for (const [folder, sum] of sums) {
    sum.isWhole &&= !lacksShards && !next?.startsWith(folder);
  }
  return sums;
}

export class FolderBytes {
  /** @type {Map<string, Sum>} */
  #sums = new Map();
  #page = '';
  #untilMs = 0;

  /**
   * @param {import('./visit.js').Visit} visit
   * @param {string} prefix the open folder
   * @param {string[]} folders those in it that the page shows
   */
  async load(visit, prefix, folders) {
    const page = JSON.stringify([prefix, folders[0]]);
    if (page === this.#page && Date.now() < this.#untilMs) {
      return;
    }
    const beganMs = Date.now();
    const sums = await addUp(visit, prefix, PAGES_MAX);
    for (const folder of folders.filter(one => !sums.has(one))) {
      const sum = (await addUp(visit, folder, 1)).get(folder);
      if (sum) {
        sums.set(folder, sum);
      }
    }
    this.#page = page;
    this.#sums = sums;
    this.#untilMs = Date.now() + FRESH_MS + REST_FACTOR * (Date.now() - beganMs);
  }

  /** @param {string} folder */
  cell(folder) {
    return cell(this.#sums.get(folder));
  }

  /** @param {string} prefix */
  summary(prefix) {
    const sum = this.#sums.get(prefix);
    const text = sum && sum.archive + sum.live > 0 ? `${total(sum)}: ${parts(sum)}` : '';
    return html`<span class="usage" title=${text && SIZE_MEANS}>${text}</span>`;
  }
}
