/** The format of a segment, and checked reads of segments. */
@NullMarked
@CheckReturnValue
package dev.tidemark.tier.segment;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
