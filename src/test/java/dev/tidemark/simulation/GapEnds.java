package dev.tidemark.simulation;

import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.simulation.machine.World;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.LongSupplier;

/** The promise that a stream's gaps keep their ends, and that none is added, until a fault takes more data. */
final class GapEnds {
    private final World world;
    private final StreamId stream;

    /** See {@link Model#losses}. */
    final LongSupplier losses;

    private List<Gap> known = List.of();
    private long lossesThen = -1;

    GapEnds(World world, StreamId stream, LongSupplier losses) {
        this.world = world;
        this.stream = stream;
        this.losses = losses;
    }

    /** The ranges of rising gaps. Parts that touch each other count as one, because pages cut them. */
    static List<Gap> ranges(List<Gap> gaps) {
        List<Gap> ranges = new ArrayList<>();
        for (Gap gap : gaps.stream()
                .sorted(Comparator.comparing(Gap::member).thenComparing(Gap::from))
                .toList()) {
            Gap range = new Gap(gap.from(), gap.to(), gap.reason()).of(gap.member());
            boolean touches = !ranges.isEmpty()
                    && gap.member() == ranges.get(ranges.size() - 1).member()
                    && !gap.from().isAfter(ranges.get(ranges.size() - 1).to());
            ranges.add(touches ? ranges.remove(ranges.size() - 1).and(range).of(gap.member()) : range);
        }
        return ranges;
    }

    /** Users see a position between two ids as the lower one. */
    private static Gap asShown(Gap gap) {
        return new Gap(gap.from(), EventId.lastBelow(gap.to().next()), gap.reason()).of(gap.member());
    }

    /** Joins the parts of each known gap. The archive cuts a gap at events that have survived within it. */
    private List<Gap> rejoined(List<Gap> ranges) {
        List<Gap> joined = new ArrayList<>();
        for (Gap range : ranges) {
            Gap last = joined.isEmpty() ? null : joined.get(joined.size() - 1);
            boolean isPart = last != null
                    && last.member() == range.member()
                    && known.stream()
                            .anyMatch(gap -> gap.member() == last.member()
                                    && gap.from().equals(last.from())
                                    && !range.to().isAfter(gap.to()));
            joined.add(isPart ? joined.remove(joined.size() - 1).and(range).of(range.member()) : range);
        }
        return joined;
    }

    /**
     * Checks the gaps of a read of the whole stream.
     *
     * @param lossesBefore the number of losses when the read began
     */
    void see(List<Gap> gaps, long lossesBefore) {
        if (lossesBefore != losses.getAsLong()) {
            return;
        }
        List<Gap> now = ranges(gaps).stream().map(GapEnds::asShown).toList();
        if (lossesThen == lossesBefore && !known.isEmpty()) {
            world.check(known.equals(rejoined(now)), "the gaps of %s have moved from %s to %s", stream, known, now);
            world.count("gaps that were read again");
        }
        known = now;
        lossesThen = lossesBefore;
    }
}
