// The number of streams in each folder of a page.

import { json } from './api.js';
import { count } from './format.js';

const FRESH_MS = 5_000;
/** The server walks the names, so a count stays for this multiple of the time that it took. */
const REST_FACTOR = 100;

export class FolderSizes {
  /** @type {Map<string, {streams?: number, untilMs: number}>} */
  #known = new Map();

  /**
   * @param {import('./visit.js').Visit} visit
   * @param {string[]} folders
   */
  async load(visit, folders) {
    this.#known = new Map([...this.#known].filter(([folder]) => folders.includes(folder)));
    for (const prefix of folders.filter(folder => (this.#known.get(folder)?.untilMs ?? 0) <= Date.now())) {
      const beganMs = Date.now();
      const page = await json(visit, `v1/tails?n=0&limit=1&count=true&${new URLSearchParams({ prefix })}`);
      this.#known.set(prefix, { streams: page.count, untilMs: Date.now() + FRESH_MS + REST_FACTOR * (Date.now() - beganMs) });
    }
  }

  /** @param {string} folder */
  of(folder) {
    const streams = this.#known.get(folder)?.streams;
    return streams === undefined ? '' : `${count(streams)} ${streams === 1 ? 'stream' : 'streams'}`;
  }
}
