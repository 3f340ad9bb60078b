// The two ways to follow a stream.
import { askedEventStreams, eventStreams, webSockets } from './connections.js';
import { noteKnown } from './network.js';
import { ask } from './requests.js';
import { sourceOf, tokenFailure } from './tokens.js';

/** @import * as Api from '../../../../../packaging/npm/tidemark.js' */

/**
 * @typedef {object} Talk the client's side of a shared connection
 * @property {() => object} body of the request for an event stream
 * @property {(send: (message: object) => void) => void} opened told when a WebSocket is open
 */

/**
 * @typedef {object} Listener
 * @property {(text: string) => void} receive gets the text of every message
 * @property {(failure?: any) => void} lost called once the connection has ended, unless it was cut
 * @property {() => void} [heard] told of all bytes that the transport shows
 * @property {Talk} [talk]
 */

/**
 * @callback Transport
 * @param {URL} address
 * @param {string | undefined} token
 * @param {Listener} listener
 * @returns {() => void} cuts the connection
 */

/**
 * Opens a connection as soon as the token is there.
 *
 * @param {boolean} bySocket
 * @param {URL} address
 * @param {Api.Token | undefined} token
 * @param {Listener} listener
 * @returns {{cut: () => void, discardToken?: () => void}}
 */
export function openConnection(bySocket, address, token, listener) {
  const open = bySocket ? openSocket : openEventStream;
  const source = sourceOf(token);
  if (!source) return { cut: open(address, /** @type {string | undefined} */ (token), listener) };
  let isCut = false;
  let cut = () => { isCut = true; };
  /** @type {string | undefined} */
  let shown;
  const discardToken = () => shown === undefined || source.discard(shown);
  source.current().then(text => {
    shown = text;
    if (!isCut) cut = open(address, text, listener);
  }).catch(failure => {
    discardToken();
    // The constructor of a WebSocket quotes a malformed token.
    if (!isCut) listener.lost(failure.name === 'SyntaxError' ? tokenFailure("its result doesn't suit a WebSocket") : failure);
  });
  return { cut: () => cut(), discardToken };
}

/** @type {Transport} */
function openSocket(address, token, { receive, lost, heard, talk }) {
  address.protocol = address.protocol.replace('http', 'ws');
  const socket = new WebSocket(address, token ? ['tidemark.v1', `bearer.${token}`] : ['tidemark.v1']);
  socket.onopen = () => {
    webSockets.add(address);
    noteKnown(address);
    talk?.opened(message => socket.send(JSON.stringify(message)));
  };
  socket.onmessage = ({ data }) => {
    heard?.();
    receive(data);
  };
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
function openEventStream(address, token, { receive, lost, heard, talk }) {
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
      heard?.();
      const lines = piece.value.split('\n');
      lines[0] = rest + lines[0];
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
