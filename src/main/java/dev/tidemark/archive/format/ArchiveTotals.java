package dev.tidemark.archive.format;

import dev.tidemark.archive.Removal;
import dev.tidemark.archive.StripeCount;
import dev.tidemark.block.Block;
import dev.tidemark.block.BlockRows;
import dev.tidemark.event.EventExtras;
import dev.tidemark.event.chunk.Chunk;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.OrdinalRange;
import dev.tidemark.event.id.Position;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Running totals of everything that was ever archived, up to one point in the files. Mutable: the appending thread or a
 * reader updates its own object with each excerpt. Waypoints store the totals, and so carry them from file to file.
 *
 * <p>A <i>cycle</i> is the number of a roll file's day or hour.
 */
public final class ArchiveTotals {
    private static final int[] ONLY_FIRST = {0};

    /** File of the last excerpt, or {@link RollFiles#NONE}. */
    public int cycle = RollFiles.NONE;
    /** Number of excerpts in that file. */
    public long count;
    /** The offset in that file at which the last excerpt ends. */
    public long end;
    /** Id of the last event. */
    public Position last = Position.ZERO;
    /** Number of events. */
    public long events;
    /** Bytes of all earlier files. */
    public long earlierBytes;
    /** Cycle of the previous file, or {@link RollFiles#NONE}. */
    public int fileBefore = RollFiles.NONE;
    /** Number of events since the last waypoint. An excerpt without events counts as one. */
    public long sinceWaypoint;
    /** Only in the marker of a pruning: the fate of these events. */
    public Removal removal = Removal.UNKNOWN;

    /** The range of the archive that must be read to restore the requests of producers. */
    public final ProducerBounds producers = new ProducerBounds();

    /** Stripe 0, which is the only one of most streams. Null if it was never counted. */
    private @Nullable Counter first;

    /** The other stripes; null if none was counted. */
    private @Nullable Map<Integer, Counter> others;

    /**
     * The counts of one stripe. A {@link StripeCount} is immutable, so adding each event to one would allocate an
     * object per event. Events are counted in plain fields instead, and {@link #now} combines the two.
     */
    private static final class Counter {
        /** The counts at the start or at the last waypoint that was read, plus the missing ordinals since. */
        private StripeCount before = StripeCount.NONE;
        /** Number of events that {@link #before} lacks. */
        private long events;
        /** The highest ordinal of those events. */
        private long last;

        StripeCount now() {
            return events == 0 ? before : before.events(events, last);
        }
    }

    /** Builds totals from the last event and the stripes' counts alone. The fields about files stay empty. */
    public static ArchiveTotals of(Position last, Map<Integer, StripeCount> counts) {
        ArchiveTotals totals = new ArchiveTotals();
        totals.last = last;
        counts.forEach(totals::begin);
        return totals;
    }

    /** Like {@link #of(Position, Map)}, for stripe 0 alone. */
    public static ArchiveTotals of(Position last, StripeCount count) {
        ArchiveTotals totals = new ArchiveTotals();
        totals.last = last;
        totals.begin(0, count);
        return totals;
    }

    private void begin(int stripe, StripeCount count) {
        if (count.lastOrdinal() > 0) {
            counter(stripe).before = count;
            events += count.uncounted() + count.events();
        }
    }

    public StripeCount of(int stripe) {
        Counter counter = find(stripe);
        return counter == null ? StripeCount.NONE : counter.now();
    }

    private @Nullable Counter find(int stripe) {
        return stripe == 0 ? first : others == null ? null : others.get(stripe);
    }

    public long lastOrdinal(int stripe) {
        Counter counter = find(stripe);
        return counter == null ? 0 : Math.max(counter.before.lastOrdinal(), counter.events == 0 ? 0 : counter.last);
    }

    public ArchiveTotals copy() {
        ArchiveTotals copy = new ArchiveTotals();
        copy.cycle = cycle;
        copy.count = count;
        copy.end = end;
        copy.last = last;
        copy.events = events;
        copy.earlierBytes = earlierBytes;
        copy.fileBefore = fileBefore;
        copy.sinceWaypoint = sinceWaypoint;
        copy.producers.set(producers.from(), producers.through());
        if (first != null) {
            copy.counter(0).before = first.now();
        }
        if (others != null) {
            others.forEach((stripe, counter) -> copy.counter(stripe).before = counter.now());
        }
        return copy;
    }

    /** The counts of each stripe. */
    public Map<Integer, StripeCount> stripes() {
        Map<Integer, StripeCount> ofFirst = first == null ? Map.of() : Map.of(0, first.now());
        if (others == null) {
            return ofFirst;
        }
        Map<Integer, StripeCount> counts = new TreeMap<>(ofFirst);
        others.forEach((stripe, counter) -> counts.put(stripe, counter.now()));
        return counts;
    }

    /** The keys of {@link #stripes}, ascending. Must not be modified. */
    int[] stripeNumbers() {
        return first != null && others == null
                ? ONLY_FIRST
                : stripes().keySet().stream().mapToInt(Integer::intValue).toArray();
    }

    /** Adds up a part of the counts over all stripes. */
    public long sum(ToLongFunction<StripeCount> part) {
        return stripes().values().stream().mapToLong(part).sum();
    }

    /** Replaces the counts of all stripes. */
    public void take(Map<Integer, StripeCount> counts) {
        first = null;
        others = null;
        counts.forEach((stripe, count) -> counter(stripe).before = count);
    }

    private Counter counter(int stripe) {
        if (stripe == 0) {
            first = first == null ? new Counter() : first;
            return first;
        }
        others = others == null ? new TreeMap<>() : others;
        return others.computeIfAbsent(stripe, s -> new Counter());
    }

    /** Goes on to a new file. */
    public void roll(int newCycle) {
        earlierBytes += end;
        fileBefore = cycle;
        cycle = newCycle;
        count = 0;
        end = 0;
    }

    public void wrote(long newEnd) {
        wrote(newEnd, 1);
    }

    /**
     * Counts an excerpt towards the size of the current file. Its events or ordinals are counted by other calls.
     *
     * @param newEnd the offset in the file at which the excerpt ends
     * @param span the number of events in a block; 1 for any other excerpt
     */
    public void wrote(long newEnd, int span) {
        count++;
        sinceWaypoint += span;
        end = newEnd;
    }

    public void event(Position id, int stripe, long ordinal) {
        last = id;
        events++;
        Counter counter = counter(stripe);
        counter.events++;
        counter.last = Math.max(counter.last, ordinal);
    }

    /** Counts an event, and its producer if it has one. */
    public void event(Position id, int stripe, long ordinal, @Nullable EventExtras extras) {
        event(id, stripe, ordinal);
        if (extras != null && extras.producer() != null) {
            producers.event(id);
        }
    }

    /** Counts the events of a slice, and their producers. */
    public void events(Slice slice) {
        Chunk chunk = slice.chunk();
        for (int i = slice.from(); i < slice.to(); i++) {
            Counter counter = counter(chunk.stripe(i));
            counter.events++;
            counter.last = Math.max(counter.last, chunk.ordinal(i));
            EventExtras extras = chunk.extras(i);
            if (extras != null && extras.producer() != null) {
                producers.event(chunk.position(i));
            }
        }
        events += slice.count();
        last = slice.count() == 0 ? last : slice.last();
    }

    private void events(Excerpt excerpt, Block block) {
        // If the block's events have one stripe, consecutive ordinals and no producers, its header has all that is
        // needed. Count the last event, and add the others, without decompressing.
        if (block.isOneRun() && !block.hasExtras()) {
            event(block.last(), block.stripe(), block.firstOrdinal() + block.count() - 1);
            events += block.count() - 1;
            counter(block.stripe()).events += block.count() - 1;
            return;
        }
        BlockRows rows = excerpt.rows(block.detached());
        for (int i = 0; i < rows.count(); i++) {
            event(rows.id(i), rows.stripe(i), rows.ordinal(i), rows.extras(i));
        }
    }

    /** Counts ordinals without events: as lost if {@code lost} is true, otherwise as void. */
    public void missing(int stripe, OrdinalRange range, boolean lost) {
        Counter counter = counter(stripe);
        counter.before = counter.before.missing(range, lost);
    }

    /**
     * Counts an excerpt that was read, and that ends at the offset {@code newEnd}. A waypoint replaces the totals with
     * its own, so a reader can begin at any waypoint.
     */
    public void read(Excerpt excerpt, long newEnd) {
        wrote(newEnd, excerpt.span());
        Block block = excerpt.lentBlock();
        if (block != null) {
            events(excerpt, block);
        } else if (excerpt.hasEvents()) {
            event(excerpt.key(), excerpt.stripe(), excerpt.ordinal());
            if (excerpt.hasProducer()) {
                producers.event(excerpt.key());
            }
        } else if (excerpt.isProducers()) {
            producers.part(excerpt.partNumber(), excerpt.parts(), excerpt.key());
        } else if (excerpt.isMissing()) {
            missing(excerpt.stripe(), excerpt.ordinals(), excerpt.isLost());
        } else if (excerpt.isWaypoint()) {
            last = Position.max(last, excerpt.key());
            events = excerpt.eventsBefore();
            earlierBytes = excerpt.earlierBytes();
            fileBefore = excerpt.fileBefore();
            take(excerpt.stripesBefore());
            excerpt.takeProducersBefore(producers);
            sinceWaypoint = 0;
        }
    }
}
