package dev.tidemark.archive.shared;

import dev.tidemark.archive.format.ArchiveTotals;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import java.util.Arrays;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** All that memory holds of a young stream that nobody uses: its newest {@link Head}, in few bytes. Any thread. */
final class Row {
    private static final long[] NO_PIECES = {};

    final String name;
    final long generation;
    private final long createdMs;

    // Guarded by this row.
    private String attributes = "";
    private String note = "";
    private long lifeFromMs;
    /** The entries of the pieces, rising. Never changed, only replaced. */
    private long[] pieces = NO_PIECES;

    /** Number of the stream's newest entry. */
    volatile long entry;
    /** Encoded; never changed, only replaced. */
    volatile byte[] summary;

    volatile Head.Kind kind = Head.Kind.STREAM;
    /** W before the excerpts were lost; null unless that was found while the stream is in use. */
    volatile @Nullable Position watermark;
    /**
     * The position up to which the tier has the stream in an earlier entry; {@link Position#MAX} if that one has all its events. Null if
     * nothing is known.
     */
    private @Nullable Position copied;

    /** True while the folder has all events, and takes the folds. The row then only waits for the tier. */
    volatile boolean isDirect;
    /** True if the end of the recent part was read since the stream was last idle. */
    volatile boolean isChecked;
    /** True if the folder's files may have changed, so that the next fold must prove them. */
    volatile boolean isFolderDoubted;
    /** Bytes of the folder as the base has them; -1 if there is no base. */
    volatile long folderBytes = -1;
    /** True if the stream was deleted with a folder. Its entry then goes with the folder's tombstone. */
    volatile boolean endedInFolder;

    /** True if a folder was begun. A failed move may have left a part of it, which a start would take for the stream. */
    volatile boolean mayHaveFolder;
    /** True if only memory has the tombstone. */
    volatile boolean lacksTombstone;
    /** Guarded by {@link Rows}. */
    long dueMs = Long.MAX_VALUE;

    Row(Head head) {
        name = head.name();
        generation = head.generation();
        createdMs = head.timeMs();
        summary = head.summary();
    }

    StreamId id() {
        return new StreamId(new StreamName(name), new Generation(generation));
    }

    synchronized RecentPart recent() {
        return new RecentPart(new Generation(generation), summary, Summary.decode(summary), pieces);
    }

    synchronized boolean hasPieces() {
        return pieces.length > 0;
    }

    /** The lowest number of the entries that still count. */
    synchronized long oldestEntry() {
        long body = Summary.decode(summary).parts().body();
        return Math.min(Math.min(entry, body == 0 ? entry : body), pieces.length == 0 ? entry : pieces[0]);
    }

    synchronized Head head() {
        return new Head(kind, name, generation, createdMs, lifeFromMs, attributes, note, summary);
    }

    /** @param copiedThrough the tier has the entries up to here */
    synchronized Position copied(long copiedThrough) {
        return entry <= copiedThrough || Position.MAX.equals(copied)
                ? Summary.decode(summary).last()
                : Objects.requireNonNullElse(copied, Position.ZERO);
    }

    /** Saves memory once the tier has the newest entry. */
    synchronized void forgetCopied(long copiedThrough) {
        copied = entry <= copiedThrough ? null : copied;
    }

    /** @param interned the head's attributes, as one object for all rows that have them */
    synchronized void take(long number, Head head, Summary next, String interned, long copiedThrough) {
        if (entry > 0 && copiedThrough > 0) {
            Position before = copied(copiedThrough);
            copied = before.isBefore(next.last()) ? before : Position.MAX;
        }
        attributes = interned;
        note = head.note().isEmpty() ? "" : head.note();
        lifeFromMs = head.lifeFromMs();
        takePieces(head.kind() == Head.Kind.STREAM ? next.parts() : Summary.Parts.NONE);
        Base base = next.base();
        folderBytes = base == null ? -1 : base.size().bytes();
        // Before the summary, so that nobody takes new events for those of an older entry,
        // or a tombstone for an empty stream.
        entry = number;
        kind = head.kind();
        summary = head.summary();
    }

    private void takePieces(Summary.Parts parts) {
        long[] before = pieces;
        if (parts.newestPiece() == 0) {
            pieces = NO_PIECES;
            return;
        }
        int first = 0;
        while (first < before.length && before[first] <= parts.covered()) {
            first++;
        }
        boolean isNew = before.length == 0 || before[before.length - 1] < parts.newestPiece();
        if (first > 0 || isNew) {
            long[] next = Arrays.copyOfRange(before, first, before.length + (isNew ? 1 : 0));
            next[next.length - 1] = parts.newestPiece();
            pieces = next;
        }
    }

    /** Notes that the excerpts of a summary can be read only up to some totals. Does nothing if the row has another summary by now. */
    @SuppressWarnings("ReferenceEquality") // each write makes a new array
    synchronized void lose(byte[] seen, ArchiveTotals left) {
        if (summary == seen) {
            Summary before = Summary.decode(seen);
            Position had = Position.max(before.last(), Objects.requireNonNullElse(watermark, Position.ZERO));
            // Excerpts that told only of a loss leave nothing to search for.
            watermark = had.equals(Position.ZERO) ? null : had;
            Summary next = before.cutTo(left);
            takePieces(next.parts());
            summary = next.encode();
        }
    }

    boolean hasFolder() {
        return isDirect || folderBytes >= 0;
    }

    /** False once the stream is deleted. The row of a direct stream may go before that. */
    boolean isAlive() {
        return kind == Head.Kind.STREAM || isDirect;
    }

    /** True if the row tells the stream's end. */
    boolean isYoung() {
        return kind == Head.Kind.STREAM && !isDirect && !endedInFolder;
    }
}
