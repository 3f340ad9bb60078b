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
 */
final class Compaction {
    static final int STEP_ROWS = 4_096;
    /** The excerpts of one step may take the heap's size divided by this. */
    private static final int HEAP_PART = 64;

    static final long STEP_BYTES = Math.min(32 << 20, Runtime.getRuntime().maxMemory() / HEAP_PART);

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
     * @param order the sort key, chosen so that one step reads neighbouring entries
     */
    private record Chosen(Row row, boolean hasPieces, long order) {}

    private final SharedQueue queue;
    private final SharedLog log;
    /** The last entry number of the files that this compaction removes. */
    private final long cut;

    /**
     * Damaged files that were put aside before this compaction. They may hold erased events, so they are removed with
     * the last of the older files.
     */
    private final List<Path> aside;

    private State state = State.CHOOSING;
    /** True once all older files are gone. */
    boolean isComplete;
    /** The last entry number of the files to be removed next. */
    private long leaving;

    /** The last entry number of the files that are already removed. */
    private long gone;

    private List<Chosen> chosen = List.of();

    /** Number of the streams in {@link #chosen} that are written. */
    private int copied;

    /** The last entry that this compaction has written to replace older files; 0 until the first copy is complete. */
    long end;

    /** The caller holds {@link SharedWriter#writing}. */
    Compaction(SharedQueue queue) {
        this.queue = queue;
        log = queue.log();
        aside = log.aside();
        cut = log.roll();
        // The newest file is never pruned, so write an empty entry to begin a newer one.
        queue.writer().first(List.of(Change.of(EntryHeader.of(EntryHeader.Kind.MARK))));
        queue.rows.beginAnew();
    }

    boolean isDone() {
        return state == State.DONE;
    }

    /**
     * Does a bounded part of the work. After an exception, the next call repeats that part.
     *
     * @param copiedToTier the last entry that the tier has; old files stay until it has their replacements
     * @return false if there is nothing to do now
     */
    boolean step(long copiedToTier, boolean isRoomShort) {
        switch (state) {
            case CHOOSING -> choose(isRoomShort ? oldestFileEnd() : cut);
            case COPYING -> {
                if (isRoomShort && leaving > oldestFileEnd()) {
                    choose(oldestFileEnd());
                }
                copy();
            }
            case WAITING -> {
                if (log.indexed() < end || copiedToTier < end) {
                    return false;
                }
                isComplete = queue.writer().locked(() -> log.prune(leaving));
                gone = leaving;
                if (isComplete && leaving == cut) {
                    removeAside();
                }
                state = leaving == cut ? State.DONE : State.CHOOSING;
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
        return Math.min(cut, log.endOfFileAfter(gone));
    }

    /** Chooses the streams that still need an entry up to the number {@code through}. */
    private void choose(long through) {
        leaving = through;
        List<Chosen> all = new ArrayList<>();
        // A stream that is deleted meanwhile can't be missed, because its tombstone is a new entry.
        for (Collection<Row> rows : List.of(queue.rows.tombstones(), queue.rows.streams())) {
            for (Row row : rows) {
                RowState now = row.state();
                long oldest = now.oldestEntry();
                if (oldest <= through) {
                    // Each round writes its pieces in the order of generations, so sort by that. Bodies may lie
                    // anywhere.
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

    private void copy() {
        Map<Row, RecentPart> some = new LinkedHashMap<>();
        int next = copied;
        for (long bytes = 0; next < chosen.size() && some.size() < STEP_ROWS && bytes < STEP_BYTES; next++) {
            Row row = chosen.get(next).row;
            RowState now = row.state();
            if (now.oldestEntry() <= leaving) {
                RecentPart recent = now.recent(new Generation(row.generation));
                some.put(row, recent);
                // Bodies are only copied, and so gain nothing from large steps.
                bytes += recent.summary().parts().bytes() * (recent.pieces().length == 0 ? 8L : 1L);
            }
        }
        Map<Long, byte[]> excerpts = log.excerpts(some.values().stream()
                .flatMapToLong(recent -> Arrays.stream(recent.entries()))
                .sorted()
                .toArray());
        List<Change> changes = new ArrayList<>();
        some.forEach((row, recent) -> changes.add(again(row, recent, excerpts)));
        queue.writer().first(changes);
        // A loss at the end of a stream may have kept its join from being written.
        boolean isStepDone = some.keySet().stream().allMatch(row -> row.state().oldestEntry() > leaving);
        copied = isStepDone ? next : copied;
        if (copied == chosen.size()) {
            chosen = List.of();
            end = log.end();
            state = State.WAITING;
        }
    }

    /**
     * The change that writes a stream into the new file: its header alone, its unchanged body, or a new body with its
     * pieces.
     */
    private Change again(Row row, RecentPart recent, Map<Long, byte[]> excerpts) {
        Summary summary = recent.summary();
        if (summary.parts().newest() == 0) {
            return Change.of(row.name, row.generation, header -> header);
        }
        byte[] body = recent.pieces().length == 0 ? excerpts.get(summary.parts().body()) : null;
        if (body != null && Splice.before(recent.generation(), body) != null) {
            return Change.ofJoin(row, body, summary.parts());
        }
        RecentPart.Loaded loaded = recent.load(
                summary.start(),
                before -> false,
                excerpts::get,
                log.outdated,
                splice -> splice.packing(summary.end().producersFrom()));
        SmallArchive joined = loaded.archive();
        if (loaded.lacksEvents(summary)) {
            queue.hasLostEvents.set(true);
        }
        if (summary.isBeyond(joined.totals()) && row.isYoung()) {
            checkEnd(row);
        }
        return Change.ofJoin(row, joined.bytes(), summary.parts());
    }

    /** Records in the row that the stream's newest events are lost, so that the next header says so. */
    private void checkEnd(Row row) {
        try {
            new ArchiveParts(queue, row, row.id()).checkEnd();
        } catch (Problem | ArchiveException e) {
            // The stream is deleted, or its folder can't be read. Its next opening finds the loss.
            queue.rows.unmark(row, Mark.CHECKED);
        }
    }
}
