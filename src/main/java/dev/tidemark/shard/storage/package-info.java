/** The four kinds of a shard, which differ in where events go after Redis. */
@NullMarked
@CheckReturnValue
package dev.tidemark.shard.storage;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
