// Asks time and again, while somebody looks.

/** @typedef {import('./visit.js').Visit} Visit */

/** Calls an asynchronous function at once, and then always so long after its last end. */
export class Poll {
  /** @type {(Error & {status?: number}) | null} the refusal of the last turn. Failures that may pass never get here */
  failure = null;
  /** @type {Visit | null} */
  #turn = null;

  /**
   * @param {Visit} visit
   * @param {number} everyMs
   * @param {(turn: Visit) => unknown} work
   */
  constructor(visit, everyMs, work) {
    this.visit = visit;
    this.everyMs = everyMs;
    this.work = work;
    document.addEventListener('visibilitychange', () => this.now(), { signal: visit.signal });
    this.now();
  }

  /** Begins a turn in place of the present one. */
  async now() {
    this.#turn?.end();
    const turn = (this.#turn = this.visit.part());
    if (turn.isOver || document.hidden) {
      return;
    }
    let failure = null;
    try {
      await this.work(turn);
    } catch (refused) {
      failure = /** @type {Error} */ (refused);
    }
    if (!turn.isOver) {
      this.failure = failure;
      turn.draw();
      this.#next(turn);
    }
  }

  /** @param {Visit} turn */
  async #next(turn) {
    await turn.sleep(this.everyMs);
    if (!turn.isOver) {
      this.now();
    }
  }
}
