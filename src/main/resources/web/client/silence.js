// Notices a follower's connection that is dead.
import { noConnection } from './connections.js';
import { TIMES } from './network.js';

/** Looks within one limit. They spare each message a look at the clock. */
const LOOKS = 6;
/** More looks than pass between two heartbeats. */
const SUSPECT_LOOKS = 4;
const PATIENCE_MAX = 64;

/** Watches the connections of one follower, or of one shared place, one after the other. */
export class SilenceWatch {
  /** Multiplies the limit of a WebSocket. That hides the bytes of a message under way, so a large event on a slow line looks like silence. */
  #patience = 1;
  /** True if the last connection was a WebSocket that fell silent after it had worked. */
  socketFellSilent = false;

  /** The line has delivered all that there is. */
  noteCaughtUp() {
    this.#patience = 1;
  }

  /**
   * @param {boolean} bySocket
   * @param {(failure?: any) => void} lost called if `heard` isn't for too long, or if the page has got a new network
   * @returns {{heard: () => void, stop: () => void}}
   */
  begin(bySocket, lost) {
    let heard = false;
    let answered = false;
    let silentLooks = 0;
    let steadyLooks = 0;
    const watch = setInterval(() => {
      silentLooks = heard ? 0 : silentLooks + 1;
      steadyLooks = silentLooks < SUSPECT_LOOKS ? steadyLooks + 1 : 0;
      heard = false;
      if (steadyLooks === 2 * LOOKS) this.noteCaughtUp();
      if (silentLooks < LOOKS * (bySocket && answered ? this.#patience : 1)) return;
      lost(bySocket || answered || !globalThis.location ? undefined : noConnection("the server doesn't answer, or other tabs"));
    }, TIMES.silence / LOOKS);
    const stopListening = whenOnline(() => lost());
    const stop = () => {
      clearInterval(watch);
      stopListening();
      // The server may end such a WebSocket first, because its ping waits behind the event.
      this.socketFellSilent = bySocket && answered && silentLooks >= SUSPECT_LOOKS;
      if (this.socketFellSilent) this.#patience = Math.min(2 * this.#patience, PATIENCE_MAX);
    };
    return { heard: () => { heard = answered = true; }, stop };
  }
}

/**
 * @param {() => void} listener called when a page has got a network, which ends its connections without notice
 * @returns {() => void} removes the listener
 */
export function whenOnline(listener) {
  globalThis.addEventListener?.('online', listener);
  return () => globalThis.removeEventListener?.('online', listener);
}
