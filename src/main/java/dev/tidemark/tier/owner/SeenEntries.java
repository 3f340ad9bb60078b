package dev.tidemark.tier.owner;

import dev.tidemark.event.id.Position;
import dev.tidemark.tier.StreamObjects.Range;
import dev.tidemark.tier.segment.SegmentChain.Part;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/**
 * The entries of the shared queue from which its owners have continued, as ranges of each epoch. Immutable.
 *
 * <p>The queue's pruning marker has these ranges as its content, because the compaction has copied only those entries.
 * A marker of an older release has none, and so covers no segment.
 *
 * <pre>
 * {"seen":[{"epoch":2,"after":"0-0","through":"1704067200100-0"}, …]}
 * </pre>
 */
record SeenEntries(List<Range> ranges) {
    static final SeenEntries NONE = new SeenEntries(List.of());

    /** Number of the newest ranges that a marker keeps. An owner usually adds one. */
    private static final int RANGES_MAX = 256;

    SeenEntries with(List<Part> parts) {
        return and(new SeenEntries(parts.stream().map(Part::range).toList()));
    }

    SeenEntries and(SeenEntries other) {
        List<Range> joined = new ArrayList<>();
        Stream.concat(ranges.stream(), other.ranges.stream())
                .sorted(Comparator.comparingLong(Range::epoch).thenComparing(Range::after))
                .forEachOrdered(next -> {
                    Range last = joined.isEmpty() ? null : joined.get(joined.size() - 1);
                    if (last == null
                            || last.epoch() != next.epoch()
                            || next.after().isAfter(last.through())) {
                        joined.add(next);
                    } else {
                        Position through = Position.max(last.through(), next.through());
                        joined.set(joined.size() - 1, new Range(last.after(), through, last.epoch()));
                    }
                });
        return new SeenEntries(List.copyOf(joined));
    }

    /** True if all entries of a segment were seen. */
    boolean covers(Range segment) {
        return ranges.stream()
                .anyMatch(seen -> seen.epoch() == segment.epoch()
                        && !segment.after().isBefore(seen.after())
                        && !segment.through().isAfter(seen.through()));
    }

    String format() {
        JsonArray seen = new JsonArray();
        for (Range range : ranges.subList(Math.max(0, ranges.size() - RANGES_MAX), ranges.size())) {
            seen.add(JsonObject.of(
                    "epoch", range.epoch(),
                    "after", range.after().entryId(),
                    "through", range.through().entryId()));
        }
        return JsonObject.of("seen", seen).encode() + "\n";
    }

    /** Parses a marker, and leaves out its damaged parts. */
    static SeenEntries parse(String text) {
        List<Range> ranges = new ArrayList<>();
        try {
            if (new JsonObject(text).getValue("seen") instanceof JsonArray seen) {
                for (Object item : seen) {
                    if (item instanceof JsonObject range && range.getValue("epoch") instanceof Number epoch) {
                        Position after = Position.parseOrNull(String.valueOf(range.getValue("after")));
                        Position through = Position.parseOrNull(String.valueOf(range.getValue("through")));
                        if (after != null && through != null) {
                            ranges.add(new Range(after, through, epoch.longValue()));
                        }
                    }
                }
            }
        } catch (DecodeException damaged) {
            return NONE;
        }
        return new SeenEntries(ranges);
    }
}
