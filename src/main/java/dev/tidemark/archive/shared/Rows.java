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
 * The rows of all streams in the shared queue. The queue is a log of numbered <i>entries</i>, and each entry's header
 * has the whole state of one stream. {@link #apply} receives the headers in order: all of them at a start, and later
 * each new one after its fsync. A stream usually has these entries:
 *
 * <ol>
 *   <li>A {@code STREAM} entry creates its {@link Row}. Each fold and each change of its record adds another one.
 *   <li>A {@code TOMBSTONE} entry deletes the stream. The row moves from {@link #byName} to {@link #tombstones}.
 *   <li>A {@code GONE} entry removes the row. A stream that has become direct gets this entry without a tombstone.
 * </ol>
 *
 * <p>This class also keeps counts for others. The <i>upkeep</i> ({@link QueueUpkeep}), the queue's background work,
 * uses them to decide when a compaction is due. The uploader learns which entries are urgent. And each idle stream can
 * have a timer that wakes it, for example to expire.
 *
 * <p>Only this class writes a row. One thread at a time applies entries. Any thread may read, set a flag of a row or
 * report a loss.
 */
final class Rows {
    /** Size at which the cache {@link #parsed} is cleared. */
    static final int PARSED_MAX = 1_000;
    /**
     * After this many entries other than pieces, the queue's upload is due at once. A stream can only become idle when
     * the tier has its newest entry, so the streams of these entries may be waiting.
     */
    static final int ENTRIES_DUE = 1_000;

    final RowsByName byName = new RowsByName();
    /** The rows of deleted streams. The key is the generation, because another stream may have the name by now. */
    private final Map<Long, Row> tombstones = new ConcurrentHashMap<>();

    /**
     * Cache of parsed records. The key is a header's <i>attributes</i>: the stream's record as text, without its name,
     * generation and times. Many streams have the same text.
     */
    private final Map<String, StreamRecord> parsed = new ConcurrentHashMap<>();

    /** A timer of a stream. It is outdated, and is skipped, if the row's {@code dueMs} has another time by now. */
    private record Due(long atMs, Row row) {}

    /** The timers of the streams, the earliest first. Guarded by itself. */
    private final PriorityQueue<Due> due = new PriorityQueue<>(Comparator.comparingLong(Due::atMs));

    /** The last entry that the tier is known to have. May lag. */
    volatile long copiedThrough;

    /**
     * The entries up to this number should be uploaded at once. Each entry that creates or removes a stream, or changes
     * its record, raises this number. So does every {@link #ENTRIES_DUE}-th entry that is no piece.
     */
    volatile long awaitedThrough;
    /** Total size of the streams' folders, as their rows record it. */
    final AtomicLong folderBytes = new AtomicLong();

    // Used only by the thread that applies entries.
    /**
     * The attributes of the last entry, interned so that rows share one string. Most entries have the same attributes
     * as the one before, which saves the call of {@code intern()}.
     */
    private String lastAttributes = "";

    /** Number of entries other than pieces since the last upload that {@link #ENTRIES_DUE} caused. */
    private int nonPieceEntries;

    /** True if a stream was deleted (<i>buried</i>) since the upkeep last checked. The upkeep resets this. */
    boolean hasBuried;

    /**
     * Approximate size of all entries since the last compaction began. The difference to {@link #liveBytes} is the
     * outdated part, which the next compaction would free.
     */
    long writtenBytes;

    /**
     * Approximate size of the streams' current headers and bodies, which a compaction would have to copy. Pieces aren't
     * included.
     */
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
            // DOUBT stands for unreadable entries of unknown streams. MARK is an entry without content.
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
        Summary summary = header.decoded();
        Summary old = row.summary();
        Summary.Parts parts = summary.parts();
        // pieceBytes is the size of this entry's piece, or 0 if the entry has none. A piece is added to writtenBytes,
        // but not to liveBytes, so it counts as outdated although its events are needed. That is intended: growing
        // pieces then cause a compaction, which joins them into the bodies.
        long pieceBytes = parts.newestPiece() != entry
                ? 0
                : parts.pieceBytes() - old.parts().pieceBytes();
        // Add this entry's own size. `weight` always includes the stream's body, but usually an older entry holds the
        // body. Subtract it in that case.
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

    /**
     * Replaces a row's header in memory only, when a start finds a newer record or a tombstone in a folder. The
     * stream's next entry, or a compaction, writes the change to the files. Must precede any use of the streams.
     */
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
     * Records that a stream's newest entries are unreadable, by moving the end in its summary back.
     *
     * @param seen the state for which the caller has read the entries. If the row has had a new entry or a loss since,
     *     nothing changes
     * @param left the totals of everything that is still readable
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

    /** The stream's record that a header stands for. */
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
