/** The records of streams: their content, the rules for their settings, and each change to them. */
@NullMarked
@CheckReturnValue
package dev.tidemark.catalog;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
