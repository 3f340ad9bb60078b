/**
 * The format of a segment, and checked reads of segments.
 *
 * <p><b>Words.</b> A <i>segment</i> is one object with events. Its <i>foot</i> is the table at its end, with its blocks
 * and the archive's totals. A stream's <i>copy</i> is the chain of its segments, and the copy's <i>start</i> is the
 * position before its first event.
 */
@NullMarked
@CheckReturnValue
package dev.tidemark.tier.segment;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
