package dev.tidemark.archive.shared;

import dev.tidemark.archive.ArchiveAppender;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.settings.StreamSettings;
import dev.tidemark.runtime.CheckedClock;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The queue that young streams share, so that a small stream needs no files of its own, and many folds need only one
 * fsync. The queue is a log of numbered <i>entries</i>. Each entry has the whole state of one stream, including its
 * record, and may have events. Memory holds each stream's newest state as a {@link Row}. A stream's older events may
 * lie in its <i>folder</i>, a directory with roll files of its own. {@link YoungArchive} presents the folder and the
 * events in the queue as one archive.
 *
 * <p>A fold adds a <i>piece</i> with its new events. After a loss, and in old queues, one <i>body</i> has all of a
 * stream's recent events instead.
 *
 * <p>{@link #over} creates the object; a shard without a queue has {@link #none}. The queue {@link #exists} once {@link
 * #load} has read the entries, and has built the rows.
 *
 * <p>This class hands out the streams' archives. Its helpers do the rest: {@link #catalog}
 * looks streams up, {@link #changes} creates, changes and deletes them, {@link #moves} copies events to folders,
 * {@link #upkeep} compacts, and {@link #inTier} tracks the uploads. Any thread.
 */
public final class SharedQueue {
    private static final Logger LOG = LoggerFactory.getLogger(SharedQueue.class);
    /** Name of the file in an adopted stream's folder that has the saved state of its key. */
    public static final String KEY_STATE_FILE = "key.json";
    /** Hard limit for a recent part. A fold that would exceed it makes the stream direct. */
    static final int BYTES_CEILING = 1 << 20;
    /** With more streams than this, a start doesn't wait for their names to be sorted. */
    static final int SORTED_AT_START_MAX = 20_000;

    final Rows rows = new Rows();
    final Moves moves = new Moves(this);
    final Folders folders;

    /** Set when unreadable entries have cost events. {@link QueueUpkeep#takeLoss} reports and resets it. */
    final AtomicBoolean hasLostEvents = new AtomicBoolean();

    // Both are null in the placeholder of none().
    private final @Nullable SharedLog log;
    private final @Nullable SharedWriter writer;
    private final QueueOptions options;
    private final Executor worker;
    private final LongSupplier wallMs;
    private final QueueCatalog catalog = new QueueCatalog(this);
    private final QueueChanges changes = new QueueChanges(this);
    private final QueueInTier inTier = new QueueInTier(this);
    private final QueueUpkeep upkeep;
    private volatile QueueHost host = QueueHost.NONE;
    private volatile boolean exists;

    private SharedQueue(
            @Nullable SharedLog log, Folders folders, QueueOptions options, Executor worker, LongSupplier wallMs) {
        this.log = log;
        this.folders = folders;
        this.options = options;
        this.worker = worker;
        this.wallMs = wallMs;
        writer = log == null ? null : new SharedWriter(log, rows, worker);
        upkeep = new QueueUpkeep(this, options);
    }

    /** Returns a placeholder for a shard without a queue. It accepts no stream. */
    public static SharedQueue none(Folders folders, QueueOptions options) {
        SharedQueue none = new SharedQueue(null, folders, options, Runnable::run, () -> 0);
        none.catalog.sortNames();
        return none;
    }

    /**
     * Creates a queue that is empty, and accepts no stream until it is loaded. Its archives needn't exist
     * yet.
     *
     * @param entries the archive for the entries, which rolls hourly
     * @param index the archive for the index, a copy of the entries' headers, which rolls hourly too
     * @param worker writes for callers that don't block
     */
    public static SharedQueue over(
            Generation generation,
            ArchiveAppender entries,
            ArchiveAppender index,
            Folders folders,
            QueueOptions options,
            Executor worker,
            LongSupplier wallMs) {
        return new SharedQueue(
                new SharedLog(generation, entries, index, options.fileBytes()), folders, options, worker, wallMs);
    }

    /**
     * Reads the entries. Blocks; call this only once.
     *
     * @param idsBelowMs earlier processes assigned no id at or after this time; ids may be ahead of the clock
     */
    public void load(long idsBelowMs) {
        log().load((entry, header, excerpts) -> {
            // Apply the entries of this shard's streams, and those that belong to no stream and so have no name.
            // Entries of other shards' streams exist after a single server has become a cluster, because each shard
            // begins with that server's whole queue. They are skipped, and a compaction drops them from the files.
            if (header.name().isEmpty() || options.isOurs().test(new StreamName(header.name()))) {
                rows.apply(entry, header);
            } else {
                upkeep.compactSoon();
            }
        });
        // A kill has interrupted the last compaction while it removed the old files.
        if (log().isHalfPruned()) {
            upkeep.compactSoon();
        }
        doubt(idsBelowMs);
        if (rows.streams().size() <= SORTED_AT_START_MAX) {
            catalog.sortNames();
        }
        exists = true;
    }

    /** False until {@link #load} has run. A queue that begins automatically has no files before that. */
    public boolean exists() {
        return exists;
    }

    /**
     * Handles entries that are unreadable both in the queue and in its index, the second copy of their headers. Nobody
     * knows to which streams they belonged. So each stream without a later entry gets a suspected loss.
     */
    private void doubt(long idsBelowMs) {
        if (rows.doubtedThrough > 0) {
            LOG.error(
                    "entries of the shared queue are lost, and nobody knows of which streams: readers of all that may be concerned are told of a gap");
            // The lost events can have any id that was assigned before this start. Ids may be ahead of the clock, so
            // use the later of the two times. Ignore a limit that is too high to be a real time.
            Position now = EventId.lastBefore(Math.max(wallMs(), idsBelowMs < CheckedClock.END_MS ? idsBelowMs : 0));
            rows.doubt(now);
        }
    }

    public QueueCatalog catalog() {
        return catalog;
    }

    public QueueChanges changes() {
        return changes;
    }

    public Moves moves() {
        return moves;
    }

    public QueueUpkeep upkeep() {
        return upkeep;
    }

    public QueueInTier inTier() {
        return inTier;
    }

    SharedLog log() {
        return Objects.requireNonNull(log, "shared queue");
    }

    SharedWriter writer() {
        return Objects.requireNonNull(writer, "shared queue");
    }

    public QueueOptions options() {
        return options;
    }

    /** Size of a recent part above which its events go to the stream's folder; 0 if no stream may be young. */
    long bytesMax() {
        return options.bytesMax();
    }

    /** Sets the shard's callbacks. Must precede any use of the streams. */
    public void host(QueueHost shard) {
        host = shard;
    }

    QueueHost host() {
        return host;
    }

    /**
     * Sets the delay during which folds gather for one shared fsync.
     *
     * @param pause runs a task on any thread, after that delay
     */
    public void pauseRounds(Executor pause) {
        writer().rounds = round -> pause.execute(() -> worker.execute(round));
    }

    /** Empties the cache of decompressed blocks that readers use, and sets its size limit. */
    public void keepBlocks(long bytesMax) {
        if (log != null) {
            log.recent.reset(bytesMax);
        }
    }

    long wallMs() {
        return wallMs.getAsLong();
    }

    // ---- streams

    /** True if folds write pieces, and a stream stays young when its events are copied to its folder. */
    public boolean writesPieces() {
        return exists && bytesMax() > 0;
    }

    /** True if a new stream begins here. Those with several stripes, members or a window begin with a folder. */
    public boolean takes(StreamRecord record, StreamSettings settings) {
        // An adopted stream begins here only if the operator has set archive.young_bytes to a size.
        return writesPieces()
                && settings.arrivesInOrder()
                && record.membership() == null
                && !record.staysDirect()
                && (!record.id().generation().isAdopted() || !options.isAuto());
    }

    @Nullable
    Row row(StreamId stream) {
        return rows.find(stream.name().value(), stream.generation().number());
    }

    @Nullable
    RowState state(StreamId stream) {
        Row row = row(stream);
        return row == null ? null : row.state();
    }

    /**
     * The archive object of a stream's folder. If none is in memory, one is created for a young stream with a folder.
     * For any other stream, the result is null then. No I/O.
     */
    public @Nullable ArchiveAppender findFolder(StreamId stream) {
        ArchiveAppender found = folders.find(stream);
        Row row = found == null ? row(stream) : null;
        if (row == null) {
            return found;
        }
        RowState state = row.state();
        return state.isYoung() && state.hasFolder() ? folders.of(rows.record(row.head(state))) : null;
    }

    ArchiveAppender folder(StreamId stream) {
        ArchiveAppender found = findFolder(stream);
        if (found == null) {
            throw deleted(stream);
        }
        return found;
    }

    /** The archive of a young stream; null if the queue has no such stream. Cheap. */
    public @Nullable ArchiveAppender archive(StreamId stream) {
        Row row = row(stream);
        if (row == null) {
            return null;
        }
        RowState state = row.state();
        return state.kind() == EntryHeader.Kind.STREAM ? new YoungArchive(this, stream, row, state) : null;
    }

    /** The archive of a stream with a folder, which may have a row or get one. Cheap. */
    public ArchiveAppender archive(StreamId stream, ArchiveAppender folder) {
        return log == null ? folder : new YoungArchive(this, stream, folder);
    }

    /** Returns the header if its stream exists, and throws if the stream is deleted. */
    static EntryHeader living(@Nullable EntryHeader header, StreamId stream) {
        if (header == null || header.kind() != EntryHeader.Kind.STREAM) {
            throw deleted(stream);
        }
        return header;
    }

    /**
     * The error for a deleted stream. A young stream's archive fails from its tombstone on, a moment before the rest of
     * the server knows of the deletion.
     */
    static Problem deleted(StreamId stream) {
        return Problem.noStream(stream.name());
    }
}
