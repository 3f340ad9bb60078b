package dev.tidemark.archive.shared;

import dev.tidemark.archive.ArchiveCount;
import dev.tidemark.archive.shared.RowState.Mark;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.catalog.YoungStreams;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import java.util.Comparator;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Looks up and lists the streams of a shared queue, from their rows in memory. Any thread; no I/O. */
public final class QueueCatalog implements YoungStreams {
    private final SharedQueue queue;
    private final Rows rows;

    QueueCatalog(SharedQueue queue) {
        this.queue = queue;
        rows = queue.rows;
    }

    @Override
    public boolean has(StreamId stream) {
        Row row = queue.row(stream);
        return row != null && row.isYoung();
    }

    /** True if a young stream has a folder too. */
    public boolean hasFolder(StreamId stream) {
        RowState state = queue.state(stream);
        return state != null && state.isYoung() && state.hasFolder();
    }

    /** True if the queue has the tombstone of a stream without a folder. */
    public boolean hasTombstone(StreamId stream) {
        RowState state = queue.state(stream);
        return state != null && state.kind() == EntryHeader.Kind.TOMBSTONE && !state.is(Mark.ENDED_IN_FOLDER);
    }

    /** True if a stream's events were lost while it is in use, and no fold has dealt with that yet. */
    public boolean hasLost(StreamId stream) {
        RowState state = queue.state(stream);
        return state != null && state.hasLost();
    }

    /**
     * True if a young stream needs nothing more from Redis or from its lane: the queue's index, from which a start
     * reads the rows, has its newest entry, and it has no loss that a fold must still deal with, and no unfinished move
     * of events to its folder.
     */
    public boolean isSettled(StreamId stream) {
        Row row = queue.row(stream);
        if (row == null) {
            return false;
        }
        RowState state = row.state();
        return state.isYoung()
                && state.entry() <= queue.log().indexed()
                && !state.hasLost()
                && !queue.moves.hasUnfinishedMove(row, state.summary());
    }

    @Override
    public @Nullable Young find(StreamName name) {
        Row row = rows.find(name.value());
        if (row == null) {
            return null;
        }
        RowState state = row.state();
        return state.isYoung() ? state.summary().describe(rows.record(row.head(state))) : null;
    }

    /** The saved state of an adopted stream's key, as text; empty if there is none. */
    public String keyState(StreamId stream) {
        Row row = queue.row(stream);
        return row == null ? "" : row.header().keyState();
    }

    /** The position up to which the folder of a young stream has events for certain; null if there is no folder. */
    public @Nullable Position base(StreamId stream) {
        Base base = baseOf(stream);
        return base == null ? null : base.last();
    }

    private @Nullable Base baseOf(StreamId stream) {
        RowState state = queue.state(stream);
        return state == null ? null : state.base();
    }

    /** The young streams that have a folder, each with the end that the folder has at least. */
    public Map<StreamId, ArchiveCount> bases() {
        Map<StreamId, ArchiveCount> bases = new LinkedHashMap<>();
        for (Row row : rows.streams()) {
            RowState state = row.state();
            Base base = state.isYoung() ? state.base() : null;
            if (base != null) {
                bases.put(row.id(), new ArchiveCount(base.last(), Map.of(0, base.count()), 0));
            }
        }
        return bases;
    }

    /** Total size of the young streams' folders, as recorded in their rows. */
    public long folderBytes() {
        return rows.folderBytes.get();
    }

    /** Size of one stream's folder, as recorded in its row. */
    public long folderBytes(StreamId stream) {
        Base base = baseOf(stream);
        return base == null ? 0 : base.size().bytes();
    }

    @Override
    public int count() {
        long moved = queue.moves.direct.stream()
                .filter(row -> row.kind() == EntryHeader.Kind.STREAM)
                .count();
        return rows.streams().size() - (int) moved;
    }

    /** The newest event of all young streams whose ids are times; {@link Position#ZERO} if there is none. */
    public Position newest() {
        return rows.streams().stream()
                .filter(row -> !new Generation(row.generation).isAdopted())
                .map(row -> row.summary().last())
                .reduce(Position.ZERO, Position::max);
    }

    public boolean isEmpty() {
        return rows.streams().isEmpty();
    }

    /** Sorts the names, which {@link #namesFrom} needs. A start skips this for a large queue. Blocking I/O. */
    public void sortNames() {
        rows.byName.sort();
    }

    @Override
    public Iterator<String> namesFrom(String first) {
        return rows.byName.namesFrom(first);
    }

    /** The records of the young streams whose generations match. */
    public List<StreamRecord> streams(Predicate<Generation> wanted) {
        return records(row -> wanted.test(new Generation(row.generation)));
    }

    /** The records of the young streams whose names have a prefix. */
    public List<StreamRecord> streamsWith(String prefix) {
        return records(row -> row.name.startsWith(prefix));
    }

    private List<StreamRecord> records(Predicate<Row> wanted) {
        return rows.streams().stream()
                .filter(row -> row.isYoung() && wanted.test(row))
                .sorted(Comparator.comparing(row -> row.name))
                .map(row -> rows.record(row.header()))
                .toList();
    }

    /** The deleted streams whose removal isn't finished. */
    public List<StreamRecord> tombstones() {
        return rows.tombstones().stream()
                .filter(row -> !row.is(Mark.ENDED_IN_FOLDER))
                .map(row -> rows.record(row.header()))
                .toList();
    }

    @Override
    public void dueAt(StreamName name, long atMs) {
        Row row = rows.find(name.value());
        if (row != null) {
            rows.dueAt(row, atMs);
        }
    }

    @Override
    public @Nullable StreamName takeDue(long nowMs) {
        Row row = rows.takeDue(nowMs);
        return row == null ? null : new StreamName(row.name);
    }

    /** True if a stream of the queue has this stream's name, and another generation. */
    public boolean hasOtherOfName(StreamId stream) {
        YoungStreams.Young young = find(stream.name());
        return young != null && !young.record().id().equals(stream);
    }
}
