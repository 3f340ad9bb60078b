/** Runs with several nodes, or with object storage. */
@NullMarked
@CheckReturnValue
package dev.tidemark.loadtest.compare.cluster;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
