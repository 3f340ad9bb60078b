/** The options of a run, and the parts that all runs measure with. */
@NullMarked
@CheckReturnValue
package dev.tidemark.loadtest.compare.measure;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
