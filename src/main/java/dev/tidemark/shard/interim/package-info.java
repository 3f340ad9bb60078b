/**
 * Take-overs without the tier. Each owner of a cluster's shard keeps the <b>end</b> of each stream in Redis. From these, the next one serves as
 * an <b>interim</b> owner, until it has fetched the archives.
 */
@NullMarked
@CheckReturnValue
package dev.tidemark.shard.interim;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
