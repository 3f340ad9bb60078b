// The two ways to follow a stream.
import { eventStreams } from './connections.js';
import { unusable } from './problems.js';
import { ask } from './requests.js';
import { tokenFrom } from './tokens.js';

/** @import * as Api from '../../../../../packaging/npm/tidemark.js' */

/**
 * @callback Transport
 * @param {URL} address
 * @param {string | undefined} token
 * @param {(text: string) => void} receive gets the text of every message
 * @param {(failure?: any) => void} lost called once the connection has ended, unless it was cut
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
 * @returns {{cut: () => void, discardToken?: () => void}}
 */
export function openConnection(bySocket, address, token, receive, lost) {
  const open = bySocket ? openSocket : openEventStream;
  if (typeof token !== 'function') return { cut: open(address, token, receive, lost) };
  const { text, discard } = tokenFrom(token);
  let isCut = false;
  let cut = () => { isCut = true; };
  text.then(shown => { if (!isCut) cut = open(address, shown, receive, lost); }).catch(failure => {
    discard();
    // The constructor of a WebSocket quotes a malformed token.
    if (!isCut) lost(failure.name === 'SyntaxError' ? unusable("the option 'token' or 'url' doesn't suit a WebSocket") : failure);
  });
  return { cut: () => cut(), discardToken: discard };
}

/** @type {Transport} */
function openSocket(address, token, receive, lost) {
  address.protocol = address.protocol.replace('http', 'ws');
  const socket = new WebSocket(address, token ? ['tidemark.v1', `bearer.${token}`] : ['tidemark.v1']);
  socket.onmessage = ({ data }) => receive(data);
  socket.onclose = () => lost();
  return () => {
    socket.onmessage = socket.onclose = null;
    socket.close();
  };
}

/**
 * Reads Server-Sent Events with `fetch`, because an `EventSource` can't show a token.
 *
 * @type {Transport}
 */
function openEventStream(address, token, receive, lost) {
  const abort = new AbortController();
  const read = async () => {
    const answer = await ask(address, token, { headers: { Accept: 'text/event-stream' }, signal: abort.signal });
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
  read().finally(() => eventStreams.delete(address)).then(() => undefined, failure => failure).then(failure => abort.signal.aborted || lost(failure));
  return () => abort.abort();
}
