/** The comparison: one system under load at a time, with the same jobs and the same payload. */
@NullMarked
@CheckReturnValue
package dev.tidemark.loadtest.compare.systems;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
