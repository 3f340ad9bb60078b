/** Everything that must outlive the process of a shard: on its own disk, or in Redis and the tier. */
@NullMarked
@CheckReturnValue
package dev.tidemark.shard.state;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
