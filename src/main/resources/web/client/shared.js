// One connection to /v1/subscribe. To each of its followers it looks like a connection of their own.
import { parse, parsePage } from './messages.js';
import { isKnown, isTidemarks } from './network.js';
import { unusable } from './problems.js';
import { SilenceWatch } from './silence.js';
import { sourceOf } from './tokens.js';
import { openConnection } from './transports.js';

export const STREAMS_MAX = 1_000;
/** Least time between two connections. */
const RECONNECT_MS = 250;
/** A response has this long to greet all its streams, before a change of the set replaces it. */
const GREETING_MS = 2_000;
/** A route that has worked must seem refused so often in a row, because a balancer with a dead node fails requests at random. */
const DOUBTS_MAX = 5;
/** Statuses that say nothing about the route. */
const NOT_OF_THE_ROUTE = [401, 408, 429, 431, 502, 503, 504];

/**
 * @typedef {object} Follower
 * @property {string} stream
 * @property {Record<string, unknown>} query
 * @property {URL} address the stream's own route
 * @property {(message: any, chars: number) => void} receive
 * @property {(failure?: any, socketFellSilent?: boolean) => void} lost
 * @property {() => void} refused the server or a proxy lacks the shared route
 */

/** A follower's progress. A response can't change its streams, so the next one goes on from here, and the follower notices nothing. */
class SharedPlace {
  /** @type {'new' | 'asked' | 'answered'} on the present connection */
  stage = 'new';
  greeted = false;
  #isLive = false;
  /** @type {Set<string>} since the last event */
  #gaps = new Set();

  /** @param {Follower} follower */
  constructor(follower) {
    this.follower = follower;
    /** @type {Record<string, unknown>} */
    this.request = { stream: follower.stream, ...follower.query };
  }

  /**
   * @param {any} message
   * @returns {boolean} false if the message only repeats one of an earlier response
   */
  advance(message) {
    const { type, cursor } = message;
    if (type === 'gap') return this.#gaps.size < this.#gaps.add(JSON.stringify(message)).size;
    if (type === 'hello') {
      if (this.greeted) return false;
      this.greeted = true;
      // The greeting's cursor may lie after a gap that is still to be reported.
      if (!/^(earliest|latest)$/.test(`${this.request.after ?? 'latest'}`)) return true;
    }
    if (cursor && !message.finish) Object.assign(this.request, { after: cursor, tail: undefined, wait: undefined });
    if (!type && this.#gaps.size > 0) this.#gaps.clear();
    if (type !== 'caught_up' && type !== 'fell_behind') return true;
    const wasLive = this.#isLive;
    this.#isLive = type === 'caught_up';
    return this.#isLive !== wasLive;
  }
}

export class SharedConnection {
  /** @type {Map<string, SharedPlace>} */
  #places = new Map();
  /** @type {Map<string, number>} by stream, the messages `unsubscribed` that are still to come */
  #leaving = new Map();
  /** @type {((message: object) => void) | undefined} set while a WebSocket is open */
  #send;
  /** @type {(() => void) | undefined} set while there is a connection, or a try */
  #cut;
  /** @type {(() => void) | undefined} */
  #discardToken;
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  #timer;
  #openedMs = -Infinity;
  #doubtsLeft = 0;
  #silence = new SilenceWatch();
  #crowd;

  /**
   * @param {import('./crowds.js').Crowd} crowd
   * @param {boolean} bySocket
   */
  constructor(crowd, bySocket) {
    this.#crowd = crowd;
    this.bySocket = bySocket;
  }

  /** @param {string} stream */
  hasRoomFor(stream) {
    return this.#places.size < STREAMS_MAX && !this.#places.has(stream);
  }

  /**
   * @param {Follower} follower
   * @returns {() => void} ends its subscription
   */
  add(follower) {
    const place = new SharedPlace(follower);
    this.#places.set(follower.stream, place);
    if (this.#send) this.#send(this.#ask(place));
    else if (!this.bySocket || !this.#cut) this.#connectSoon();
    return () => this.#remove(place, false);
  }

  /** @param {string | undefined} text the crowd's new token */
  renew(text) {
    const source = sourceOf(this.#crowd.token);
    if (this.#send && text) {
      this.#discardToken = () => source?.discard(text);
      this.#send({ type: 'token', token: text });
    } else if (this.#places.size > 0) {
      this.#disconnect();
      this.#connectSoon();
    }
  }

  /** @param {SharedPlace} place */
  #ask(place) {
    place.stage = 'asked';
    return this.bySocket ? { type: 'subscribe', ...place.request } : place.request;
  }

  /**
   * @param {SharedPlace} place
   * @param {boolean} hasEnded true if the server has ended the subscription
   */
  #remove(place, hasEnded) {
    const { stream } = place.follower;
    if (this.#places.get(stream) !== place) return;
    this.#places.delete(stream);
    if (this.#places.size === 0) {
      this.#disconnect();
    } else if (this.#send) {
      this.#leaving.set(stream, (this.#leaving.get(stream) ?? 0) + 1);
      this.#send({ type: 'unsubscribe', stream });
    } else if (!this.bySocket && !hasEnded) {
      this.#connectSoon();
    }
  }

  #connectSoon(delayMs = this.#openedMs + RECONNECT_MS - performance.now()) {
    this.#timer ??= setTimeout(() => {
      this.#timer = undefined;
      const isGreeting = this.#cut && [...this.#places.values()].some(place => place.stage === 'asked');
      if (isGreeting && performance.now() < this.#openedMs + GREETING_MS) this.#connectSoon(RECONNECT_MS);
      else this.#connect(false);
    }, Math.max(0, delayMs));
  }

  #disconnect() {
    clearTimeout(this.#timer);
    this.#cut?.();
    this.#cut = this.#send = this.#timer = undefined;
    this.#leaving.clear();
  }

  /**
   * Replaces the connection.
   *
   * @param {URL} address
   * @param {(text: string) => void} receive
   * @param {(failure?: any) => void} lost
   * @param {import('./transports.js').Talk} [talk]
   */
  #open(address, receive, lost, talk) {
    this.#disconnect();
    this.#openedMs = performance.now();
    const silence = this.#silence.begin(this.bySocket, lost);
    try {
      const { cut, discardToken } = openConnection(this.bySocket, new URL(address), this.#crowd.token, { receive, lost, heard: silence.heard, talk });
      this.#discardToken = discardToken;
      this.#cut = () => {
        silence.stop();
        cut();
      };
    } catch {
      silence.stop();
      this.#lose(unusable("the option 'token' or 'url' doesn't suit a WebSocket"));
    }
  }

  /** @param {boolean} ownRouteWorks */
  #connect(ownRouteWorks) {
    let answered = false;
    /** @type {any} */
    let problem;
    const askAll = () => [...this.#places.values()].map(place => this.#ask(place));
    this.#open(this.#crowd.address, text => {
      const message = text.startsWith('{"type":"events"') ? parsePage(text) : parse(text);
      answered = true;
      this.#doubtsLeft = DOUBTS_MAX;
      problem = message.type === 'error' && message.stream === undefined ? message : undefined;
      this.#receive(message, text.length);
    }, failure => {
      const isOfTheClient = failure?.full || (failure?.stored && !failure.status);
      // A response ends with its last subscription.
      if (answered && [...this.#places.values()].every(place => place.stage === 'new')) this.#connectSoon();
      else if (answered || this.#send || isOfTheClient || NOT_OF_THE_ROUTE.includes(failure?.status)) this.#lose(problem ?? failure);
      else if (!ownRouteWorks) this.#tryOwnRoute();
      else if (this.#doubtsLeft-- > 0) this.#connectSoon();
      else this.#refuse();
    }, {
      body: () => ({ streams: askAll() }),
      opened: send => {
        this.#send = send;
        askAll().forEach(send);
      },
    });
  }

  /** A page can't tell a refusal from an outage. It is a refusal if the shared route fails before and after another one has answered. */
  #tryOwnRoute() {
    const [{ follower }] = this.#places.values();
    const works = () => this.#connect(true);
    const isRefusal = (/** @type {any} */ failure) => (
      failure?.status < 500 && (isTidemarks(failure) || !(isKnown(follower.address) || isKnown(this.#crowd.address))));
    this.#open(follower.address, works, failure => (isRefusal(failure) && failure.status !== 401 ? works() : this.#lose(failure)));
  }

  /**
   * @param {any} message
   * @param {number} chars
   */
  #receive(message, chars) {
    const { type, stream } = message;
    const leaving = this.#leaving.get(stream);
    if (leaving && type === 'unsubscribed') {
      if (leaving > 1) this.#leaving.set(stream, leaving - 1);
      else this.#leaving.delete(stream);
    }
    const place = this.#places.get(stream);
    if (leaving || !place || place.stage === 'new') return;
    place.stage = 'answered';
    if (type !== 'hello') delete message.stream;
    if (type === 'finished') {
      this.#remove(place, true);
      place.follower.receive(message, chars);
    } else if (type === 'error' && message.status === 401) {
      // The token is the connection's, so a follower that came back to it would be refused again.
      this.#lose(message);
    } else if (type === 'error') {
      this.#remove(place, true);
      // Without a WebSocket, the stream's own route refuses a start with a status.
      place.follower.lost(this.bySocket || place.greeted ? message : Object.assign(new Error(message.detail), message, { type: message.problem }));
    } else {
      const all = type === 'events' ? message.events : [message];
      for (const one of all) {
        if (this.#places.get(stream) === place && place.advance(one)) place.follower.receive(one, Math.ceil(chars / all.length));
      }
    }
  }

  /** @param {any} failure */
  #lose(failure) {
    if (failure?.status === 401) this.#discardToken?.();
    this.#dropAll().forEach(follower => follower.lost(failure, this.#silence.socketFellSilent));
  }

  #refuse() {
    this.#crowd.noteRefusal(this.bySocket);
    this.#dropAll().forEach(follower => follower.refused());
  }

  #dropAll() {
    const followers = [...this.#places.values()].map(place => place.follower);
    this.#places.clear();
    this.#disconnect();
    return followers;
  }
}
