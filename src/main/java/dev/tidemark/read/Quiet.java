package dev.tidemark.read;

import org.jspecify.annotations.Nullable;

/**
 * The result of {@link Reads#await}, which says if a subscription may <i>park</i>: keep only its cursor until the next
 * event, so that the stream can be idle. The seam gives the yes or no:
 *
 * <ul>
 *   <li>Without a seam, the subscription must run. The stream has something after the cursor, is deleted, or doesn't
 *       allow parking, for example because this node might miss its next event.
 *   <li>With a seam, the stream ends at the cursor. A running subscription may park, and a parked one stays parked.
 *   <li>With a seam and {@code isIdle}, even a new subscription parks at once, so that it doesn't wake the stream.
 * </ul>
 *
 * @param seam the stream's status, or null. A parked subscription reads nothing, so it keeps this seam for the messages
 *     to its subscriber
 * @param isIdle true if the stream is idle now, or closed with a known end; always false without a seam
 */
public record Quiet(@Nullable Seam seam, boolean isIdle) {
    /** The stream isn't known to be quiet, so the subscription must run. */
    public static final Quiet NO = new Quiet(null, false);
}
