// Requests to the server that this page came from. Each belongs to a visit, has its token, and fails at its end.

import { Patience } from './patience.js';

/**
 * @typedef {import('./visit.js').Visit} Visit
 * @typedef {{detail?: string, retryable?: boolean, retry_after_ms?: number}} Problem
 * @typedef {{method?: string, headers?: Record<string, string>, body?: string, accepts?: (response: Response) => boolean}} Options
 */

const ROOT = new URL('.', document.baseURI);
const BAD_REQUEST = 400;
const UNAUTHORIZED = 401;
/** A browser takes such a name for a step in the path, however it is encoded. */
const DOTS = /^[^?]*\/\.\.?([/?]|$)/;

/** The server refused. The message names what is wrong and what is allowed. */
export class Refused extends Error {
  /**
   * @param {number} status
   * @param {Problem} problem
   */
  constructor(status, problem) {
    super(problem.detail ?? `The server answered ${status}.`);
    this.status = status;
    this.problem = problem;
    this.mayPass = problem.retryable ?? status >= 500;
  }
}

/** No whole response has come, so a write may or may not have had its effect. */
export class Unanswered extends Error {
  mayPass = true;
  status = 0;
  /** @type {Problem} */
  problem = {};

  constructor() {
    super('The server doesn’t answer.');
  }
}

/** A whole response. */
class Answer {
  /**
   * @param {Headers} headers
   * @param {Uint8Array[]} chunks
   */
  constructor(headers, chunks) {
    this.headers = headers;
    this.bytes = new Uint8Array(chunks.reduce((length, chunk) => length + chunk.length, 0));
    let at = 0;
    for (const chunk of chunks) {
      this.bytes.set(chunk, at);
      at += chunk.length;
    }
  }

  text() {
    return new TextDecoder().decode(this.bytes);
  }

  json() {
    return JSON.parse(this.text());
  }
}

/** @param {string} path */
export const url = path => new URL(path, ROOT).href;

/** @param {string} stream */
export const streamPath = (stream, below = '') => `v1/streams/${encodeURIComponent(stream)}${below}`;

/**
 * Sends a request that changes nothing, and repeats it while its failure may pass.
 *
 * @param {Visit} visit
 * @param {string} path
 * @param {Options} [options]
 */
export const read = (visit, path, options = {}) => request(visit, path, options, true);

/**
 * @param {Visit} visit
 * @param {string} path
 */
export const json = async (visit, path) => (await read(visit, path)).json();

/**
 * Sends a request once.
 *
 * @param {Visit} visit
 * @param {string} path
 * @param {Options} [options]
 */
export const send = (visit, path, options = {}) => request(visit, path, options, false);

/**
 * @param {Visit} visit
 * @param {string} path
 * @param {Options} options
 * @param {boolean} repeats
 */
async function request(visit, path, options, repeats) {
  if (DOTS.test(path)) {
    throw new Refused(BAD_REQUEST, { detail: 'A name can’t be “.” or “..”.' });
  }
  const patience = new Patience(visit.part());
  try {
    for (;;) {
      const outcome = await attempt(patience, path, options);
      visit.signal.throwIfAborted();
      if (outcome instanceof Answer) {
        return outcome;
      }
      if (outcome.status === UNAUTHORIZED) {
        visit.visitor.refused(outcome.message);
      }
      if (!repeats || !outcome.mayPass) {
        throw outcome;
      }
      await patience.pause(outcome.message, outcome.problem.retry_after_ms);
    }
  } finally {
    patience.visit.end();
  }
}

/**
 * @param {Patience} patience
 * @param {string} path
 * @param {Options} options
 * @returns {Promise<Answer | Refused | Unanswered>}
 */
async function attempt(patience, path, { accepts = response => response.ok, ...options }) {
  const once = patience.attempt();
  const { token } = once.visitor;
  // Lets the server notice a proxy that has decoded a slash in the stream's name.
  const meant = path.match(/^v1\/streams\/([^/?]*%2F[^/?]*)/)?.[1];
  const headers = { ...options.headers, ...(meant && { 'Tidemark-Stream': meant }), ...(token && { Authorization: `Bearer ${token}` }) };
  try {
    // Without the cache, a browser also lets no request wait for an earlier one with the same address.
    const response = await fetch(url(path), { ...options, headers, cache: 'no-store', signal: once.signal });
    if (!accepts(response)) {
      return new Refused(response.status, (await response.json().catch(() => null)) ?? {});
    }
    const chunks = [];
    const body = response.body?.getReader();
    for (let chunk; (chunk = (await body?.read())?.value); ) {
      patience.heard();
      chunks.push(chunk);
    }
    return new Answer(response.headers, chunks);
  } catch {
    return new Unanswered();
  } finally {
    once.end();
  }
}

/**
 * Opens a WebSocket. Browsers can't give one a header, so the token travels as a subprotocol.
 *
 * @param {Visit} visit
 * @param {string} path
 */
export function socket(visit, path) {
  const { token } = visit.visitor;
  const address = new URL(path, ROOT);
  address.protocol = address.protocol.replace('http', 'ws');
  const connection = new WebSocket(address, ['tidemark.v1', ...(token ? [`bearer.${token}`] : [])]);
  visit.onEnd(() => connection.close());
  return connection;
}

/**
 * What a person types in a shell for the same request. The token stays out of it.
 *
 * @param {Visit} visit
 * @param {string} path
 * @param {string[]} options
 */
export function curl(visit, path, ...options) {
  const access = visit.visitor.token ? ['-H "Authorization: Bearer $TIDEMARK_TOKEN"'] : [];
  return ['curl', ...access, ...options, `'${url(path).replaceAll("'", '%27')}'`].join(' ');
}
