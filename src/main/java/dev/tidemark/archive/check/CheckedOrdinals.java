package dev.tidemark.archive.check;

import dev.tidemark.event.id.OrdinalRange;
import dev.tidemark.event.id.Position;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Finds the missing and duplicate ordinals of one stripe, while a check reads the archive in the order of ids. An
 * ordinal is <i>accounted for</i> once its event has come, or a record that it is lost or void.
 *
 * <p>Usually ordinals come in order, so ordinal 7 after 5 shows that 6 is missing. But ordinals are assigned on
 * arrival, and an acceptance window sorts events by their own time. So 6 may still come after 7. An event's entry id
 * has its time of arrival, and no event's id lies above its entry id. So once the ids have passed the entry id of 7,
 * ordinal 6 must have come.
 *
 * <p>For example, the ordinals 1 to 5, 7 and 8 have come, and the ids have passed the entry id of 7. Then
 * {@link #through} is 5, {@link #above} has the run from 7 to 8, and {@link #arrived} is 7. {@link #takeMissing}
 * returns 6.
 *
 * <p>This class doesn't use {@link dev.tidemark.event.id.OrdinalSet}, with which the fold counts, so that a check
 * doesn't share its bugs.
 */
final class CheckedOrdinals {
    /** The width of the time slots of {@link #ahead}. Slots keep that map small. */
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
    /**
     * The events whose entry ids lie above the last id that was read. Maps the end of each second of arrival to the
     * highest ordinal of that second. When the ids reach that time, the ordinal raises {@link #arrived}.
     */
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

    /**
     * Excuses all missing ordinals up to {@code ordinal}, because damage that is already reported may have held them.
     * They are neither reported as missing, nor as duplicates if they still come.
     */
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
