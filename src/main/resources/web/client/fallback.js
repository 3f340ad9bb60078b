// Brings followers back from event streams to WebSockets. A browser has only six connections for the event streams and calls of all tabs.
import { TIMES } from './network.js';
import { pauseMs } from './retries.js';
import { openConnection } from './transports.js';

/** @import * as Api from '../../../../../packaging/npm/tidemark.js' */

/** @typedef {{address: () => URL, move: () => void}} Fallen A follower on an event stream, with the address of its own WebSocket. */

const PROBE_PAUSE_MS_MAX = 60_000;

/** Tries one WebSocket now and then, for all followers of a crowd. */
export class SocketProbe {
  /** @type {Set<Fallen>} */
  #fallen = new Set();
  /** @type {(() => void) | undefined} ends the pause or the try */
  #cancel;
  #tries = 0;
  #triedMs = -Infinity;
  #crowd;

  /** @param {{token: Api.Token | undefined}} crowd */
  constructor(crowd) {
    this.#crowd = crowd;
  }

  /**
   * @param {Fallen} follower
   * @returns {() => void} withdraws the follower
   */
  add(follower) {
    this.#fallen.add(follower);
    if (!this.#cancel) {
      if (performance.now() - this.#triedMs > PROBE_PAUSE_MS_MAX) this.#tries = 0;
      this.#pause();
    }
    return () => {
      if (this.#fallen.delete(follower) && this.#fallen.size === 0) this.#stop();
    };
  }

  #stop() {
    this.#cancel?.();
    this.#cancel = undefined;
  }

  #pause() {
    this.#stop();
    const timer = setTimeout(() => this.#try(), Math.min(PROBE_PAUSE_MS_MAX, pauseMs(2) * 2 ** this.#tries));
    this.#cancel = () => clearTimeout(timer);
  }

  #try() {
    this.#tries++;
    this.#triedMs = performance.now();
    const [first] = this.#fallen;
    const moveAll = (/** @type {string} */ text) => {
      // A full server opens a WebSocket only to refuse it.
      if (text.startsWith('{"type":"error"')) return this.#pause();
      this.#stop();
      [...this.#fallen].forEach(follower => follower.move());
    };
    try {
      const { cut } = openConnection(true, first.address(), this.#crowd.token, { receive: moveAll, lost: () => this.#pause() });
      const timer = setTimeout(() => this.#pause(), TIMES.answer);
      this.#cancel = () => {
        clearTimeout(timer);
        cut();
      };
    } catch {
      // The token doesn't suit a WebSocket.
      this.#pause();
    }
  }
}
