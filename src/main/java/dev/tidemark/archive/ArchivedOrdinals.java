package dev.tidemark.archive;

import dev.tidemark.archive.store.ArchiveSearch;
import dev.tidemark.archive.store.ReaderLease;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.OrdinalRange;
import dev.tidemark.event.id.Position;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The ordinals of one stripe that a part of an archive accounts for.
 *
 * @param ranges ordinals of events, and those that are void or lost; in no particular order
 * @param last highest ordinal of an event; 0 if there is none
 * @param lastEntry entry id of that event; {@link Position#ZERO} if there is none
 * @param unreportedLoss a loss that is recorded after the archive's last event, so that a reader who stops at W doesn't get it;
 *     null if there is none
 */
public record ArchivedOrdinals(
        List<OrdinalRange> ranges,
        long last,
        Position lastEntry,
        @Nullable Gap unreportedLoss) {
    public static final ArchivedOrdinals NONE = new ArchivedOrdinals(List.of(), 0, Position.ZERO, null);

    public ArchivedOrdinals {
        ranges = List.copyOf(ranges);
    }

    /** These ordinals, and those of the part that follows. */
    public ArchivedOrdinals then(ArchivedOrdinals next) {
        return new ArchivedOrdinals(
                Stream.concat(ranges.stream(), next.ranges.stream()).toList(),
                Math.max(last, next.last),
                next.last > last ? next.lastEntry : lastEntry,
                next.unreportedLoss);
    }

    /** Reads the ordinals above a position, by stripe. */
    public static Map<Integer, ArchivedOrdinals> above(ReaderLease lease, Position after) {
        Map<Integer, Builder> found = new TreeMap<>();
        lease.each(new ArchiveSearch(lease).startAfter(after), Position.MAX, excerpt -> {
            if (excerpt.hasEvents() && excerpt.compareKey(after) > 0) {
                found.values().forEach(Builder::eventFollows);
                found.computeIfAbsent(excerpt.stripe(), s -> new Builder()).event(excerpt.ordinal(), excerpt.entry());
            } else if (excerpt.isMissing()) {
                Builder stripe = found.computeIfAbsent(excerpt.stripe(), s -> new Builder());
                stripe.add(excerpt.ordinals());
                if (excerpt.isLost()) {
                    stripe.lost(lease.loss(excerpt));
                }
            }
        });
        Map<Integer, ArchivedOrdinals> done = new TreeMap<>();
        found.forEach((stripe, collected) -> done.put(stripe, collected.done()));
        return done;
    }

    /** Collects ordinals one after the other and joins their runs. */
    static final class Builder {
        private final List<OrdinalRange> ranges = new ArrayList<>();
        private long last;
        private Position lastEntry = Position.ZERO;
        private @Nullable Gap unreportedLoss;

        /** Records that an event of any stripe follows. Readers get the earlier losses with that event. */
        void eventFollows() {
            unreportedLoss = null;
        }

        void lost(Gap loss) {
            Gap before = unreportedLoss;
            unreportedLoss = before == null ? loss : before.and(loss);
        }

        void event(long ordinal, Position entry) {
            add(new OrdinalRange(ordinal, ordinal));
            if (ordinal > last) {
                last = ordinal;
                lastEntry = entry;
            }
        }

        void add(OrdinalRange range) {
            int newest = ranges.size() - 1;
            if (newest >= 0 && ranges.get(newest).last() + 1 == range.first()) {
                ranges.set(newest, new OrdinalRange(ranges.get(newest).first(), range.last()));
            } else {
                ranges.add(range);
            }
        }

        ArchivedOrdinals done() {
            return new ArchivedOrdinals(ranges, last, lastEntry, unreportedLoss);
        }
    }
}
