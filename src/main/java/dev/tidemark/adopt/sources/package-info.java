/** Runs the adoption for all configured sources, and describes adopted streams to people. */
@NullMarked
@CheckReturnValue
package dev.tidemark.adopt.sources;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
