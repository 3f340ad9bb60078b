// Reads pages until the list is full or the stream ends. It can be stopped and continued.

import { count, dateTime, events } from './format.js';
import { endsWithFinish } from './message.js';

/** The list is full after so many characters: large events must not fill the browser's memory. */
const CHARACTERS_MAX = 8 << 20;

/** @typedef {import('./pages.js').Item} Item */

export class Search {
  /** @type {'running' | 'stopped' | 'failed' | 'full' | 'ended'} `ended` only if the server has said so */
  state = 'stopped';
  found = 0;
  gaps = 0;
  /** @type {(Error & {problem?: {parameter?: string, position?: number}}) | null} */
  failure = null;
  #hasFinish = false;
  #characters = 0;
  #abort = new AbortController();

  /**
   * @param {import('./pages.js').Pages} pages
   * @param {number} wanted events
   * @param {(items: Item[]) => void} take gets each page
   * @param {() => void} changed called after each page, and when the state changes
   */
  constructor(pages, wanted, take, changed) {
    this.pages = pages;
    this.wanted = wanted;
    this.take = take;
    this.changed = changed;
  }

  /** Starts, or continues behind the last page that was taken. */
  async run() {
    const { signal } = (this.#abort = new AbortController());
    this.failure = null;
    this.#become('running');
    try {
      while (this.state === 'running' && !signal.aborted) {
        this.#page(await this.pages.read(this.wanted - this.found, signal));
      }
    } catch (failure) {
      if (!signal.aborted) {
        this.failure = /** @type {Error} */ (failure);
        this.#become('failed');
      }
    }
  }

  /** @param {Item[]} items */
  #page(items) {
    for (const item of items) {
      if (typeof item === 'string') {
        this.found++;
        this.#characters += item.length;
      } else {
        this.gaps++;
      }
    }
    this.#hasFinish ||= endsWithFinish(items);
    this.take(items);
    const isFull = this.found >= this.wanted || (this.#characters > CHARACTERS_MAX && !this.pages.range.last);
    this.#become(this.pages.ended ? 'ended' : isFull ? 'full' : 'running');
  }

  /** The events that were found, without the stream's finish. */
  get matches() {
    return this.found - Number(this.#hasFinish);
  }

  /** True while further pages may be read. */
  get isOpen() {
    return this.state !== 'full' && this.state !== 'ended';
  }

  /** @param {'stopped' | 'full'} state `full` is for good */
  stop(state = 'stopped') {
    this.#abort.abort();
    if (this.isOpen) {
      this.#become(state);
    }
  }

  /** @param {Search['state']} state */
  #become(state) {
    this.state = state;
    this.changed();
  }

  /** Says how far the search has come, and what it may have missed. */
  get report() {
    const { backwards, looked, at, complete, incomparable, metOlderNode } = this.pages;
    const way = backwards ? 'back' : 'up';
    const end = `, ${way} to the stream’s ${backwards ? 'beginning' : 'end'}`;
    const reached = this.state === 'ended' && complete ? end : at === undefined ? '' : `, ${way} to ${dateTime(at)}`;
    const matches = this.matches === 0 ? 'no match' : this.matches === 1 ? '1 match' : `${count(this.matches)} matches`;
    const result = `Looked at ${events(looked)}${reached}: ${matches}`;
    const sentence = {
      running: looked === 0 ? 'Searching.' : `Searching. ${result} so far.`,
      stopped: `Stopped. ${result} so far.`,
      failed: `${result} so far.`,
      full: `${result}. Press ${backwards ? 'Older' : 'Newer'} to search further.`,
      ended: `${result}.`,
    }[this.state];
    const gaps = this.gaps === 0 ? '' : ` ${this.gaps === 1 ? 'A gap' : `${count(this.gaps)} gaps`} couldn’t be searched.`;
    const remarks = [
      !complete && 'A part of the stream couldn’t be read.',
      incomparable > 0 && `The filter skipped ${events(incomparable)} with a value of another type.`,
      metOlderNode && 'A node has an older version, so escaped text may be missed.',
      this.#hasFinish && 'The last row is the stream’s finish.',
    ];
    return [sentence + gaps, ...remarks].filter(Boolean).join(' ');
  }
}
