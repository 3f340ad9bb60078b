// Addresses, and single HTTP requests.
import { fetchUnlessStuck } from './connections.js';
import { dispatcherFor, dispatchWhole, noteReached } from './dispatch.js';
import { unusable } from './problems.js';
import { tokenFrom } from './tokens.js';

/** @import * as Api from '../../../../../packaging/npm/tidemark.js' */
/** @import { WholeResponse } from './dispatch.js' */

/** The server that this script came from. A copy that comes from elsewhere needs the option `url`. */
const HOME = import.meta.url.startsWith('http') ? new URL('.', import.meta.url).href : undefined;
const NO_URL = "the option 'url' isn't a URL such as http://127.0.0.1:8440";

/** One try waits this long for its response, and longer by the time that the request is meant to take. */
export const ANSWER_MS = 10_000;

/** @typedef {Omit<RequestInit, 'headers'> & {headers?: Record<string, string>}} PlainRequest */
/** @typedef {PlainRequest & {until?: number}} TimedRequest `until` is a time of `performance.now()`, in place of a signal */
/** @typedef {{token?: Api.Token | null, useFetch?: boolean | null}} Access The options that each request needs. */

/**
 * @param {string | undefined} url the option
 * @param {string} below path below `/v1/streams`
 * @param {Record<string, unknown>} [query]
 * @returns {URL}
 */
export function streamsAddress(url = HOME, below, query) {
  if (!url) throw new TypeError("the option 'url' is missing: the address of the server");
  let address;
  try {
    address = new URL(`v1/streams${below}`, url.endsWith('/') ? url : url + '/');
  } catch {
    // The original error may quote a password.
    throw unusable(NO_URL);
  }
  for (const [name, value] of Object.entries(query ?? {})) {
    if (value !== undefined && value !== null) address.searchParams.set(name, `${value}`);
  }
  return address;
}

/**
 * @param {string | undefined} url the option
 * @param {string} stream
 * @param {string} path below the stream; empty for the stream itself
 * @param {Record<string, unknown>} [query]
 * @returns {URL}
 */
export function addressOf(url, stream, path, query) {
  return streamsAddress(url, `/${encodeURIComponent(stream)}${path && '/'}${path}`, query);
}

/**
 * @param {WholeResponse} answer
 * @returns {string} the end of a message, which names a redirect; empty if there was none
 */
export function redirectOf(answer) {
  return answer.redirected ? `; the request was redirected to ${answer.url}, so correct the option 'url'` : '';
}

/**
 * Sends a request, and once more with a new token if a function's token is refused. Throws an error with the fields of the server's problem.
 *
 * @param {URL} address
 * @param {Access} access
 * @param {TimedRequest} request
 * @returns {Promise<WholeResponse>} with `useFetch`, a `Response`
 */
export function ask(address, { token, useFetch }, request) {
  const once = (/** @type {string | undefined} */ text) => askOnce(address, text, useFetch ?? undefined, request);
  return typeof token === 'function' ? askWithRenewal(token, once) : once(token ?? undefined);
}

/**
 * @param {() => string | Promise<string>} token
 * @param {(token: string) => Promise<WholeResponse>} once
 * @returns {Promise<WholeResponse>}
 */
async function askWithRenewal(token, once) {
  for (let renewed = false; ; renewed = true) {
    const { text, discard } = tokenFrom(token);
    try {
      return await once(await text);
    } catch (/** @type {any} */ failure) {
      if (failure?.status !== 401) throw failure;
      discard();
      if (renewed) throw failure;
    }
  }
}

/**
 * Sends a request with a time limit, and reads the whole response.
 *
 * @param {URL} address
 * @param {Access} access
 * @param {{method?: string, body?: object, waitMs?: number, signal?: AbortSignal}} request `waitMs` lengthens the limit
 * @returns {Promise<string>}
 */
export async function askForText(address, access, { method, body, waitMs = 0, signal }) {
  const abort = new AbortController();
  const stop = () => abort.abort(signal?.reason);
  signal?.throwIfAborted();
  signal?.addEventListener('abort', stop);
  const giveUp = () => abort.abort(new Error(`no answer in time from ${address.origin}`, { cause: new DOMException('timed out', 'TimeoutError') }));
  const timer = setTimeout(giveUp, ANSWER_MS + waitMs);
  try {
    const content = body && { headers: { 'Content-Type': 'application/json' }, body: JSON.stringify(body) };
    return await (await ask(address, access, { method, ...content, signal: abort.signal })).text();
  } finally {
    clearTimeout(timer);
    signal?.removeEventListener('abort', stop);
  }
}

/**
 * @param {URL} address
 * @param {string | undefined} token
 * @param {boolean | undefined} useFetch
 * @param {TimedRequest} request
 * @returns {Promise<WholeResponse>}
 */
async function askOnce(address, token, useFetch, { method, headers: given, body, signal, keepalive, until }) {
  if (useFetch !== undefined && typeof useFetch !== 'boolean') throw unusable("the option 'useFetch' must be true or false");
  // fetch refuses these with the same error as a broken connection.
  if (!/^https?:$/.test(address.protocol)) throw unusable(NO_URL);
  if (address.username || address.password) throw unusable("the option 'url' has a user or a password; use the option 'token'");
  if (token && /[^\t -~\x80-\xff]/.test(`${token}`.replace(/[\r\n\t ]+$/, ''))) throw unusable("the option 'token' has characters that no token has");
  /** @type {Record<string, string>} */
  const headers = { ...given };
  if (token) headers.Authorization = `Bearer ${token}`;
  // A proxy that decodes %2F and tidies the path makes another name of one like 'a/' or 'a/../b'. This header lets the server notice.
  const name = /.*\/v1\/streams\/([^/]*)/.exec(address.pathname)?.[1];
  if (name !== undefined && /(^|%2F)\.{0,2}(%2F|$)/.test(name)) headers['Tidemark-Stream'] = name;
  const request = { method, headers, body, signal, keepalive };
  const limitMs = until === undefined ? undefined : Math.max(0, Math.ceil(until - performance.now()));
  const dispatcher = dispatcherFor(address, useFetch);
  const answer = await (dispatcher ? dispatchWhole(dispatcher, address, request, limitMs) : fetchWithin(address, request, limitMs));
  if (answer.ok) return answer;
  const problem = { status: answer.status, ...await answer.json().catch(() => ({})) };
  if (problem.type) problem.problem ??= problem.type;
  const seconds = Number(answer.headers.get('Retry-After'));
  if (seconds > 0 && method === 'POST') problem.retry_after_ms ??= seconds * 1_000;
  throw Object.assign(new Error((problem.detail ?? `status ${answer.status} of ${address}`) + redirectOf(answer)), problem);
}

/**
 * @param {URL} address
 * @param {PlainRequest} request
 * @param {number | undefined} limitMs
 * @returns {Promise<Response>}
 */
async function fetchWithin(address, request, limitMs) {
  if (limitMs !== undefined) request.signal = AbortSignal.timeout(limitMs);
  // A wrapper of `fetch` may change the address, and may spread the request over its own defaults.
  const given = Object.fromEntries(Object.entries(request).filter(([, value]) => value !== undefined));
  const response = await fetchUnlessStuck(new URL(address), given).catch(failure => {
    throw failure?.cause?.message === 'bad port' ? unusable(`fetch refuses port ${address.port}; let the server use another`) : failure;
  });
  noteReached(address, response);
  return response;
}
