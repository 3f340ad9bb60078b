/** Figures, and their tables and plots. */
@NullMarked
@CheckReturnValue
package dev.tidemark.loadtest.compare.report;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
