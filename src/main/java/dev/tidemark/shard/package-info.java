/** A shard owns a set of streams: puts their parts together, starts them, hands them over, and stops them. */
@NullMarked
@CheckReturnValue
package dev.tidemark.shard;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
