/**
 * The four kinds of a shard, which differ in where events go after Redis.
 *
 * <p><b>The marker of a clean stop is a claim</b>, so any next owner ends it. It holds a digest of the archives' ends.
 * An interim owner may serve before it has a claim. So a shard first withdraws its voucher from Redis, without which no
 * interim owner starts.
 */
@NullMarked
@CheckReturnValue
package dev.tidemark.shard.storage;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
