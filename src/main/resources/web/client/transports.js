// The two ways to follow a stream.
import { askedEventStreams, eventStreams, noConnection, webSockets } from './connections.js';
import { unusable } from './problems.js';
import { ask } from './requests.js';
import { tokenFrom } from './tokens.js';

/** @import * as Api from '../../../../../packaging/npm/tidemark.js' */

/** The server writes at least every 15 seconds. A connection that is silent for longer than this is dead. */
const SILENCE_MS = 20_000;

/**
 * @typedef {object} Talk the client's side of a shared connection
 * @property {() => object} body of the request for an event stream
 * @property {(send: (message: object) => void) => void} opened told when a WebSocket is open
 */

/**
 * @callback Transport
 * @param {URL} address
 * @param {string | undefined} token
 * @param {(text: string) => void} receive gets the text of every message
 * @param {(failure?: any) => void} lost called once the connection has ended, unless it was cut
 * @param {Talk} [talk]
 * @returns {() => void} cuts the connection
 */

/**
 * Opens a connection as soon as the token is there.
 *
 * @param {boolean} bySocket
 * @param {URL} address
 * @param {Api.Token | undefined} token
 * @param {(text: string) => void} receive
 * @param {(failure?: any) => void} lost
 * @param {Talk} [talk]
 * @returns {{cut: () => void, discardToken?: () => void}}
 */
export function openConnection(bySocket, address, token, receive, lost, talk) {
  const open = bySocket ? openSocket : openEventStream;
  if (typeof token !== 'function') return { cut: open(address, token, receive, lost, talk) };
  const { text, discard } = tokenFrom(token);
  let isCut = false;
  let cut = () => { isCut = true; };
  text.then(shown => { if (!isCut) cut = open(address, shown, receive, lost, talk); }).catch(failure => {
    discard();
    // The constructor of a WebSocket quotes a malformed token.
    if (!isCut) lost(failure.name === 'SyntaxError' ? unusable("the option 'token' or 'url' doesn't suit a WebSocket") : failure);
  });
  return { cut: () => cut(), discardToken: discard };
}

/**
 * @param {boolean} bySocket
 * @param {(failure?: any) => void} lost called if `heard` isn't for too long
 */
export function watchSilence(bySocket, lost) {
  let heard = true;
  let answered = false;
  const watch = setInterval(() => {
    if (!heard) lost(bySocket || answered || !globalThis.location ? undefined : noConnection("the server doesn't answer, or other tabs"));
    heard = false;
  }, SILENCE_MS);
  return { heard: () => { heard = answered = true; }, stop: () => clearInterval(watch) };
}

/** @type {Transport} */
function openSocket(address, token, receive, lost, talk) {
  address.protocol = address.protocol.replace('http', 'ws');
  const socket = new WebSocket(address, token ? ['tidemark.v1', `bearer.${token}`] : ['tidemark.v1']);
  socket.onopen = () => {
    webSockets.add(address);
    talk?.opened(message => socket.send(JSON.stringify(message)));
  };
  socket.onmessage = ({ data }) => receive(data);
  // Node.js 22 reports a refused handshake only as an error.
  socket.onclose = socket.onerror = () => lost();
  return () => {
    webSockets.delete(address);
    socket.onopen = socket.onmessage = socket.onclose = socket.onerror = null;
    socket.close();
  };
}

/**
 * Reads Server-Sent Events with `fetch`, because an `EventSource` can't show a token.
 *
 * @type {Transport}
 */
function openEventStream(address, token, receive, lost, talk) {
  const abort = new AbortController();
  const read = async () => {
    askedEventStreams.add(address);
    const headers = { Accept: 'text/event-stream', ...(talk && { 'Content-Type': 'application/json' }) };
    const request = { ...(talk && { method: 'POST', body: JSON.stringify(talk.body()) }), headers, signal: abort.signal };
    const answer = /** @type {Response} */ (await ask(address, { token, useFetch: true }, request));
    eventStreams.add(address);
    const reader = /** @type {ReadableStream} */ (answer.body).pipeThrough(new TextDecoderStream()).getReader();
    let rest = '';
    for (let piece = await reader.read(); !piece.done; piece = await reader.read()) {
      const lines = (rest + piece.value).split('\n');
      rest = lines.pop() ?? '';
      for (const line of lines) {
        if (line.startsWith('data: ') && !abort.signal.aborted) receive(line.slice(6));
      }
    }
  };
  read().finally(() => [eventStreams, askedEventStreams].forEach(all => all.delete(address)))
    .then(() => undefined, failure => failure).then(failure => abort.signal.aborted || lost(failure));
  return () => abort.abort();
}
