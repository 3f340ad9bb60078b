/** Runs with very many slow, idle or finished streams. */
@NullMarked
@CheckReturnValue
package dev.tidemark.loadtest.compare.fleet;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
