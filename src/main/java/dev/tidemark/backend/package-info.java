/** The interfaces between a shard or a node and its two front ends, HTTP and the Redis port. */
@NullMarked
@CheckReturnValue
package dev.tidemark.backend;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
