package dev.tidemark.read;

import org.jspecify.annotations.Nullable;

/**
 * The result of {@link Reads#await}, which says if a subscription may stay parked: reduced to its cursor, so that its
 * stream can be idle.
 *
 * @param seam the stream's seam, if the stream has nothing after the cursor; null if it has something, or if only a
 *     subscription can find out
 * @param isIdle true if the stream is idle, so that a subscription would wake it
 */
public record Quiet(@Nullable Seam seam, boolean isIdle) {
    /** The stream isn't known to be quiet, so the subscription must run. */
    public static final Quiet NO = new Quiet(null, false);
}
