package dev.tidemark.archive.shared;

import dev.tidemark.archive.ArchiveAppender;
import dev.tidemark.event.id.Position;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** All that memory holds of a young stream that nobody uses: its newest {@link Head}, in few bytes. Any thread. */
final class Row {
    final String name;
    final long generation;
    private final long createdMs;

    // Guarded by this row.
    private String attributes = "";
    private String note = "";
    private long lifeFromMs;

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

    /** Null until the stream has moved. */
    volatile @Nullable ArchiveAppender folder;
    /** True if the stream was deleted with a folder. Its entry then goes with the folder's tombstone. */
    volatile boolean endedInFolder;

    /** Guarded by {@link Rows}. */
    long dueMs = Long.MAX_VALUE;

    Row(Head head) {
        name = head.name();
        generation = head.generation();
        createdMs = head.timeMs();
        summary = head.summary();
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
    synchronized void take(long number, Head head, String interned, long copiedThrough) {
        if (entry > 0 && copiedThrough > 0) {
            Position before = copied(copiedThrough);
            copied = before.isBefore(Summary.decode(head.summary()).last()) ? before : Position.MAX;
        }
        attributes = interned;
        note = head.note().isEmpty() ? "" : head.note();
        lifeFromMs = head.lifeFromMs();
        // Before the summary, so that nobody takes new events for those of an older entry,
        // or a tombstone for an empty stream.
        entry = number;
        kind = head.kind();
        summary = head.summary();
    }

    /** Notes that the excerpts of a summary can't be read. Does nothing if the row has another summary by now. */
    @SuppressWarnings("ReferenceEquality") // each write makes a new array
    synchronized void lose(byte[] seen) {
        if (summary == seen) {
            Summary before = Summary.decode(seen);
            Position had = Position.max(before.last(), Objects.requireNonNullElse(watermark, Position.ZERO));
            // Excerpts that told only of a loss leave nothing to search for.
            watermark = had.equals(Position.ZERO) ? null : had;
            summary = before.lost().encode();
        }
    }

    /** True if the stream's events are in the shared queue and nowhere else. */
    boolean isYoung() {
        return kind == Head.Kind.STREAM && folder == null && !endedInFolder;
    }
}
