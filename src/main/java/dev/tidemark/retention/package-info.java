/**
 * Windows and schedules: decides how much stays in the live log, and asks {@code fold} to do the work; never trims by
 * itself.
 *
 * <p><b>Fold lag is measured by both wall clock and monotonic time</b>, and the first to pass the limit counts. Ids
 * stay ahead of a clock that was set back, so the wall clock alone would delay folds.
 */
@NullMarked
@CheckReturnValue
package dev.tidemark.retention;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
