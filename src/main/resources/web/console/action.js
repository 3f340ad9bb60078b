// A change that somebody asks for, and its outcome.

import { Unanswered } from './api.js';

/** @typedef {import('./visit.js').Visit} Visit */

export class Action {
  isBusy = false;
  failed = false;
  /** The outcome in words; empty before the first one. */
  said = '';

  /** @param {Visit} visit */
  constructor(visit) {
    this.visit = visit;
  }

  /**
   * Does nothing while the last change is under way. A change outlasts its screen, but never its token.
   *
   * @param {(visit: Visit) => Promise<string>} change returns the outcome in words
   * @param {string} [ifUnknown] advice for a change without a response
   */
  async run(change, ifUnknown = 'The change may or may not have been made.') {
    if (this.isBusy) {
      return;
    }
    this.isBusy = true;
    this.failed = false;
    this.said = '';
    this.visit.draw();
    try {
      this.said = await change(this.visit.root);
    } catch (failure) {
      this.said = failure instanceof Unanswered ? `${failure.message} ${ifUnknown}` : /** @type {Error} */ (failure).message;
      this.failed = true;
    }
    this.isBusy = false;
    this.visit.draw();
  }
}

/** Lets a button with `data-once` ignore the second click of a double click, and a held key. A change can be over before these come. */
export function ignoreRepeats() {
  /** @param {Event} event */
  const ignore = event => {
    if (/** @type {Element} */ (event.target).closest('[data-once]')) {
      event.preventDefault();
      event.stopPropagation();
    }
  };
  addEventListener('click', event => event.detail > 1 && ignore(event), true);
  addEventListener('keydown', event => event.repeat && event.key === 'Enter' && ignore(event), true);
}
