/** Runs that read, search and sweep a large archive. */
@NullMarked
@CheckReturnValue
package dev.tidemark.loadtest.compare.archive;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
