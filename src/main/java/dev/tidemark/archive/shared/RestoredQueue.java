package dev.tidemark.archive.shared;

import dev.tidemark.archive.Archive;
import dev.tidemark.archive.StreamRecords;
import dev.tidemark.archive.data.DataDirectory;
import dev.tidemark.archive.format.ArchiveTotals;
import dev.tidemark.archive.format.RollFiles;
import dev.tidemark.archive.format.RollRule;
import dev.tidemark.archive.store.CleanClose;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.Limits;
import dev.tidemark.event.chunk.Chunk;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** A new shared queue, into which a restore writes small streams that have all their events. Calls block; any thread. */
public final class RestoredQueue implements AutoCloseable {

    private static final long FILE_BYTES = 16 << 20;

    private final Archive archives;
    private final SharedQueue queue;
    private final List<StreamId> own;

    // Guarded by this object.
    private final List<Change> waiting = new ArrayList<>();
    private long waitingBytes;

    /** @param root the directory of the restored archives, which has no shared queue */
    public RestoredQueue(DataDirectory data, Path root, Limits limits, Generation generation) {
        archives = new Archive(root, limits);
        StreamRecords records = new StreamRecords(root);
        SharedFiles files = new SharedFiles(data, records, archives);
        StreamRecord entries = files.draft(StreamName.SHARED_QUEUE, generation).withPieces();
        StreamRecord index = files.draft(StreamName.SHARED_INDEX, generation);
        List.of(entries, index).forEach(records::create);
        own = List.of(entries.id(), index.id());
        queue = SharedQueue.over(
                generation,
                archives.stream(entries),
                archives.stream(index),
                files,
                new QueueOptions(0, Long.MAX_VALUE, FILE_BYTES),
                Runnable::run,
                archives::wallMs);
        queue.load(0);
    }

    /** The hidden streams in whose folders the queue lies. */
    public List<StreamId> folders() {
        return own;
    }

    /**
     * Adds a stream, unless it lacks an ordinal.
     *
     * @param events all its events
     * @param end the totals at the end of its copy; empty if it has no event
     * @return false if nothing was added
     */
    public boolean add(StreamRecord record, Chunk events, String end) {
        StreamId id = record.id();
        if (events.count() == 0) {
            write(Change.of(id.name().value(), id.generation().number(), none -> EntryHeader.of(record)));
            return true;
        }
        if (!isWhole(events, CleanClose.parse(end))) {
            return false;
        }
        RollRule rule = RollRule.of(RollFiles.of(record.fixed().roll()), id.generation());
        Piece piece = new Piece(id.generation(), Summary.EMPTY, rule.cycleFor(events.first(), 0));
        for (Slice rest = events.slice(); !rest.isEmpty(); ) {
            int cycle = rule.cycleFor(rest.first(), 0);
            Slice day = rest.through(rule.last(cycle));
            piece.events(cycle, List.of(day));
            rest = rest.after(day.last());
        }
        byte[] body = piece.end();
        EntryHeader header = EntryHeader.of(record).with(piece.addTo(Summary.EMPTY));
        write(new Change(
                id.name().value(),
                id.generation().number(),
                none -> header,
                body,
                (entry, before) -> before.withBody(entry, body.length, before),
                new CompletableFuture<>()));
        return true;
    }

    private static boolean isWhole(Chunk events, @Nullable ArchiveTotals end) {
        for (int i = 0; i < events.count(); i++) {
            if (events.ordinal(i) != i + 1 || events.stripe(i) != 0) {
                return false;
            }
        }
        return end != null && end.last.equals(events.last()) && end.lastOrdinal(0) == events.count();
    }

    private synchronized void write(Change change) {
        waiting.add(change);
        waitingBytes += change.bytes();
        if (waiting.size() >= SharedWriter.ROUND_ENTRIES || waitingBytes >= SharedWriter.ROUND_BYTES) {
            force();
        }
    }

    /** Writes and fsyncs the streams that were added. */
    public synchronized void force() {
        queue.writer().writeAhead(waiting);
        waiting.clear();
        waitingBytes = 0;
    }

    @Override
    public void close() {
        archives.close();
    }
}
