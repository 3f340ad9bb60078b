/** Runs through Tidemark's clients, and through the Durable Streams protocol. */
@NullMarked
@CheckReturnValue
package dev.tidemark.loadtest.compare.clients;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
