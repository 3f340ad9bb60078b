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
 * <p>The tier receives the queue's entries in order, with some delay. {@link #copied} computes how many of the stream's
 * events the tier has, because only those may be trimmed from Redis. Suppose that entry 31 has the stream's events up
 * to 75, and its newest entry, 58, has those up to 80. When entry 58 was written, the tier had 31, so
 * {@code copiedBefore} became event 75. That is the result until the tier has entry 58 too.
 *
 * @param entry number of the stream's newest entry
 * @param attributes the stream's record as text, from its {@link EntryHeader}
 * @param keyState the saved state of an adopted stream's Redis key; empty if there is none
 * @param lifeFromMs the time from which the stream's lifetime counts
 * @param encoded the encoded {@link Summary}; a new array after each entry and each loss
 * @param decoded that summary as an object while the stream is in use, so that a fold decodes nothing; else null
 * @param pieces the entry numbers of the pieces, ascending
 * @param watermark the W that readers had seen before the newest parts turned out to be unreadable. The summary's
 *     end goes back then, but W must not. Null unless that has happened while the stream is in use
 * @param copiedBefore the last event that the tier has through older entries; {@link Position#MAX} if that is the
 *     stream's last event; null if unknown
 * @param marks a bit for each {@link Mark}
 */
@SuppressWarnings("ArrayRecordComponent") // see hasPartsOf
record RowState(
        long entry,
        String attributes,
        String keyState,
        long lifeFromMs,
        byte[] encoded,
        @Nullable Summary decoded,
        long[] pieces,
        @Nullable Position watermark,
        @Nullable Position copiedBefore,
        int marks) {
    private static final long[] NO_PIECES = {};

    /** The flags of a row. The first three are derived from the entries, and the others exist only in memory. */
    enum Mark {
        /** The summary has a {@link Base}, so the stream has a folder: a directory with roll files of its own. */
        HAS_BASE,
        /** The newest entry is a tombstone. */
        BURIED,
        /** The row has left the queue. Its summary stays, for callers that still hold the row. */
        GONE,
        /** The folder has all events, and folds go there. The row stays only until the tier has the folder. */
        DIRECT,
        /** The stream's newest entry was read since the stream was last idle, so a loss of that entry is known. */
        CHECKED,
        /**
         * The server has begun to write the stream's first folder. If that has failed, a partial folder may remain. It
         * must be removed, because a start would treat it as the archive of a direct stream.
         */
        FOLDER_BEGUN,
        /** A check has found unexpected changes in the folder's files, so the next fold must verify them. */
        FOLDER_DOUBTED,
        /**
         * The stream had a folder when it was deleted, so both the folder and the queue have a tombstone. The row stays
         * until the folder's tombstone is removed.
         */
        ENDED_IN_FOLDER,
        /** A start has found a tombstone in the folder, and has applied it to the row. The queue's files lack it. */
        LACKS_TOMBSTONE;

        @SuppressWarnings("EnumOrdinal") // the bits are never stored
        private final int bit = 1 << ordinal();

        private int set(int marks, boolean is) {
            return is ? marks | bit : marks & ~bit;
        }
    }

    /** The state of a new row, until {@link #withEntry} applies its first header. */
    static RowState before(EntryHeader first) {
        return new RowState(
                0,
                "",
                "",
                0,
                first.summary(),
                /* decoded= */ null,
                NO_PIECES,
                /* watermark= */ null,
                /* copiedBefore= */ null,
                0);
    }

    boolean is(Mark mark) {
        return (marks & mark.bit) != 0;
    }

    EntryHeader.Kind kind() {
        return is(Mark.GONE)
                ? EntryHeader.Kind.GONE
                : is(Mark.BURIED) ? EntryHeader.Kind.TOMBSTONE : EntryHeader.Kind.STREAM;
    }

    /**
     * False once the stream is deleted. A direct stream counts as alive even after its row has left the queue, because
     * the stream goes on in its folder.
     */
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

    /**
     * True if the newest events were found unreadable while the stream is in use, and no fold has yet archived them
     * again or recorded them as lost.
     */
    boolean hasLost() {
        return watermark != null && summary().ordinalBeforeLoss() > 0;
    }

    /**
     * True if the row has got no new entry and no loss since an earlier state. If false, a compaction may have removed
     * entries that the earlier state names.
     */
    @SuppressWarnings("ReferenceEquality") // each write makes a new array
    boolean hasPartsOf(RowState earlier) {
        return encoded == earlier.encoded && kind() == earlier.kind();
    }

    Summary summary() {
        return decoded == null ? Summary.decode(encoded) : decoded;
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
        Summary kept = mark == Mark.CHECKED && !is ? null : decoded;
        return new RowState(
                entry,
                attributes,
                keyState,
                lifeFromMs,
                encoded,
                kept,
                pieces,
                watermark,
                copiedBefore,
                mark.set(marks, is));
    }

    /**
     * The state after a new entry.
     *
     * @param next the header's summary
     * @param interned the header's attributes, as one object for all rows that have them
     * @param copiedThrough the last entry that the tier has; 0 if that is unknown
     */
    RowState withEntry(long number, EntryHeader header, Summary next, String interned, long copiedThrough) {
        // The tier doesn't have the new entry yet, so compute copiedBefore from the stream's previous entry. The tier
        // may have all events already, if the new entry only changes the record. Position.MAX stands for that case. The
        // value stays as it is for a stream's first entry, and while the tier's end is unknown.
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
                is(Mark.CHECKED) ? next : null,
                isBuried ? NO_PIECES : piecesOf(next.parts()),
                watermark,
                copied,
                Mark.BURIED.set(Mark.HAS_BASE.set(marks, next.base() != null), isBuried));
    }

    /** The state after the newest excerpts turned out to be unreadable. {@code left} has the totals of the rest. */
    RowState cutTo(ArchiveTotals left) {
        Summary before = summary();
        Summary next = before.cutTo(left);
        Position had = Position.max(before.last(), Objects.requireNonNullElse(watermark, Position.ZERO));
        // `had` is the highest W so far, which the new state keeps as its watermark. It is zero if the stream never had
        // an event, only records of losses. Then there is no W to keep.
        Position keptWatermark = had.equals(Position.ZERO) ? null : had;
        return new RowState(
                entry,
                attributes,
                keyState,
                lifeFromMs,
                next.encode(),
                null,
                piecesOf(next.parts()),
                keptWatermark,
                copiedBefore,
                marks);
    }

    /** The state with the suspicion that events after the last one are lost, up to {@code through}. */
    RowState withSuspectedLoss(Position through) {
        byte[] next = summary().withSuspectedLoss(through).encode();
        return new RowState(
                entry, attributes, keyState, lifeFromMs, next, null, pieces, watermark, copiedBefore, marks);
    }

    /**
     * The state for an idle stream, which saves memory: without {@link #watermark}, and without {@link #copiedBefore}
     * if the tier has the newest entry. A stream whose loss isn't archived yet keeps both.
     */
    RowState forIdle(long copiedThrough) {
        Position copied = entry <= copiedThrough ? null : copiedBefore;
        return summary().ordinalBeforeLoss() > 0
                ? this
                : new RowState(entry, attributes, keyState, lifeFromMs, encoded, null, pieces, null, copied, marks);
    }

    /**
     * The list of pieces for new parts: without those that the body has replaced, and with the newest one. For example,
     * [31, 58] becomes [60] if the new parts cover 58 and name 60 as the newest piece.
     */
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
        // If the piece is new, the copy has one more slot, which is filled here. Otherwise this changes nothing.
        next[next.length - 1] = parts.newestPiece();
        return next;
    }
}
