package dev.tidemark.event;

import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The erasures that were requested in the sources of a collection. They name events of the sources, and each copy shows
 * its source's event in its {@link CopyHead}. So a request needs no search, and covers any number of copies. Immutable.
 *
 * @param sources by the numbers of their generations
 * @param last no later copy is erased
 * @param stamp the stamp of the newest request
 */
public record ErasedCopies(NavigableMap<Long, Source> sources, Position last, long stamp) {
    public static final ErasedCopies NONE = new ErasedCopies(new TreeMap<>(), Position.ZERO, 0);

    /**
     * The erased events of one source: all up to a position, and single ones above.
     *
     * @param lastCopy the collection's end at the newest request. Later copies are made after the erasure
     */
    public record Source(Position through, NavigableSet<Position> singles, Position lastCopy) {
        public static Source through(Position last) {
            return new Source(last, new TreeSet<>(), Position.ZERO);
        }

        public static Source single(Position event) {
            return new Source(Position.ZERO, new TreeSet<>(Set.of(event)), Position.ZERO);
        }

        public Source withLastCopy(Position copy) {
            return new Source(through, singles, copy);
        }

        private Source and(Source other) {
            Position both = Position.max(through, other.through);
            NavigableSet<Position> all = new TreeSet<>(singles.tailSet(both, false));
            all.addAll(other.singles.tailSet(both, false));
            return new Source(both, all, Position.max(lastCopy, other.lastCopy));
        }
    }

    public static ErasedCopies of(NavigableMap<Long, Source> sources, long stamp) {
        Position last = sources.values().stream().map(Source::lastCopy).reduce(Position.ZERO, Position::max);
        return sources.isEmpty() ? NONE : new ErasedCopies(sources, last, stamp);
    }

    public static ErasedCopies of(Generation source, Source erased) {
        return of(new TreeMap<>(Map.of(source.number(), erased)), 0);
    }

    public boolean isEmpty() {
        return sources.isEmpty();
    }

    /** The size that limits count. */
    int entries() {
        return sources.values().stream()
                .mapToInt(source -> source.singles.size() + (source.through.equals(Position.ZERO) ? 0 : 1))
                .sum();
    }

    /** True if an event of the collection is the copy of an erased one, and still has its payload. */
    boolean cover(Position copy, String type, byte[] bytes, int from, int length) {
        Cursor original = copy.isAfter(last) || ReservedType.is(type) ? null : CopyHead.cursorOf(bytes, from, length);
        Source source =
                original == null ? null : sources.get(original.generation().number());
        return original != null
                && source != null
                && !copy.isAfter(source.lastCopy)
                && (!original.position().isAfter(source.through) || source.singles.contains(original.position()));
    }

    /** True if these name all of a request's events, whatever copies have followed. */
    public boolean name(Generation generation, Source request) {
        Source known = sources.get(generation.number());
        return known != null && known.and(request.withLastCopy(Position.ZERO)).equals(known);
    }

    /** These erasures and others, with a stamp; this object if it has them all. */
    ErasedCopies and(ErasedCopies other, long nextStamp) {
        NavigableMap<Long, Source> all = new TreeMap<>(sources);
        other.sources.forEach((generation, source) -> all.merge(generation, source, Source::and));
        return all.equals(sources) ? this : of(all, nextStamp);
    }

    /** Without the sources whose erased copies all lie at or below a position. */
    ErasedCopies above(Position copy) {
        NavigableMap<Long, Source> rest = new TreeMap<>(sources);
        return rest.values().removeIf(source -> !source.lastCopy.isAfter(copy)) ? of(rest, stamp) : this;
    }
}
