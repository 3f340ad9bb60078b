package dev.tidemark.tier.owner;

import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.runtime.Clock;
import dev.tidemark.tier.ObjectStore;
import dev.tidemark.tier.StreamObjects;
import dev.tidemark.tier.segment.Predecessors;
import dev.tidemark.tier.segment.SegmentChain;
import dev.tidemark.tier.segment.SegmentChain.Part;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The segments that the tier has beside the chain of the shared queue. A <i>review</i> lists them, and finds two kinds:
 *
 * <ul>
 *   <li>This owner has stored the segment, or the chain or a pruning marker has the same entries of the same epoch
 *       ({@link SeenEntries}). The segment is deleted.
 *   <li>Any other segment has arrived late, or a listing has lacked it. It is one of the {@link UnseenSegments}.
 * </ul>
 *
 * <p>Calls block; on the uploading thread, or on the one to which that has lent the queue.
 */
final class QueueSegments {
    private static final Logger LOG = LoggerFactory.getLogger(QueueSegments.class);

    /** Pause between two reviews. It doubles while they find no unseen segment, and no stream is deleted. */
    private static final long PAUSE_NS_MIN = 60_000_000_000L;

    private static final long PAUSE_NS_MAX = 60 * PAUSE_NS_MIN;

    /** Uploads wait during a review, so the next one waits at least so many times as long. */
    private static final int REST_FACTOR = 10;

    private final TierObjects objects;
    private final TierIndex index;
    private final UnseenSegments unseen;
    private final Clock clock;

    /** The entries that the pruning markers cover; null until those are read. */
    private @Nullable SeenEntries pruned;

    /** The names of the replaced segments that wait for their deletion. */
    private Set<String> replaced = Set.of();

    /** True if a compaction has ended since the last review. */
    private boolean isCompacted;

    private long pauseNs = PAUSE_NS_MIN;
    private long dueNs;
    private long restedNs;

    QueueSegments(TierObjects objects, TierIndex index, UnseenSegments unseen, Clock clock) {
        this.objects = objects;
        this.index = index;
        this.unseen = unseen;
        this.clock = clock;
        dueNs = clock.monotonicNs();
        restedNs = dueNs;
    }

    /** Names the owner whose chain this one continues, where that is in doubt. Call it before storing a segment. */
    void storePredecessor(StreamObjects queue, SegmentChain chain) throws IOException {
        long epoch = objects.writer.epoch();
        if (!chain.isEmpty() && chain.last().range().epoch() < epoch - 1) {
            objects.writer.putText(
                    Predecessors.marker(queue, epoch, chain.last().range().epoch()), "{}\n");
        }
    }

    /** Stores the pruning marker for the first parts of the chain. The next round reviews the other segments. */
    void storeMarker(StreamId queue, String name, List<Part> parts) throws IOException {
        SeenEntries all = pruned(queue).with(parts);
        // Once an owner's first segment is pruned, its predecessor doesn't matter.
        List<String> outdated = Predecessors.markersThrough(
                objects.store(),
                StreamObjects.of(queue),
                parts.get(parts.size() - 1).range().epoch());
        objects.writer.putText(name, all.format());
        outdated.forEach(objects.deletions::soon);
        pruned = all;
        isCompacted = true;
        reviewWithin(0);
    }

    private SeenEntries pruned(StreamId queue) throws IOException {
        SeenEntries all = pruned;
        if (all == null) {
            all = SeenEntries.NONE;
            ObjectStore store = objects.store();
            for (ObjectStore.Stored marker : store.list(StreamObjects.of(queue).pruned())) {
                all = all.and(SeenEntries.parse(StreamObjects.text(store, marker)));
            }
            pruned = all;
        }
        return all;
    }

    /** Notes deleted streams, whose events must leave the unseen segments too. */
    void deleted(Collection<StreamId> streams) {
        for (StreamId stream : streams) {
            unseen.deleted(stream);
            reviewWithin(unseen.mayHave(stream) ? 0 : PAUSE_NS_MIN);
        }
    }

    private void reviewWithin(long ns) {
        long nowNs = clock.monotonicNs();
        dueNs = nowNs + Math.min(ns, dueNs - nowNs);
    }

    /** Reviews the segments if that is due. A failure only delays that, so that uploads continue. */
    void reviewIfDue(StreamId queue, UnseenSegments.Shard shard) {
        long sinceNs = clock.monotonicNs();
        if (sinceNs - dueNs < 0 || sinceNs - restedNs < 0) {
            return;
        }
        boolean isQuiet = false;
        try {
            List<Part> others = deleteSeen(queue, list(queue));
            long listedNs = clock.monotonicNs();
            unseen.review(others, shard, isCompacted);
            restedNs = clock.monotonicNs() + REST_FACTOR * (clock.monotonicNs() - listedNs);
            isCompacted = false;
            isQuiet = others.isEmpty();
        } catch (IOException e) {
            LOG.debug("the shared queue's segments are reviewed later: {}", e.getMessage());
        }
        pauseNs = isQuiet ? pauseNs : PAUSE_NS_MIN;
        dueNs = clock.monotonicNs() + pauseNs;
        pauseNs = Math.min(PAUSE_NS_MAX, 2 * pauseNs);
    }

    /**
     * True if the tier has no payload any more that a compaction has removed. Sweeps the unseen segments for that.
     *
     * @param cut the last entry that the compaction has removed
     */
    boolean isSwept(StreamId queue, Position cut, UnseenSegments.Shard shard) throws IOException {
        SegmentChain chain = index.of(queue).segments();
        SeenEntries inChain = SeenEntries.NONE.with(chain.parts());
        List<Part> others = new ArrayList<>();
        for (Part part : list(queue)) {
            if (!isSeen(queue, part, inChain)) {
                others.add(part);
            } else if (!part.range().through().isAfter(cut)) {
                // A late upload of this owner may have arrived since the last review.
                reviewWithin(0);
                return false;
            }
        }
        unseen.review(others, shard, true);
        reviewWithin(others.isEmpty() ? PAUSE_NS_MAX : PAUSE_NS_MIN);
        return true;
    }

    private List<Part> list(StreamId queue) throws IOException {
        // A higher epoch is that of a successor.
        return new TierSweep(objects, index)
                .list(queue).stream()
                        .filter(part -> part.range().epoch() <= objects.writer.epoch())
                        .toList();
    }

    private boolean isSeen(StreamId queue, Part part, SeenEntries inChain) throws IOException {
        StreamObjects.Range range = part.range();
        return range.epoch() == objects.writer.epoch()
                || inChain.covers(range)
                || pruned(queue).covers(range);
    }

    /** Queues the pruned and the replaced segments for deletion, and returns the unseen ones. */
    private List<Part> deleteSeen(StreamId queue, List<Part> listed) throws IOException {
        SegmentChain chain = index.of(queue).segments();
        SeenEntries inChain = SeenEntries.NONE.with(chain.parts());
        Set<Part> used = Set.copyOf(chain.parts());
        Set<String> waiting = new HashSet<>();
        List<Part> others = new ArrayList<>();
        for (Part part : listed) {
            String name = part.object().name();
            if (used.contains(part)) {
                continue;
            }
            if (!isSeen(queue, part, inChain)) {
                others.add(part);
            } else if (!part.range().through().isAfter(chain.skipped())) {
                // No reader needs it, and it may have erased payloads, or the events of deleted streams.
                objects.deletions.soon(name);
            } else if (inChain.covers(part.range())) {
                waiting.add(name);
                if (!replaced.contains(name)) {
                    objects.deletions.afterReaders(name);
                }
            }
        }
        replaced = waiting;
        return others;
    }
}
