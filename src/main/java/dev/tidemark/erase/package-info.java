/** Erases old events and single ones: hides them at once, and sweeps their payloads away later. */
@NullMarked
@CheckReturnValue
package dev.tidemark.erase;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
