/** Reads, tails and subscriptions with a filter, on top of those without one. So they work for every kind of stream. */
@NullMarked
@CheckReturnValue
package dev.tidemark.search;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
