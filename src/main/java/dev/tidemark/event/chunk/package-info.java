/**
 * Many events in few objects.
 *
 * <p><b>Words.</b> A <i>chunk</i> has the events of one time slice, in memory. A <i>slice</i> is consecutive events of
 * a chunk.
 *
 * <p><b>Memory holds each event's JSON as it is sent.</b> That costs about 90 bytes an event, and makes a tail a copy
 * of byte ranges.
 */
@NullMarked
@CheckReturnValue
package dev.tidemark.event.chunk;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
