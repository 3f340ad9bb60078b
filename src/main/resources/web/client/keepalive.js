// Keeps the requests that outlive their page within the browser's limit. Beyond it, fetch fails as if the network were broken.
import { warnOnce } from './options.js';

/** @import { Call } from './calls.js' */

/** The Fetch standard's limit for all open bodies together. */
const KEEPALIVE_BYTES_MAX = 64 << 10;

let keepaliveBytes = 0;
/** @type {WeakSet<Call>} the calls whose last try had `keepalive` and failed, perhaps because the page's other requests use the limit up */
const refusedKeepalives = new WeakSet();

/**
 * Makes one try of a call, with `keepalive` if its body fits.
 *
 * @template T
 * @param {Call} call
 * @param {(keepalive: boolean) => Promise<T>} post
 * @returns {Promise<T>}
 */
export async function withKeepalive(call, post) {
  const bytes = call.bytes > KEEPALIVE_BYTES_MAX ? call.bytes : new Blob([call.payload.body]).size;
  if (keepaliveBytes + bytes > KEEPALIVE_BYTES_MAX) {
    warnOnce("an append goes without 'keepalive', and may be lost if the page closes: browsers allow 64 KiB for all such requests together");
    return post(false);
  }
  if (refusedKeepalives.delete(call)) return post(false);
  keepaliveBytes += bytes;
  try {
    return await post(true);
  } catch (failure) {
    if (failure instanceof TypeError) refusedKeepalives.add(call);
    throw failure;
  } finally {
    keepaliveBytes -= bytes;
  }
}
