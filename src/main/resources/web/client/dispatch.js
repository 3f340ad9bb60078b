// Sends a request on Node.js through the dispatcher that `fetch` uses. Connections, proxies and TLS settings are the same, and the streams
// and objects of `fetch`, which cost more than the request, are left out. Nothing is imported, so that browsers and bundlers load this too.

/** @import { PlainRequest } from './requests.js' */

/** @typedef {Pick<Response, 'ok' | 'status' | 'redirected' | 'url' | 'text' | 'json'> & {headers: Pick<Headers, 'get'>}} WholeResponse */
/** @typedef {{dispatch: (request: object, handler: object) => unknown}} Dispatcher */

const DISPATCHER = Symbol.for('undici.globalDispatcher.1');
const NEWER_DISPATCHER = Symbol.for('undici.globalDispatcher.2');
const REDIRECTS = [301, 302, 303, 307, 308];
/** Within one machine, compression only costs time. */
const LOOPBACK = /^(localhost|127(\.\d+){3}|\[::1\])$/;
const REACHED_MAX = 1_000;
const NODE = /** @type {any} */ (globalThis);

/** @type {Set<string>} the origins that have responded to `fetch` itself. So `fetch` still refuses a port, and loads its dispatcher. */
const reached = new Set();
/** @type {{fetch?: unknown, isOwn?: boolean}} the last function that was looked at */
let judged = {};

/** @returns {boolean} true unless `fetch` is replaced or wrapped, or that can't be told */
function isFetchOfNode() {
  if (judged.fetch !== fetch) {
    // Some monitors make a wrapper show the source of the original.
    const source = Function.prototype.toString;
    const isOwn = source.call(source).includes('[native code]')
      && /^function fetch\(input, init = undefined\)[^]*(require\('internal\/deps\/undici\/undici'\)|lazyUndici\(\))/.test(source.call(fetch));
    judged = { fetch, isOwn };
  }
  return judged.isOwn === true;
}

/**
 * @param {any} dispatcher
 * @param {string} kind the name of a class of undici
 */
function isUnchanged(dispatcher, kind) {
  return dispatcher.constructor?.name === kind && dispatcher.dispatch === dispatcher.constructor.prototype.dispatch;
}

/**
 * @param {URL} address
 * @param {boolean | undefined} useFetch the option
 * @returns {Dispatcher | undefined} undefined if the request needs `fetch`
 */
export function dispatcherFor(address, useFetch) {
  if (useFetch || !NODE.process?.versions?.undici) return undefined;
  // The first use of a class of the Fetch standard makes the dispatcher.
  if (useFetch === false && !NODE[DISPATCHER]) new Headers();
  const dispatcher = NODE[DISPATCHER];
  if (!dispatcher || useFetch === false) return dispatcher;
  // Any other dispatcher may rely on the form of a request from `fetch`. From Node.js 26 on, the older one wraps the newer one.
  const newer = NODE[NEWER_DISPATCHER] ?? dispatcher;
  const isPlain = isUnchanged(newer, 'Agent') && (newer === dispatcher || isUnchanged(dispatcher, 'Dispatcher1Wrapper'));
  return isPlain && !NODE.location && reached.has(address.origin) && isFetchOfNode() ? dispatcher : undefined;
}

/**
 * @param {URL} address
 * @param {Response} response of `fetch`
 */
export function noteReached(address, response) {
  if (reached.size >= REACHED_MAX) reached.clear();
  if (!response.redirected) reached.add(address.origin);
}

/**
 * Ends and fails as `fetch` does, but only after the whole body.
 *
 * @param {Dispatcher} dispatcher
 * @param {URL} address
 * @param {PlainRequest} request
 * @param {number | undefined} limitMs
 * @param {(() => void) | undefined} heard told of each piece of the body
 * @returns {Promise<WholeResponse>}
 */
export async function dispatchWhole(dispatcher, address, request, limitMs, heard) {
  const response = await exchangeOn(dispatcher, address, request, limitMs, heard);
  const location = REDIRECTS.includes(response.status) && response.headers.get('Location');
  if (!location) return response;
  // The request isn't repeated at its address, because the server may have acted on it.
  const target = new URL(location, address);
  const { method = 'GET', body, signal = limitMs === undefined ? undefined : AbortSignal.timeout(limitMs) } = request;
  const becomesGet = response.status === 303 || (response.status < 303 && method === 'POST');
  const headers = new Headers(request.headers);
  if (becomesGet) headers.delete('Content-Type');
  if (target.origin !== address.origin) headers.delete('Authorization');
  return Object.defineProperty(await fetch(target, { ...(!becomesGet && { method, body }), headers, signal }), 'redirected', { value: true });
}

/** @type {typeof dispatchWhole} */
function exchangeOn(dispatcher, address, { method = 'GET', headers: given = {}, body, signal }, limitMs, heard) {
  return new Promise((resolve, reject) => {
    signal?.throwIfAborted();
    /** @type {Uint8Array<ArrayBuffer>[]} */
    const pieces = [];
    /** @type {{status: number, fields: unknown[]} | undefined} */
    let head;
    /** @type {((reason: unknown) => void) | undefined} */
    let cut;
    /** @type {{reason: unknown} | undefined} */
    let failure;
    const end = () => {
      clearTimeout(timer);
      signal?.removeEventListener('abort', onAbort);
      if (head) resolve(responseOf(address, head.status, head.fields, pieces, failure));
      else reject(failure?.reason);
    };
    const fail = (/** @type {unknown} */ reason) => {
      failure ??= { reason };
      end();
    };
    const stop = (/** @type {unknown} */ reason) => {
      fail(reason);
      cut?.(new DOMException('This operation was aborted', 'AbortError'));
    };
    const onAbort = () => stop(signal?.reason);
    const onTimeout = () => stop(new DOMException('The operation was aborted due to timeout', 'TimeoutError'));
    const onError = (/** @type {unknown} */ cause) => fail(new TypeError(head ? 'terminated' : 'fetch failed', { cause }));
    const timer = limitMs === undefined ? undefined : setTimeout(onTimeout, limitMs);
    signal?.addEventListener('abort', onAbort);
    /** @type {Record<string, string>} */
    const headers = { accept: '*/*', 'user-agent': 'node', 'accept-encoding': LOOPBACK.test(address.hostname) ? 'identity' : 'gzip' };
    for (const name of Object.keys(given)) headers[name.toLowerCase()] = `${given[name]}`.replace(/[\r\n\t ]+$/, '');
    try {
      dispatcher.dispatch({ origin: address.origin, path: address.pathname + address.search, method, headers, body, maxRedirections: 0 }, {
        onConnect(/** @type {(reason: unknown) => void} */ abort) {
          cut = abort;
          if (failure) stop(failure.reason);
        },
        onHeaders(/** @type {number} */ status, /** @type {unknown[]} */ fields) {
          if (status >= 200) head = { status, fields };
          return true;
        },
        onData(/** @type {Uint8Array<ArrayBuffer>} */ piece) {
          heard?.();
          return pieces.push(piece) > 0;
        },
        onComplete: end,
        onError,
      });
    } catch (cause) {
      onError(cause);
    }
  });
}

/**
 * @param {URL} address
 * @param {number} status
 * @param {any[]} fields names and values in turn, as bytes
 * @param {Uint8Array<ArrayBuffer>[]} pieces
 * @param {{reason: unknown} | undefined} failure of the body
 * @returns {WholeResponse}
 */
function responseOf(address, status, fields, pieces, failure) {
  const get = (/** @type {string} */ name) => {
    const values = fields.filter((_, at) => (
      at % 2 === 1 && fields[at - 1].length === name.length && `${fields[at - 1]}`.toLowerCase() === name.toLowerCase()));
    return values.length > 0 ? values.map(value => value.toString('latin1')).join(', ') : null;
  };
  const text = async () => {
    if (failure) throw failure.reason;
    if (pieces.length > 0 && /gzip$/i.test(get('Content-Encoding') ?? '')) {
      return new Response(new Blob(pieces).stream().pipeThrough(new DecompressionStream('gzip'))).text();
    }
    const decoded = (pieces.length === 1 ? pieces[0] : NODE.Buffer.concat(pieces)).toString();
    return decoded.startsWith('\ufeff') ? decoded.slice(1) : decoded;
  };
  return { ok: status < 300, status, redirected: false, url: address.href, headers: { get }, text, json: () => text().then(JSON.parse) };
}
