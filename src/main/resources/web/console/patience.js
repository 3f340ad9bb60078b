// The one rule for time-outs and retries, for requests and subscriptions alike.

/** @typedef {import('./visit.js').Visit} Visit */

/** After this silence, the page says that it waits. */
const LATE_S = 5;
/** After this silence, an attempt is given up. The next one gets twice the time, so that slow work can finish. */
const SILENCE_S_FIRST = 30;
const PAUSES_MS = [250, 500, 1000, 2000];
const LATE = 'The server is slow to answer.';

export class Patience {
  /** Counted in ticks, so that a computer that has slept doesn't blame the server. */
  #silentS = 0;
  #silentSMax = SILENCE_S_FIRST;
  #failures = 0;

  /** @param {Visit} visit that of one request or subscription, which gets the holdups */
  constructor(visit) {
    this.visit = visit;
  }

  /**
   * Begins an attempt. It ends by itself if the server stays silent.
   *
   * @param {() => boolean} [expects] false while the server may be silent
   */
  attempt(expects = () => true) {
    const attempt = this.visit.part();
    this.#silentS = 0;
    const timer = setInterval(() => {
      this.#silentS = expects() ? this.#silentS + 1 : 0;
      if (this.#silentS >= this.#silentSMax) {
        this.#silentSMax *= 2;
        attempt.end();
      } else if (this.#silentS >= LATE_S) {
        this.visit.holdup ||= LATE;
      }
    }, 1000);
    attempt.onEnd(() => clearInterval(timer));
    return attempt;
  }

  /** Notes a part of a good response. */
  heard() {
    this.#silentS = 0;
    this.#failures = 0;
    this.visit.holdup = '';
  }

  /**
   * Waits before the next attempt.
   *
   * @param {string} holdup why the last one has failed
   * @param {number} [msMin] as the server has asked
   */
  pause(holdup, msMin = 0) {
    this.visit.holdup = holdup;
    return this.visit.sleep(Math.max(msMin, PAUSES_MS[Math.min(this.#failures++, PAUSES_MS.length - 1)]));
  }
}
