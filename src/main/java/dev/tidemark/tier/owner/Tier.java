package dev.tidemark.tier.owner;

import dev.tidemark.archive.ArchiveReader;
import dev.tidemark.event.ArchiveSize;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.runtime.Clock;
import dev.tidemark.tier.ObjectStore;
import dev.tidemark.tier.StreamObjects;
import dev.tidemark.tier.TierOwner;
import dev.tidemark.tier.segment.SegmentCache;
import dev.tidemark.tier.segment.SegmentChain;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * The archive's copy in an object store, as its owner uses it. This class wires the parts. {@link #upload} keeps the
 * copy up to date, and {@link #sweep} removes erased payloads from it. Through {@link #over}, readers get the events
 * that the local disk doesn't have any more. All share the {@link TierIndex}, the list of each stream's segments in
 * memory.
 */
public final class Tier {
    /** Maximum number of bytes of packed blocks that are cached for readers. */
    private static final long CACHE_BYTES_MAX = 64 << 20;
    /** The cache takes at most the heap divided by this. */
    private static final int CACHE_HEAP_SHARE = 16;

    private final TierIndex index = new TierIndex();
    private final TierObjects objects;
    private final SegmentCache cache;
    private final TierOwner owner;
    /**
     * True in a cluster. Clients then see no watermark above the safe mark, because the shard's next owner restores its
     * archives from the tier, and the watermark would go back.
     */
    private final boolean showsOnlyCopied;
    /** Name of the marker file in the data directory which shows that only the tier has older events. */
    public static final String NEEDED = "needs-tier";

    public final TierUpload upload;
    public final TierSweep sweep;
    public final TierMetrics metrics;

    /**
     * The rules for uploads.
     *
     * @param maxLagMs time after which an archived event that the tier lacks makes its stream due for an upload
     * @param uploadsPerMinute limit of the uploads that are due only by {@code maxLagMs}
     * @param filesLeave true if old local files leave the disk once the tier has them
     */
    public record Pace(long maxLagMs, int uploadsPerMinute, boolean filesLeave) {}

    /**
     * @param data the data directory
     * @param servers the maximum number of servers that share the heap
     * @param sources supplies the streams of this server
     * @param moved gets each stream whose safe mark has moved
     */
    public Tier(
            ObjectStore store,
            TierOwner owner,
            Path data,
            int servers,
            Pace pace,
            TierUpload.Sources sources,
            Consumer<StreamId> moved,
            Clock clock) {
        this.owner = owner;
        showsOnlyCopied = owner.isOfCluster();
        cache = new SegmentCache(
                store, Math.min(CACHE_BYTES_MAX, Runtime.getRuntime().maxMemory() / CACHE_HEAP_SHARE / servers));
        metrics = new TierMetrics(clock, pace.maxLagMs());
        objects = new TierObjects(store, index, owner, data, pace.filesLeave(), clock, metrics);
        sweep = new TierSweep(objects, index);
        upload = new TierUpload(objects, sources, moved, clock, pace, metrics);
    }

    /** The size of a stream's copy, with as many of the oldest segments as it takes to free {@code wantedBytes}. Doesn't block. */
    public ArchiveSize size(StreamId stream, long wantedBytes) {
        SegmentChain segments = index.of(stream).segments();
        List<ArchiveSize.Piece> removable = wantedBytes <= 0 || segments.isEmpty()
                ? List.of()
                : segments.withoutLast().parts().stream()
                        .map(part -> new ArchiveSize.Piece(
                                part.range().through(), part.object().bytes()))
                        .toList();
        return ArchiveSize.of(segments.bytes(), removable, wantedBytes);
    }

    /** The folders of the streams that have a record, once the tier is listed. */
    public Set<StreamObjects> recorded() {
        return objects.records.streams();
    }

    /** The streams of a name that the listed tier has, and that aren't being removed. Any thread. */
    public List<StreamId> named(StreamName name) {
        return objects.records.named(name);
    }

    /** The warning about segments that need an operator; empty if there are none. Any thread. */
    public String segmentsWarning() {
        String unused = unusedWarning();
        String unreadable = unreadableWarning();
        return unused + (unused.isEmpty() || unreadable.isEmpty() ? "" : "; ") + unreadable;
    }

    private String unreadableWarning() {
        List<String> names = objects.stamps.unreadable().stream()
                .filter(part ->
                        index.of(TierSweep.streamOf(part)).segments().parts().contains(part))
                .map(part -> part.object().name())
                .sorted()
                .toList();
        return names.isEmpty()
                ? ""
                : "the tier has the damaged segment " + firstOf(names) + ", which may keep erased events."
                        + " Put it back from the restored backup, or remove it, and restart";
    }

    /** Names the {@link UnusedSegments} and the {@link UnseenSegments} that stay. */
    private String unusedWarning() {
        List<String> names = new ArrayList<>(objects.unusedSegments.named());
        names.addAll(objects.unseenSegments.named());
        return names.isEmpty()
                ? ""
                : "no reader uses " + firstOf(names)
                        + " in the tier, which may be the only copy of events in a gap; the tier's listings may lag";
    }

    private static String firstOf(List<String> names) {
        return names.get(0) + (names.size() > 1 ? " and " + (names.size() - 1) + " more" : "");
    }

    /** The newest event that this data directory, or a copy of it, had uploaded when the tier was listed. */
    public Position newestAtStart() {
        return objects.newestUploaded;
    }

    /** True if a shard's stream was deleted, and one of the {@link Tombstones} still shows that. Blocking I/O. */
    public boolean hasTombstone(StreamId stream) throws IOException {
        return objects.hasTombstone(stream);
    }

    /** The safe mark: the position up to which a stream is uploaded and confirmed. */
    public Position safe(StreamId stream) {
        return index.safeMark(stream);
    }

    /**
     * The position up to which local files may be removed. That is the safe mark, with two exceptions in which no file
     * may go. Readers can't use the tier before the uploader has read where the stream's copy begins. And if this
     * server's claim has vanished from the store, its segments may have vanished too.
     */
    public Position readable(StreamId stream) {
        return index.of(stream).start() == null || owner.isClaimGone() ? Position.ZERO : safe(stream);
    }

    /**
     * A stream's archive with its older events from the tier, for a stream that may be young.
     *
     * @param copied returns the position up to which the tier has the stream, maybe in the shared queue
     */
    public ArchiveReader over(ArchiveReader local, StreamId stream, int stripes, Supplier<Position> copied) {
        return new TieredArchive(
                local,
                index,
                StreamObjects.of(stream),
                cache,
                stream.generation(),
                stripes == 1 ? 0 : -1,
                () -> showsOnlyCopied ? copied.get() : Position.MAX);
    }

    /** Fails unless this server's claim is still the newest. Blocking I/O. */
    public void checkOwner() throws IOException {
        owner.check();
    }
}
