package dev.tidemark.archive.shared;

import dev.tidemark.archive.ArchiveAppender;
import dev.tidemark.archive.ArchiveException;
import dev.tidemark.archive.ArchiveReader;
import dev.tidemark.archive.LongFiles;
import dev.tidemark.archive.StripeCount;
import dev.tidemark.archive.format.ArchiveTotals;
import dev.tidemark.archive.format.RollFiles;
import dev.tidemark.archive.format.RollRule;
import dev.tidemark.archive.shared.RowState.Mark;
import dev.tidemark.archive.store.SmallArchive;
import dev.tidemark.archive.store.Splice;
import dev.tidemark.catalog.StoredLoss;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.Finish;
import dev.tidemark.event.chunk.Chunk;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.settings.FileBounds;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Moves a stream's events between the shared queue and its folder. A young stream's newest events, its recent part, lie
 * in the queue. The recent part begins at the base, and the folder has all events up to there. The row is the stream's
 * state in memory. There are four operations:
 *
 * <pre>
 *   move    the folder gets the recent part, which stays as it is
 *   raise   the base becomes the folder's end, once the tier has that. The recent part loses the moved events
 *   leave   the folder gets everything, and the stream is direct. Its row goes once the tier has the folder
 *   enter   a direct stream gets a row, whose base is the folder's end
 * </pre>
 *
 * <p>A move is <i>unfinished</i> from "move" until "raise": the folder then has events above the base. The operations
 * block, and run on the stream's lane of the fold, between two folds. No other change of the stream may be requested
 * meanwhile. Any thread may ask which streams are due.
 *
 * <p>A stream keeps its row through a move only if two conditions hold. The queue stores each fold as an entry of its
 * own, a piece ({@link SharedQueue#writesPieces}). And the stream is <i>plain</i>: its events arrive in their final
 * order, and it is neither adopted nor a member ({@link QueueHost#isPlain}). Any other stream leaves instead. A summary
 * is <i>certain</i> unless events after its last one may be lost ({@link Summary#isCertain}).
 */
public final class Moves {
    private final SharedQueue queue;
    /** Direct streams that still have a row. */
    final Set<Row> direct = ConcurrentHashMap.newKeySet();
    /**
     * True if the write of an {@link #enter} has failed. The stream is still direct then, but its entry may have
     * reached the disk anyway; see {@link #dropFailedEntries}.
     */
    private volatile boolean hasFailedEntry;

    // Guarded by this. The streams that have waited longest come first.
    /** Streams whose recent part is too large, or whose move an earlier process left unfinished. */
    private final Set<Row> due = new LinkedHashSet<>();

    /** Streams with an unfinished move, whose moved events the tier doesn't have yet. */
    private final Set<Row> awaitingTier = new LinkedHashSet<>();

    /** Streams with an unfinished move that no longer waits for the tier. */
    private final Deque<Row> readyToRaise = new ArrayDeque<>();

    Moves(SharedQueue queue) {
        this.queue = queue;
    }

    // ---- what is due

    /**
     * Queues a stream for {@link #tend} if its recent part is too large, or its move is unfinished. Called after a
     * fold, and before the stream becomes idle.
     */
    void queueIfDue(Row row, Summary summary) {
        boolean isOpen = hasUnfinishedMove(row, summary);
        if (isOpen || isLarge(summary)) {
            synchronized (this) {
                (isOpen ? awaitingTier : due).add(row);
            }
        }
    }

    /**
     * Called at a stream's first use. Queues an unfinished move of an earlier process, so that the moved events are
     * read back before their upload.
     */
    void opened(Row row) {
        if (hasUnfinishedMove(row, row.summary())) {
            synchronized (this) {
                due.add(row);
            }
        }
    }

    /** True if the stream's body, or all its pieces together, exceed the size at which events move to the folder. */
    private boolean isLarge(Summary summary) {
        Summary.Parts parts = summary.parts();
        return queue.writesPieces() && Math.max(parts.bodyBytes(), parts.pieceBytes()) > queue.bytesMax();
    }

    /**
     * True if the stream has an unfinished move: its folder has events above the base. The folder must have been
     * opened.
     */
    boolean hasUnfinishedMove(Row row, Summary summary) {
        Base base = summary.base();
        ArchiveAppender folder = base == null ? null : queue.folders.find(row.id());
        return base != null && folder != null && folder.readableThrough().isAfter(base.last());
    }

    /** Queues the unfinished moves whose events have reached the tier. */
    public void checkTier() {
        List<Row> waiting;
        synchronized (this) {
            // Skip the check while the streams from the last one still wait for their turn.
            waiting = readyToRaise.isEmpty() ? List.copyOf(awaitingTier) : List.of();
        }
        List<Row> ready = waiting.stream().filter(this::isCopied).toList();
        synchronized (this) {
            ready.forEach(awaitingTier::remove);
            readyToRaise.addAll(ready);
        }
    }

    /**
     * True if a move needn't wait any longer: the tier has the folder, the stream is no longer young, or its folder
     * isn't in memory.
     */
    private boolean isCopied(Row row) {
        ArchiveAppender folder = queue.folders.find(row.id());
        return !row.isYoung() || folder == null || queue.host().isCopied(row.id(), folder.readableThrough());
    }

    /** Removes and returns the next stream for {@link #tend}; null if none is due. */
    public @Nullable StreamId takeDue() {
        for (Row row = takeNext(); row != null; row = takeNext()) {
            if (row.isYoung()) {
                return row.id();
            }
        }
        return null;
    }

    private synchronized @Nullable Row takeNext() {
        Row next = readyToRaise.poll();
        if (next == null && !due.isEmpty()) {
            next = due.iterator().next();
            due.remove(next);
        }
        return next;
    }

    /** Moves a stream's recent part or raises its base, if that is due. */
    public void tend(StreamId stream) {
        Row row = queue.row(stream);
        if (row == null || !row.isYoung() || !queue.host().isPlain(row.id())) {
            return;
        }
        Summary summary = row.summary();
        // Open the folder, if there is one, because hasUnfinishedMove() needs its end.
        var unused = parts(row).folder();
        try {
            if (hasUnfinishedMove(row, summary)) {
                resume(row);
            } else if (isLarge(summary)) {
                move(row);
            }
        } catch (ArchiveException e) {
            // Queue the stream again. An unfinished move keeps the stream from becoming idle, so it can't wait for the
            // next fold.
            if (row.isYoung() && hasUnfinishedMove(row, row.summary())) {
                synchronized (this) {
                    awaitingTier.add(row);
                }
            }
            throw e;
        }
    }

    /**
     * Moves the recent part to the folder if pruning needs that. Only whole files are pruned, and never the newest.
     *
     * <p>Suppose that the folder's only file has Monday's events, and the recent part has Tuesday's. A direct stream
     * would have begun a file for Tuesday, so that Monday's could be pruned. Here Monday's file is the newest, and
     * would stay forever. The move creates Tuesday's file.
     *
     * @param olderThan events before this position have expired
     * @param bytesMax the limit for the archive's size
     * @return the last position of the file that a move would make prunable, if the move isn't due or possible yet;
     *     otherwise {@link Position#MAX}
     */
    Position beforePrune(Row row, Position olderThan, long bytesMax) {
        StreamId id = row.id();
        ArchiveAppender folder = parts(row).folder();
        Summary summary = row.summary();
        if (hasUnfinishedMove(row, summary)) {
            resume(row);
        }
        boolean hasFile = folder != null && folder.totals().cycle != RollFiles.NONE;
        StreamRecord record = queue.rows.record(row.header());
        RollRule rule = RollRule.of(RollFiles.of(record.fixed().roll()), id.generation());
        // `oldest` is the last day or hour (cycle) that the folder's newest file covers. That file is the one which a
        // move could make prunable. Without a file, `oldest` is the cycle of the stream's first event.
        int oldest = folder != null && hasFile
                ? rule.lastCycleOf(folder.totals().cycle, folder.readableThrough())
                : summary.end().firstCycle();
        // If the recent part ends in that same cycle, a move would begin no new file. A group's journal needs no move
        // either: pruning only drops its outdated records, which do no harm.
        if (oldest >= summary.end().lastCycle(record) || id.name().isJournal()) {
            return Position.MAX;
        }
        FileBounds bounds = queue.folders.bounds(id);
        Position oldestEnds = rule.files().last(oldest);
        if (bounds.allowsLongFiles()) {
            // With long files, the move would append later days to the same file, up to the end of that file's span of
            // days. The file only becomes prunable if the stream has an event after the span.
            Position spanEnd = bounds.spanEnd(oldestEnds);
            oldestEnds = summary.last().isAfter(spanEnd) ? spanEnd : Position.MAX;
        }
        long bytes = summary.parts().bytes() + (folder == null ? 0 : folder.bytes());
        // Don't move yet if neither age nor size calls for pruning, or if a move would forget a loss.
        if ((!oldestEnds.isBefore(olderThan) && bytes <= bytesMax) || hasUnstoredLoss(summary, record)) {
            return oldestEnds;
        }
        // Keep the stream young if it qualifies (see the class comment), and otherwise make it direct.
        Runnable move =
                summary.isCertain() && queue.writesPieces() && queue.host().isPlain(id)
                        ? () -> move(row)
                        : () -> leave(row, new byte[0], UnaryOperator.identity());
        if (folder != null && hasFile) {
            // The move lets a file be pruned, so it may use the disk's reserve.
            folder.makingRoom(move);
        } else {
            move.run();
        }
        return Position.MAX;
    }

    /**
     * True if only the row knows of a loss at the stream's end. A folder has no field for such a loss, so making the
     * stream direct would forget it. The stream's next opening stores the loss in the record, which a folder has too.
     * Until then, the row still counts lost ordinals, or the record has no loss that reaches far enough.
     */
    private static boolean hasUnstoredLoss(Summary summary, StreamRecord record) {
        StoredLoss stored = record.loss(0);
        return !summary.isCertain()
                && (summary.ordinalBeforeLoss() > 0
                        || stored == null
                        || stored.through().isBefore(summary.mayReachThrough()));
    }

    private ArchiveParts parts(Row row) {
        return new ArchiveParts(queue, row, row.id());
    }

    // ---- the recent part stays

    /**
     * Copies the events that the folder lacks from the recent part to the folder, and raises the base if the tier
     * allows that.
     */
    private void move(Row row) {
        // Write the changes that still wait, so that the row has the stream's latest record.
        queue.writer().flush();
        EntryHeader header = SharedQueue.living(row.header(), row.id());
        StreamRecord record = queue.rows.record(header);
        boolean isFirst = !row.hasFolder();
        if (!isFirst) {
            // Throws if the folder is gone, and corrects the folder's end if files were lost.
            var unused = queue.folder(row.id()).verify();
        }
        SmallArchive unmoved = parts(row).unmoved().archive();
        // Don't move while events at the end may be lost. Readers get a gap together with the next event, so the loss
        // and that event must be on the same side of the base.
        if (!row.summary().isCertain() || unmoved.bytes().length == 0) {
            return;
        }
        // Announce the move to the shard, which may refuse by throwing. endMove reports that the folder has the events.
        Runnable endMove = queue.host().beginMove(row.id());
        if (isFirst) {
            queue.rows.mark(row, Mark.FOLDER_BEGUN);
            queue.folders.write(record, header.keyState(), unmoved.bytes());
        } else {
            queue.folders.extend(record, unmoved.bytes());
        }
        endMove.run();
        try {
            raiseIfCopied(row);
            if (!row.hasFolder()) {
                // The tier lacks the new folder. An empty base records that the folder exists, and drops no event.
                queue.writer().writeNow(Change.ofSummary(row, summary -> summary.with(Base.EMPTY)));
            }
        } finally {
            if (!row.hasFolder()) {
                // No base could be written. The next start would take a folder without a base for a direct stream, so
                // make the stream direct now.
                becomeDirect(row);
            }
        }
    }

    /** Continues an unfinished move: repairs the moved events if they are damaged, and then tries to raise the base. */
    private void resume(Row row) {
        new MoveRepair(queue, row, queue.folder(row.id())).run();
        raiseIfCopied(row);
    }

    /** Raises the base to the folder's end if the tier has the folder. Otherwise lets the stream wait for the tier. */
    private void raiseIfCopied(Row row) {
        StreamId id = row.id();
        ArchiveAppender folder = queue.folder(id);
        if (!queue.host().isCopied(id, folder.readableThrough())) {
            synchronized (this) {
                awaitingTier.add(row);
            }
            return;
        }
        // The recent part is about to drop the moved events, so make sure that the files still have them.
        var unused = folder.verify();
        ArchiveTotals end = folder.totals();
        Summary before = row.summary();
        if (!endsWithEvent(folder)) {
            // The folder ends with a record of missing ordinals, because a kill has interrupted an earlier move before
            // the next event. Move the rest now; move() then tries to raise the base again.
            if (before.isCertain() && before.last().isAfter(end.last)) {
                move(row);
            }
            return;
        }
        // The verification may have changed the folder's end. The base must neither fall, nor pass the tier's end.
        if (end.last.isBefore(before.start().last) || !queue.host().isCopied(id, end.last)) {
            return;
        }
        // Write one entry with the new base, and with a body of the events above the base. packing() compresses small
        // blocks together, and drops outdated checkpoints of producers.
        SmallArchive rest = parts(row)
                .after(end, splice -> splice.packing(before.end().producersFrom()))
                .archive();
        Base base = Base.at(end, size(id, folder, before));
        queue.writer()
                .writeNow(Change.ofBody(
                        row, rest.bytes(), now -> now.with(base).with(now.end().with(rest.totals()))));
    }

    /**
     * False if the folder ends with a record of lost or void ordinals. A base may only lie directly after an event,
     * because readers get such a record together with the next event.
     */
    private static boolean endsWithEvent(ArchiveAppender folder) {
        StripeCount count = folder.count().of(0);
        // The folder ends with an event if it has no such records at all. Otherwise read the records after its last
        // event: none of them may have the folder's highest ordinal.
        return count.lost() + count.voided() == 0
                || folder.ordinalsAbove(folder.readableThrough()).values().stream()
                        .allMatch(above ->
                                above.ranges().stream().noneMatch(range -> range.last() == count.lastOrdinal()));
    }

    /** Measures an open folder for its {@link Base}. */
    Base.Size size(StreamId id, ArchiveAppender folder, Summary summary) {
        boolean hasOlderFile = folder.bytes() > folder.newestFileBytes();
        Position earliest = queue.host().earliest(id, folder);
        Base base = summary.base();
        LongFiles.Extent longFile = hasOlderFile ? folder.oldestLongFile() : null;
        // The second argument is the stream's oldest event, also in the tier. If that isn't known now, the old base's
        // value stays. The third is an event from the last day of the oldest file on this disk. It is zero if the
        // folder has only one file, because the newest file never leaves the disk.
        return new Base.Size(
                folder.bytes(),
                earliest.equals(Position.ZERO) && base != null ? base.size().earliest() : earliest,
                longFile != null ? longFile.last() : hasOlderFile ? folder.earliest() : Position.ZERO);
    }

    // ---- to the folder alone, and back

    /** Makes a young stream direct now. Does nothing for another stream. */
    public void leave(StreamId stream) {
        Row row = queue.row(stream);
        if (row != null && row.isYoung()) {
            leave(row, new byte[0], UnaryOperator.identity());
        }
    }

    /**
     * Writes all of a stream's events to its folder, and makes the stream direct.
     *
     * @param piece the excerpts of the running fold, which are written too; may be empty
     * @param fits throws if the piece doesn't continue a given summary. Reading the recent part may reveal that its
     *     end is lost, so this is checked afterwards. The result isn't used
     */
    void leave(Row row, byte[] piece, UnaryOperator<Summary> fits) {
        queue.writer().flush();
        StreamId id = row.id();
        EntryHeader header = SharedQueue.living(row.header(), id);
        StreamRecord record = queue.rows.record(header);
        if (!row.hasFolder()) {
            byte[] all = followedBy(parts(row).unmoved(), piece, id);
            var unused = fits.apply(row.summary());
            // The stream gets its first folder, which is written in one go. The flag FOLDER_BEGUN records that a
            // failure may leave a partial folder behind.
            Runnable endMove = queue.host().beginMove(id);
            queue.rows.mark(row, Mark.FOLDER_BEGUN);
            queue.folders.write(record, header.keyState(), all);
            endMove.run();
            becomeDirect(row);
            return;
        }
        // The stream has a folder. Repair any damage from an earlier move, while the recent part still has those
        // events. Then record that the row may no longer know the stream's end, before the folder grows.
        new MoveRepair(queue, row, queue.folder(id)).run();
        Runnable endMove = queue.host().beginMove(id);
        recordDirect(row);
        byte[] unmoved = parts(row).unmoved().archive().bytes();
        var unused = fits.apply(row.summary());
        // Write the piece only once the stream is direct. If that write failed earlier, the folder could have events
        // beyond the row, while folds and reads still rely on the row.
        queue.folders.extend(record, unmoved);
        endMove.run();
        becomeDirect(row);
        queue.folders.extend(record, piece);
    }

    /**
     * Writes an entry that makes the next start open the folder to find the stream's end. A row without a base needs
     * none, because its folder is always opened.
     */
    void recordDirect(Row row) {
        Base base = row.summary().base();
        if (base != null && !base.isDirect()) {
            queue.writer().writeNow(Change.ofSummary(row, now -> now.with(base.direct())));
        }
    }

    /** Concatenates the loaded excerpts and the piece of the running fold. */
    private static byte[] followedBy(RecentPart.Loaded loaded, byte[] piece, StreamId id) {
        Splice all = new Splice(id.generation(), loaded.start());
        all.add(loaded.archive().bytes());
        all.add(piece);
        return all.end().bytes();
    }

    /**
     * Makes a direct stream young: gives it a row whose base is the folder's end, and whose recent part is empty. Does
     * nothing if the stream doesn't qualify now.
     */
    void enter(StreamId id, ArchiveAppender folder) {
        if (!queue.writesPieces() || !queue.host().isPlain(id) || !queue.host().mayEnter(id)) {
            return;
        }
        Position last = folder.verify();
        // A folder that has lost its newest files ends below W, or below an ordinal that it once had. Its stream stays
        // direct until those events are folded again. As with any base, the tier must have the folder up to its end,
        // and that end must be an event.
        boolean isWhole = last.equals(folder.watermark()) && folder.verifiedOrdinal(0) <= folder.lastOrdinal(0);
        if (!isWhole || !queue.host().isCopied(id, last) || !endsWithEvent(folder)) {
            return;
        }
        // Read the record from its file, because the catalog learns of a change later.
        StreamRecord record = queue.folders.record(id);
        if (record.deleted()) {
            return;
        }
        ArchiveTotals end = folder.totals();
        Finish finish = finishOf(folder);
        Position first = folder.earliest();
        int firstCycle = first.equals(Position.ZERO)
                ? RollFiles.NONE
                : RollFiles.of(record.fixed().roll()).cycleOf(first);
        Summary.End known = Summary.End.of(0, firstCycle, first, end, finish == null ? null : finish.reason());
        // If events after the folder's end may be lost, the summary takes over that suspicion.
        Position verified = folder.verifiedThrough().isAfter(last) ? folder.verifiedThrough() : Position.ZERO;
        Base base = Base.at(end, size(id, folder, Summary.EMPTY));
        // The stream may still have a row from an earlier time in the queue. withBody(0, 0, old) declares that row's
        // body and pieces outdated.
        writeRow(id, header -> {
            Summary.Parts old = header == null
                    ? Summary.Parts.NONE
                    : Summary.decode(header.summary()).parts();
            return EntryHeader.of(record).with(new Summary(old.withBody(0, 0, old), known, base, verified, 0));
        });
        // Closing writes the marker of a clean stop, so that a start after a kill has nothing to fsync.
        folder.close();
    }

    void becomeDirect(Row row) {
        queue.rows.mark(row, Mark.DIRECT);
        direct.add(row);
    }

    /** Writes the entry with which a direct stream becomes young. */
    private void writeRow(StreamId stream, Function<@Nullable EntryHeader, @Nullable EntryHeader> header) {
        Row old = queue.row(stream);
        // The stream may still have an old row. The upkeep drops the rows in `direct` once the tier has their folders,
        // and would then drop the new state too. So take the row out of that set, and put it back on failure.
        boolean wasWaiting = old != null && queue.writer().locked(() -> direct.remove(old));
        try {
            queue.writer()
                    .writeNow(
                            Change.of(stream.name().value(), stream.generation().number(), header));
        } catch (RuntimeException failure) {
            hasFailedEntry = true;
            if (old != null && wasWaiting) {
                direct.add(old);
            }
            throw failure;
        }
        queue.rows.unmark(Objects.requireNonNull(queue.row(stream)), Mark.DIRECT);
    }

    /**
     * Removes any entry that a failed {@link #enter} has left on disk. Call this before a direct stream's folder grows,
     * because a start would take that entry for the stream's end.
     */
    void dropFailedEntries() {
        if (hasFailedEntry) {
            queue.writer().writing.lock();
            try {
                // Verifying the queue's files after a failed write cuts off everything after their published end.
                queue.upkeep().verify();
                hasFailedEntry = false;
            } finally {
                queue.writer().writing.unlock();
            }
        }
    }

    private static @Nullable Finish finishOf(ArchiveReader folder) {
        Chunk last = folder.readReverse(Position.MAX, Position.ZERO, 1, 1).events();
        return last.count() == 0 ? null : Finish.of(last.event(last.count() - 1));
    }
}
