/** Calls to a shard, on whichever node of the cluster serves it. */
@NullMarked
@CheckReturnValue
package dev.tidemark.remote;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
