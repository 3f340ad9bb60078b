/** The run with many live pages in quiet rooms. */
@NullMarked
@CheckReturnValue
package dev.tidemark.loadtest.compare.crowd;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
