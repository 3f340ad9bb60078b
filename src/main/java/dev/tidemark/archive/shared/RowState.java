package dev.tidemark.archive.shared;

import dev.tidemark.archive.format.ArchiveTotals;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import java.util.Arrays;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A {@link Row} at one moment. Immutable, arrays included. There is one for each young stream, so the fields are few
 * and packed.
 *
 * <p>The stream's <i>parts</i> are the entries of the shared queue that hold its events: a body, and the pieces after
 * it. The <i>summary</i> has the totals of its archive, and the numbers of these entries.
 *
 * @param entry number of the stream's newest entry
 * @param encoded the encoded {@link Summary}; a new array after each entry and each loss
 * @param pieces the entry numbers of the pieces, ascending
 * @param watermark W before the newest parts were lost; null unless such a loss was found while the stream is in use
 * @param copiedBefore the position up to which the tier has the stream through an earlier entry; {@link Position#MAX}
 *     if that entry has all its events; null if unknown
 * @param marks a bit for each {@link Mark}
 */
@SuppressWarnings("ArrayRecordComponent") // see hasPartsOf
record RowState(
        long entry,
        String attributes,
        String keyState,
        long lifeFromMs,
        byte[] encoded,
        long[] pieces,
        @Nullable Position watermark,
        @Nullable Position copiedBefore,
        int marks) {
    private static final long[] NO_PIECES = {};

    /** The flags of a row. The first three are derived from the entries, and the others exist only in memory. */
    enum Mark {
        /** The summary has a {@link Base}. */
        HAS_BASE,
        /** The newest entry is a tombstone. */
        BURIED,
        /** The row has left the queue. Its summary stays, for callers that still hold the row. */
        GONE,
        /** The folder has all events, and folds go there. The row stays only until the tier has the folder. */
        DIRECT,
        /** The end of the recent part was read since the stream was last idle. */
        CHECKED,
        /** A folder was begun. A failed move may have left a part of it, which a start would take for the stream. */
        FOLDER_BEGUN,
        /** The folder's files may have changed, so the next fold must verify them. */
        FOLDER_DOUBTED,
        /** The stream had a folder when it was deleted. Its entry is removed together with the folder's tombstone. */
        ENDED_IN_FOLDER,
        /** The queue's files lack the tombstone. */
        LACKS_TOMBSTONE;

        @SuppressWarnings("EnumOrdinal") // the bits are never stored
        private final int bit = 1 << ordinal();

        private int set(int marks, boolean is) {
            return is ? marks | bit : marks & ~bit;
        }
    }

    /** The state of a row until it takes its first header. */
    static RowState before(EntryHeader first) {
        return new RowState(0, "", "", 0, first.summary(), NO_PIECES, null, null, 0);
    }

    boolean is(Mark mark) {
        return (marks & mark.bit) != 0;
    }

    EntryHeader.Kind kind() {
        return is(Mark.GONE)
                ? EntryHeader.Kind.GONE
                : is(Mark.BURIED) ? EntryHeader.Kind.TOMBSTONE : EntryHeader.Kind.STREAM;
    }

    /** False once the stream is deleted. The row of a direct stream may go before that. */
    boolean isAlive() {
        return kind() == EntryHeader.Kind.STREAM || is(Mark.DIRECT);
    }

    /** True if the stream is young: it exists, and its row knows its end. */
    boolean isYoung() {
        return kind() == EntryHeader.Kind.STREAM && !is(Mark.DIRECT) && !is(Mark.ENDED_IN_FOLDER);
    }

    boolean hasFolder() {
        return is(Mark.DIRECT) || is(Mark.HAS_BASE);
    }

    boolean hasPieces() {
        return pieces.length > 0;
    }

    /** True if events were lost while the stream is in use, and no fold has dealt with that yet. */
    boolean hasLost() {
        return watermark != null && summary().verifiedOrdinal() > 0;
    }

    /** False if the entries of an earlier state may be outdated, so that a compaction may have removed them. */
    @SuppressWarnings("ReferenceEquality") // each write makes a new array
    boolean hasPartsOf(RowState earlier) {
        return encoded == earlier.encoded && kind() == earlier.kind();
    }

    Summary summary() {
        return Summary.decode(encoded);
    }

    @Nullable
    Base base() {
        return is(Mark.HAS_BASE) ? summary().base() : null;
    }

    RecentPart recent(Generation generation) {
        return new RecentPart(generation, summary(), pieces);
    }

    /** The lowest number of the entries that this row needs; {@link Long#MAX_VALUE} if it needs none. */
    long oldestEntry() {
        if (is(Mark.GONE)) {
            return Long.MAX_VALUE;
        }
        long body = summary().parts().body();
        return Math.min(Math.min(entry, body == 0 ? entry : body), hasPieces() ? pieces[0] : entry);
    }

    /**
     * The position up to which the tier has this stream's events.
     *
     * @param copiedThrough the last entry that the tier has
     */
    Position copied(long copiedThrough) {
        return entry <= copiedThrough || Position.MAX.equals(copiedBefore)
                ? summary().last()
                : Objects.requireNonNullElse(copiedBefore, Position.ZERO);
    }

    // ---- the next state

    RowState with(Mark mark, boolean is) {
        return new RowState(
                entry, attributes, keyState, lifeFromMs, encoded, pieces, watermark, copiedBefore, mark.set(marks, is));
    }

    /**
     * The state after a new entry.
     *
     * @param next the header's summary
     * @param interned the header's attributes, as one object for all rows that have them
     */
    RowState withEntry(long number, EntryHeader header, Summary next, String interned, long copiedThrough) {
        // The tier doesn't have the new entry yet, so remember how far it has the stream through earlier entries.
        Position copied = copiedBefore;
        if (entry > 0 && copiedThrough > 0) {
            Position before = copied(copiedThrough);
            copied = before.isBefore(next.last()) ? before : Position.MAX;
        }
        boolean isBuried = header.kind() == EntryHeader.Kind.TOMBSTONE;
        return new RowState(
                number,
                interned,
                header.keyState().isEmpty() ? "" : header.keyState(),
                header.lifeFromMs(),
                header.summary(),
                isBuried ? NO_PIECES : piecesOf(next.parts()),
                watermark,
                copied,
                Mark.BURIED.set(Mark.HAS_BASE.set(marks, next.base() != null), isBuried));
    }

    /** The state after the excerpts beyond some totals are lost. */
    RowState cutTo(ArchiveTotals left) {
        Summary before = summary();
        Summary next = before.cutTo(left);
        Position had = Position.max(before.last(), Objects.requireNonNullElse(watermark, Position.ZERO));
        // If the lost excerpts had no events, only records of losses, there is nothing to search for.
        Position searched = had.equals(Position.ZERO) ? null : had;
        return new RowState(
                entry,
                attributes,
                keyState,
                lifeFromMs,
                next.encode(),
                piecesOf(next.parts()),
                searched,
                copiedBefore,
                marks);
    }

    /** See {@link Summary#doubted}. */
    RowState doubted(Position through) {
        byte[] next = summary().doubted(through).encode();
        return new RowState(entry, attributes, keyState, lifeFromMs, next, pieces, watermark, copiedBefore, marks);
    }

    /**
     * The state without the positions that an idle stream doesn't need. A stream whose loss isn't archived yet keeps
     * them.
     */
    RowState forIdle(long copiedThrough) {
        Position copied = entry <= copiedThrough ? null : copiedBefore;
        return summary().verifiedOrdinal() > 0
                ? this
                : new RowState(entry, attributes, keyState, lifeFromMs, encoded, pieces, null, copied, marks);
    }

    /** The list of pieces for new parts: without those that the body has replaced, and with the newest one. */
    private long[] piecesOf(Summary.Parts parts) {
        if (parts.newestPiece() == 0) {
            return NO_PIECES;
        }
        int first = 0;
        while (first < pieces.length && pieces[first] <= parts.covered()) {
            first++;
        }
        boolean isNew = pieces.length == 0 || pieces[pieces.length - 1] < parts.newestPiece();
        if (first == 0 && !isNew) {
            return pieces;
        }
        long[] next = Arrays.copyOfRange(pieces, first, pieces.length + (isNew ? 1 : 0));
        next[next.length - 1] = parts.newestPiece();
        return next;
    }
}
