/** Windows and schedules: decides how much stays in the live log, and asks {@code fold} to do the work; never trims by itself. */
@NullMarked
@CheckReturnValue
package dev.tidemark.retention;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
