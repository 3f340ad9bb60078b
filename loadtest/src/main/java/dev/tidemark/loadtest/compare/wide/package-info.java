/** Measures everyday jobs through each interface, beside their limits. */
@NullMarked
@CheckReturnValue
package dev.tidemark.loadtest.compare.wide;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
