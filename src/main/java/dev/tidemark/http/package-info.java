/**
 * Routes, WebSocket and SSE sessions, and errors as problem+json.
 *
 * <p><b>Vert.x Web only routes.</b> Appends and tails bypass it, which saves a tenth of a tail's CPU time. Its handlers
 * don't bound all bodies together, check the host, refuse unknown parameters, write problem JSON, report health
 * warnings, or time out by lack of progress.
 *
 * <p><b>Tails and lines are built in one array for each event loop</b> ({@code ResponseBuffer}), and are sent as pooled
 * copies, so they make no garbage. A tail above 256 KiB is sent in pieces of 64 KiB, and other requests run between two
 * pieces.
 *
 * <p><b>Compressed messages don't refer to earlier ones</b>, so one compression serves all subscribers.
 */
@NullMarked
@CheckReturnValue
package dev.tidemark.http;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
