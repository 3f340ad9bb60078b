package dev.tidemark.archive;

import dev.tidemark.archive.format.ArchiveTotals;
import dev.tidemark.archive.format.ExcerptCodec;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;

/**
 * The rule for events that are missing before the oldest one of any copy: a folder, a tier or a backup. They count as
 * expired only as far as a record of their removal reaches. The rest is lost, as it would be in the stream's middle.
 *
 * <p>Such a record is a folder's or a tier's pruning marker, or an erasure's horizon. A copy from a stream's start
 * carries the marker in its first waypoint.
 *
 * @param recorded the removal is recorded up to here; {@link Position#ZERO} if there is no record
 * @param missing the copy has no event up to here
 */
public record Beginning(Position recorded, Position missing) {
    /** The beginning that some {@link #gaps} describe. */
    public static Beginning of(List<Gap> gaps) {
        Position expired = Position.ZERO;
        Position missing = Position.ZERO;
        for (Gap gap : gaps) {
            expired = gap.reason() == Gap.Reason.EXPIRED ? gap.to() : expired;
            missing = gap.to();
        }
        return new Beginning(expired, missing);
    }

    /** True if events are missing without a record. */
    public boolean isLost() {
        return missing.isAfter(recorded);
    }

    /** The missing ranges: first the expired one, then the lost one. */
    public List<Gap> gaps() {
        List<Gap> gaps = new ArrayList<>();
        Position expired = Position.min(recorded, missing);
        if (expired.isAfter(Position.ZERO)) {
            gaps.add(new Gap(Position.ZERO, expired, Gap.Reason.EXPIRED));
        }
        if (isLost()) {
            gaps.add(new Gap(expired, missing, Gap.Reason.DAMAGED));
        }
        return List.copyOf(gaps);
    }

    /**
     * The first part of a copy whose oldest events are lost: only a waypoint at the end of the recorded removal. The
     * next part's waypoint then reveals the loss. The totals of the removed events are unknown, so these count as lost.
     */
    public ArchiveCopy.Part leadingPart(Generation generation) {
        ExcerptCodec codec = new ExcerptCodec();
        codec.waypoint(generation.number(), ArchiveTotals.of(recorded, Map.of()));
        return new ArchiveCopy.Part(Arrays.copyOf(codec.bytes(), codec.length()), 1, recorded, recorded, 0);
    }
}
