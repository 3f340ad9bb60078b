/**
 * Fills a new cluster's tier from a single server's tier or a backup, and keeps nodes from starting until the copy is
 * complete.
 */
@NullMarked
@CheckReturnValue
package dev.tidemark.cluster.init;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
