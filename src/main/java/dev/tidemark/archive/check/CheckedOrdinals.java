package dev.tidemark.archive.check;

import dev.tidemark.event.id.OrdinalRange;
import dev.tidemark.event.id.Position;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Collects the ordinals of one stripe that an archive accounts for, excerpt by excerpt. If order isn't final on arrival, ordinals come in
 * any order. But once the last id has reached an event's entry id, everything that arrived before that event must have come. Only ordinals
 * ahead of that are held, no more than an acceptance window has.
 *
 * <p>It doesn't use {@link dev.tidemark.event.id.OrdinalSet}, with which the fold counts, so that a check doesn't share its mistakes.
 */
final class CheckedOrdinals {
    /** Width of the time slots in which entries ahead of the last id are grouped. */
    private static final long BUCKET_MS = 1_000;

    /** All ordinals up to this one are accounted for. */
    private long through;
    /**
     * Ordinals up to this one may have been counted only because damage explained their absence. So if one of them
     * comes after all, it isn't a duplicate.
     */
    private long doubtThrough;
    /** All ordinals up to this one should have come by now. Those above {@link #through} are missing. */
    private long arrived;
    /** Runs of ordinals accounted for above {@link #through}: first to last. */
    private final TreeMap<Long, Long> above = new TreeMap<>();
    /** Highest ordinal of the entries ahead of the last id, by the end of the second in which they arrived. */
    private final TreeMap<Long, Long> ahead = new TreeMap<>();

    /** Adds an event's ordinal. Returns false if it is a duplicate. */
    boolean event(long ordinal, Position id, Position entry) {
        if (ordinal > doubtThrough && contains(ordinal)) {
            return false;
        }
        account(ordinal, ordinal);
        // If the entry id lies above the id, the window has sorted this event before others that arrived earlier. For
        // example, ordinal 9 arrives at second 20 with an id of second 15. Ordinal 8 may still come with any id up to
        // second 20. So 9 only counts as arrived once the ids have passed that second.
        if (entry.isAfter(id)) {
            ahead.merge(entry.ms() / BUCKET_MS * BUCKET_MS + BUCKET_MS, ordinal, Math::max);
        } else {
            arrived = Math.max(arrived, ordinal);
        }
        while (!ahead.isEmpty() && ahead.firstKey() <= id.ms()) {
            arrived = Math.max(arrived, ahead.pollFirstEntry().getValue());
        }
        return true;
    }

    /** True if no ordinal is missing before this one. */
    boolean isNext(long ordinal) {
        return ordinal <= through + 1;
    }

    /** Accounts for ordinals that have no event. */
    void account(OrdinalRange range) {
        account(range.first(), range.last());
    }

    private void account(long first, long last) {
        if (last <= through) {
            return;
        }
        if (first <= through + 1 && above.isEmpty()) {
            through = last;
            return;
        }
        // Merge the range with the runs that it touches, on both sides. If the result touches `through`, it extends
        // that.
        long from = first;
        long to = last;
        Map.Entry<Long, Long> before = above.floorEntry(from);
        if (before != null && before.getValue() >= from - 1) {
            from = before.getKey();
            to = Math.max(to, before.getValue());
        }
        for (Map.Entry<Long, Long> next = above.ceilingEntry(from);
                next != null && next.getKey() <= to + 1;
                next = above.ceilingEntry(from)) {
            to = Math.max(to, next.getValue());
            above.remove(next.getKey());
        }
        if (from <= through + 1) {
            through = to;
        } else {
            above.put(from, to);
        }
    }

    private boolean contains(long ordinal) {
        if (ordinal <= through) {
            return true;
        }
        Map.Entry<Long, Long> before = above.floorEntry(ordinal);
        return before != null && before.getValue() >= ordinal;
    }

    /** Treats all missing ordinals up to {@code ordinal} as explained by damage that was found. */
    void doubt(long ordinal) {
        if (ordinal > through) {
            account(through + 1, ordinal);
        }
        doubtThrough = Math.max(doubtThrough, ordinal);
    }

    /** Returns the ordinals that should be there by now and aren't. Each is returned only once. */
    List<OrdinalRange> takeMissing() {
        List<OrdinalRange> missing = new ArrayList<>();
        while (through < arrived) {
            Map.Entry<Long, Long> next = above.firstEntry();
            long last = next == null ? arrived : Math.min(arrived, next.getKey() - 1);
            missing.add(new OrdinalRange(through + 1, last));
            account(through + 1, last);
        }
        return missing;
    }
}
