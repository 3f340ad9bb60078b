/** Judges what the previous owner of a shard has left. */
@NullMarked
@CheckReturnValue
package dev.tidemark.shard.recovery;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
