// The followers with one server and token, and when they share connections.
import { SocketProbe } from './fallback.js';
import { streamsAddress } from './requests.js';
import { SharedConnection } from './shared.js';
import { sourceOf } from './tokens.js';

/** @import * as Api from '../../../../../packaging/npm/tidemark.js' */

const OWN_SOCKETS_MAX = 16;
/** Time until a refused route is tried again. */
const REFUSAL_MS = 300_000;
/** A longer subscription goes alone, so that 1,000 fit into a request. */
const SUBSCRIPTION_CHARS_MAX = 2_000;

/** @type {Map<unknown, Crowd[]>} those of plain `follow`, by token */
const crowds = new Map();

export class Crowd {
  #followers = 0;
  /** @type {SharedConnection[]} */
  #connections = [];
  /** @type {Map<boolean, number>} for WebSockets and for responses */
  #refusedMs = new Map();
  probe = new SocketProbe(this);

  /**
   * @param {string | undefined} url
   * @param {Api.Token | undefined} token
   * @param {'always' | 'if many' | 'never'} shares
   */
  constructor(url, token, shares) {
    this.address = streamsAddress(url, '/../subscribe');
    this.token = token;
    this.shares = shares;
  }

  /**
   * @param {string | undefined} url
   * @param {Api.Token | undefined} token
   */
  static of(url, token) {
    const fresh = new Crowd(url, token, 'if many');
    return crowds.get(token)?.find(crowd => crowd.address.href === fresh.address.href) ?? fresh;
  }

  /** @param {1 | -1} change of the number of followers */
  count(change) {
    this.#followers += change;
    if (this.shares !== 'if many') return;
    const all = (crowds.get(this.token) ?? []).filter(crowd => crowd !== this).concat(this.#followers > 0 ? this : []);
    if (all.length > 0) crowds.set(this.token, all);
    else crowds.delete(this.token);
  }

  /** @param {boolean} bySocket */
  noteRefusal(bySocket) {
    this.#refusedMs.set(bySocket, performance.now());
  }

  /** @param {boolean} bySocket */
  isRefused(bySocket) {
    return performance.now() < (this.#refusedMs.get(bySocket) ?? -Infinity) + REFUSAL_MS;
  }

  /**
   * @param {boolean} bySocket
   * @param {import('./shared.js').Follower} follower
   * @returns {(() => void) | undefined} ends the subscription; undefined if the follower needs a connection of its own
   */
  join(bySocket, follower) {
    const areSocketsBlocked = !bySocket && (globalThis.location || typeof WebSocket === 'function');
    const aloneMax = { always: 0, 'if many': areSocketsBlocked ? 1 : OWN_SOCKETS_MAX, never: Infinity }[this.shares];
    if (this.#followers <= aloneMax || this.isRefused(bySocket) || follower.address.href.length > SUBSCRIPTION_CHARS_MAX) return undefined;
    let connection = this.#connections.find(one => one.bySocket === bySocket && one.hasRoomFor(follower.stream));
    if (!connection) this.#connections.push(connection = new SharedConnection(this, bySocket));
    return connection.add(follower);
  }

  /** @param {Api.Token | undefined} token */
  async renew(token) {
    const source = sourceOf(token);
    if (token === this.token) source?.drop();
    const text = source ? await source.current() : /** @type {string | undefined} */ (token);
    this.token = token;
    this.show(text);
  }

  /** @param {string | undefined} text a new token for the shared connections */
  show(text) {
    this.#connections.forEach(connection => connection.renew(text));
  }
}
