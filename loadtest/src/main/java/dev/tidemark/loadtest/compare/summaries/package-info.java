/** Measures {@code newest_by}, counts and searches backwards. */
@NullMarked
@CheckReturnValue
package dev.tidemark.loadtest.compare.summaries;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
