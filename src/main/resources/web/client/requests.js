// Addresses, and single HTTP requests.
import { fetchUnlessStuck, sweepIdleConnections } from './connections.js';
import { dispatcherFor, dispatchWhole, noteReached } from './dispatch.js';
import { jsonOf } from './json.js';
import { isBadHandshake, isKnown, isOutage, isTidemarks, isTimeout, noteKnown, TIMES } from './network.js';
import { nameOf, warnOnce } from './options.js';
import { isAbsence, unusable } from './problems.js';
import { sourceOf, tokenFailure, UNSENDABLE } from './tokens.js';

/** @import * as Api from '../../../../../packaging/npm/tidemark.js' */
/** @import { WholeResponse } from './dispatch.js' */
/** @import { TokenSource } from './tokens.js' */

/** This script's address. Bundlers leave it empty, or take a `new URL` around it for an import. */
const SCRIPT = `${import.meta.url}`.replace(/[?#].*/, '');
/** The server that this script came from. A copy that comes from elsewhere needs the option `url`. */
const HOME = SCRIPT.startsWith('http') ? SCRIPT.replace(/[^/]*$/, '') : undefined;
const IS_BUNDLED = !/\/tidemark\.m?js$/.test(SCRIPT) || SCRIPT.includes('/node_modules/');
const SPELLS_A_ROUTE = /%2F(events|groups|tail|subscribe|counts|seam|audit|fold|release|verify|record|segment)(%2F|$)/;
const NO_URL = "the option 'url' isn't a URL such as http://127.0.0.1:8440";

/** @typedef {Omit<RequestInit, 'headers'> & {headers?: Record<string, string>}} PlainRequest */
/**
 * @typedef {PlainRequest & {until?: number, heard?: () => void}} TimedRequest `until` is a time of `performance.now()`, in place of a signal.
 *   `heard` is told of the bytes that arrive before `ask` resolves
 */
/** @typedef {{token?: Api.Token | TokenSource | null, useFetch?: boolean | null}} Access The options that each request needs. */

/**
 * @param {string | undefined} url the option
 * @param {string} below path below `/v1/streams`
 * @param {Record<string, unknown>} [query]
 * @returns {URL}
 */
export function streamsAddress(url, below, query) {
  if (url === undefined && HOME && IS_BUNDLED) warnOnce(`the option 'url' is missing, so requests go to ${HOME}, where this script came from`);
  url = url === undefined ? HOME : url;
  if (!url) throw new TypeError("the option 'url' is missing: the address of the server");
  let address;
  try {
    const base = /^\.{0,2}\//.test(url) ? new URL(url, globalThis.location?.href).href : url;
    address = new URL(`v1/streams${below}`, base.endsWith('/') ? base : base + '/');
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
  nameOf(stream); // throws for a value that is no name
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
  const source = sourceOf(token);
  return source ? askWithRenewal(source, once) : once(/** @type {string | undefined} */ (token ?? undefined));
}

/**
 * @param {TokenSource} source
 * @param {(token: string) => Promise<WholeResponse>} once
 * @returns {Promise<WholeResponse>}
 */
async function askWithRenewal(source, once) {
  for (let renewed = false; ; renewed = true) {
    const text = await source.current();
    try {
      const answer = await once(text);
      source.hasWorked = true;
      return answer;
    } catch (/** @type {any} */ failure) {
      if (failure?.status === 401) {
        source.discard(text);
        if (renewed) throw source.wasMalformed ? tokenFailure() : failure;
      } else {
        source.hasWorked ||= isTidemarks(failure);
        // After a proxy's 403, the request may have been stored.
        if (renewed || failure?.status !== 403 || !isTidemarks(failure) || await source.otherThan(text) === undefined) throw failure;
      }
    }
  }
}

/**
 * Sends a request, and reads the whole response. Fails if no byte comes for too long.
 *
 * @param {URL} address
 * @param {Access} access
 * @param {{method?: string, accept?: string, body?: object, waitMs?: number, silenceMs?: number, signal?: AbortSignal}} request
 *   `waitMs` lengthens the usual limit, and `silenceMs` replaces it
 * @returns {Promise<string>}
 */
export async function askForText(address, access, { method, accept, body, waitMs = 0, silenceMs = TIMES.answer + waitMs, signal }) {
  const json = body && jsonOf(body, 'the request');
  const abort = new AbortController();
  const stop = () => abort.abort(signal?.reason);
  signal?.throwIfAborted();
  signal?.addEventListener('abort', stop);
  let hasHeard = false;
  const heard = () => { hasHeard = true; };
  const look = () => {
    if (!hasHeard) return abort.abort(new Error(`no answer in time from ${address.origin}`, { cause: new DOMException('timed out', 'TimeoutError') }));
    hasHeard = false;
    timer = setTimeout(look, silenceMs);
  };
  const headers = { ...(accept && { Accept: accept }), ...(json && { 'Content-Type': 'application/json' }) };
  let timer = silenceMs < Infinity ? setTimeout(look, silenceMs + (json?.length ?? 0) * TIMES.slowByte) : undefined;
  try {
    return await textOf(await ask(address, access, { method, headers, body: json, signal: abort.signal, heard }), heard);
  } finally {
    clearTimeout(timer);
    signal?.removeEventListener('abort', stop);
  }
}

/**
 * @param {WholeResponse & {body?: ReadableStream<Uint8Array> | null}} answer
 * @param {() => void} heard
 * @returns {Promise<string>}
 */
async function textOf(answer, heard) {
  const reader = answer.body?.getReader?.();
  if (!reader) return answer.text();
  const decoder = new TextDecoder();
  let text = '';
  for (let piece; !(piece = await reader.read()).done; heard()) text += decoder.decode(piece.value, { stream: true });
  return text + decoder.decode();
}

/**
 * @param {URL} address
 * @param {string | undefined} token
 * @param {boolean | undefined} useFetch
 * @param {TimedRequest} request
 * @returns {Promise<WholeResponse>}
 */
async function askOnce(address, token, useFetch, { method, headers: given, body, signal, keepalive, until, heard }) {
  if (useFetch !== undefined && typeof useFetch !== 'boolean') throw unusable("the option 'useFetch' must be true or false");
  // fetch refuses these with the same error as a broken connection.
  if (!/^https?:$/.test(address.protocol)) throw unusable(NO_URL);
  if (address.username || address.password) throw unusable("the option 'url' has a user or a password; use the option 'token'");
  if (token && UNSENDABLE.test(`${token}`.replace(/[\r\n\t ]+$/, ''))) throw unusable("the option 'token' has characters that no token has");
  /** @type {Record<string, string>} */
  const headers = { ...given };
  if (token) headers.Authorization = `Bearer ${token}`;
  const name = nameToCheck(address, method);
  if (name !== undefined) headers['Tidemark-Stream'] = name;
  const request = { method, headers, body, signal, keepalive };
  const limitMs = until === undefined ? undefined : Math.max(0, Math.ceil(until - performance.now()));
  const dispatcher = dispatcherFor(address, useFetch);
  let answer;
  try {
    answer = await (dispatcher ? dispatchWhole(dispatcher, address, request, limitMs, heard) : fetchWithin(address, request, limitMs));
  } catch (/** @type {any} */ failure) {
    if (isTimeout(failure)) sweepIdleConnections(address);
    if (isBadHandshake(failure) && failure.cause) failure.message += `: ${failure.cause.message}`;
    throw failure;
  }
  if (!answer.ok) throw await refusalIn(answer, address, method);
  if (!answer.redirected && !isKnown(address) && /json|event-stream/.test(answer.headers.get('Content-Type') ?? '')) noteKnown(address);
  return answer;
}

/**
 * A proxy that decodes %2F makes another name of 'a/../b', and another route of 'a/groups'. With the name in a header, the server notices that. A
 * page's header needs a preflight, so a page sends it only if the decoded path could succeed.
 *
 * @param {URL} address
 * @param {string | undefined} method
 * @returns {string | undefined} the encoded name; undefined if the request needs no such check
 */
function nameToCheck(address, method = 'GET') {
  const [, name, below] = /.*\/v1\/streams\/([^/]*)(.*)/.exec(address.pathname) ?? [];
  if (name === undefined || /(^|%2F)\.{0,2}(%2F|$)/.test(name)) return name;
  return (globalThis.location ? SPELLS_A_ROUTE.test(name) && (method !== 'GET' || !below) : name.includes('%2F')) ? name : undefined;
}

/**
 * @param {WholeResponse} answer that isn't a success
 * @param {URL} address
 * @param {string | undefined} method
 * @returns {Promise<Error>}
 */
async function refusalIn(answer, address, method) {
  const problem = { ...await answer.json().catch(() => ({})), status: answer.status };
  if (problem.type) problem.problem ??= problem.type;
  if (isTidemarks(problem) && !answer.redirected) {
    // A 404 for an unknown route is no response of that route.
    if (answer.status !== 404 || isAbsence(problem)) noteKnown(address);
  } else if (isKnown(address) && (isTidemarks(problem) ? answer.status === 405 : answer.redirected || isOutage(answer.status))) {
    // A redirect turns a POST into a GET, which the server refuses with 405.
    problem.retryable = true;
  }
  const seconds = Number(answer.headers.get('Retry-After'));
  if (seconds > 0 && method === 'POST') problem.retry_after_ms ??= seconds * 1_000;
  const advice = answer.status === 404 && address.pathname.includes('%2F') ? "; a proxy must accept %2F, which stands for a name's '/'" : '';
  return Object.assign(new Error((problem.detail ?? `status ${answer.status} of ${address}${advice}`) + redirectOf(answer)), problem);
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
