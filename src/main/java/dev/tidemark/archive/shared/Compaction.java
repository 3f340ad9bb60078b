package dev.tidemark.archive.shared;

import dev.tidemark.archive.shared.SharedWriter.Change;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Gets outdated entries and removed streams out of the shared queue: begins a new file, writes each stream there once, and removes the
 * older files. Only the newest entry of a stream counts, so a kill at any step loses nothing, and the next start begins again.
 * If room is short, each older file goes as soon as its streams are written, so that the room for one file is enough.
 * The caller holds {@link SharedWriter#writing} for each step.
 */
final class Compaction {
    private static final int ROWS_A_STEP = 4_096;

    private enum State {
        /** Reads the older files in their order. */
        COPYING,
        /** Looks for streams whose entries it couldn't read there. */
        SEARCHING,
        /** Waits until index and tier have what was written. */
        WAITING,
        DONE
    }

    private final SharedLog log;
    private final Rows rows;
    private final SharedWriter writer;
    /** The last number of the files that go. */
    private final long cut;

    private final long oldEnd;
    private State state = State.COPYING;
    /** True once all older files are gone. */
    boolean isComplete;

    private long copied;
    /** The last number of the files that go next. */
    private long leaving;

    private Iterator<Row> unseen = Collections.emptyIterator();
    /** The last entry that was written in the place of those files; 0 until that is known. */
    long end;

    Compaction(SharedLog log, Rows rows, SharedWriter writer) {
        this.log = log;
        this.rows = rows;
        this.writer = writer;
        oldEnd = log.end();
        cut = log.roll();
        // The newest file never goes, so there must be a newer one.
        writer.first(List.of(new Change("", 0, none -> Head.of(Head.Kind.MARK), null)));
        rows.beginAnew();
    }

    boolean isDone() {
        return state == State.DONE;
    }

    /**
     * Does a bounded part of the work. After an exception, the next call does that part again.
     *
     * @param copiedToTier the entry up to which the queue may lose its files
     * @return false if there is nothing to do now
     */
    boolean step(long copiedToTier, boolean isRoomShort) {
        switch (state) {
            case COPYING -> copy(isRoomShort);
            case SEARCHING -> search();
            case WAITING -> {
                if (log.indexed() < end || copiedToTier < end) {
                    return false;
                }
                isComplete = log.prune(leaving);
                state = leaving == cut ? State.DONE : State.COPYING;
            }
            case DONE -> {}
        }
        return state != State.DONE;
    }

    private void copy(boolean isRoomShort) {
        long passed = copied >= oldEnd ? cut : isRoomShort ? log.beforeFileOf(copied) : 0;
        if (passed > leaving) {
            leaving = passed;
            beginSearch();
            return;
        }
        List<Change> changes = new ArrayList<>();
        long through = log.read(copied, oldEnd, (entry, head, excerpts) -> {
            Row row = head.kind() == Head.Kind.STREAM ? rows.find(head.name(), head.generation()) : null;
            byte[] summary = row == null || !excerpts.hasRemaining() ? null : row.summary;
            if (row != null && summary != null && Summary.decode(summary).body() == entry) {
                changes.add(again(row, summary, SharedLog.rest(excerpts)));
            }
        });
        writer.first(changes);
        copied = through;
    }

    private void beginSearch() {
        state = State.SEARCHING;
        // A stream that is deleted meanwhile gets a new entry by that.
        List<Row> tombstones = List.copyOf(rows.tombstones());
        unseen = Stream.concat(tombstones.stream(), rows.streams().stream()).iterator();
    }

    private void search() {
        try {
            List<Change> changes = new ArrayList<>();
            for (int i = 0; i < ROWS_A_STEP && unseen.hasNext(); i++) {
                Row row = unseen.next();
                byte[] summary = row.summary;
                long body = Summary.decode(summary).body();
                boolean old = body > 0 && body <= leaving;
                byte[] excerpts = old ? log.excerpts(body) : null;
                if (old && excerpts == null) {
                    row.lose(summary);
                }
                if (old || row.entry <= leaving) {
                    changes.add(again(row, summary, excerpts));
                }
            }
            writer.first(changes);
        } catch (RuntimeException failure) {
            beginSearch();
            throw failure;
        }
        if (!unseen.hasNext()) {
            end = log.end();
            state = State.WAITING;
        }
    }

    /** @param summary the one that the excerpts belong to; a reader may just have taken them for lost */
    private static Change again(Row row, byte[] summary, byte @Nullable [] excerpts) {
        return new Change(
                row.name,
                row.generation,
                head -> head == null || excerpts == null ? head : head.with(Summary.decode(summary)),
                excerpts);
    }
}
