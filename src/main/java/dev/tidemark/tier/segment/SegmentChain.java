package dev.tidemark.tier.segment;

import dev.tidemark.archive.Beginning;
import dev.tidemark.event.id.Position;
import dev.tidemark.tier.ObjectStore;
import dev.tidemark.tier.StreamObjects;
import dev.tidemark.tier.StreamObjects.Range;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.PriorityQueue;
import java.util.TreeMap;

/**
 * The segments that make up a stream's copy, in rising order, chosen from all that a store has. Immutable.
 *
 * <p>A <i>part</i> is one segment. Its name has its range of ids, and its <i>epoch</i>: the number of the tier's owner
 * that has stored it. Usually each part begins where the one before ends. If it begins later, events are missing.
 *
 * <p>Stored segments may overlap. An owner replaces a short segment with a longer one, and deletes the short one later.
 * And an old owner's upload may arrive after a take-over. So at each position the highest epoch wins, and within an
 * epoch the longest segment:
 *
 * <pre>
 * epoch 1:    0 to 100    used
 * epoch 1:  100 to 150    replaced by the next one
 * epoch 1:  100 to 200    used
 * epoch 1:  200 to 320    has arrived after the take-over, and loses to the next one
 * epoch 2:  200 to 350    used
 * </pre>
 *
 * @param skipped the position up to which segments were left out at the beginning, because they are pruned or not
 *     needed; {@link Position#ZERO} if none were
 */
public record SegmentChain(List<Part> parts, Position skipped) {
    public static final SegmentChain EMPTY = new SegmentChain(List.of(), Position.ZERO);

    public SegmentChain {
        parts = List.copyOf(parts);
    }

    /** A segment and the range in its name. */
    public record Part(ObjectStore.Stored object, Range range) {}

    /** Chooses the chain of a stream that isn't the shared queue. */
    public static SegmentChain of(Collection<Part> stored, boolean sameLiveLog) {
        return of(stored, sameLiveLog, Predecessors.NONE);
    }

    /**
     * Chooses the chain from all stored segments of a stream.
     *
     * <p>Suppose that epoch 1 has stored 100 to 200, and epoch 2 only 100 to 150. The owners of a cluster's shard fold
     * the same events from the same Redis, so the chain continues with epoch 1 up to 200. It must: an owner may have
     * trimmed Redis up to 200 before the shorter segment arrived. Two single servers may have different events, which
     * must not be mixed. So their chain ends at 150.
     *
     * @param sameLiveLog true if all owners had the same live log, as in a cluster
     * @param predecessors those of the same listing
     */
    public static SegmentChain of(Collection<Part> stored, boolean sameLiveLog, Predecessors predecessors) {
        // All segments are of one stream, so the first shows if that is the shared queue.
        if (stored.stream().limit(1).anyMatch(part -> StreamObjects.isOfQueue(part.object.name()))) {
            // Only a segment that no owner has continued gets a stamp there, and its copy lacks entries.
            List<Part> whole =
                    stored.stream().filter(part -> part.range.stamp() == 0).toList();
            return whole.isEmpty() ? EMPTY : ofNewestOwner(whole, predecessors);
        }
        // Of several copies of a segment, use the one with blanks for the newest erasure.
        Map<Range, Part> newest = new LinkedHashMap<>();
        stored.forEach(part -> newest.merge(
                new Range(part.range.after(), part.range.through(), part.range.epoch()),
                part,
                (one, other) -> one.range.stamp() > other.range.stamp() ? one : other));
        Collection<Part> all = newest.values();
        SegmentChain chain = longest(all, sameLiveLog);
        NavigableMap<Position, Long> begins = new TreeMap<>();
        all.forEach(part -> begins.merge(part.range.after(), part.range.epoch(), Math::max));
        // Look for a segment that an old owner stored after its successor had listed the tier. Suppose that epoch 1 has
        // stored 100 to 200, and epoch 2 has stored 150 to 300. Epoch 2 would have begun at 200 if it had seen the
        // first segment.
        // Drop such a segment if the others cover its range without a hole, and choose again. Otherwise it stays,
        // because it has events that no other segment has.
        for (Part part : chain.parts) {
            if (wasUnseen(part.range, begins)) {
                List<Part> others =
                        all.stream().filter(other -> !other.equals(part)).toList();
                SegmentChain without = longest(others, sameLiveLog).afterPruning(part.range.after());
                if (without.unbroken(part.range.after()).covers(part)) {
                    return of(others, sameLiveLog);
                }
            }
        }
        return chain;
    }

    /**
     * True if a later owner has begun a segment in the middle of this one. That owner can't have seen this segment in
     * its listing. If Redis had lost the segment's events, that owner has given their ordinals to other events.
     *
     * @param begins the highest epoch that begins a segment at each position
     */
    private static boolean wasUnseen(Range range, NavigableMap<Position, Long> begins) {
        return range.through().isAfter(range.after())
                && begins.subMap(range.after(), false, range.through(), false).values().stream()
                        .anyMatch(epoch -> epoch > range.epoch());
    }

    /**
     * Builds the chain from the start. At each position it takes the segment of the highest epoch, and among those the
     * longest.
     */
    private static SegmentChain longest(Collection<Part> all, boolean sameLiveLog) {
        Deque<Part> left = new ArrayDeque<>(all.stream()
                .sorted(Comparator.comparing(part -> part.range.after()))
                .toList());
        // The segments that begin at or below the end of the chain, the best one first.
        PriorityQueue<Part> here = new PriorityQueue<>(Comparator.comparing((Part part) -> -part.range.epoch())
                .thenComparing(part -> part.range.through(), Comparator.reverseOrder()));
        List<Part> chain = new ArrayList<>();
        Position at = Position.ZERO;
        long epoch = 0;
        while (!left.isEmpty() || !here.isEmpty()) {
            // No segment begins at or before the chain's end. Jump to the next one, which leaves a hole.
            if (here.isEmpty()) {
                at = Position.max(at, left.element().range.after());
            }
            while (!left.isEmpty() && !left.element().range.after().isAfter(at)) {
                here.add(left.remove());
            }
            Part next = here.remove();
            // Skip a segment that adds nothing. Unless all owners had the same live log, also skip one of a lower epoch
            // than the chain has reached, because it may have another history.
            if ((sameLiveLog || next.range.epoch() >= epoch)
                    && next.range.through().isAfter(at)) {
                chain.add(next);
                at = next.range.through();
                epoch = next.range.epoch();
            }
        }
        return new SegmentChain(chain, Position.ZERO);
    }

    /**
     * The chain of a shared queue. Positions there are the numbers of entries, and two owners give the same numbers to
     * different entries. So an old owner's segment can never extend a newer owner's. Only those segments count from
     * which the newest owner has continued.
     */
    private static SegmentChain ofNewestOwner(Collection<Part> all, Predecessors predecessors) {
        Comparator<Part> byEpoch = Comparator.comparing(part -> part.range.epoch());
        Comparator<Part> byEnd = Comparator.comparing(part -> part.range.through());
        Part newest = Collections.max(all, byEpoch.thenComparing(byEnd));
        StreamObjects queue = Objects.requireNonNull(StreamObjects.owning(newest.object.name()));
        // Build the chain backwards from the newest owner's last segment. Each step takes the segment that ends
        // highest, but not after the chain's start. It is of the same owner as the chain's first segment, or of one
        // whom that owner has continued.
        Deque<Part> chain = new ArrayDeque<>(List.of(newest));
        for (Part part :
                all.stream().sorted(byEnd.thenComparing(byEpoch).reversed()).toList()) {
            Range next = chain.getFirst().range;
            long epoch = part.range.epoch();
            if (!part.range.through().isAfter(next.after())
                    && (epoch == next.epoch() || epoch <= predecessors.of(queue, next.epoch()))) {
                chain.addFirst(part);
            }
        }
        return new SegmentChain(List.copyOf(chain), Position.ZERO);
    }

    public boolean isEmpty() {
        return parts.isEmpty();
    }

    public Part first() {
        return parts.get(0);
    }

    public Part last() {
        return parts.get(parts.size() - 1);
    }

    /**
     * The chain up to its first missing segment after {@code from}.
     *
     * @param from missing segments before this position don't matter
     */
    public SegmentChain unbroken(Position from) {
        Position at = Position.max(from, skipped);
        int whole = 0;
        while (whole < parts.size() && !parts.get(whole).range.after().isAfter(at)) {
            at = Position.max(at, parts.get(whole).range.through());
            whole++;
        }
        return whole == parts.size() ? this : new SegmentChain(parts.subList(0, whole), skipped);
    }

    /** The range of each run of missing segments, with the epoch of the segment after it. */
    public List<Range> holes() {
        List<Range> holes = new ArrayList<>();
        Position at = skipped;
        for (Part next : parts) {
            if (new Beginning(at, next.range.after()).isLost()) {
                holes.add(new Range(at, next.range.after(), next.range.epoch()));
            }
            at = next.range.through();
        }
        return holes;
    }

    /** Id of the last event; {@link Position#ZERO} if there is none. */
    public Position through() {
        return isEmpty() ? Position.ZERO : last().range.through();
    }

    /** The part with the next event above a position, which must lie below {@link #through}. */
    public Part after(Position position) {
        return parts.stream()
                .filter(part -> part.range.through().isAfter(position))
                .findFirst()
                .orElseThrow();
    }

    /** True if the chain has everything that a part has. */
    public boolean covers(Part part) {
        return !isEmpty()
                && !part.range.after().isBefore(first().range.after())
                && !part.range.through().isAfter(through());
    }

    public long bytes() {
        return parts.stream().mapToLong(part -> part.object.bytes()).sum();
    }

    /** The same chain, after retention has removed everything up to a position. */
    public SegmentChain afterPruning(Position pruned) {
        return new SegmentChain(
                parts.stream()
                        .filter(part -> part.range.through().isAfter(pruned))
                        .toList(),
                Position.max(skipped, pruned));
    }

    public SegmentChain withoutLast() {
        return new SegmentChain(parts.subList(0, parts.size() - 1), skipped);
    }

    /** The chain without its first parts. */
    public SegmentChain from(int part) {
        return part == 0
                ? this
                : new SegmentChain(
                        parts.subList(part, parts.size()),
                        parts.get(part - 1).range.through());
    }

    /** The end of the chain: the segments with events from {@code needed} on, and always the last one. */
    public SegmentChain newest(Position needed) {
        int from = Math.max(0, parts.size() - 1);
        while (from > 0 && !parts.get(from).range.after().isBefore(needed)) {
            from--;
        }
        return from(from);
    }

    /** The chain with another copy of one segment. */
    public SegmentChain replacing(Part old, Part same) {
        return new SegmentChain(
                parts.stream().map(part -> part.equals(old) ? same : part).toList(), skipped);
    }

    /** The chain with one more segment at its end. It replaces all parts that begin where it does, or later. */
    public SegmentChain with(Part part) {
        List<Part> next = new ArrayList<>(parts);
        next.removeIf(old -> !old.range.after().isBefore(part.range.after()));
        next.add(part);
        return new SegmentChain(next, skipped);
    }
}
