package dev.tidemark.read;

import org.jspecify.annotations.Nullable;

/**
 * The result of {@link Reads#await}.
 *
 * @param seam that of a stream which has nothing after the cursor; null if it has, or if only a subscription can tell
 * @param isIdle true if a subscription would wake the stream
 */
public record Quiet(@Nullable Seam seam, boolean isIdle) {
    public static final Quiet NO = new Quiet(null, false);
}
