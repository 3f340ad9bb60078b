package dev.tidemark.event.id;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** A set of ordinals of one stripe, most of them side by side. Not thread-safe. */
public final class OrdinalSet {
    /** The end of the run that begins with 1; 0 if 1 isn't in the set. Most sets have no other run. */
    private long through;

    /** First and last ordinal of each other run; no two runs touch. Null until there is one. */
    private @Nullable TreeMap<Long, Long> runs;

    private long count;

    /** The set of all ordinals in some ranges, which may overlap. */
    public static OrdinalSet of(Collection<OrdinalRange> ranges) {
        OrdinalSet set = new OrdinalSet();
        set.addAll(ranges);
        return set;
    }

    /** The set of all ordinals from 1 to {@code last}. */
    public static OrdinalSet through(long last) {
        OrdinalSet set = new OrdinalSet();
        set.through = Math.max(0, last);
        set.count = set.through;
        return set;
    }

    public OrdinalSet copy() {
        OrdinalSet copy = through(through);
        copy.runs = runs == null || runs.isEmpty() ? null : new TreeMap<>(runs);
        copy.count = count;
        return copy;
    }

    public long count() {
        return count;
    }

    /** The end of the run that begins with 1; 0 if 1 isn't in the set. */
    public long through() {
        return through;
    }

    public boolean contains(long ordinal) {
        return ordinal >= 1 && endOfRunAt(ordinal) >= ordinal;
    }

    /** The end of the last run that begins at or below an ordinal; 0 if there is none. */
    private long endOfRunAt(long ordinal) {
        Map.Entry<Long, Long> run = runs == null ? null : runs.floorEntry(ordinal);
        return run == null ? through : run.getValue();
    }

    /** Adds an ordinal; false if the set had it already. */
    @CanIgnoreReturnValue
    public boolean add(long ordinal) {
        if (contains(ordinal)) {
            return false;
        }
        add(new OrdinalRange(ordinal, ordinal));
        return true;
    }

    public void add(OrdinalRange range) {
        long first = range.first();
        long last = range.last();
        while (runs != null) {
            Map.Entry<Long, Long> run = runs.floorEntry(last + 1);
            if (run == null || run.getValue() < first - 1) {
                break;
            }
            first = Math.min(first, run.getKey());
            last = Math.max(last, run.getValue());
            count -= run.getValue() - run.getKey() + 1;
            runs.remove(run.getKey());
        }
        if (first <= through + 1) {
            count += Math.max(0, last - through);
            through = Math.max(through, last);
        } else {
            runs = runs == null ? new TreeMap<>() : runs;
            runs.put(first, last);
            count += last - first + 1;
        }
    }

    public void addAll(Collection<OrdinalRange> ranges) {
        if (!ranges.isEmpty()) {
            ranges.forEach(this::add);
        }
    }

    /** The runs in rising order; no two of them touch. */
    public List<OrdinalRange> ranges() {
        List<OrdinalRange> ranges = new ArrayList<>();
        if (through > 0) {
            ranges.add(new OrdinalRange(1, through));
        }
        if (runs != null) {
            runs.forEach((first, last) -> ranges.add(new OrdinalRange(first, last)));
        }
        return ranges;
    }

    /** The ordinals of a range that aren't here, in order. */
    public List<OrdinalRange> missing(OrdinalRange range) {
        List<OrdinalRange> missing = new ArrayList<>();
        long next = range.first();
        while (next <= range.last()) {
            long known = endOfRunAt(next);
            if (known >= next) {
                next = known + 1;
                continue;
            }
            Long above = runs == null ? null : runs.higherKey(next);
            long end = above == null ? range.last() : Math.min(range.last(), above - 1);
            missing.add(new OrdinalRange(next, end));
            next = end + 1;
        }
        return missing;
    }

    /** The ordinals from 1 to {@code last} that aren't here, in order. */
    public List<OrdinalRange> missingThrough(long last) {
        return last <= through ? List.of() : missing(new OrdinalRange(1, last));
    }

    @Override
    public String toString() {
        return ranges().toString();
    }
}
