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
 *
 * <p><b>Ids show where an append ends</b> ({@code AppendEnds}), because a stored marker would be a new format, and
 * older data would lack it.
 *
 * <p><b>{@code verify} has a route of its own</b>, because ordinary reads show no ordinals and files.
 *
 * <p><b>Tests compare every exchange with {@code /openapi.yaml}.</b> They use {@code vertx-json-schema}, because
 * {@code vertx-openapi} doesn't know NDJSON. The file avoids forms that spoil generated clients, such as {@code oneOf}.
 * {@code ApiDocumentRulesTest} lists them.
 *
 * <p><b>{@code tidemark.js} runs one append at a time for each stream</b>, because {@code fetch} keeps no order between
 * requests. Waiting calls share the next request, and each gets its own ids and cursor. The served file is only an ES
 * module, because browsers send the origin for modules. It reads event streams with {@code fetch}, because the
 * browser's EventSource can't send a token, and gives up after an error.
 *
 * <p><b>The console is plain modules with {@code lit-html}</b>, so it needs no build, and allows a strict
 * Content-Security-Policy.
 */
@NullMarked
@CheckReturnValue
package dev.tidemark.http;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
