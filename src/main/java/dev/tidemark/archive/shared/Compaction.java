package dev.tidemark.archive.shared;

import dev.tidemark.archive.ArchiveException;
import dev.tidemark.archive.data.Disk;
import dev.tidemark.archive.shared.RowState.Mark;
import dev.tidemark.archive.store.SmallArchive;
import dev.tidemark.archive.store.Splice;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Problem;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Removes outdated entries and deleted streams from the shared queue. It begins a new file, writes each stream there
 * once, and removes the older files. Each stream's body and pieces are <b>joined</b> into a new body on the way.
 *
 * <p>A kill at any step loses nothing, because only a stream's newest entries count. If disk space is short, each older
 * file is removed as soon as its streams are written, so room for one file is enough.
 *
 * <p>One thread at a time. Folds continue while it reads.
 *
 * <p>A {@link Row} is a stream's state in memory. The queue's <i>index</i> is a second archive that repeats the header
 * of each entry.
 *
 * <p>A <i>tombstone</i> is the entry of a deleted stream. A <i>step</i> is one call of {@link #step}, which does a
 * bounded part of the work.
 */
final class Compaction {
    static final int STEP_ROWS = 4_096;
    /** One step loads at most about 1/64 of the heap in excerpts. */
    private static final int HEAP_PART = 64;

    /** Limit for the excerpts that one step loads. */
    static final long STEP_BYTES = Math.min(32 << 20, Runtime.getRuntime().maxMemory() / HEAP_PART);

    /**
     * Bytes of new bodies that are written together. The log keeps a buffer of that size, and folds wait only briefly.
     * The price is more fsyncs: a compaction writes about a fifth more to the disk than with whole rounds.
     */
    private static final int WRITE_BYTES = 512 << 10;

    private enum State {
        /** Finds the streams that have entries in the files to be removed next. */
        CHOOSING,
        /** Writes the chosen streams again. */
        COPYING,
        /** Waits until the index and the tier have the new entries. */
        WAITING,
        DONE
    }

    /**
     * A stream to be written again.
     *
     * @param order the sort key, chosen so that one step reads neighbouring entries; see {@link #choose}
     */
    private record Chosen(Row row, boolean hasPieces, long order) {}

    private final SharedQueue queue;
    private final SharedLog log;
    /**
     * The last entry number of the old files. Everything that is written during the compaction lies above it.
     *
     * <p>The old files are removed in <i>passes</i>, each of which goes through CHOOSING, COPYING and WAITING. A pass
     * removes the entries above {@link #removedThrough} up to {@link #passEnd}, so
     * {@code removedThrough <= passEnd <= cut}. Usually one pass removes all old files. If disk space is short, each
     * pass removes only the oldest one.
     */
    private final long cut;

    /**
     * Damaged files that were renamed before this compaction, so that they are kept but not read. They may hold erased
     * events, so they are deleted with the last of the old files.
     */
    private final List<Path> aside;

    private State state = State.CHOOSING;
    /**
     * True if the last pass has removed all of its files. Still false at the end if a file had to stay; the upkeep then
     * begins another compaction.
     */
    boolean isComplete;
    /** The last entry number of the files that the current pass removes. */
    private long passEnd;

    /** The last entry number of the files that earlier passes have removed. */
    private long removedThrough;

    /** The streams that the current pass must write again, in the order in which it does that. */
    private List<Chosen> chosen = List.of();

    /** Number of the streams in {@link #chosen} that are written. */
    private int copied;

    /**
     * The queue's last entry when the latest pass had written all its streams; 0 before that. The pass's old files may
     * be removed once the index and the tier have reached this entry.
     */
    long rewrittenThrough;

    /** Begins a new file of the queue. The caller holds the writer's lock, {@link SharedWriter#writing}. */
    Compaction(SharedQueue queue) {
        this.queue = queue;
        log = queue.log();
        aside = log.aside();
        cut = log.roll();
        // roll() only skips the remaining entry numbers of the current file. The new file exists once an entry is
        // written, and until then the current file couldn't be pruned, because the newest never is. So write an empty
        // entry. writeAhead() writes it now, ahead of all waiting changes.
        queue.writer().writeAhead(List.of(Change.of(EntryHeader.of(EntryHeader.Kind.MARK))));
        // Reset the counts that made this compaction due: the bytes written, and the time of the first removal.
        queue.rows.resetCompactionCounts();
    }

    /** True between two steps that write streams. */
    boolean isCopying() {
        return state == State.COPYING && copied > 0;
    }

    boolean isDone() {
        return state == State.DONE;
    }

    /**
     * Does a bounded part of the work. After an exception, the next call repeats that part.
     *
     * @param copiedToTier the last entry that the tier has; old files stay until the tier has their replacements
     * @param isRoomShort true if the disk is nearly full, so that the old files must be removed one by one
     * @return false if there is nothing to do now
     */
    boolean step(long copiedToTier, boolean isRoomShort) {
        switch (state) {
            case CHOOSING -> choose(isRoomShort ? oldestFileEnd() : cut);
            case COPYING -> {
                // The disk has become nearly full during a pass over several files. Narrow the pass to the oldest file,
                // so that its space is freed sooner.
                if (isRoomShort && passEnd > oldestFileEnd()) {
                    choose(oldestFileEnd());
                }
                copy();
            }
            case WAITING -> {
                // Keep the old files until the new entries are in the index, from which a start reads, and in the tier.
                if (log.indexed() < rewrittenThrough || copiedToTier < rewrittenThrough) {
                    return false;
                }
                isComplete = queue.writer().locked(() -> log.prune(passEnd));
                removedThrough = passEnd;
                if (isComplete && passEnd == cut) {
                    removeAside();
                }
                state = passEnd == cut ? State.DONE : State.CHOOSING;
            }
            case DONE -> {}
        }
        return state != State.DONE;
    }

    private void removeAside() {
        for (Path file : aside) {
            try {
                Files.deleteIfExists(file);
            } catch (IOException e) {
                throw Disk.failed(file + " can't be removed", e);
            }
        }
    }

    /** The last entry number of the oldest file that is still to be removed. */
    private long oldestFileEnd() {
        return Math.min(cut, log.endOfFileAfter(removedThrough));
    }

    /** Chooses the streams that still need an entry up to the number {@code through}. */
    private void choose(long through) {
        passEnd = through;
        List<Chosen> all = new ArrayList<>();
        // Tombstones need a new entry too. A stream that is deleted during this loop may be in neither collection when
        // we look. That does no harm, because its tombstone is a new entry, above the cut.
        for (Collection<Row> rows : List.of(queue.rows.tombstones(), queue.rows.streams())) {
            for (Row row : rows) {
                RowState now = row.state();
                long oldest = now.oldestEntry();
                if (oldest <= through) {
                    // Choose an order in which a step reads neighbouring entries, which often share a compressed block.
                    // The writer stores the pieces of one batch of folds in the order of their streams' generations. So
                    // streams with pieces are sorted by generation. The other streams are sorted by the number of their
                    // oldest entry, which is their body if they have one.
                    boolean hasPieces = now.hasPieces();
                    all.add(new Chosen(row, hasPieces, hasPieces ? row.generation : oldest));
                }
            }
        }
        all.sort(Comparator.comparing(Chosen::hasPieces).thenComparingLong(Chosen::order));
        chosen = all;
        copied = 0;
        state = State.COPYING;
    }

    /** Writes the next chosen streams again, as many as one step allows. Ends the COPYING state after the last. */
    private void copy() {
        Map<Row, RecentPart> some = new LinkedHashMap<>();
        int next = copied;
        for (long bytes = 0; next < chosen.size() && some.size() < STEP_ROWS && bytes < STEP_BYTES; next++) {
            Row row = chosen.get(next).row;
            RowState now = row.state();
            // Skip a stream that no longer needs the old files, because it was rewritten or removed since choose().
            if (now.oldestEntry() <= passEnd) {
                RecentPart recent = now.recent(new Generation(row.generation));
                some.put(row, recent);
                // A stream without pieces only has its body copied, which gains nothing from a large step. So its bytes
                // count 8 times, and such steps load at most an eighth of STEP_BYTES.
                bytes += recent.summary().parts().bytes() * (recent.pieces().length == 0 ? 8L : 1L);
            }
        }
        // Read the entries of all these streams at once, in ascending order, so that neighbours share a read.
        Map<Long, byte[]> excerpts = log.excerpts(some.values().stream()
                .flatMapToLong(recent -> Arrays.stream(recent.entries()))
                .sorted()
                .toArray());
        List<Change> changes = new ArrayList<>();
        long bytes = 0;
        for (Map.Entry<Row, RecentPart> one : some.entrySet()) {
            Change change = rewriteOf(queue, one.getKey(), one.getValue(), excerpts);
            for (long entry : one.getValue().entries()) {
                excerpts.remove(entry);
            }
            changes.add(change);
            bytes += change.bytes();
            if (bytes >= WRITE_BYTES) {
                // Write and fsync the changes now, ahead of the folds that wait.
                queue.writer().writeAhead(changes);
                changes.clear();
                bytes = 0;
            }
        }
        queue.writer().writeAhead(changes);
        // A change may have written nothing. For example, rewriteOf() finds all of a stream's entries unreadable, and
        // the row drops its body and pieces. The prepared join then no longer matches the row, and is discarded, so the
        // stream's newest header is still in an old file. In that case `copied` stays, and the next step tries these
        // streams again.
        boolean isStepDone = some.keySet().stream().allMatch(row -> row.state().oldestEntry() > passEnd);
        copied = isStepDone ? next : copied;
        if (copied == chosen.size()) {
            chosen = List.of();
            rewrittenThrough = log.end();
            state = State.WAITING;
        }
    }

    /**
     * The change that writes a stream into the new file.
     *
     * @param excerpts the content of the stream's entries, by entry number; unreadable entries are absent
     */
    static Change rewriteOf(SharedQueue queue, Row row, RecentPart recent, Map<Long, byte[]> excerpts) {
        Summary summary = recent.summary();
        // The queue has no events of this stream, so repeating its header is enough.
        if (summary.parts().newest() == 0) {
            return Change.of(row.name, row.generation, header -> header);
        }
        // A body without pieces is copied as it is, if it is readable and begins with a waypoint of this stream.
        byte[] body = recent.pieces().length == 0 ? excerpts.get(summary.parts().body()) : null;
        if (body != null && Splice.ordinalBefore(recent.generation(), body) >= 0) {
            return Change.ofJoin(row, body, summary.parts());
        }
        // Otherwise join all parts into a new body.
        // log.outdated supplies the older parts that an unreadable body had replaced. packing() compresses small blocks
        // together, and drops all checkpoints of producers but the newest.
        RecentPart.Loaded loaded = recent.load(
                summary.start(),
                null,
                excerpts::get,
                queue.log().outdated,
                splice -> splice.packing(summary.end().producersFrom()));
        SmallArchive joined = loaded.archive();
        if (loaded.lacksEvents(summary)) {
            queue.hasLostEvents.set(true);
        }
        // The summary counts more than could be read, so the stream's newest entries are lost. That doesn't matter for
        // a stream that has become direct, because its folder has all events.
        if (summary.isBeyond(joined.totals()) && row.isYoung()) {
            checkEnd(queue, row);
        }
        return Change.ofJoin(row, joined.bytes(), summary.parts());
    }

    /** Records in the row that the stream's newest events are lost, so that the next header says so. */
    private static void checkEnd(SharedQueue queue, Row row) {
        try {
            new ArchiveParts(queue, row, row.id()).checkEnd();
        } catch (Problem | ArchiveException e) {
            // The stream is deleted, or its folder can't be read. Its next opening finds the loss.
            queue.rows.unmark(row, Mark.CHECKED);
        }
    }
}
