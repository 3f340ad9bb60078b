package dev.tidemark.archive.shared;

import dev.tidemark.archive.ArchiveAppender;
import dev.tidemark.archive.ArchiveCount;
import dev.tidemark.archive.ArchiveReader;
import dev.tidemark.archive.QueueCopy;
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
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiPredicate;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The queue that young streams share, with their records and the recent parts of their archives. A stream costs no file here, and many changes
 * share one force. Memory holds a {@link Row} for each stream. {@link YoungArchive} joins that with the stream's folder, and {@link Moves}
 * change which events lie where.
 *
 * <p>Any thread. Futures complete on any thread, once the change is forced.
 */
public final class SharedQueue implements YoungStreams {
    private static final Logger LOG = LoggerFactory.getLogger(SharedQueue.class);
    /** Name of the file that has the note of an adopted stream, once that has a folder. */
    public static final String NOTE_FILE = "key.json";
    /** A stream with a larger recent part becomes direct. */
    static final int BYTES_CEILING = 1 << 20;
    /** A start doesn't wait until more streams than these are sorted. */
    private static final int SORTED_AT_START_MAX = 20_000;

    final Rows rows = new Rows();
    final Moves moves = new Moves(this);
    final Folders folders;
    final AtomicBoolean hasLostEvents = new AtomicBoolean();

    private final @Nullable SharedLog log;
    private final @Nullable SharedWriter writer;
    private final QueueOptions options;
    private final Executor worker;
    private final LongSupplier wallMs;
    private final @Nullable QueueUpkeep upkeep;
    private volatile QueueHost host = QueueHost.NONE;
    private volatile boolean exists;
    private volatile boolean isAdmitted;
    private volatile boolean hasPieces;
    /** True if the disk may have the first entry of a stream that is still direct. */
    private volatile boolean hasFailedEntry;

    private SharedQueue(
            @Nullable SharedLog log, Folders folders, QueueOptions options, Executor worker, LongSupplier wallMs) {
        this.log = log;
        this.folders = folders;
        this.options = options;
        this.worker = worker;
        this.wallMs = wallMs;
        writer = log == null ? null : new SharedWriter(log, rows, worker);
        upkeep = log == null ? null : new QueueUpkeep(this, options);
    }

    /** Stands for the queue where there is none. It takes no stream. */
    public static SharedQueue none(Folders folders, QueueOptions options) {
        SharedQueue none = new SharedQueue(null, folders, options, Runnable::run, () -> 0);
        none.sortNames();
        return none;
    }

    /**
     * A queue that is empty and takes no stream until it is loaded and admitted. Its archives needn't be there yet.
     *
     * @param entries an archive that rolls hourly
     * @param index another one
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
     * Reads the entries. Blocks; called once.
     *
     * @param idsBelowMs earlier processes gave no id from this time on; ids may be ahead of the clock
     */
    public void load(long idsBelowMs) {
        log().load((entry, head, excerpts) -> {
            if (head.name().isEmpty() || options.isOurs().test(new StreamName(head.name()))) {
                rows.apply(entry, head);
            } else {
                compactSoon();
            }
        });
        if (log().isHalfPruned()) {
            compactSoon();
        }
        doubt(idsBelowMs);
        if (rows.streams().size() <= SORTED_AT_START_MAX) {
            sortNames();
        }
        exists = true;
    }

    /** Lets entries that the disk lacks come from the tier. */
    public void copiedTo(QueueCopy copy) {
        log().copy = copy;
    }

    /** False if the tier has entries that this queue never had, as after an older copy of the data directory. Blocks. */
    public boolean continuesCopy() {
        return !exists || log().continuesCopy();
    }

    /** True if unreadable entries have cost events since the last call. */
    public boolean takeLoss() {
        return hasLostEvents.getAndSet(false);
    }

    /** False until the queue has its folders. */
    public boolean exists() {
        return exists;
    }

    /** Has the files brought up to what memory knows. */
    void compactSoon() {
        upkeep().needsCompaction = true;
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
        if (exists) {
            upkeep().completeIndex();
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

    public QueueOptions options() {
        return options;
    }

    long bytesMax() {
        return options.bytesMax();
    }

    /** Set before anybody uses the streams. */
    public void host(QueueHost shard) {
        host = shard;
    }

    QueueHost host() {
        return host;
    }

    /** @param pause runs a task on any thread, after the time in which folds gather for one force */
    public void pauseRounds(Executor pause) {
        writer().rounds = round -> pause.execute(() -> worker.execute(round));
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

    /** Lets the queue write format 8, with which all places are marked by now. */
    public void beginPieces() {
        hasPieces = true;
    }

    /** True if folds write pieces, and streams keep their rows when they move. */
    public boolean writesPieces() {
        return hasPieces && bytesMax() > 0;
    }

    /** True if a new stream begins here. Those with several stripes, members or a window begin with a folder. */
    public boolean takes(StreamRecord record, StreamSettings settings) {
        return bytesMax() > 0
                && isAdmitted
                && settings.arrivesInOrder()
                && record.membership() == null
                && (!record.id().name().isJournal() || hasPieces)
                && (!record.id().generation().isAdopted() || !options.isAuto());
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

    /** True if a young stream has a folder too. */
    public boolean hasFolder(StreamId stream) {
        Row row = row(stream);
        return row != null && row.isYoung() && row.hasFolder();
    }

    /** The archive of a stream's folder; null if it isn't in memory, and no row names it. No I/O. */
    public @Nullable ArchiveAppender findFolder(StreamId stream) {
        ArchiveAppender found = folders.find(stream);
        Row row = found == null ? row(stream) : null;
        return row != null && row.isYoung() && row.hasFolder() ? folders.of(rows.record(row.head())) : found;
    }

    ArchiveAppender folder(StreamId stream) {
        ArchiveAppender found = findFolder(stream);
        if (found == null) {
            throw deleted(stream);
        }
        return found;
    }

    /** The young streams that have a folder, each with the end that the folder has at least. */
    public Map<StreamId, ArchiveCount> bases() {
        Map<StreamId, ArchiveCount> bases = new LinkedHashMap<>();
        for (Row row : rows.streams()) {
            Base base = row.hasFolder() && row.isYoung()
                    ? Summary.decode(row.summary).base()
                    : null;
            if (base != null) {
                bases.put(row.id(), new ArchiveCount(base.last(), Map.of(0, base.count()), 0));
            }
        }
        return bases;
    }

    /** Bytes of all folders, as their rows have them. */
    public long folderBytes() {
        return rows.folderBytes.get();
    }

    /** The part of those that belongs to one stream. */
    public long folderBytes(StreamId stream) {
        Row row = row(stream);
        return row == null ? 0 : Math.max(0, row.folderBytes);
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
        YoungArchive archive = new YoungArchive(this, stream, row, null);
        return row.kind == Head.Kind.STREAM ? archive : null;
    }

    /** The archive of a stream with a folder, which may have a row or get one. Cheap. */
    public ArchiveAppender archive(StreamId stream, ArchiveAppender folder) {
        return log == null ? folder : new YoungArchive(this, stream, null, folder);
    }

    /** Has the next fold of a young stream prove its folder, whose files aren't as they were. */
    public void doubtFolder(StreamId stream) {
        Optional.ofNullable(row(stream)).ifPresent(row -> row.isFolderDoubted = true);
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
     * @param hasFolder true if a folder's copy reaches a position. The recent part is worth nothing after a hole
     */
    public Position copiedOf(StreamId stream, Position copied, BiPredicate<StreamId, Position> hasFolder) {
        rows.copiedThrough = copied.ms();
        Row row = row(stream);
        if (row == null) {
            return Position.ZERO;
        }
        Position base = row.folderBytes < 0
                ? Position.ZERO
                : Summary.decode(row.summary).start().last;
        return base.equals(Position.ZERO) || hasFolder.test(stream, base) ? row.copied(copied.ms()) : Position.ZERO;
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

    /** True if a young stream needs nothing from Redis or from its lane: the index has its newest entry, no loss is open, and no move. */
    public boolean isSettled(StreamId stream) {
        Row row = row(stream);
        return row != null
                && row.isYoung()
                && isIndexed(stream)
                && !hasLost(stream)
                && !moves.isOpen(row, Summary.decode(row.summary));
    }

    /** The position up to which the folder of a young stream has events for certain; null if there is no folder. */
    public @Nullable Position base(StreamId stream) {
        Row row = row(stream);
        return row == null || row.folderBytes < 0
                ? null
                : Summary.decode(row.summary).start().last;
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
     * Prepares a stream for a time without use. A direct one gets a row if it may. Blocks; on the stream's lane.
     *
     * @param lostThrough end of a loss that no event follows, which the next opening must find again; {@link Position#ZERO} for none
     */
    public CompletableFuture<Void> rest(StreamId stream, Position lostThrough) {
        ArchiveAppender folder = findFolder(stream);
        if (folder != null && !has(stream)) {
            moves.enter(stream, folder);
        }
        Row row = row(stream);
        if (row == null || !row.isYoung()) {
            return CompletableFuture.completedFuture(null);
        }
        if (row.mayHaveFolder && !row.hasFolder()) {
            // A start would take what a failed move has left for a direct stream, and its missing keys for a loss.
            folders.remove(stream);
            row.mayHaveFolder = false;
        }
        new ArchiveParts(this, row, stream).checkEnd();
        Summary now = Summary.decode(row.summary);
        if (now.provenOrdinal() == 0) {
            row.watermark = null;
            row.forgetCopied(rows.copiedThrough);
        }
        if (moves.isOpen(row, now)) {
            moves.folded(row, now);
        }
        Base base = now.base();
        Base.Size size = base == null || folder == null ? null : moves.size(stream, folder, now);
        boolean doubts = now.end().finish() == null && lostThrough.isAfter(now.provenThrough());
        if (!doubts && (base == null || size == null || size.equals(base.size()))) {
            return CompletableFuture.completedFuture(null);
        }
        return writer().later(Change.ofSummary(row, before -> {
            Base known = before.base();
            Summary sized = known == null || size == null ? before : before.with(known.with(size));
            return doubts ? sized.doubted(lostThrough) : sized;
        }));
    }

    /** Notes that a stream is idle, so that its next use reads its newest part again. */
    public void rested(StreamId stream) {
        Optional.ofNullable(row(stream)).ifPresent(row -> row.isChecked = false);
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
            writer().now(Change.of(
                    stream.name().value(),
                    stream.generation().number(),
                    head -> head == null ? null : head.gone(wallMs())));
        }
    }

    /** Writes the tombstone that {@link #buryWithFolder} couldn't. Blocks. Comes before the tier loses the folder. */
    public void finishBurying(StreamId stream) {
        Row row = row(stream);
        if (row != null && row.endedInFolder && (row.kind == Head.Kind.STREAM || row.lacksTombstone)) {
            writer().now(Change.of(row.name, row.generation, head -> head == null ? null : head.tombstone()));
            row.lacksTombstone = false;
        }
    }

    /** Removes what a failed move has left of a deleted stream without a folder. Blocks. Comes before {@link #remove}. */
    public void removeFailedMove(StreamId stream) {
        Row row = row(stream);
        if (row != null && row.mayHaveFolder) {
            folders.remove(stream);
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
                        Change.of(stream.name().value(), stream.generation().number(), next));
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

    /** Makes a young stream direct now. Does nothing for another stream. */
    public void move(StreamId stream) {
        Row row = row(stream);
        if (row != null && row.isYoung()) {
            moves.leave(row, new byte[0], UnaryOperator.identity());
        }
    }

    /** Looks for the moves that have waited for the tier. Any thread. */
    public void lookAtMoves() {
        moves.lookAtTier();
    }

    /** Takes a stream for {@link #tend(StreamId)}; null if none is due. Any thread; doesn't block. */
    public @Nullable StreamId takeDueMove() {
        for (Row row = moves.takeDue(); row != null; row = moves.takeDue()) {
            if (row.isYoung()) {
                return row.id();
            }
        }
        return null;
    }

    /** Moves a stream's recent part or raises its base, if that is due. */
    public void tend(StreamId stream) {
        Optional.ofNullable(row(stream)).ifPresent(moves::tend);
    }

    void becomeDirect(Row row) {
        row.isDirect = true;
        upkeep().moved.add(row);
    }

    /** Writes the entry with which a direct stream becomes young. */
    void enter(StreamId stream, Function<@Nullable Head, @Nullable Head> head) {
        Row old = row(stream);
        // The row of an earlier time must not be dropped between the entry and the end of this call.
        boolean wasWaiting = old != null && writer().locked(() -> upkeep().moved.remove(old));
        try {
            writer().now(Change.of(stream.name().value(), stream.generation().number(), head));
        } catch (RuntimeException failure) {
            hasFailedEntry = true;
            if (old != null && wasWaiting) {
                upkeep().moved.add(old);
            }
            throw failure;
        }
        Objects.requireNonNull(row(stream)).isDirect = false;
    }

    /** Comes before a direct stream's folder grows. A start would take the entry of a failed {@link #enter} for the stream's end. */
    void dropFailedEntries() {
        if (hasFailedEntry) {
            writer().writing.lock();
            try {
                prove();
                hasFailedEntry = false;
            } finally {
                writer().writing.unlock();
            }
        }
    }

    /** Notes that retention has removed events which outdated entries may still have. */
    void pruned() {
        if (hasPieces && writer().locked(() -> rows.removedMs == Long.MAX_VALUE)) {
            var unused = writer().later(Change.of(Head.of(Head.Kind.MARK).gone(wallMs())));
        }
    }

    // ---- upkeep

    /** The archive that has the entries; null if there is no queue. */
    public @Nullable ArchiveReader entries() {
        return exists ? log().entries() : null;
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
        return SharedLog.at(Math.max(upkeep == null ? 0 : upkeep.compactedThrough, rows.awaitedThrough));
    }

    /** Finds out whether files were lost. Blocks. */
    public void prove() {
        long unused = log().prove();
    }

    /** Bytes on disk. */
    public long bytes() {
        return exists ? log().bytes() : 0;
    }

    /**
     * Does a bounded part of what the queue does by itself: extends the index, drops the rows of direct streams, compacts. Blocks.
     *
     * @param copied gives the position up to which the tier has a folder, and the queue itself; {@link Position#MAX} if nothing waits for it
     * @param spareBytes room on the disk beyond that which appends and folds need; negative if some is lacking
     * @return true if there is more to do at once
     */
    public boolean tend(Function<StreamId, Position> copied, Position queueCopied, long spareBytes) {
        return exists && upkeep().tend(copied, queueCopied, spareBytes);
    }
}
