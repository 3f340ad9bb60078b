/**
 * Tidemark for web pages and Node.js.
 *
 *     import { follow } from 'http://127.0.0.1:8440/tidemark.js';
 *     follow('orders', event => console.log(event.id, event.data), { tail: 10 });
 *
 * A page of another origin than the server's needs a place in the server's setting `http.allowed_origins`.
 * tidemark.d.ts describes every call. The server joins the modules into one file, so their top-level names must all differ.
 */

export { append, appendAll, finish } from './client/append.js';
export { Postponement, Rejection } from './client/consume.js';
export { counts } from './client/counts.js';
export { erase, eraseBefore } from './client/erase.js';
export { followMany, tails } from './client/fleet.js';
export { follow, followBatches } from './client/follow.js';
export { group } from './client/group.js';
export { appendMany } from './client/many.js';
export { bytesOf } from './client/messages.js';
export { read, tail } from './client/read.js';
export { configure, deleteStream, listStreams, settings } from './client/streams.js';
export { renewToken } from './client/tokens.js';
export { consume, consumeBatches } from './client/workers.js';
