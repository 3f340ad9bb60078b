package dev.tidemark.tier.owner;

import dev.tidemark.archive.ArchiveCopy;
import dev.tidemark.runtime.Clock;
import dev.tidemark.tier.ObjectStore;
import dev.tidemark.tier.StreamObjects;
import dev.tidemark.tier.segment.Segment;
import dev.tidemark.tier.segment.SegmentChain;
import dev.tidemark.tier.segment.SegmentChain.Part;
import dev.tidemark.tier.segment.SegmentCodec;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.NavigableSet;
import java.util.concurrent.ConcurrentSkipListSet;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The segments that the tier has beside a stream's copy, its chain of segments. Most were replaced by longer ones. But
 * an owner whose listing lacked a segment has reported its events as lost, and that segment is their only copy. So a
 * segment is deleted only once it {@link #isNeedless}, and health names the others. {@link QueueSegments}
 * does the same for the shared queue. Calls block; on the uploading thread, unless noted.
 */
final class UnusedSegments {
    private static final Logger LOG = LoggerFactory.getLogger(UnusedSegments.class);

    /** Time until a segment that stays is examined again. */
    private static final long AGAIN_NS = 60_000_000_000L;

    /** Time after which a call of {@link #review} returns, because uploads wait meanwhile. */
    private static final long TURN_NS = 250_000_000;

    private final ObjectStore store;
    private final TierIndex index;
    private final TierDeletions deletions;
    private final Clock clock;

    /** In the order in which they are due. */
    private final Deque<Unused> waiting = new ArrayDeque<>();

    /** The names of the segments that may have events which readers get as a gap. */
    private final NavigableSet<String> inGaps = new ConcurrentSkipListSet<>();

    /** @param isLate true if the segment has arrived after a later owner's listing, so that no reader uses it */
    private record Unused(Part part, boolean isLate, long dueNs) {}

    UnusedSegments(ObjectStore store, TierIndex index, TierDeletions deletions, Clock clock) {
        this.store = store;
        this.index = index;
        this.deletions = deletions;
        this.clock = clock;
    }

    void add(Part part, boolean isLate) {
        waiting.addFirst(new Unused(part, isLate, clock.monotonicNs()));
    }

    /** True if a segment is known to stay, because it may have the events of a gap. */
    boolean isInGap(Part part) {
        return inGaps.contains(part.object().name());
    }

    /** Examines the segments that are due, for a short time. */
    void review(TierSweep sweep) {
        long sinceNs = clock.monotonicNs();
        while (!waiting.isEmpty()
                && sinceNs - waiting.element().dueNs() >= 0
                && clock.monotonicNs() - sinceNs < TURN_NS) {
            Unused next = waiting.remove();
            boolean stays = true;
            try {
                stays = examine(next, sweep);
            } catch (IOException e) {
                LOG.debug("{} is examined later: {}", next.part().object().name(), e.getMessage());
            }
            if (stays) {
                waiting.add(new Unused(next.part(), next.isLate(), clock.monotonicNs() + AGAIN_NS));
            } else {
                inGaps.remove(next.part().object().name());
            }
        }
    }

    /** True if the segment stays. */
    private boolean examine(Unused unused, TierSweep sweep) throws IOException {
        Part part = unused.part();
        String name = part.object().name();
        try {
            if (isNeedless(part)) {
                if (unused.isLate()) {
                    deletions.soon(name);
                } else {
                    deletions.afterReaders(name);
                }
                return false;
            }
        } catch (IOException e) {
            if (isThere(part)) {
                throw e;
            }
            return false;
        }
        // A sweep, the deletion of its stream or an operator may have removed it.
        if (!isThere(part) || sweep.sweepUnused(part)) {
            return false;
        }
        if ((unused.isLate() || chainOf(part).covers(part)) && inGaps.add(name)) {
            LOG.warn("{} stays in the tier, because it may have events that readers get as a gap", name);
        }
        return true;
    }

    private boolean isThere(Part part) throws IOException {
        return store.list(StreamObjects.folderOf(part.object().name())).contains(part.object());
    }

    private SegmentChain chainOf(Part part) {
        return index.of(TierSweep.streamOf(part)).segments();
    }

    /** True if a pruning marker covers a segment, or if other segments of its stream's copy have all its events. */
    boolean isNeedless(Part part) throws IOException {
        SegmentChain chain = chainOf(part);
        StreamObjects.Range range = part.range();
        if (!range.through().isAfter(chain.skipped())) {
            return true;
        }
        if (range.through().isAfter(chain.unbroken(range.after()).through())) {
            return false;
        }
        // An owner compares a longer segment with the one that it replaces. Otherwise the copy must have counted no
        // further loss.
        Part last = chain.after(range.through().previous());
        if (last.range().epoch() == range.epoch() && !last.range().after().isAfter(range.after())) {
            return true;
        }
        try {
            long lost = lost(last);
            return lost == 0 || lost <= lost(part);
        } catch (SegmentCodec.Damaged e) {
            return false;
        }
    }

    /** Number of the stream's events that were recorded as lost up to a segment's end. */
    private long lost(Part part) throws IOException {
        return ArchiveCopy.lost(Segment.open(store, part.object()).end());
    }

    /** The names of the segments that are known to lie in a gap. Any thread. */
    List<String> named() {
        return List.copyOf(inGaps);
    }
}
