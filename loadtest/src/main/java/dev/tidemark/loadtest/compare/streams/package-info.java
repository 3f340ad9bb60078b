/** Runs with many busy or quiet streams, and with collections. */
@NullMarked
@CheckReturnValue
package dev.tidemark.loadtest.compare.streams;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
