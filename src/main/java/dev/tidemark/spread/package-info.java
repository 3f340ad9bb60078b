/** Streams whose members lie in several shards. */
@NullMarked
@CheckReturnValue
package dev.tidemark.spread;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
