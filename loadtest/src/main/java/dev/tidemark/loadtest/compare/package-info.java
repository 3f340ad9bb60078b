/** The command {@code loadtest/compare}: its table of runs, and its files of results. Each subject has an inner package. */
@NullMarked
@CheckReturnValue
package dev.tidemark.loadtest.compare;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
