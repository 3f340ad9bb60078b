package dev.tidemark.archive.shared;

import dev.tidemark.archive.ArchiveAppender;
import dev.tidemark.archive.ArchiveException;
import dev.tidemark.archive.ArchiveReader;
import dev.tidemark.archive.LongFile;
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
import dev.tidemark.event.RetentionRules;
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
 * Moves a stream's events between the shared queue and its <i>folder</i>, the directory with the stream's own roll
 * files. A young stream's newest events, its recent part, lie in the queue. The recent part begins at the base, and the
 * folder has all events up to there. The stream's row in memory has a {@link Summary} with the base and the totals.
 *
 * <p>The usual case has two steps. Suppose that the base is at event 40, and the recent part has events 41 to 70.
 *
 * <ol>
 *   <li><b>Move.</b> The recent part has grown too large, so {@link #move} appends 41 to 70 to the folder. The queue
 *       keeps these events too, and the base stays at 40. The move is now <i>unfinished</i>.
 *   <li><b>Raise.</b> The folder is uploaded to the tier. Then {@link #raiseIfCopied} writes an entry that sets the
 *       base to 70, and drops 41 to 70 from the recent part. Without a tier, this step follows at once.
 * </ol>
 *
 * <p>The second step waits because the tier gets queue and folder separately. Otherwise the tier could have a queue
 * that has dropped the events, and a folder that doesn't have them yet.
 *
 * <p>Two more operations change the kind of the stream:
 *
 * <ul>
 *   <li><b>Leave.</b> The folder gets all events, and the stream becomes direct. The queue's background work removes
 *       the row once the tier has the folder.
 *   <li><b>Enter.</b> A direct stream becomes young. It gets a row whose base is the folder's end.
 * </ul>
 *
 * <p>Move and raise happen only while the queue {@linkplain SharedQueue#writesPieces writes pieces}.
 * They also need a <i>plain</i> stream: its events arrive in their final order, and it is neither adopted nor a member
 * ({@link QueueHost#isPlain}). Any other stream leaves instead. A summary is <i>certain</i> unless events after its
 * last one may be lost ({@link Summary#isCertain}).
 *
 * <p>The shard calls {@link #checkTier} and {@link #takeDue} periodically, on any thread, and then {@link #tend} for
 * each due stream. The four operations block, and run on the stream's lane of the fold, between two folds. No other
 * change of the stream may be requested meanwhile.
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

    // The three work lists. A stream usually passes them in this order. After tend() has moved its events, it goes from
    // `due` to `awaitingTier`. Once checkTier() finds them uploaded, it goes to `readyToRaise`, and tend() then raises
    // its base. Guarded by this. In each list, the stream that has waited longest comes first.
    /** Streams whose recent part is too large, or whose move an earlier process left unfinished. */
    private final Set<Row> due = new LinkedHashSet<>();

    /** Streams with an unfinished move, whose moved events the tier doesn't have yet. */
    private final Set<Row> awaitingTier = new LinkedHashSet<>();

    /** Streams with an unfinished move that no longer waits for the tier. */
    private final Deque<Row> readyToRaise = new ArrayDeque<>();

    /** True from when a stream in {@link #due} is a quarter above its size or has an unfinished move, until that list is empty. Guarded by this. */
    private boolean isBehind;

    Moves(SharedQueue queue) {
        this.queue = queue;
    }

    // ---- what is due

    /**
     * Adds a stream to {@link #awaitingTier} if its move is unfinished, or else to {@link #due} if its recent part is
     * too large. Called after a fold or a raise, and before the stream becomes idle.
     */
    void queueIfDue(Row row, Summary summary) {
        boolean isUnfinished = hasUnfinishedMove(row, summary);
        if (isUnfinished || isLarge(summary)) {
            synchronized (this) {
                (isUnfinished ? awaitingTier : due).add(row);
                isBehind |= !isUnfinished && exceeds(summary, queue.bytesMax() + queue.bytesMax() / 4);
            }
        }
    }

    /**
     * Called at a stream's first use after a start or after being idle. The server may have stopped between a move and
     * its raise. The stream then becomes due at once, without waiting for the tier. So {@link #resume} reads the moved
     * events back early, and repairs damage while the recent part still has a good copy.
     */
    void opened(Row row) {
        if (hasUnfinishedMove(row, row.summary())) {
            synchronized (this) {
                due.add(row);
                isBehind = true;
            }
        }
    }

    /** True if the stream's body, or all its pieces together, exceed the size at which events move to the folder. */
    private boolean isLarge(Summary summary) {
        return queue.writesPieces() && exceeds(summary, queue.bytesMax());
    }

    private static boolean exceeds(Summary summary, long bytes) {
        return Math.max(summary.parts().bodyBytes(), summary.parts().pieceBytes()) > bytes;
    }

    /** True if moves are due, but none is urgent, so that the caller may pause before {@link #takeDue}. */
    public synchronized boolean mayPause() {
        return !due.isEmpty() && !isBehind && readyToRaise.isEmpty();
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
     * True if a stream can leave {@link #awaitingTier}. Usually that is because the tier has the folder up to its end.
     * The wait also ends if the stream is deleted or direct by now. And it ends if the folder's archive object isn't in
     * memory, so that its end is unknown here; {@link #tend} then opens the folder and checks again.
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
            isBehind &= !due.isEmpty();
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
            // A failed move is normally retried after the stream's next fold. But an unfinished move keeps the stream
            // from becoming idle, and there may be no next fold. So put such a stream back on the list.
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
     * @return {@link Position#MAX} if the move has happened, or wouldn't help. If the move must wait, the last position
     *     of the file that it would make prunable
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
        if (!new RetentionRules(bytesMax, olderThan).mayRemove(oldestEnds, bytes) || hasUnstoredLoss(summary, record)) {
            return oldestEnds;
        }
        // Keep the stream young if it qualifies (see the class comment), and otherwise make it direct.
        Runnable move =
                summary.isCertain() && queue.writesPieces() && queue.host().isPlain(id)
                        ? () -> move(row)
                        : () -> leave(row, new byte[0], UnaryOperator.identity());
        if (folder != null && hasFile) {
            // Ordinary writes must leave some disk space free. This move lets a file be pruned, so makingRoom() allows
            // it to use some of that space.
            folder.makingRoom(move);
        } else {
            move.run();
        }
        return Position.MAX;
    }

    /**
     * True if only the row knows of a loss after the stream's last event. Making the stream direct would forget that
     * loss, because the row is dropped, and a folder has no field for the loss.
     *
     * <p>The stream's next opening copies the loss into the stream's record, which a direct stream keeps. The loss
     * counts as stored once both of these hold: {@code ordinalBeforeLoss} is back at 0, and the record has a loss that
     * reaches at least as far as the row's.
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

    // ---- move and raise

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
        // Don't move while events after the last one may be lost. Readers get the gap for a loss together with the next
        // event, which doesn't exist yet. A move now could put the loss into the folder, and that event would later lie
        // in the recent part.
        if (!row.summary().isCertain() || unmoved.bytes().length == 0) {
            return;
        }
        // Announce the move to the shard, which may refuse by throwing. Running endMove reports to the shard that the
        // folder has the events, so that they are uploaded.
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
                // This was the stream's first move, and the base couldn't rise yet, usually because the tier lacks the
                // folder. hasFolder() is false as long as the row has no base. So write a base at position zero, which
                // records that the folder exists, and drops no event.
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
            // The folder ends with a record of missing ordinals: a kill has interrupted an earlier move between that
            // record and the next event. The base can't lie there. So move the rest now; move() then calls this method
            // again.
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
        // Events that came during the wait for the tier may be too many again.
        queueIfDue(row, row.summary());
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

    /**
     * Collects the facts that retention needs about an open folder. The {@link Base} stores them, so that retention
     * needn't open the folder of an idle stream.
     */
    Base.Size size(StreamId id, ArchiveAppender folder, Summary summary) {
        boolean hasOlderFile = folder.bytes() > folder.newestFileBytes();
        Position earliest = queue.host().earliest(id, folder);
        Base base = summary.base();
        LongFile longFile = hasOlderFile ? folder.oldestLongFile() : null;
        // The three values are:
        // - the folder's bytes on disk;
        // - the stream's oldest event, including the tier. If that is unknown now (zero), the old base's value stays;
        // - an event from the last day of the oldest file on this disk, which shows when that file may be removed. It
        //   is zero if the folder has only one file, because the newest file is never removed.
        return new Base.Size(
                folder.bytes(),
                earliest.equals(Position.ZERO) && base != null ? base.size().earliest() : earliest,
                longFile != null ? longFile.last() : hasOlderFile ? folder.earliest() : Position.ZERO);
    }

    // ---- leave and enter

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
     * @param checkPiece receives the row's summary, and throws if the piece doesn't continue that summary's end. It is
     *     called after the recent part was read, because that read may find the newest events lost. Its result is
     *     ignored
     */
    void leave(Row row, byte[] piece, UnaryOperator<Summary> checkPiece) {
        queue.writer().flush();
        StreamId id = row.id();
        EntryHeader header = SharedQueue.living(row.header(), id);
        StreamRecord record = queue.rows.record(header);
        if (!row.hasFolder()) {
            byte[] all = followedBy(parts(row).unmoved(), piece, id);
            var unused = checkPiece.apply(row.summary());
            // The stream gets its first folder, which is written in one go. The flag FOLDER_BEGUN records that a
            // failure may leave a partial folder behind.
            Runnable endMove = queue.host().beginMove(id);
            queue.rows.mark(row, Mark.FOLDER_BEGUN);
            queue.folders.write(record, header.keyState(), all);
            endMove.run();
            becomeDirect(row);
            return;
        }
        // The stream has a folder. First repair any damage from an earlier move, while the recent part still has those
        // events. A start usually trusts the row for the stream's end. So before the folder grows beyond that end,
        // recordDirect() makes the next start open the folder.
        new MoveRepair(queue, row, queue.folder(id)).run();
        Runnable endMove = queue.host().beginMove(id);
        recordDirect(row);
        byte[] unmoved = parts(row).unmoved().archive().bytes();
        var unused = checkPiece.apply(row.summary());
        // Write the piece last, when the stream is direct. Suppose that the piece were written together with `unmoved`,
        // and that write failed halfway. The stream would still be young, so folds and reads would rely on the row. But
        // the folder could have events beyond the row's end.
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
        // The folder isn't whole if it has lost its newest files. It then ends below W, or below an ordinal that it
        // once had, and the stream stays direct until those events are folded again. The other two conditions hold for
        // every base: the tier has the folder up to there, and the folder ends with an event.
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
        // The stream may still have a row from an earlier time in the queue. withBody(0, 0, old) replaces that row's
        // body and pieces with an empty body.
        writeRow(id, header -> {
            Summary.Parts old = header == null
                    ? Summary.Parts.NONE
                    : Summary.decode(header.summary()).parts();
            return EntryHeader.of(record).with(new Summary(old.withBody(0, 0, old), known, base, verified, 0));
        });
        // Closing writes the marker of a clean stop, so that a start after a kill has nothing to fsync.
        folder.close();
    }

    /** Makes a stream direct in memory, so that its folds and reads go to the folder. Writes nothing. */
    void becomeDirect(Row row) {
        queue.rows.mark(row, Mark.DIRECT);
        direct.add(row);
    }

    /** Writes the entry with which a direct stream becomes young. */
    private void writeRow(StreamId stream, Function<@Nullable EntryHeader, @Nullable EntryHeader> header) {
        Row old = queue.row(stream);
        // The stream may still have its row from before it became direct. The queue's background work removes each row
        // in `direct` once the tier has its folder, and would now remove a young stream. So take the row out of that
        // set first, and put it back if the write fails.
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

    /** The stream's finish, if that is the folder's last event; otherwise null. */
    private static @Nullable Finish finishOf(ArchiveReader folder) {
        Chunk last = folder.readReverse(Position.MAX, Position.ZERO, 1, 1).events();
        return last.count() == 0 ? null : Finish.of(last.event(last.count() - 1));
    }
}
