/** Keeps the tier in step with a running shard: when to upload, when to give up, what a start and a stop do. */
@NullMarked
@CheckReturnValue
package dev.tidemark.tier.sync;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
