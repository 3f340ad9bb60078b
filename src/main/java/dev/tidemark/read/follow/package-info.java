/** Subscriptions, and the provisional events of the live view. Begin with {@code StreamSubscription}. */
@NullMarked
@CheckReturnValue
package dev.tidemark.read.follow;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
