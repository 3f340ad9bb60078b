// The life of a screen, or of a part of one. A visit has one token. Its end stops its requests, timers and listeners, and those of its parts.

/**
 * @typedef {object} Visitor
 * @property {string | null} token
 * @property {() => void} draw
 * @property {(reason: string) => void} refused called if the server responds with 401
 */

export class Visit {
  /** Why a request of this visit is still waiting; empty if none is late. */
  holdup = '';
  /** @type {Visit} the visit that lasts as long as the token */
  root = this;
  /** @type {Set<Visit>} */
  #parts = new Set();
  #end = new AbortController();

  /** @param {Visitor} visitor */
  constructor(visitor) {
    this.visitor = visitor;
    this.draw = visitor.draw;
    this.signal = this.#end.signal;
  }

  /** A visit that ends with this one, or earlier. */
  part() {
    const part = new Visit(this.visitor);
    part.root = this.root;
    this.#parts.add(part);
    part.onEnd(() => this.#parts.delete(part));
    if (this.isOver) {
      part.end();
    }
    return part;
  }

  end() {
    this.#end.abort();
    this.#parts.forEach(part => part.end());
  }

  get isOver() {
    return this.signal.aborted;
  }

  /** @returns {string} the holdup of this visit, or else of a part */
  get anyHoldup() {
    return this.holdup || ([...this.#parts].map(part => part.anyHoldup).find(Boolean) ?? '');
  }

  /** @param {() => void} cleanUp */
  onEnd(cleanUp) {
    if (this.isOver) {
      cleanUp();
    } else {
      this.signal.addEventListener('abort', cleanUp);
    }
  }

  /**
   * Resolves after a time, or at the end of the visit.
   *
   * @param {number} ms
   * @returns {Promise<void>}
   */
  sleep(ms) {
    const sleep = this.part();
    const timer = setTimeout(() => sleep.end(), ms);
    sleep.onEnd(() => clearTimeout(timer));
    return new Promise(resolve => sleep.onEnd(resolve));
  }
}
