package dev.tidemark.archive.shared;

import dev.tidemark.archive.ArchiveAppender;
import dev.tidemark.archive.ArchiveCopy;
import dev.tidemark.archive.ArchiveCount;
import dev.tidemark.archive.ArchiveException;
import dev.tidemark.archive.ArchivePage;
import dev.tidemark.archive.ArchiveReader;
import dev.tidemark.archive.ArchivedOrdinals;
import dev.tidemark.archive.LongFile;
import dev.tidemark.archive.Removal;
import dev.tidemark.archive.StreamCheck;
import dev.tidemark.archive.StripeCount;
import dev.tidemark.archive.format.ArchiveTotals;
import dev.tidemark.archive.format.ProducerBounds;
import dev.tidemark.archive.format.RollFiles;
import dev.tidemark.archive.format.RollRule;
import dev.tidemark.archive.shared.RowState.Mark;
import dev.tidemark.archive.store.ReaderLease;
import dev.tidemark.archive.store.Splice;
import dev.tidemark.archive.store.StreamArchive;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.StoredRequest;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.filter.Sieve;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.OrdinalRange;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.settings.FileBounds;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.ObjIntConsumer;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The archive of a one-stripe stream in a shard that has a shared queue. The stream's older events lie in its
 * <i>folder</i>, a directory with roll files of its own. The newer events lie in the shared queue, as the stream's
 * <i>recent part</i>. Either may be absent. This class presents the two as one archive.
 *
 * <p>The queue is a log of numbered <i>entries</i>. The recent part consists of one entry with a <i>body</i>, and of
 * later entries with a <i>piece</i> each. Body and pieces are the stream's <i>parts</i>. In memory, the stream's
 * {@link Row} has a {@link Summary}, with the totals of the whole archive and the entry numbers of the parts.
 * {@code parts().newest()} is the number of the newest part, or 0 if the recent part is empty.
 *
 * <p>The usual fold of a young stream goes like this:
 *
 * <ol>
 *   <li>{@link #verifyBeforeFold} returns the newest readable event, after which the fold continues.
 *   <li>{@link #append} collects the new events in a {@link Piece}, in memory.
 *   <li>{@link #forceSoon} hands the piece to the queue's writer. To <i>force</i> is to fsync. After the fsync, the
 *       writer updates the row, and readers see the events.
 *   <li>{@link #publish} checks if the recent part has grown too large. If so, {@link Moves} later copies its events to
 *       the folder, in the background. That is called a <i>move</i>.
 * </ol>
 *
 * <p><b>Direct streams.</b> While a stream is direct, this class passes all calls to the folder. A young stream
 * <i>leaves</i> the queue and becomes direct if, for example, one fold is too large. A direct stream <i>enters</i> the
 * queue and becomes young after some small folds. Callers notice neither change.
 *
 * <p><b>A loss at the end.</b> The entries with a stream's newest events may become unreadable, through damage or a
 * removed file. Suppose that W is event 80, and the piece with events 76 to 80 is lost. W stays at 80, but
 * {@link #readableThrough} goes back to 75. The fold searches memory and the live log for 76 to 80, and archives them
 * again. Events that it doesn't find are archived as a loss. Until then, the summary remembers event 80 in
 * {@code mayReachThrough} and {@code ordinalBeforeLoss}.
 *
 * <p>The lasting state is in the row, so a stream may have many of these objects. Only one of them appends. A
 * <i>cycle</i> is the number of a roll file's day or hour, and a {@link Mark} is a flag of the row.
 */
final class YoungArchive implements ArchiveAppender, ArchiveCopy.Source {
    /**
     * Number of folds after which a stream that may not use pieces leaves the queue. Each fold of such a stream writes
     * a new body, with all its earlier events. {@link #forceOrChange} says which streams these are.
     */
    static final int REWRITES_MAX = 64;
    /** Number of consecutive small folds after which a direct stream returns to the queue. */
    static final int SMALL_FOLDS = 3;

    /**
     * Number of pieces after which a fold should add a checkpoint of the stream's producers. An opening reads the
     * producers' requests from the last checkpoint on, and each piece in that range costs a read.
     */
    private static final int CHECKPOINT_PIECES = 8;

    private final SharedQueue queue;
    private final StreamId id;

    /**
     * The stream's row, with a cache of its decoded summary.
     *
     * @param parts reads the stream's folder and recent part as one archive
     * @param encoded the array from which {@code summary} was decoded; the cache is valid while the row has that
     *     array
     */
    @SuppressWarnings("ArrayRecordComponent") // nobody compares these
    private record Seen(Row row, ArchiveParts parts, byte[] encoded, Summary summary) {}

    /** The row as this object last saw it; null until the stream has had a row. Read it through {@link #seen()}. */
    private volatile @Nullable Seen seen;
    /** The folder's archive as last found, so that calls still have one after the stream's deletion. */
    private volatile @Nullable ArchiveAppender lastFolder;

    /** Caches the rule that assigns the stream's events to roll files; null until its first use. */
    private volatile @Nullable RollRule rule;

    // Used only by the thread that appends.
    /** The excerpts of the running fold, which aren't written yet; null if there are none. */
    private @Nullable Piece unforced;

    /** True once the running fold has written to the folder. The stream must then stay direct until the fsync. */
    private boolean writesFolder;

    /**
     * Number of consecutive small folds of a direct stream, up to {@link #SMALL_FOLDS}. It begins at that limit, so a
     * stream may enter the queue with its first small fold. Only a large fold, or leaving the queue, resets it.
     */
    private int smallFolds = SMALL_FOLDS;

    /** Creates the archive of a young stream. {@code beforeDeletion} is a state of its row from before any deletion. */
    YoungArchive(SharedQueue queue, StreamId id, Row row, RowState beforeDeletion) {
        this.queue = queue;
        this.id = id;
        seen = see(row, new ArchiveParts(queue, row, id), beforeDeletion);
    }

    /** Creates the archive of a stream that has a folder. The stream's row, if any, is looked up at the first use. */
    YoungArchive(SharedQueue queue, StreamId id, ArchiveAppender folder) {
        this.queue = queue;
        this.id = id;
        lastFolder = folder;
    }

    private static Seen see(Row row, ArchiveParts parts, RowState state) {
        return new Seen(row, parts, state.encoded(), state.summary());
    }

    /**
     * The stream's row with its current summary; null while the stream is direct. After a deletion, the last summary
     * stays.
     */
    @SuppressWarnings("ReferenceEquality") // each write makes a new array
    private @Nullable Seen seen() {
        Seen known = seen;
        if (known == null) {
            return findRow();
        }
        RowState state = known.row.state();
        if (state.is(Mark.DIRECT)) {
            return findRow();
        }
        if (known.encoded != state.encoded() && state.kind() == EntryHeader.Kind.STREAM) {
            known = see(known.row, known.parts, state);
            seen = known;
        }
        return known;
    }

    /** Looks the row up again, because a direct stream may have got a new one. Null if the stream is still direct. */
    private @Nullable Seen findRow() {
        Row row = queue.row(id);
        if (row == null) {
            return null;
        }
        RowState state = row.state();
        if (state.is(Mark.DIRECT)) {
            return null;
        }
        if (state.kind() != EntryHeader.Kind.STREAM) {
            throw SharedQueue.deleted(id);
        }
        Seen fresh = see(row, new ArchiveParts(queue, row, id), state);
        seen = fresh;
        return fresh;
    }

    private ArchiveAppender folder() {
        ArchiveAppender found = queue.findFolder(id);
        found = found == null ? lastFolder : found;
        if (found == null) {
            throw SharedQueue.deleted(id);
        }
        lastFolder = found;
        return found;
    }

    /** Returns the result of {@code direct} for a direct stream, and that of {@code recent} for a young one. */
    private <T> T dispatch(Function<ArchiveAppender, T> direct, Function<Seen, T> recent) {
        Seen now = seen();
        return now == null ? direct.apply(folder()) : recent.apply(now);
    }

    /** Applies a function to the stream's folder, or returns {@code without} if there is none. */
    private <T> T ofFolder(Function<ArchiveAppender, T> folder, T without) {
        Seen now = seen();
        ArchiveAppender found = now == null ? folder() : now.summary.base() == null ? null : queue.findFolder(id);
        return found == null ? without : folder.apply(found);
    }

    @Override
    public boolean isFillingUp() {
        return ofFolder(ArchiveAppender::isFillingUp, false);
    }

    private RollRule rule(Row row) {
        RollRule known = rule;
        if (known == null) {
            known = RollRule.of(
                    RollFiles.of(queue.rows.record(row.header()).fixed().roll()), id.generation());
            rule = known;
        }
        return known;
    }

    // ---- positions and sizes

    @Override
    public StreamId id() {
        return id;
    }

    @Override
    public StreamRecord record() throws IOException {
        Seen now = seen();
        return now == null ? ((ArchiveCopy.Source) folder()).record() : queue.rows.record(now.row.header());
    }

    @Override
    public Position watermark() {
        return dispatch(
                ArchiveReader::watermark,
                now -> Position.max(
                        now.summary.last(),
                        Objects.requireNonNullElse(now.row.state().watermark(), Position.ZERO)));
    }

    @Override
    public Position readableThrough() {
        return dispatch(ArchiveReader::readableThrough, now -> now.summary.last());
    }

    @Override
    public Position earliest() {
        // The folder has the older events. Only if it has none does the recent part have the earliest one.
        Position inFolder = ofFolder(ArchiveReader::earliest, Position.ZERO);
        return inFolder.equals(Position.ZERO)
                ? dispatch(ArchiveReader::earliest, now -> now.summary.end().first())
                : inFolder;
    }

    @Override
    public boolean isLoaded() {
        return ofFolder(ArchiveReader::isLoaded, true);
    }

    @Override
    public long events() {
        return dispatch(ArchiveReader::events, now -> {
            Base base = now.summary.base();
            long moved = base == null ? 0 : base.count().events();
            long all = now.summary.count().events();
            // The result is the folder's events, without pruned ones, plus the events that only the recent part has.
            // After a move, the folder may end above the base, so that both have some events. For example, 80 events
            // were ever archived, the base is at 40, and the folder ends at 70. Then only the last 10 are added.
            return ofFolder(
                    folder -> folder.events()
                            + Math.max(
                                    0,
                                    all - Math.max(moved, folder.count().of(0).events())),
                    all);
        });
    }

    @Override
    public List<Gap> removed() {
        return ofFolder(ArchiveReader::removed, List.of());
    }

    @Override
    public Removal removal() {
        return ofFolder(ArchiveReader::removal, Removal.UNKNOWN);
    }

    @Override
    public long newestFileBytes() {
        return ofFolder(ArchiveReader::newestFileBytes, 0L) + recentBytes();
    }

    @Override
    public long bytes() {
        return ofFolder(ArchiveReader::bytes, 0L) + recentBytes();
    }

    @Override
    public FileBounds fileBounds() {
        return queue.folders.bounds(id);
    }

    @Override
    public @Nullable LongFile oldestLongFile() {
        return ofFolder(folder -> Optional.ofNullable(folder.oldestLongFile()), Optional.<LongFile>empty())
                .orElse(null);
    }

    private int recentBytes() {
        Seen now = seen();
        return now == null ? 0 : now.summary.parts().bytes();
    }

    @Override
    public ArchiveCount count() {
        return dispatch(ArchiveReader::count, now -> {
            StripeCount count = now.summary.count();
            return new ArchiveCount(
                    now.summary.last(),
                    count.lastOrdinal() == 0 ? Map.of() : Map.of(0, count),
                    ofFolder(folder -> folder.count().missing(), 0L));
        });
    }

    @Override
    public long verifiedOrdinal(int stripe) {
        // After a loss at the end, this is the last ordinal that the archive had before. Otherwise it is 0.
        return dispatch(folder -> folder.verifiedOrdinal(stripe), now -> now.summary.ordinalBeforeLoss());
    }

    @Override
    public Position verifiedThrough() {
        return Position.max(
                watermark(), dispatch(ArchiveAppender::verifiedThrough, now -> now.summary.mayReachThrough()));
    }

    @Override
    public Position producersFrom() {
        return dispatch(ArchiveAppender::producersFrom, now -> now.summary.end().producersFrom());
    }

    @Override
    public boolean hasProducers() {
        return dispatch(ArchiveAppender::hasProducers, now -> now.summary.hasProducers());
    }

    @Override
    public int checkpointSlices() {
        return dispatch(ArchiveAppender::checkpointSlices, now -> queue.writesPieces() ? CHECKPOINT_PIECES : 0);
    }

    // ---- reads

    /** Reads the newest entry at the first use, so that the stream's totals reflect a loss of that entry. */
    @Override
    public void open() {
        Seen now = seen();
        if (now == null) {
            folder().open();
        } else if (!now.row.is(Mark.CHECKED) || !now.row.state().isAlive()) {
            // This is the first use since the stream was idle, or the stream is deleted. checkEnd() throws for a
            // deleted stream. Otherwise it reads the newest entry, moves the summary's end back if that entry is gone,
            // and sets the flag CHECKED.
            now.parts.checkEnd();
            // Continue a move that an earlier process has left unfinished.
            queue.moves.opened(now.row);
        } else {
            // Opens the folder, if there is one.
            var unused = now.parts.folder();
        }
    }

    @Override
    public ArchivePage read(Position after, Position through, int eventsMax, int bytesMax, @Nullable Sieve sieve) {
        return dispatch(
                folder -> folder.read(after, through, eventsMax, bytesMax, sieve),
                now -> now.parts.forward(after, through, eventsMax, bytesMax, sieve));
    }

    @Override
    public ArchivePage readReverse(Position before, Position from, int eventsMax, int bytesMax, @Nullable Sieve sieve) {
        return dispatch(
                folder -> folder.readReverse(before, from, eventsMax, bytesMax, sieve),
                now -> now.parts.reverse(before, from, eventsMax, bytesMax, sieve));
    }

    @Override
    public <T> T read(Supplier<T> nothing, Function<ReaderLease, T> read) {
        return readAfter(Position.ZERO, nothing, read);
    }

    @Override
    public <T> T readAfter(Position after, Supplier<T> nothing, Function<ReaderLease, T> read) {
        return dispatch(
                folder -> ((ArchiveCopy.Source) folder).read(nothing, read),
                now -> now.parts.readAfter(after, nothing, read));
    }

    @Override
    public Map<Integer, List<StoredRequest>> producers() {
        return hasProducers() ? dispatch(ArchiveAppender::producers, now -> now.parts.producers()) : Map.of();
    }

    @Override
    public Map<Integer, List<StoredRequest>> producers(ProducerBounds bounds) {
        return dispatch(folder -> ((ArchiveCopy.Source) folder).producers(bounds), now -> now.parts.producers(bounds));
    }

    @Override
    public Map<Integer, ArchivedOrdinals> ordinalsAbove(Position after) {
        return dispatch(folder -> folder.ordinalsAbove(after), now -> now.parts.ordinalsAbove(after));
    }

    @Override
    public Position entryOf(int stripe, long ordinal, Position after) {
        return dispatch(folder -> folder.entryOf(stripe, ordinal, after), now -> now.parts.entryOf(ordinal, after));
    }

    @Override
    public ArchiveCopy copy(Position after) {
        return new ArchiveCopy(this, after);
    }

    @Override
    public ArchiveTotals pruned() {
        return queue.findFolder(id) instanceof ArchiveCopy.Source files ? files.pruned() : new ArchiveTotals();
    }

    @Override
    public StreamCheck check() {
        return dispatch(ArchiveAppender::check, now -> now.parts.check());
    }

    // ---- writes

    @Override
    public Position verify() {
        Seen now = seen();
        // The stream has events in the shared queue, so the queue's files must be verified too.
        if (now != null && now.summary.parts().newest() > 0) {
            // This waits for a running fsync of the queue.
            long unused = queue.log().verify();
        }
        return verifyBeforeFold();
    }

    /**
     * Begins a fold: drops anything that a failed fold has left unwritten, and returns the newest readable event.
     * Unlike {@link #verify}, this doesn't check the queue's files, because each write of the queue does that anyway.
     */
    @Override
    public Position verifyBeforeFold() {
        unforced = null;
        writesFolder = false;
        Seen now = seen();
        if (now == null) {
            // This fold will extend the folder. A failed attempt to make the stream young may have left an entry in the
            // queue, which has the folder's old end. Remove that entry first.
            queue.moves.dropFailedEntries();
            return folder().verify();
        }
        if (now.row.is(Mark.FOLDER_DOUBTED)) {
            // A check has found that the folder's files have changed unexpectedly. verify() either throws, or moves the
            // folder's end back to the last readable event.
            var unused = ofFolder(ArchiveAppender::verify, Position.ZERO);
            queue.rows.unmark(now.row, Mark.FOLDER_DOUBTED);
        }
        // If the queue has lost files, this stream's newest entry may be among them. Clear the flag CHECKED then, so
        // that open() below reads that entry again. If the entry is gone, this method returns a position below W, and
        // the fold searches for the lost events.
        if (queue.log().mayLack(now.summary.parts().newest())) {
            queue.rows.unmark(now.row, Mark.CHECKED);
        }
        open();
        return readableThrough();
    }

    @Override
    public boolean foldsJointly() {
        return seen() != null
                && queue.writesPieces()
                && !ofFolder(folder -> folder instanceof StreamArchive files && files.hasNewHoles(), false);
    }

    @Override
    public Position sliceEnd(Position first) {
        Seen now = seen();
        return now == null ? folder().sliceEnd(first) : rule(now.row).last(cycleFor(now, first));
    }

    /** The roll file (cycle) that a folder would use for an event; never one before that of the last excerpt. */
    private int cycleFor(Seen now, Position event) {
        Piece piece = unforced;
        int newest = piece == null ? now.summary.end().lastCycle() : piece.totals().cycle;
        return Math.max(newest, rule(now.row).cycleFor(event, queue.wallMs()));
    }

    /**
     * Adds excerpts to the running fold.
     *
     * @param time the position whose time selects the roll file
     * @param direct appends the excerpts to the folder of a direct stream
     * @param recent adds the excerpts to the piece of a young stream; also receives their cycle
     */
    private void write(Position time, Consumer<ArchiveAppender> direct, ObjIntConsumer<Piece> recent) {
        Seen now = seen();
        if (now == null) {
            writesFolder = true;
            direct.accept(folder());
            return;
        }
        int cycle = cycleFor(now, time);
        Piece piece = unforced == null ? new Piece(id.generation(), now.summary, cycle) : unforced;
        // Clear the field during the write. If the write throws, the half-written piece is dropped.
        unforced = null;
        recent.accept(piece, cycle);
        unforced = piece;
    }

    @Override
    public void append(List<Slice> slices) {
        List<Slice> some = withoutEmpty(slices);
        if (some.isEmpty()) {
            return;
        }
        // The stream is direct, and this fold hasn't written anything yet, so the stream could still become young.
        if (!writesFolder && queue.writesPieces() && seen() == null) {
            enterIfSmall(some);
        }
        Position first = some.get(0).first();
        if (seen() != null) {
            check(some, sliceEnd(first));
        }
        write(first, folder -> folder.append(slices), (piece, cycle) -> piece.events(cycle, some));
    }

    private static List<Slice> withoutEmpty(List<Slice> slices) {
        for (int i = 0; i < slices.size(); i++) {
            if (slices.get(i).isEmpty()) {
                return slices.stream().filter(slice -> !slice.isEmpty()).toList();
            }
        }
        return slices;
    }

    /** Counts a direct stream's small folds, and tries to make the stream young after enough of them. */
    private void enterIfSmall(List<Slice> slices) {
        boolean isSmall = slices.stream().mapToLong(Slice::payloadBytes).sum() <= queue.bytesMax();
        smallFolds = isSmall ? Math.min(SMALL_FOLDS, smallFolds + 1) : 0;
        if (smallFolds == SMALL_FOLDS) {
            queue.moves.enter(id, folder());
        }
    }

    /** Throws unless the ids rise, and all lie at or below {@code end}, the end of the slice's roll file. */
    private void check(List<Slice> slices, Position end) {
        Piece piece = unforced;
        Position before = piece == null ? readableThrough() : piece.totals().last;
        Position last = slices.get(slices.size() - 1).last();
        if (!Slice.rises(slices, before) || last.isAfter(end)) {
            throw new ArchiveException(
                    ArchiveException.Kind.SLICE_REFUSED,
                    "ids must rise within one roll file: those up to " + last + " after " + before);
        }
    }

    @Override
    public void appendMissing(int stripe, OrdinalRange ordinals, boolean lost, Position after, Position through) {
        write(
                after,
                folder -> folder.appendMissing(stripe, ordinals, lost, after, through),
                (piece, cycle) -> piece.missing(cycle, ordinals, lost, after, through));
    }

    @Override
    public void appendProducers(Map<Integer, List<StoredRequest>> requests) {
        write(
                Position.ZERO,
                folder -> folder.appendProducers(requests),
                (piece, cycle) -> piece.producers(cycle, requests));
    }

    @Override
    public void force() {
        Change change = forceOrChange();
        if (change != null) {
            queue.writer().writeNow(change);
        }
    }

    /** Submits the piece for the queue's next shared fsync. Readers see the events as soon as they are fsynced. */
    @Override
    public Force forceSoon() {
        Change change = forceOrChange();
        return change == null ? Force.DONE : queue.writer().inNextRound(change);
    }

    /**
     * Fsyncs a direct stream's folder. For a young stream, returns the change that the queue must write; null if there
     * is none.
     */
    private @Nullable Change forceOrChange() {
        Piece piece = unforced;
        unforced = null;
        writesFolder = false;
        Seen now = seen();
        if (now == null) {
            folder().force();
        }
        if (now == null || piece == null) {
            return null;
        }
        byte[] excerpts = piece.end();
        Summary next = piece.addTo(now.summary);
        // A stream may use pieces if the queue's stored format has them, and the stream is adopted or plain. Plain
        // means that its events arrive in their final order, and that it is no member of a spread stream. Any other
        // stream writes a whole new body with each fold.
        boolean mayUsePieces = queue.writesPieces()
                && (id.generation().isAdopted() || queue.host().isPlain(id));
        if (mustLeave(next, excerpts.length, mayUsePieces)) {
            // Write the recent part and this fold's excerpts to the folder. The stream is direct from now on.
            smallFolds = 0;
            queue.moves.leave(now.row, excerpts, piece::addTo);
            return null;
        }
        // The usual case: the stream has events in the queue already, and this fold adds a piece after them. After a
        // loss at the end (ordinalBeforeLoss > 0), the row still lists the unreadable entries. The fold then writes a
        // new body instead, which replaces those entries.
        if (mayUsePieces && now.summary.parts().newest() > 0 && now.summary.ordinalBeforeLoss() == 0) {
            return Change.ofPiece(now.row, excerpts, piece.adding(now.summary, next));
        }
        // Otherwise write a body: the stream's existing recent part, if any, followed by this fold's excerpts.
        if (now.summary.parts().newest() > 0) {
            Splice all = new Splice(id.generation(), now.summary.start());
            all.add(now.parts
                    .after(now.summary.start(), UnaryOperator.identity())
                    .archive()
                    .bytes());
            all.add(excerpts);
            excerpts = all.end().bytes();
        }
        return Change.ofBody(now.row, excerpts, piece::addTo);
    }

    /**
     * True if this fold must take the stream out of the shared queue, and make it direct. That is usually so if the
     * stream is too large for the queue.
     *
     * <p>The exception is a stream with a known or suspected loss after its last event ({@code isCertain()} is false).
     * Only the summary records such a loss, and a folder has no field for it. So this stream stays in the queue until
     * its recent part exceeds the hard limit, {@link SharedQueue#BYTES_CEILING}.
     *
     * @param next the summary with this fold's events; its {@code parts()} don't include this fold yet
     * @param pieceBytes the size of this fold's excerpts
     */
    private boolean mustLeave(Summary next, int pieceBytes, boolean mayUsePieces) {
        int bytes = next.parts().bytes() + pieceBytes;
        // True if background moves keep the recent part small, by copying its events to the folder while the stream
        // stays young. Adopted streams, and those without pieces, get no such moves.
        boolean canMove = mayUsePieces && !id.generation().isAdopted();
        // A stream with such moves leaves only if this one fold is too large. Any other stream leaves when its whole
        // recent part is too large, when it has a folder already, or after too many rewrites.
        boolean isTooLarge = canMove
                ? pieceBytes > queue.bytesMax()
                : bytes > queue.bytesMax()
                        || next.base() != null
                        || (!mayUsePieces && next.end().folds() > REWRITES_MAX);
        return bytes > SharedQueue.BYTES_CEILING || (isTooLarge && next.isCertain());
    }

    @Override
    public void publish(Position watermark) {
        Seen now = seen();
        if (now == null) {
            folder().publish(watermark);
        } else if (watermark.equals(now.summary.last())) {
            // The events became visible with their fsync, so there is nothing to publish. Only check if a move is due.
            queue.moves.queueIfDue(now.row, now.summary);
        } else {
            throw new IllegalArgumentException(
                    id + " is forced up to " + now.summary.last() + ": W can't become " + watermark);
        }
    }

    @Override
    public Position prune(Position olderThan, long bytesMax, long keptMs, Position through) {
        Seen now = seen();
        Position next;
        try {
            // A file can only be pruned if a newer one exists, so the recent part may have to move to the folder first.
            // If that move isn't due yet, `next` is the end of the file that the move would make prunable.
            next = now == null ? Position.MAX : queue.moves.beforePrune(now.row, olderThan, bytesMax);
        } catch (ArchiveException failure) {
            // Prune the older files although the move failed, because the disk may need the room.
            var unused = pruneFolder(olderThan, bytesMax, keptMs, through);
            throw failure;
        }
        return Position.min(next, pruneFolder(olderThan, bytesMax, keptMs, through));
    }

    private Position pruneFolder(Position olderThan, long bytesMax, long keptMs, Position through) {
        return ofFolder(
                folder -> {
                    List<Gap> before = folder.removed();
                    Position oldestEnds = folder.prune(olderThan, bytesMax, keptMs, through);
                    if (!folder.removed().equals(before)) {
                        // Outdated entries of the shared queue may still hold the pruned events, so schedule a
                        // compaction.
                        queue.upkeep().recordPruning();
                    }
                    return oldestEnds;
                },
                Position.MAX);
    }

    @Override
    public List<Gap> takeHoles() {
        return ofFolder(ArchiveAppender::takeHoles, List.of());
    }

    @Override
    public void forgetHoles() {
        Optional.ofNullable(queue.folders.find(id)).ifPresent(ArchiveAppender::forgetHoles);
    }

    @Override
    public boolean repairHoles(List<Slice> events) {
        return ofFolder(folder -> folder.repairHoles(events), false);
    }

    @Override
    public void close() {
        Optional.ofNullable(queue.folders.find(id)).ifPresent(ArchiveAppender::close);
    }
}
