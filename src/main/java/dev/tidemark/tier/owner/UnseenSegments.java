package dev.tidemark.tier.owner;

import dev.tidemark.archive.ArchiveException;
import dev.tidemark.archive.QueueComparison;
import dev.tidemark.archive.QueueComparison.Finding;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.runtime.Clock;
import dev.tidemark.tier.StreamObjects.Range;
import dev.tidemark.tier.segment.Segment;
import dev.tidemark.tier.segment.SegmentChain.Part;
import dev.tidemark.tier.segment.SegmentCodec;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The segments of the shared queue from which no owner has continued. Each is judged by its content ({@link
 * QueueComparison}): it is deleted if the shard has all of that, and otherwise stays, and health names it. A segment that
 * stays is replaced by a copy whenever some of its payloads must go. Calls block; on the uploading thread, unless noted.
 *
 * <p>A stream that the shard lacks may be lost, so only a tombstone shows its deletion. A folder keeps its tombstone
 * until its stream has left these segments, and a young stream's tombstone stays until the next compaction.
 */
final class UnseenSegments {
    private static final Logger LOG = LoggerFactory.getLogger(UnseenSegments.class);

    private static final int DELETED_MAX = 10_000;

    /** The shard with which the segments are compared. */
    interface Shard {
        /** Uploads the shared queue, and begins a comparison. */
        QueueComparison compare() throws IOException;
    }

    private final TierObjects objects;
    private final TierSweep sweep;
    private final boolean isOfCluster;
    private final Clock clock;

    /**
     * The streams that this owner has deleted last, oldest first. A segment may appear after their tombstones are gone,
     * and only a cluster has lasting {@link Tombstones}.
     */
    private final Set<StreamId> deleted = new LinkedHashSet<>();

    /** The streams that have no lasting tombstone of an earlier owner. */
    private final Set<StreamId> unburied = new HashSet<>();

    /** The streams in the segments that stay. */
    private final Set<StreamId> kept = new HashSet<>();

    private volatile List<String> named = List.of();

    UnseenSegments(TierObjects objects, TierSweep sweep, boolean isOfCluster, Clock clock) {
        this.objects = objects;
        this.sweep = sweep;
        this.isOfCluster = isOfCluster;
        this.clock = clock;
    }

    void deleted(StreamId stream) {
        unburied.remove(stream);
        if (deleted.add(stream) && deleted.size() > DELETED_MAX) {
            deleted.remove(deleted.iterator().next());
        }
    }

    /** True if a segment that stays may have events of a stream. */
    boolean mayHave(StreamId stream) {
        return kept.contains(stream);
    }

    /** The names of the segments with something that the shard lacks. Any thread. */
    List<String> named() {
        return named;
    }

    /**
     * Deletes, sweeps or names each segment.
     *
     * @param all the unseen segments of a listing
     * @param isCompacted true after a compaction. A damaged segment can't be swept, and so is deleted then
     */
    void review(List<Part> all, Shard shard, boolean isCompacted) throws IOException {
        try {
            List<String> lacking = new ArrayList<>();
            List<StreamId> staying = all.isEmpty() ? List.of() : review(all, shard.compare(), isCompacted, lacking);
            kept.clear();
            kept.addAll(staying);
            lacking.stream()
                    .filter(name -> !named.contains(name))
                    .forEach(name -> LOG.warn("{} stays in the tier, because it may have events that are lost", name));
            named = List.copyOf(lacking);
        } catch (ArchiveException | Problem e) {
            // The queue can't be read, or a stream was just deleted.
            throw new IOException(e.getMessage(), e);
        }
    }

    /** Returns the streams that may stay in a segment, and adds the segments for health to {@code lacking}. */
    private List<StreamId> review(List<Part> all, QueueComparison entries, boolean isCompacted, List<String> lacking)
            throws IOException {
        List<Part> intact = new ArrayList<>();
        for (Part part : all) {
            String name = part.object().name();
            try {
                Segment.open(objects.store(), part.object()).eachBlock(0, entries::add);
                intact.add(part);
            } catch (SegmentCodec.Damaged e) {
                if (isCompacted) {
                    LOG.warn("{} is damaged, so the compaction deletes all of it: {}", name, e.getMessage());
                    objects.deletions.now(name);
                } else {
                    lacking.add(name);
                }
            }
        }
        kept.addAll(entries.streams());
        findDeleted(entries);
        // The oldest go first, so that a stream's events leave before its tombstone.
        intact.sort(Comparator.comparing(part -> part.range().through()));
        boolean staysAny = false;
        for (Part part : intact) {
            Comparison comparison = new Comparison(entries);
            Segment.open(objects.store(), part.object()).eachBlock(0, comparison);
            if (comparison.finding == Finding.NEEDLESS) {
                objects.deletions.now(part.object().name());
                continue;
            }
            staysAny = true;
            Part stays = comparison.needsSweep ? replace(part, entries) : part;
            if (comparison.finding == Finding.LACKING) {
                lacking.add(stays.object().name());
            }
        }
        return staysAny ? entries.streams() : List.of();
    }

    private void findDeleted(QueueComparison entries) throws IOException {
        entries.absent().stream().filter(deleted::contains).forEach(entries::markDeleted);
        entries.findTombstones();
        for (StreamId stream : entries.absent()) {
            if (isOfCluster && !unburied.contains(stream) && objects.hasTombstone(stream)) {
                entries.markDeleted(stream);
            } else {
                unburied.add(stream);
            }
        }
    }

    /** Replaces a segment by a swept copy. The stamp in its name keeps the copy out of all chains. */
    private Part replace(Part part, QueueComparison entries) throws IOException {
        Range old = part.range();
        long stamp = Math.max(clock.wallMs(), old.stamp() + 1);
        Part copy = sweep.storeCopy(part, new Range(old.after(), old.through(), old.epoch(), stamp), entries::swept);
        objects.deletions.now(part.object().name());
        return copy;
    }

    /** Compares the blocks of one segment. */
    private static final class Comparison implements Segment.Taker {
        private final QueueComparison entries;
        private Finding finding = Finding.NEEDLESS;
        private boolean needsSweep;

        Comparison(QueueComparison entries) {
            this.entries = entries;
        }

        @Override
        public void take(byte[] block) {
            finding = finding == Finding.LACKING ? finding : finding.or(entries.compared(block));
            needsSweep = needsSweep || !Arrays.equals(block, entries.swept(block));
        }
    }
}
