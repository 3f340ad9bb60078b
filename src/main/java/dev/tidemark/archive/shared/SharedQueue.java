package dev.tidemark.archive.shared;

import dev.tidemark.archive.ArchiveAppender;
import dev.tidemark.archive.ArchiveCount;
import dev.tidemark.archive.ArchiveException;
import dev.tidemark.archive.ArchiveReader;
import dev.tidemark.archive.shared.SharedWriter.Change;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.catalog.YoungStreams;
import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.settings.StreamSettings;
import dev.tidemark.runtime.CheckedClock;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The queue that young streams share, with their records and their archives. A stream costs no file here, and many changes share one force.
 * Memory holds a {@link Row} for each stream.
 *
 * <p>A stream that grows <b>moves</b> to a folder. Its entry stays until the tier has the folder too. A start that finds both takes the folder,
 * and writes that anew if it has less than the entry.
 *
 * <p>Any thread. Futures complete on any thread, once the change is forced.
 */
public final class SharedQueue implements YoungStreams {
    private static final Logger LOG = LoggerFactory.getLogger(SharedQueue.class);
    /** Name of the file that has the note of an adopted stream, once that has a folder. */
    public static final String NOTE_FILE = "key.json";
    /** No entry has more excerpts than this. */
    static final int BYTES_CEILING = 1 << 20;
    /** A start doesn't wait until more streams than these are sorted. */
    private static final int SORTED_AT_START_MAX = 20_000;

    /**
     * The limits of a queue.
     *
     * @param bytesMax a stream with a larger archive moves; 0 if every new stream gets a folder
     * @param eraseWithinMs how soon the bytes of a removed stream are gone
     * @param fileBytes size of a file; a compaction for space waits until so much is outdated
     * @param isOurs false for the streams of other shards. A cluster that was a single server begins with that server's whole queue in each shard
     */
    public record Options(long bytesMax, long eraseWithinMs, long fileBytes, Predicate<StreamName> isOurs) {
        public Options(long bytesMax, long eraseWithinMs, long fileBytes) {
            this(bytesMax, eraseWithinMs, fileBytes, name -> true);
        }
    }

    /** Gives streams their folders. Blocks. */
    public interface Folders {
        /** Writes and forces a folder, in the place of one that may be there. After a failure there is none. */
        ArchiveAppender write(StreamRecord record, String note, byte[] excerpts);
    }

    final Rows rows = new Rows();
    private final @Nullable SharedLog log;
    private final @Nullable SharedWriter writer;
    private final Folders folders;
    private final Options options;
    private final LongSupplier wallMs;
    private final @Nullable QueueUpkeep upkeep;

    private volatile Function<StreamId, Runnable> onMove = stream -> () -> {};

    private volatile boolean isAdmitted = true;

    private SharedQueue(
            @Nullable SharedLog log, Folders folders, Options options, Executor worker, LongSupplier wallMs) {
        this.log = log;
        this.folders = folders;
        this.options = options;
        this.wallMs = wallMs;
        writer = log == null ? null : new SharedWriter(log, rows, worker);
        upkeep = log == null ? null : new QueueUpkeep(log, rows, writer(), options, wallMs);
    }

    /** Stands for the queue where there is none. It takes no stream. */
    public static SharedQueue none() {
        Folders never = (record, note, excerpts) -> {
            throw new IllegalStateException("there is no shared queue");
        };
        SharedQueue none = new SharedQueue(null, never, new Options(0, Long.MAX_VALUE, 0), Runnable::run, () -> 0);
        none.sortNames();
        return none;
    }

    /**
     * Reads a queue. Blocks.
     *
     * @param entries an archive that rolls hourly
     * @param index another one
     * @param worker writes for callers that don't block
     * @param idsBelowMs earlier processes gave no id from this time on; ids may be ahead of the clock
     */
    public static SharedQueue open(
            Generation generation,
            long idsBelowMs,
            ArchiveAppender entries,
            ArchiveAppender index,
            Folders folders,
            Options options,
            Executor worker,
            LongSupplier wallMs) {
        SharedLog log = new SharedLog(generation, entries, index, options.fileBytes);
        SharedQueue queue = new SharedQueue(log, folders, options, worker, wallMs);
        log.load((entry, head, excerpts) -> {
            if (head.name().isEmpty() || options.isOurs.test(new StreamName(head.name()))) {
                queue.rows.apply(entry, head);
            } else {
                queue.upkeep().needsCompaction = true;
            }
        });
        queue.upkeep().needsCompaction |= log.isHalfPruned();
        queue.doubt(idsBelowMs);
        if (queue.rows.streams().size() <= SORTED_AT_START_MAX) {
            queue.sortNames();
        }
        return queue;
    }

    /** Damage that the index doesn't explain may have taken later events of any stream that has no newer entry. */
    private void doubt(long idsBelowMs) {
        if (rows.doubtedThrough > 0) {
            LOG.error(
                    "entries of the shared queue are lost, and nobody knows of which streams: readers of all that may be concerned are told of a gap");
            Position now = EventId.lastBefore(Math.max(wallMs(), idsBelowMs < CheckedClock.END_MS ? idsBelowMs : 0));
            rows.streams().stream()
                    .filter(row -> row.entry < rows.doubtedThrough)
                    .forEach(row -> row.summary =
                            Summary.decode(row.summary).doubted(now).encode());
        }
    }

    /** Brings the index up to date, which may have been lost. Until then, a loss of the queue's end would go unnoticed. Blocks. */
    public void completeIndex() {
        if (upkeep != null) {
            upkeep.completeIndex();
        }
    }

    private QueueUpkeep upkeep() {
        return Objects.requireNonNull(upkeep, "shared queue");
    }

    SharedLog log() {
        return Objects.requireNonNull(log, "shared queue");
    }

    SharedWriter writer() {
        return Objects.requireNonNull(writer, "shared queue");
    }

    long bytesMax() {
        return options.bytesMax;
    }

    long wallMs() {
        return wallMs.getAsLong();
    }

    // ---- streams

    /** @param is false while a node may live that doesn't know shared queues. Until then the queue takes no stream */
    public void admit(boolean is) {
        isAdmitted = is;
    }

    public boolean isAdmitted() {
        return isAdmitted;
    }

    /** True if a new stream begins here. Those with several stripes, with a window, and journals begin with a folder. */
    public boolean takes(StreamRecord record, StreamSettings settings) {
        return options.bytesMax > 0
                && isAdmitted
                && settings.arrivesInOrder()
                && record.membership() == null
                && !record.id().name().isJournal();
    }

    @Nullable
    Row row(StreamId stream) {
        return rows.find(stream.name().value(), stream.generation().number());
    }

    @Override
    public boolean has(StreamId stream) {
        Row row = row(stream);
        return row != null && row.isYoung();
    }

    /** True if the queue has the tombstone of a stream without a folder. */
    public boolean hasTombstone(StreamId stream) {
        Row row = row(stream);
        return row != null && row.kind == Head.Kind.TOMBSTONE && !row.endedInFolder;
    }

    @Override
    public @Nullable Young find(StreamName name) {
        Row row = rows.find(name.value());
        Head head = row == null || !row.isYoung() ? null : row.head();
        if (head == null || head.kind() != Head.Kind.STREAM) {
            return null;
        }
        StreamRecord record = rows.record(head);
        return Summary.decode(head.summary()).of(record);
    }

    @Override
    public int count() {
        long moved = upkeep == null
                ? 0
                : upkeep.moved.stream()
                        .filter(row -> row.kind == Head.Kind.STREAM)
                        .count();
        return rows.streams().size() - (int) moved;
    }

    public boolean isEmpty() {
        return rows.streams().isEmpty();
    }

    /** Lets a large queue answer {@link #namesFrom}. Blocks. */
    public void sortNames() {
        rows.byName.sort();
    }

    @Override
    public Iterator<String> namesFrom(String first) {
        return rows.byName.namesFrom(first);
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

    /** The records of the young streams that a test accepts, given their generations. */
    public List<StreamRecord> streams(Predicate<Generation> wanted) {
        return rows.streams().stream()
                .filter(row -> row.isYoung() && wanted.test(new Generation(row.generation)))
                .sorted(Comparator.comparing(row -> row.name))
                .map(row -> rows.record(row.head()))
                .toList();
    }

    /** The deleted streams whose removal isn't finished. */
    public List<StreamRecord> tombstones() {
        return rows.tombstones().stream()
                .filter(row -> !row.endedInFolder)
                .map(row -> rows.record(row.head()))
                .toList();
    }

    /** The archive of a young stream; null if the queue has no such stream. Cheap. */
    public @Nullable ArchiveAppender archive(StreamId stream) {
        Row row = row(stream);
        if (row == null) {
            return null;
        }
        // Reads the summary before the kind; see Row.take.
        YoungArchive archive = new YoungArchive(this, row, stream);
        return row.kind == Head.Kind.STREAM ? archive : null;
    }

    /** The note of an adopted stream; empty if there is none. */
    public String note(StreamId stream) {
        Row row = row(stream);
        return row == null ? "" : row.head().note();
    }

    /** True if a stream's events were lost while it is in use, and no fold has dealt with that yet. */
    public boolean hasLost(StreamId stream) {
        Row row = row(stream);
        return row != null
                && row.watermark != null
                && Summary.decode(row.summary).provenOrdinal() > 0;
    }

    /**
     * The position up to which a copy of the queue has a stream, also one that is moving; {@link Position#ZERO} for others.
     *
     * @param copied the end of that copy
     */
    public Position copiedOf(StreamId stream, Position copied) {
        rows.copiedThrough = copied.ms();
        Row row = row(stream);
        return row == null ? Position.ZERO : row.copied(copied.ms());
    }

    /** True if a copy of the queue that ends there has the newest entry of a stream, and so its record and its losses too. */
    public boolean isCopied(StreamId stream, Position copied) {
        Row row = row(stream);
        return row != null && row.entry <= copied.ms();
    }

    /** True if the index has the newest entry of a stream. Only then the loss of that entry can't go unnoticed. */
    public boolean isIndexed(StreamId stream) {
        Row row = row(stream);
        return row != null && row.entry <= log().indexed();
    }

    // ---- changes

    public CompletableFuture<Void> create(StreamRecord record) {
        return change(record.id(), none -> Head.of(record));
    }

    public CompletableFuture<Void> replace(StreamRecord record) {
        return change(record.id(), head -> living(head, record.id()).with(record));
    }

    public CompletableFuture<Void> note(StreamId stream, String note) {
        return change(stream, head -> living(head, stream).withNote(note));
    }

    /**
     * Prepares a stream for a time without use.
     *
     * @param lostThrough end of a loss that no event follows, which the next opening must find again; {@link Position#ZERO} for none
     */
    public CompletableFuture<Void> rest(StreamId stream, Position lostThrough) {
        Row row = row(stream);
        if (row != null && Summary.decode(row.summary).provenOrdinal() == 0) {
            row.watermark = null;
            row.forgetCopied(rows.copiedThrough);
        }
        Summary now = row == null ? null : Summary.decode(row.summary);
        if (now == null || now.finish() != null || !lostThrough.isAfter(now.provenThrough())) {
            return CompletableFuture.completedFuture(null);
        }
        return change(stream, head -> {
            Head before = living(head, stream);
            return before.with(Summary.decode(before.summary()).doubted(lostThrough));
        });
    }

    /** Deletes a stream. Its tombstone stays until {@link #remove}. */
    public CompletableFuture<Void> bury(StreamId stream) {
        return change(stream, head -> head == null ? null : head.tombstone());
    }

    /**
     * Follows the tombstone of a folder, if the stream still has an entry. The tier may have the folder only in part, so a copy of the queue
     * must tell of the deletion until the tier is rid of the folder: see {@link #removeWithFolder}.
     */
    public CompletableFuture<Void> buryWithFolder(StreamId stream) {
        Row row = row(stream);
        if (row == null) {
            return CompletableFuture.completedFuture(null);
        }
        row.endedInFolder = true;
        return bury(stream);
    }

    /** Removes the entry of a deleted stream, if there is one, before its folder's tombstone goes. Blocks. */
    public void removeWithFolder(StreamId stream) {
        if (row(stream) != null) {
            writer().now(new Change(
                    stream.name().value(),
                    stream.generation().number(),
                    head -> head == null ? null : head.gone(wallMs()),
                    null));
        }
    }

    /** Takes the tombstone of a folder that the start found. A kill may have kept that from the queue. */
    void meetDeleted(StreamId folder) {
        Row row = row(folder);
        if (row != null) {
            row.endedInFolder = true;
            rows.apply(row.entry, row.head().tombstone());
        }
    }

    /** Takes a stream or its tombstone out of the queue. No error if there is neither. */
    public CompletableFuture<Void> remove(StreamId stream) {
        return row(stream) == null
                ? CompletableFuture.completedFuture(null)
                : change(stream, head -> head == null ? null : head.gone(wallMs()));
    }

    private CompletableFuture<Void> change(StreamId stream, Function<@Nullable Head, @Nullable Head> next) {
        return writer().later(
                        new Change(stream.name().value(), stream.generation().number(), next, null));
    }

    static Head living(@Nullable Head head, StreamId stream) {
        if (head == null || head.kind() != Head.Kind.STREAM) {
            throw deleted(stream);
        }
        return head;
    }

    /** A young stream loses its archive with the tombstone, a moment before the rest of the server knows of the deletion. */
    static Problem deleted(StreamId stream) {
        return Problem.noStream(stream.name());
    }

    // ---- moves; they block, and no other change of the stream may be asked for meanwhile

    /** @param begins is asked before each move, and may refuse by an exception. Its result runs once the folder is there, before anybody uses that */
    public void onMove(Function<StreamId, Runnable> begins) {
        onMove = begins;
    }

    /** Gives a young stream a folder now. Does nothing for another stream. */
    public void move(StreamId stream) {
        Row row = row(stream);
        if (row != null && row.isYoung()) {
            move(row, excerpts(row));
        }
    }

    private byte[] excerpts(Row row) {
        long body = Summary.decode(row.summary).body();
        byte[] excerpts = body == 0 ? new byte[0] : log().excerpts(body);
        if (excerpts == null && body != Summary.decode(row.summary).body()) {
            return excerpts(row);
        }
        if (excerpts == null) {
            throw new ArchiveException(
                    ArchiveException.Kind.DAMAGED,
                    "the events of '" + row.name + "' in the shared queue can't be read");
        }
        return excerpts;
    }

    void move(Row row, byte[] excerpts) {
        writer().flush();
        Head head = living(row.head(), row.head().id());
        Runnable ends = onMove.apply(head.id());
        ArchiveAppender folder = folders.write(rows.record(head), head.note(), excerpts);
        ends.run();
        moved(row, folder);
    }

    private void moved(Row row, ArchiveAppender folder) {
        row.folder = folder;
        upkeep().moved.add(row);
    }

    /**
     * Decides between a folder that the start found and an entry of the same name. Both are there after a kill during a move, and in a copy
     * from the tier.
     *
     * @param archive gives the folder's archive
     * @return the record that counts for the folder now, a tombstone if a newer stream has the name; null if there is no folder any more
     */
    public @Nullable StreamRecord meet(StreamRecord folder, Supplier<ArchiveAppender> archive) {
        if (hasTombstone(folder.id())) {
            return folder.tombstone();
        }
        Row row = rows.find(folder.id().name().value());
        if (row == null) {
            return folder;
        }
        Head head = row.head();
        StreamRecord young = rows.record(head);
        if (!young.id().equals(folder.id())) {
            if (young.createdMs() > folder.createdMs()) {
                return folder.tombstone();
            }
            rows.apply(row.entry, head.tombstone());
            return folder;
        }
        Summary summary = Summary.decode(head.summary());
        ArchiveCount end = archive.get().end();
        boolean isWhole = !end.watermark().isBefore(summary.last())
                && end.lastOrdinal(0) >= summary.count().lastOrdinal();
        byte[] excerpts = summary.body() == 0 ? new byte[0] : log().excerpts(summary.body());
        if ((isWhole && folder.revision() >= young.revision()) || excerpts == null) {
            moved(row, archive.get());
            return folder;
        }
        StreamRecord newer = folder.revision() > young.revision() ? folder : young;
        try {
            moved(row, folders.write(newer, head.note(), excerpts));
            return newer;
        } catch (ArchiveException e) {
            LOG.warn("{} stays in the shared queue: {}", young.id(), e.getMessage());
            return null;
        }
    }

    // ---- upkeep

    /** The archive that has the entries; null if there is no queue. */
    public @Nullable ArchiveReader entries() {
        return log == null ? null : log.entries();
    }

    /** The entries up to here are outdated, also in a copy. */
    public Position cut() {
        return SharedLog.at(log().pruned());
    }

    /**
     * The entries up to here should reach the tier at once, because a compaction waits for that, or because they tell which streams
     * there are.
     */
    public Position awaited() {
        return SharedLog.at(Math.max(upkeep == null ? 0 : upkeep.compactedThrough, rows.recordedThrough));
    }

    /** Finds out whether files were lost. Blocks. */
    public void prove() {
        long unused = log().prove();
    }

    /** Bytes on disk. */
    public long bytes() {
        return log == null ? 0 : log.bytes();
    }

    /**
     * Does a bounded part of what the queue does by itself: extends the index, drops the entries of streams that have moved, compacts. Blocks.
     *
     * @param copied gives the position up to which the tier has a folder, and the queue itself; {@link Position#MAX} if nothing waits for it
     * @param spareBytes room on the disk beyond that which appends and folds need; negative if some is lacking
     * @return true if there is more to do at once
     */
    public boolean tend(Function<StreamId, Position> copied, Position queueCopied, long spareBytes) {
        return upkeep != null && upkeep.tend(copied, queueCopied, spareBytes);
    }
}
