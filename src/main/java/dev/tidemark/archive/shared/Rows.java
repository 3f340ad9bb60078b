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
 * The streams of the shared queue, as its entries tell them, and the one writer of each {@link Row}. One thread at a time applies entries. Any
 * thread reads, sets a mark or reports a loss.
 */
final class Rows {
    /** Most attributes that are kept parsed. */
    static final int PARSED_MAX = 1_000;
    /** Entries other than pieces that make the queue's upload due at once. Their streams may be waiting to become idle. */
    static final int ENTRIES_DUE = 1_000;

    final RowsByName byName = new RowsByName();
    /** By generation, because another stream may have the name by now. */
    private final Map<Long, Row> tombstones = new ConcurrentHashMap<>();

    private final Map<String, StreamRecord> parsed = new ConcurrentHashMap<>();

    private record Due(long atMs, Row row) {}

    /** Guarded by itself. */
    private final PriorityQueue<Due> due = new PriorityQueue<>(Comparator.comparingLong(Due::atMs));

    /** The tier has the entries up to here, as far as anybody has asked. */
    volatile long copiedThrough;

    /** The tier should get the entries up to here at once: they tell which streams there are, or are many. */
    volatile long awaitedThrough;
    /** Sum of {@link Summary#folderBytes}. */
    final AtomicLong folderBytes = new AtomicLong();

    // Of the thread that applies entries.
    /** Interned. Most entries have the attributes of the one before. */
    private String lastAttributes = "";

    private int wholeEntries;
    /** True if a stream has got a tombstone since somebody has looked. */
    boolean hasBuried;

    /** About the bytes of all entries since {@link #beginAnew}, and of those that a compaction would write. */
    long writtenBytes;

    long liveBytes;
    /** About the number of streams that have pieces. */
    long withPieces;
    /** Time of the first removal since then, Unix milliseconds; {@link Long#MAX_VALUE} if there was none. */
    long removedMs = Long.MAX_VALUE;
    /** The newest entry that couldn't be read, and of which nobody knows the stream; 0 if there is none. */
    long doubtedThrough;

    void apply(long entry, Head head) {
        switch (head.kind()) {
            case STREAM, TOMBSTONE -> put(entry, head);
            case GONE -> {
                remove(find(head.name(), head.generation()));
                removedMs = Math.min(removedMs, head.timeMs());
                awaitedThrough = entry;
            }
            case DOUBT -> doubtedThrough = Math.max(doubtedThrough, entry);
            case MARK -> {}
        }
    }

    private void put(long entry, Head head) {
        Row known = find(head.name(), head.generation());
        Row row = known == null ? new Row(head) : known;
        Head before = known == null ? null : known.head();
        long weight = head.weight();
        liveBytes += weight - (before == null ? 0 : before.weight());
        Summary summary = Summary.decode(head.summary());
        Summary old = row.summary();
        Summary.Parts parts = summary.parts();
        // A piece counts as outdated at once, so that a join comes when the pieces outweigh the bodies.
        long pieceBytes = parts.newestPiece() != entry
                ? 0
                : parts.pieceBytes() - old.parts().pieceBytes();
        writtenBytes += weight - (parts.body() == entry ? 0 : parts.bodyBytes()) + Math.max(0, pieceBytes);
        long folderBefore = known == null ? 0 : old.folderBytes();
        wholeEntries += parts.newestPiece() == entry ? 0 : 1;
        if (wholeEntries >= ENTRIES_DUE) {
            wholeEntries = 0;
            awaitedThrough = entry;
        }
        if (before == null || !before.hasRecordOf(head)) {
            awaitedThrough = entry;
            hasBuried |= head.kind() == Head.Kind.TOMBSTONE;
        }
        if (!lastAttributes.equals(head.attributes())) {
            lastAttributes = head.attributes().intern();
        }
        withPieces -= row.state().hasPieces() ? 1 : 0;
        row.change(now -> now.withEntry(entry, head, summary, lastAttributes, copiedThrough));
        withPieces += row.state().hasPieces() ? 1 : 0;
        folderBytes.addAndGet(summary.folderBytes() - folderBefore);
        if (head.kind() == Head.Kind.TOMBSTONE) {
            tombstones.put(row.generation, row);
            byName.remove(row);
        } else if (known == null) {
            // Only a stream whose creation has failed can still be there.
            remove(byName.put(row));
        }
    }

    private void remove(@Nullable Row row) {
        if (row != null) {
            liveBytes -= row.head().weight();
            folderBytes.addAndGet(-row.summary().folderBytes());
            withPieces -= row.state().hasPieces() ? 1 : 0;
            mark(row, Mark.GONE);
            byName.remove(row);
            tombstones.remove(row.generation, row);
        }
    }

    /** Gives a row another head, which the files get later. Comes before anybody uses the streams. */
    void amend(Row row, Head head) {
        apply(row.state().entry(), head);
    }

    /** Notes that the streams without an entry after {@link #doubtedThrough} may have had events up to a position. */
    void doubt(Position through) {
        for (Row row : streams()) {
            row.change(now -> now.entry() < doubtedThrough ? now.doubted(through) : now);
        }
    }

    void mark(Row row, Mark mark) {
        row.change(now -> now.with(mark, true));
    }

    void unmark(Row row, Mark mark) {
        row.change(now -> now.with(mark, false));
    }

    /** Notes that the parts of a state can be read only up to some totals. Does nothing if the row has other parts by now. */
    void lose(Row row, RowState seen, ArchiveTotals left) {
        row.change(now -> now.hasPartsOf(seen) ? now.cutTo(left) : now);
    }

    /** Saves memory before a time without use. */
    void rest(Row row) {
        row.change(now -> now.atRest(copiedThrough));
    }

    /** Forgets what the entries so far have cost, because a compaction writes all streams anew. */
    void beginAnew() {
        writtenBytes = 0;
        removedMs = Long.MAX_VALUE;
        synchronized (due) {
            due.removeIf(next -> next.row.kind() != Head.Kind.STREAM || next.row.dueMs != next.atMs);
        }
    }

    /** The stream of that name, also if it has just got a folder. */
    @Nullable
    Row find(String name) {
        return byName.find(name);
    }

    /** The row of an incarnation, or its tombstone. */
    @Nullable
    Row find(String name, long generation) {
        Row row = byName.find(name);
        return row != null && row.generation == generation ? row : tombstones.get(generation);
    }

    /** In no order. */
    Collection<Row> streams() {
        return byName.all();
    }

    Collection<Row> tombstones() {
        return tombstones.values();
    }

    StreamRecord record(Head head) {
        if (parsed.size() > PARSED_MAX) {
            parsed.clear();
        }
        return head.record(parsed.computeIfAbsent(head.attributes(), text -> RecordText.of(head.id(), 0, text)));
    }

    void dueAt(Row row, long atMs) {
        synchronized (due) {
            if (atMs < row.dueMs) {
                row.dueMs = atMs;
                due.add(new Due(atMs, row));
            }
        }
    }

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
