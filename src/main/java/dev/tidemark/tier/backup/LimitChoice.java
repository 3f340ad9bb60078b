package dev.tidemark.tier.backup;

import dev.tidemark.catalog.StreamRecord;
import java.io.IOException;
import java.util.List;
import java.util.function.Consumer;

/**
 * The user's choice for the streams of a backup that exceed their limits: to keep their events, or to let the new
 * server prune them.
 *
 * @param dropsAge true if all streams lose their age limits, and get back the events that these have erased.
 *     Their lifetimes begin anew
 * @param dropsSize true if all streams lose {@code archive_max_bytes}
 * @param prunes true if the limits that stay may remove events
 */
public record LimitChoice(boolean dropsAge, boolean dropsSize, boolean prunes) {
    /** The restore needs a choice that the user hasn't made. */
    public static final class Missing extends IOException {
        private static final long serialVersionUID = 1L;

        private Missing(List<String> warnings) {
            super("nothing was restored: " + String.join("; ", warnings)
                    + ". To let the server prune them, add --prune");
        }
    }

    /** A record with the limits that stay. */
    public StreamRecord apply(StreamRecord record, long nowMs) {
        StreamRecord aged = dropsAge ? AgedEvents.withoutLimits(record, nowMs) : record;
        return dropsSize ? RestoredLimits.withoutSizeLimit(aged) : aged;
    }

    /**
     * Passes on the warnings of {@link RestoredLimits}, if the user has chosen to prune.
     *
     * @throws Missing if there are any, and the user hasn't
     */
    public void decide(List<String> warnings, Consumer<String> notes) throws Missing {
        if (!prunes && !warnings.isEmpty()) {
            throw new Missing(warnings);
        }
        warnings.forEach(notes);
    }
}
