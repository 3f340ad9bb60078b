/**
 * The steps of an append before Redis stores it: queueing, ids and ordinals, and the check for a producer's retries.
 */
@NullMarked
@CheckReturnValue
package dev.tidemark.keeper.append;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
