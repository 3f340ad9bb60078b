/** Collections: streams into which a shard copies all its streams with a prefix. */
@NullMarked
@CheckReturnValue
package dev.tidemark.collect;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
