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
  /** True if the list already has matches, and the search looks for others. */
  isFurther = false;
  /** Matches that have come live since. */
  #arrived = 0;
  #hasFinish = false;
  #finishHasArrived = false;
  #characters = 0;
  /** @type {import('./visit.js').Visit | null} */
  #run = null;

  /**
   * @param {import('./visit.js').Visit} visit
   * @param {import('./pages.js').Pages} pages
   * @param {number} wanted events
   * @param {(items: Item[]) => void} take gets each page
   */
  constructor(visit, pages, wanted, take) {
    this.visit = visit;
    this.pages = pages;
    this.wanted = wanted;
    this.take = take;
  }

  /** Starts, or continues behind the last page that was taken. */
  async run() {
    const run = (this.#run = this.visit.part());
    this.failure = null;
    this.#become('running');
    try {
      while (this.state === 'running' && !run.isOver) {
        this.#page(await this.pages.read(this.wanted - this.found, run));
      }
    } catch (failure) {
      if (!run.isOver) {
        this.failure = /** @type {Error} */ (failure);
        this.#become('failed');
      }
    }
    run.end();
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

  /** @param {{id?: string, finish?: boolean}[]} messages those that the list has got live */
  noteLive(messages) {
    this.#arrived += messages.filter(({ id, finish }) => id && !finish).length;
    this.#finishHasArrived ||= messages.some(({ finish }) => finish);
    this.gaps += messages.filter(({ id }) => !id).length;
  }

  /** The events that were found or have come live, without the stream's finish. */
  get matches() {
    return this.found - Number(this.#hasFinish) + (this.isFurther ? 0 : this.#arrived);
  }

  /** True while further pages may be read. */
  get isOpen() {
    return this.state !== 'full' && this.state !== 'ended';
  }

  /** @param {'stopped' | 'full'} state `full` is for good */
  stop(state = 'stopped') {
    this.#run?.end();
    if (this.isOpen) {
      this.#become(state);
    }
  }

  /** @param {Search['state']} state */
  #become(state) {
    this.state = state;
    this.visit.draw();
  }

  /** Says how far the search has come, and what it may have missed. */
  get report() {
    const { backwards, looked, at, complete, incomparable, newestBy } = this.pages;
    const way = backwards ? 'back' : 'up';
    const end = `, ${way} to the stream’s ${backwards ? 'beginning' : 'end'}`;
    const reached = this.state === 'ended' && complete ? end : at === undefined ? '' : `, ${way} to ${dateTime(at)}`;
    const none = this.isFurther ? 'no further match' : 'no match';
    const matches = this.matches === 0 ? none : this.matches === 1 ? '1 match' : `${count(this.matches)} matches`;
    const arrived = this.#arrived > 0 && !this.isFurther ? ` (${count(this.#arrived)} new)` : '';
    // The server reads an event again if it has to index the keys first.
    const result = `Looked at ${newestBy ? 'the keys' : events(looked)}${reached}: ${matches}${arrived}`;
    const sentence = {
      running: looked === 0 ? 'Searching.' : `Searching. ${result} so far.`,
      stopped: `Stopped. ${result} so far.`,
      failed: `${result} so far.`,
      full: `${result}. Press ${backwards ? 'Older' : 'Newer'} to search further.`,
      ended: `${result}.`,
    }[this.state];
    const gaps = this.gaps === 0 ? '' : ` ${this.gaps === 1 ? 'A gap' : `${count(this.gaps)} gaps`} couldn’t be searched.`;
    const remarks = [
      !complete && this.pages.cause,
      incomparable > 0 && `The filter skipped ${events(incomparable)} with a value of another type.`,
      (this.#hasFinish || this.#finishHasArrived) && 'The last row is the stream’s finish.',
    ];
    return [sentence + gaps, ...remarks].filter(Boolean).join(' ');
  }
}
