package dev.tidemark.livelog;

import dev.tidemark.event.id.Position;
import java.util.List;

/**
 * A request to trim a stream that other programs write. Entries are removed only below every one of the bounds, and below the position of each consumer group
 * that isn't ignored.
 *
 * @param group name of our own consumer group
 * @param createGroup true to make the group if there is none, and the entry at {@code watermark} shows that the key is the right one
 * @param watermark position up to which the archive has everything; the group's new position
 * @param keepFrom entries from here on are within the window of time; {@link Position#ZERO} if that sets no bound
 * @param keepEntries number of newest entries to keep; {@link Long#MAX_VALUE} for no bound
 * @param stepEntries greatest number of entries that are read to find the first one to keep
 * @param respectGroups true to respect the other consumer groups
 * @param ignoreGroups names of consumer groups that are ignored
 * @param ignoreIdleMs groups whose consumers were all idle for longer are ignored too; 0 for none
 */
public record SourceTrim(
        String group,
        boolean createGroup,
        Position watermark,
        Position keepFrom,
        long keepEntries,
        int stepEntries,
        boolean respectGroups,
        List<String> ignoreGroups,
        long ignoreIdleMs) {
    /** Greatest number of entries that one call removes, because Redis does nothing else meanwhile. */
    public static final int ENTRIES_MAX = 10_000;

    public SourceTrim {
        ignoreGroups = List.copyOf(ignoreGroups);
    }

    /**
     * The result of a trim.
     *
     * @param grouped false if our own consumer group is missing and wasn't made; then nothing was done
     * @param removed number of entries that are gone now
     * @param more true if another call would remove more
     * @param bound first entry to keep
     * @param blockingGroup the consumer group that keeps the trim from going further; empty if there is none
     * @param passedOver groups that were ignored and miss entries now, with the last id that was delivered to them
     */
    public record Outcome(
            boolean grouped,
            long removed,
            boolean more,
            Position bound,
            String blockingGroup,
            List<String> passedOver) {
        public Outcome {
            passedOver = List.copyOf(passedOver);
        }
    }
}
