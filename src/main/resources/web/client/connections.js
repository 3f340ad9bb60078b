// Notices when a browser has no connection left for a request.
import { PROBLEM } from './problems.js';

/** Connections that a browser opens to one server over HTTP/1.1, for all tabs together. Each event stream keeps one. */
const BROWSER_CONNECTIONS = 6;
/** Time without an answer after which a request may be stuck behind event streams. */
const STUCK_MS = 2_000;
export const NO_CONNECTION = `${PROBLEM}too_many_event_streams`;

/** @type {Set<URL>} the addresses of the event streams that are open */
export const eventStreams = new Set();
/** @type {Set<URL>} the same, with those that are still being asked for */
export const askedEventStreams = new Set();
/** @type {Set<URL>} the addresses of the WebSockets that are open */
export const webSockets = new Set();
/** @type {Set<string>} the origins whose idle connections are being swept */
const sweeping = new Set();

/**
 * @param {URL} address of an event stream that replaces a WebSocket
 * @returns {Error | undefined} a problem if other WebSockets work, and the event stream would take the page's last connection
 */
export function noSpareConnection(address) {
  const count = (/** @type {Set<URL>} */ all) => [...all].filter(open => open.host === address.host).length;
  if (!globalThis.location || count(askedEventStreams) < BROWSER_CONNECTIONS - 1 || count(webSockets) === 0) return undefined;
  const loaded = /** @type {PerformanceResourceTiming[]} */ (performance.getEntriesByType('resource'));
  if (loaded.some(({ name, nextHopProtocol }) => name.startsWith(`${address.origin}/`) && /^h[23]/.test(nextHopProtocol))) return undefined;
  const detail = 'the browser opens no more WebSockets (Chromium allows 255), and the last HTTP connection stays free for other calls;'
    + ' followers share a WebSocket if they have one token, and if the server and its proxy have /v1/subscribe';
  return Object.assign(noConnection(''), { message: detail, detail, full: true });
}

/**
 * @param {string} users the beginning of a sentence: who keeps the connections
 * @returns {Error} the problem of a request for which the browser has no connection left
 */
export function noConnection(users) {
  const detail = `${users} keep all ${BROWSER_CONNECTIONS} connections that a browser opens to one server;`
    + ' follow by WebSocket, close a subscription, or put a proxy with HTTP/2 in front';
  return Object.assign(new Error(detail), { type: NO_CONNECTION, problem: NO_CONNECTION, title: 'Too many event streams', detail });
}

/**
 * @param {URL} address of any request to a server
 * @returns {Promise<boolean>} true if a request that the server always answers at once gets no response
 */
function isSilent(address) {
  const health = address.origin + address.pathname.replace(/(.*)\/v1\/(streams.*|(events|tails|subscribe)$)/, '$1/health/live');
  return fetch(health, { signal: AbortSignal.timeout(STUCK_MS), cache: 'no-store' }).then(() => false, failure => failure.name === 'TimeoutError');
}

/**
 * After a timeout, a browser's idle connections are probably dead too. A page can't close them, so each gets a small request, whose timeout
 * closes it. Node.js keeps an idle connection for less time than a try takes.
 *
 * @param {URL} address
 */
export function sweepIdleConnections(address) {
  if (!globalThis.location || sweeping.has(address.origin)) return;
  sweeping.add(address.origin);
  Promise.all(Array.from({ length: BROWSER_CONNECTIONS }, () => isSilent(address))).then(() => sweeping.delete(address.origin));
}

/**
 * Fetches, but fails where a browser would queue the request behind this page's event streams for ever. Their number alone doesn't tell,
 * because HTTP/2 allows many more. So a second request, which the server always answers at once, has to be stuck too.
 *
 * @param {URL} address
 * @param {RequestInit} request
 * @returns {Promise<Response>}
 */
export async function fetchUnlessStuck(address, request) {
  if (!globalThis.location) return fetch(address, request);
  const abort = new AbortController();
  request.signal?.throwIfAborted();
  request.signal?.addEventListener('abort', () => abort.abort(request.signal?.reason));
  const isFull = () => [...eventStreams].filter(open => open.origin === address.origin).length >= BROWSER_CONNECTIONS;
  let waits = true;
  const watch = setInterval(async () => {
    if (isFull() && await isSilent(address) && isFull() && waits) abort.abort(Object.assign(noConnection("this page's event streams"), { full: true }));
  }, STUCK_MS);
  try {
    return await fetch(address, { ...request, signal: abort.signal });
  } finally {
    waits = false;
    clearInterval(watch);
  }
}
