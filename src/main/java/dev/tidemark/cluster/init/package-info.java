/** Makes a cluster's tier from that of a single server, and keeps nodes away until the copy is whole. */
@NullMarked
@CheckReturnValue
package dev.tidemark.cluster.init;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
