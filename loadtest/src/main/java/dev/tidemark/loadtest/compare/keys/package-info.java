/** Measures appends with an idempotency key for each event. */
@NullMarked
@CheckReturnValue
package dev.tidemark.loadtest.compare.keys;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
