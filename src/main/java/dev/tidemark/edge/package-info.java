/**
 * Connections of clients, whatever their protocol: limits on their number and their memory, and certificates.
 *
 * <p><b>No work begins for a client that doesn't read its responses</b> ({@code BackPressure}). This one rule bounds
 * every kind of output. Large output waits on the heap, so no event loop waits for direct memory.
 *
 * <p><b>TLS uses BoringSSL on Linux</b>, because it costs less CPU time than the JDK's.
 */
@NullMarked
@CheckReturnValue
package dev.tidemark.edge;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
