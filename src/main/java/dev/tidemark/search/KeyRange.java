package dev.tidemark.search;

import dev.tidemark.event.Erasure;
import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.read.Reads;
import dev.tidemark.read.Seam;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The range of final events for which a reader needs an index.
 *
 * @param after exclusive
 * @param end inclusive. Later events replace none
 */
record KeyRange(Reads reads, StreamName name, Version version, String path, Position after, Position end) {
    /** An index holds only while these stay the same. */
    record Version(Generation generation, long erasures, List<Gap> losses) {
        /** @throws Problem unavailable, if the seam may lack an erasure or a loss */
        static Version of(StreamName name, Seam seam) {
            Seam.Erased erased = seam.erased();
            if (!seam.missingMembers().isEmpty() || (erased != null && erased.revision() == 0)) {
                throw unknown(name);
            }
            return new Version(
                    seam.generation(), erased == null ? Erasure.NONE.revision() : erased.revision(), seam.losses());
        }
    }

    static Problem unknown(StreamName name) {
        return new Problem(
                Problem.Kind.UNAVAILABLE,
                "the newest event of each key isn't known now, because a part of stream '" + name
                        + "' can't be read; try again");
    }

    KeyRange startingAfter(Position start) {
        return new KeyRange(reads, name, version, path, start, end);
    }

    /** The {@code after} of a read that begins after a position; null for the earliest event. */
    @Nullable
    String afterText(Position start) {
        return start.equals(Position.ZERO) ? null : new Cursor(version.generation, start).toString();
    }

    /** The {@code before} of a read that ends with a position. */
    Cursor above(Position last) {
        return new Cursor(version.generation, version.generation.isAdopted() ? last.next() : EventId.firstAbove(last));
    }

    /** The highest position that a cursor can name, and that isn't above the given one. */
    static Position nameable(Generation generation, Position position) {
        return Objects.requireNonNull(Cursor.parseOrNull(new Cursor(generation, position).toString()))
                .position();
    }
}
