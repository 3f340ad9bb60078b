package dev.tidemark.archive.shared;

import dev.tidemark.archive.ArchiveException;
import dev.tidemark.archive.format.ArchiveTotals;
import dev.tidemark.archive.store.SmallArchive;
import dev.tidemark.event.Finish;
import dev.tidemark.event.StoredRequest;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.OrdinalRange;
import dev.tidemark.event.id.Position;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Collects the excerpts of one fold of a young stream, which become one entry of the shared queue. They begin with a
 * waypoint. One thread.
 *
 * <p>The fold adds excerpts with {@link #events}, {@link #missing} and {@link #producers}. Then {@link #end} returns
 * the bytes for the entry, and {@link #addTo} the stream's new summary.
 *
 * <p>A <i>cycle</i> is the number of a roll file's day or hour. A piece lies in no roll file of its stream. But its
 * excerpts may move to the stream's folder later, so each is added with the cycle that the folder would use.
 */
final class Piece {
    /** The archive's summary before this piece. */
    final Summary before;

    private final SmallArchive.Appender excerpts;
    /** The cycle of the piece's first excerpt. */
    private final int firstCycle;
    /** The piece's first event; {@link Position#ZERO} while it has none. */
    private Position first = Position.ZERO;
    /** The highest end of the losses that the piece records; {@link Position#ZERO} while it records none. */
    private Position lostThrough = Position.ZERO;
    /** The stream's finish, if that is the piece's last event; otherwise null. */
    private @Nullable Finish finish;

    Piece(Generation generation, Summary before, int firstCycle) {
        this.before = before;
        this.firstCycle = firstCycle;
        excerpts = SmallArchive.after(generation, before.end().totals());
    }

    /** The totals of the archive including this piece. Must not be modified. */
    ArchiveTotals totals() {
        return excerpts.totals();
    }

    void events(int cycle, List<Slice> slices) {
        excerpts.events(cycle, slices);
        first = first.equals(Position.ZERO) ? slices.get(0).first() : first;
        finish = Finish.atEnd(slices);
    }

    /**
     * Adds a record for ordinals without events.
     *
     * @param lost true if their events are lost; false if the ordinals are void
     * @param after the start of the gap that readers get for lost events, exclusive
     * @param through the end of that gap, inclusive
     */
    void missing(int cycle, OrdinalRange ordinals, boolean lost, Position after, Position through) {
        excerpts.missing(cycle, ordinals, lost, after, through);
        lostThrough = lost ? Position.max(lostThrough, through) : lostThrough;
    }

    /** Adds a checkpoint with the remembered requests of producers. */
    void producers(int cycle, Map<Integer, List<StoredRequest>> requests) {
        excerpts.producers(cycle, requests);
    }

    /** Returns the excerpts. Call this only once. */
    byte[] end() {
        return excerpts.end().bytes();
    }

    /**
     * Returns the summary with this piece's events added. Its parts are unchanged, because the entry's number isn't
     * known yet.
     *
     * @throws ArchiveException if the archive has lost its end since the piece began
     */
    Summary addTo(Summary now) {
        if (!now.last().equals(before.last())
                || now.count().lastOrdinal() != before.count().lastOrdinal()) {
            throw new ArchiveException(
                    ArchiveException.Kind.DAMAGED, "the shared queue lacks what it held before this fold");
        }
        return now.folded(totals(), first, firstCycle, lostThrough, finish == null ? null : finish.reason());
    }

    /** Like {@link #addTo}, which has returned {@code next} for {@code known}. That is usually still the summary. */
    @SuppressWarnings("ReferenceEquality") // only saves work
    UnaryOperator<Summary> adding(Summary known, Summary next) {
        return now -> now == known ? next : addTo(now);
    }
}
