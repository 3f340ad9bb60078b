/**
 * Names, positions, ordinals, and problems with them.
 *
 * <p><b>Words.</b> An id has a millisecond, a <i>sequence</i> within it, and a <i>node number</i>. That is the index of
 * the stripe or member, and names no server. The <i>entry id</i> is an event's id in Redis, in the order of arrival. It
 * is above the event's id if a window sorted the event earlier. An <i>ordinal</i> is an event's number in its stripe,
 * and is <i>void</i> if its append was refused. The <i>stream clock</i> is the wall clock, or the time of the stream's
 * newest id if that is later.
 */
@NullMarked
@CheckReturnValue
package dev.tidemark.event.id;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
