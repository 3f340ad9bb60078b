/** The lines of exports and imports: ids from times, and the comparison with what a stream has already. */
@NullMarked
@CheckReturnValue
package dev.tidemark.cli.history;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
