package dev.tidemark.tier;

import dev.tidemark.archive.ArchiveCopy;
import dev.tidemark.archive.ArchiveCount;
import dev.tidemark.archive.StripeCount;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.tier.ObjectStore.Stored;
import dev.tidemark.tier.backup.Restore;
import dev.tidemark.tier.segment.Segment;
import dev.tidemark.tier.segment.SegmentChain;
import dev.tidemark.tier.segment.SegmentCodec;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The objects of a tier that a server would use if it started on a new data directory. Replaced and pruned segments and
 * deleted streams are left out. This is for a process that copies the tier, and doesn't own it. Calls block, and change
 * nothing.
 *
 * @param claims the claims of the owners, oldest first. They were listed before the streams.
 * @param streams the streams that such a server would have
 */
public record TierContents(List<Stored> claims, List<StoredStream> streams) {
    /**
     * A stream in a tier.
     *
     * @param objects its newest record, its newest pruning marker, and the segments that a start would use
     * @param newest the last of these segments; null if there is none
     * @param isRecordStored false if {@code record} differs from the stored one, which is damaged or hides aged events
     */
    public record StoredStream(
            StreamRecord record,
            List<Stored> objects,
            @Nullable Stored newest,
            boolean isRecordStored) {}

    /**
     * Lists a tier.
     *
     * @throws IOException also if the tier has a newer format or an unusable record, or if its owner removes an object meanwhile
     */
    public static TierContents of(ObjectStore store) throws IOException {
        return of(store, record -> true, UnaryOperator.identity());
    }

    /**
     * Lists a tier, with other records.
     *
     * @param counts false for a stream that must not win its name by a later time of creation
     * @param change maps a stored record to the one that is wanted
     */
    public static TierContents of(ObjectStore store, Predicate<StreamRecord> counts, UnaryOperator<StreamRecord> change)
            throws IOException {
        List<Stored> claims = claims(store);
        TierListing listing = claims.isEmpty() ? TierListing.of(store) : TierListing.of(store, false);
        Map<String, Stored> lastInFolder = new HashMap<>();
        listing.objects().forEach(object -> lastInFolder.put(StreamObjects.folderOf(object.name()), object));
        List<StoredStream> streams = new ArrayList<>();
        // Let a Restore choose the streams and segments, as a start would. It writes nothing here, and needs no
        // older events.
        Restore restore = new Restore(store, restored -> {});
        List<Restore.BackedUpStream> chosen = restore.streams(
                listing, record -> counts.test(record) ? change.apply(record) : record.tombstone(), record -> 0);
        // A restore names the damage of a backup itself.
        if (!claims.isEmpty() && !restore.findings().isEmpty()) {
            throw new IOException(String.join("; ", restore.findings()));
        }
        Predicate<StreamRecord> isStored = restore.isStored();
        for (Restore.BackedUpStream stream : chosen) {
            StreamObjects names = StreamObjects.of(stream.record().id());
            List<Stored> objects = new ArrayList<>();
            // The folder of the stream's records, and that of its pruning markers. In each, the last name counts.
            for (String folder : List.of(StreamObjects.folderOf(names.record(0, 0)), names.pruned())) {
                Stored last = lastInFolder.get(folder);
                if (last != null) {
                    objects.add(last);
                }
            }
            SegmentChain segments = stream.segments();
            segments.parts().forEach(part -> objects.add(part.object()));
            streams.add(new StoredStream(
                    stream.record(),
                    objects,
                    segments.isEmpty() ? null : segments.last().object(),
                    isStored.test(stream.record())));
        }
        return new TierContents(claims, streams);
    }

    /** The claims of a tier's owners, oldest first. Each start of a server adds one, and so does each clean stop. */
    public static List<Stored> claims(ObjectStore store) throws IOException {
        return TierOwner.claims(store);
    }

    /** True if a store is a cluster's tier, or the folder of one of its shards. */
    public static boolean isOfCluster(ObjectStore store) throws IOException {
        // A shard's folder shows in its newest claim, whose owner a cluster has appointed. The top of a cluster's tier
        // has no owner, only the folder cluster/.
        return TierOwner.wasAppointed(store)
                || (claims(store).isEmpty()
                        && !FormatMark.checked(store.list("cluster/")).isEmpty());
    }

    /** The name of the newest claim; empty if no server has used the tier. */
    public String claim() {
        return TierOwner.last(claims);
    }

    /** The last owner's marker of a clean stop; null if that owner still runs, or didn't stop cleanly. */
    public @Nullable StopMark mark(ObjectStore store) throws IOException {
        return TierOwner.markIn(store, claims);
    }

    /** The ends of the streams according to their newest segments, with as much detail as a {@link StopMark} needs. */
    public Map<StreamId, ArchiveCount> ends(ObjectStore store) throws IOException {
        Map<StreamId, ArchiveCount> ends = new HashMap<>();
        ParallelRequests.run(
                store,
                streams,
                stream -> Map.entry(stream.record().id(), end(store, stream.newest())),
                end -> ends.put(end.getKey(), end.getValue()));
        return ends;
    }

    private static ArchiveCount end(ObjectStore store, @Nullable Stored newest) throws IOException {
        if (newest == null) {
            return new ArchiveCount(Position.ZERO, Map.of(), 0);
        }
        try {
            Segment segment = Segment.open(store, newest);
            long lost = ArchiveCopy.lost(segment.end());
            // A StopMark compares only the watermark and the number of lost events, so all losses go into stripe 0.
            return new ArchiveCount(
                    segment.through(),
                    Map.of(
                            0,
                            new StripeCount(
                                    /* lastOrdinal= */ lost,
                                    /* uncounted= */ 0,
                                    /* events= */ 0,
                                    lost,
                                    /* voided= */ 0)),
                    0);
        } catch (SegmentCodec.Damaged e) {
            // An end that matches no marker of a clean stop.
            return new ArchiveCount(Position.MAX, Map.of(), 0);
        }
    }
}
