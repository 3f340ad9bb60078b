/** Clusters: the owners of their shards, and the shards of this node as one server. */
@NullMarked
@CheckReturnValue
package dev.tidemark.cluster;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
