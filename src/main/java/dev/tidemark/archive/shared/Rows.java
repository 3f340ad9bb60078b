package dev.tidemark.archive.shared;

import dev.tidemark.archive.format.ArchiveTotals;
import dev.tidemark.archive.shared.RowState.Mark;
import dev.tidemark.catalog.RecordText;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.id.Position;
import java.util.Collection;
import java.util.Comparator;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * The rows of all streams in the shared queue, built by applying its entries in order. This class is the only writer of
 * each {@link Row}. One thread at a time applies entries. Any thread may read, set a flag of a row or report a loss.
 *
 * <p>The <i>upkeep</i> ({@link QueueUpkeep}) is the queue's background work. It uses the counts here to decide when a
 * compaction is due.
 */
final class Rows {
    /** Limit for the cache of parsed attributes. */
    static final int PARSED_MAX = 1_000;
    /**
     * After this many entries other than pieces, the queue's upload is due at once. A stream can only become idle when
     * the tier has its newest entry, so the streams of these entries may be waiting.
     */
    static final int ENTRIES_DUE = 1_000;

    final RowsByName byName = new RowsByName();
    /** The rows of deleted streams. The key is the generation, because another stream may have the name by now. */
    private final Map<Long, Row> tombstones = new ConcurrentHashMap<>();

    /** Cache of records, by the text of their attributes. Many streams have the same text. */
    private final Map<String, StreamRecord> parsed = new ConcurrentHashMap<>();

    /** A timer of a stream. It is outdated, and is skipped, if the row's {@code dueMs} has another time by now. */
    private record Due(long atMs, Row row) {}

    /** The timers of the streams, the earliest first. Guarded by itself. */
    private final PriorityQueue<Due> due = new PriorityQueue<>(Comparator.comparingLong(Due::atMs));

    /** The last entry that the tier is known to have. May lag. */
    volatile long copiedThrough;

    /**
     * The entries up to here should be uploaded at once: they create, change or delete streams, or there are many of
     * them.
     */
    volatile long awaitedThrough;
    /** Sum of {@link Summary#folderBytes}. */
    final AtomicLong folderBytes = new AtomicLong();

    // Used only by the thread that applies entries.
    /** Interned. Most entries have the attributes of the one before. */
    private String lastAttributes = "";

    /** Number of entries other than pieces since the last upload that {@link #ENTRIES_DUE} caused. */
    private int nonPieceEntries;

    /** True if a tombstone was applied since the upkeep last checked. */
    boolean hasBuried;

    /**
     * Approximate size of all entries since the last compaction began. The difference to {@link #liveBytes} is the
     * outdated part, which the next compaction would free.
     */
    long writtenBytes;

    /** Approximate size of the entries that a compaction would write now. */
    long liveBytes;

    /** About the number of streams that have pieces. */
    long withPieces;
    /**
     * Time at which a stream or events were first removed since the last compaction began, in Unix milliseconds;
     * {@link Long#MAX_VALUE} if nothing was. Their bytes are still in the files, so the next compaction is timed from
     * here.
     */
    long removedMs = Long.MAX_VALUE;
    /**
     * Number of the newest unreadable entry whose stream is unknown; 0 if there is none. Any stream without a later
     * entry may have lost events.
     */
    long doubtedThrough;

    /** Updates the rows and the counts with an entry's header. */
    void apply(long entry, EntryHeader header) {
        switch (header.kind()) {
            case STREAM, TOMBSTONE -> put(entry, header);
            case GONE -> {
                remove(find(header.name(), header.generation()));
                removedMs = Math.min(removedMs, header.timeMs());
                awaitedThrough = entry;
            }
            case DOUBT -> doubtedThrough = Math.max(doubtedThrough, entry);
            case MARK -> {}
        }
    }

    /** Applies the header of an existing or a deleted stream, and creates its row if there is none. */
    private void put(long entry, EntryHeader header) {
        Row known = find(header.name(), header.generation());
        Row row = known == null ? new Row(header) : known;
        EntryHeader before = known == null ? null : known.header();
        // A header's weight is the size of the entry that a compaction would write: the header and the stream's body.
        long weight = header.weight();
        liveBytes += weight - (before == null ? 0 : before.weight());
        Summary summary = Summary.decode(header.summary());
        Summary old = row.summary();
        Summary.Parts parts = summary.parts();
        // pieceBytes is the size of this entry's piece, or 0 if the entry is no piece. Pieces are added to
        // writtenBytes, but not to liveBytes. So they count as outdated at once, and a compaction joins them when they
        // outweigh the bodies.
        long pieceBytes = parts.newestPiece() != entry
                ? 0
                : parts.pieceBytes() - old.parts().pieceBytes();
        // The weight includes the body, so subtract that unless this very entry holds the body.
        writtenBytes += weight - (parts.body() == entry ? 0 : parts.bodyBytes()) + Math.max(0, pieceBytes);
        long folderBefore = known == null ? 0 : old.folderBytes();
        nonPieceEntries += parts.newestPiece() == entry ? 0 : 1;
        if (nonPieceEntries >= ENTRIES_DUE) {
            nonPieceEntries = 0;
            awaitedThrough = entry;
        }
        // The entry creates the stream, changes its record or deletes it. Such entries are uploaded at once.
        if (before == null || !before.hasRecordOf(header)) {
            awaitedThrough = entry;
            hasBuried |= header.kind() == EntryHeader.Kind.TOMBSTONE;
        }
        if (!lastAttributes.equals(header.attributes())) {
            lastAttributes = header.attributes().intern();
        }
        withPieces -= row.state().hasPieces() ? 1 : 0;
        row.change(now -> now.withEntry(entry, header, summary, lastAttributes, copiedThrough));
        withPieces += row.state().hasPieces() ? 1 : 0;
        folderBytes.addAndGet(summary.folderBytes() - folderBefore);
        if (header.kind() == EntryHeader.Kind.TOMBSTONE) {
            tombstones.put(row.generation, row);
            byName.remove(row);
        } else if (known == null) {
            // put() returns the row that had this name before, if any. Such a row can only be left from a failed
            // creation, and is dropped.
            remove(byName.put(row));
        }
    }

    private void remove(@Nullable Row row) {
        if (row != null) {
            liveBytes -= row.header().weight();
            folderBytes.addAndGet(-row.summary().folderBytes());
            withPieces -= row.state().hasPieces() ? 1 : 0;
            mark(row, Mark.GONE);
            byName.remove(row);
            tombstones.remove(row.generation, row);
        }
    }

    /** Replaces a row's header in memory only. The files get the change later. Must precede any use of the streams. */
    void amend(Row row, EntryHeader header) {
        apply(row.state().entry(), header);
    }

    /**
     * Handles unreadable entries whose streams are unknown. Each stream whose newest entry is older than
     * {@link #doubtedThrough} may have had a newer one among them. So its summary gets a suspected loss of the events
     * up to {@code through}.
     */
    void doubt(Position through) {
        for (Row row : streams()) {
            row.change(now -> now.entry() < doubtedThrough ? now.withSuspectedLoss(through) : now);
        }
    }

    void mark(Row row, Mark mark) {
        row.change(now -> now.with(mark, true));
    }

    void unmark(Row row, Mark mark) {
        row.change(now -> now.with(mark, false));
    }

    /**
     * Records that a stream's parts can be read only up to the totals {@code left}. Does nothing if the row's parts
     * have changed since {@code seen}.
     */
    void cutToReadable(Row row, RowState seen, ArchiveTotals left) {
        row.change(now -> now.hasPartsOf(seen) ? now.cutTo(left) : now);
    }

    /** Drops the state that an idle stream doesn't need. */
    void makeIdle(Row row) {
        row.change(now -> now.forIdle(copiedThrough));
    }

    /** Resets the counts that trigger a compaction, because one has just begun. */
    void resetCompactionCounts() {
        writtenBytes = 0;
        removedMs = Long.MAX_VALUE;
        // Also drop the timers of deleted streams, and those that an earlier timer has replaced.
        synchronized (due) {
            due.removeIf(next -> next.row.kind() != EntryHeader.Kind.STREAM || next.row.dueMs != next.atMs);
        }
    }

    /** The row of the stream with this name, even if that stream has just become direct. */
    @Nullable
    Row find(String name) {
        return byName.find(name);
    }

    /** The row of one generation of a stream, or its tombstone. */
    @Nullable
    Row find(String name, long generation) {
        Row row = byName.find(name);
        return row != null && row.generation == generation ? row : tombstones.get(generation);
    }

    /** The rows without the tombstones, in no particular order. */
    Collection<Row> streams() {
        return byName.all();
    }

    Collection<Row> tombstones() {
        return tombstones.values();
    }

    StreamRecord record(EntryHeader header) {
        if (parsed.size() > PARSED_MAX) {
            parsed.clear();
        }
        return header.record(parsed.computeIfAbsent(header.attributes(), text -> RecordText.of(header.id(), 0, text)));
    }

    /** Sets the stream's timer, unless it is set to an earlier time. {@link #takeDue} returns the row from then on. */
    void dueAt(Row row, long atMs) {
        synchronized (due) {
            if (atMs < row.dueMs) {
                row.dueMs = atMs;
                due.add(new Due(atMs, row));
            }
        }
    }

    /** Removes and returns a young stream whose timer has expired; null if there is none. */
    @Nullable
    Row takeDue(long nowMs) {
        synchronized (due) {
            for (Due next = due.peek(); next != null && next.atMs <= nowMs; next = due.peek()) {
                due.remove();
                if (next.row.dueMs == next.atMs && next.row.isYoung()) {
                    next.row.dueMs = Long.MAX_VALUE;
                    return next.row;
                }
            }
            return null;
        }
    }
}
