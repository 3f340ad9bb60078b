/** Subscriptions in a cluster: a node follows each stream once, for all its subscribers. */
@NullMarked
@CheckReturnValue
package dev.tidemark.relay;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
