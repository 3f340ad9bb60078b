/** The Durable Streams protocol, as a second interface to the same streams. */
@NullMarked
@CheckReturnValue
package dev.tidemark.http.durable;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
