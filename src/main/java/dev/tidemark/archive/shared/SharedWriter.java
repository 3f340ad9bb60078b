package dev.tidemark.archive.shared;

import dev.tidemark.archive.ArchiveAppender;
import dev.tidemark.archive.data.DiskReserve;
import dev.tidemark.runtime.JobLock;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Writes the changes of young streams to the shared queue in batches, called <i>rounds</i>. A {@link Change} computes a
 * stream's new header from its current one, and may bring excerpts with events. A round goes like this:
 *
 * <ol>
 *   <li>It takes changes from {@link #waiting}, and computes one entry for each stream ({@link #stage}).
 *   <li>It numbers the entries, and appends them to the log with one fsync.
 *   <li>It updates the {@link Rows} in memory, and completes the changes' futures.
 * </ol>
 *
 * <p>Any thread may submit a change, in one of four ways:
 *
 * <ul>
 *   <li>{@link #inNextRound} is for folds. They gather for a short pause, so that many streams share the fsync.
 *   <li>{@link #writeLater} lets a worker write the change without a pause.
 *   <li>{@link #writeNow} writes on the calling thread.
 *   <li>{@link #writeAhead} does so too, but bypasses {@link #waiting}. It is for the <i>upkeep</i>, the queue's
 *       background work, such as a compaction.
 * </ul>
 *
 * <p>There is no writer thread. To <i>flush</i> is to take the lock, and to write rounds for all threads until one's
 * own change is done.
 */
final class SharedWriter {
    // A round takes no further change once it has reached one of these two limits.
    static final int ROUND_ENTRIES = 4_096;
    static final int ROUND_BYTES = 4 << 20;
    /** Limit for the bytes of the folds that wait for their round. */
    static final int FOLDS_BYTES_MAX = 16 << 20;

    private static final byte[] NO_EXCERPTS = new byte[0];

    /** Held while the log is written. Fair, so that a compaction's steps let others in between. */
    final JobLock writing = JobLock.fair();

    private final SharedLog log;
    private final Rows rows;
    private final Executor worker;

    /**
     * The changes that the next flush writes, in order. Most changes come here directly. Folds first gather in
     * {@link #folds} for a short pause, so that many streams share one fsync.
     */
    private final Queue<Change> waiting = new ConcurrentLinkedQueue<>();

    /** True while a worker has been asked to flush, and hasn't begun. */
    private final AtomicBoolean isFlushScheduled = new AtomicBoolean();

    /** The folds that wait for the next round. Guarded by itself, like the next three fields. */
    private final Set<Change> folds = Collections.newSetFromMap(new IdentityHashMap<>());

    private long foldBytes;

    /** True while a task is scheduled that will write {@link #folds}, and hasn't begun. */
    private boolean isRoundScheduled;

    /** Completes when the present {@link #folds} are written. */
    private ArchiveAppender.Force nextRound = newRound();

    /** Runs a round on a worker, after the pause in which folds gather. */
    volatile Executor rounds;

    /** @param worker flushes for callers that don't block */
    SharedWriter(SharedLog log, Rows rows, Executor worker) {
        this.log = log;
        this.rows = rows;
        this.worker = worker;
        rounds = worker;
    }

    /** Queues a change for a worker to write soon. Changes are written in the order of these calls. */
    CompletableFuture<Void> writeLater(Change change) {
        waiting.add(change);
        if (isFlushScheduled.compareAndSet(false, true)) {
            worker.execute(() -> {
                isFlushScheduled.set(false);
                flush();
            });
        }
        return change.done();
    }

    /**
     * Queues a fold for the next round. If the waiting folds exceed {@link #FOLDS_BYTES_MAX}, the caller writes them
     * itself, and blocks. The result has the fold's future, and a task that lets the fold skip the pause.
     */
    ArchiveAppender.Force inNextRound(Change fold) {
        boolean isFull;
        boolean mustSchedule;
        ArchiveAppender.Force round;
        synchronized (folds) {
            round = nextRound;
            folds.add(fold);
            foldBytes += fold.bytes();
            isFull = foldBytes > FOLDS_BYTES_MAX;
            mustSchedule = !isRoundScheduled;
            isRoundScheduled = true;
        }
        if (mustSchedule) {
            rounds.execute(() -> {
                synchronized (folds) {
                    isRoundScheduled = false;
                }
                writeFolds();
            });
        }
        if (isFull) {
            writeFolds();
        }
        return new ArchiveAppender.Force(fold.done(), () -> hurry(fold), round);
    }

    private ArchiveAppender.Force newRound() {
        CompletableFuture<Void> written = new CompletableFuture<>();
        AtomicBoolean isHurried = new AtomicBoolean();
        Runnable hurry = () -> {
            if (!written.isDone() && isHurried.compareAndSet(false, true)) {
                worker.execute(this::writeFolds);
            }
        };
        return new ArchiveAppender.Force(written, hurry, null);
    }

    /** Writes a fold without waiting for the end of the pause. Does nothing if a round has taken the fold already. */
    private void hurry(Change fold) {
        synchronized (folds) {
            if (!folds.remove(fold)) {
                return;
            }
            foldBytes -= fold.bytes();
        }
        var unused = writeLater(fold);
    }

    /**
     * Writes the waiting folds in the order of their generations. A compaction uses the same order, so it reads
     * neighbouring pieces.
     */
    private void writeFolds() {
        List<Change> round;
        CompletableFuture<Void> written;
        synchronized (folds) {
            round = new ArrayList<>(folds);
            folds.clear();
            foldBytes = 0;
            written = nextRound.done();
            nextRound = newRound();
        }
        try {
            if (!round.isEmpty()) {
                round.sort(Comparator.comparingLong(Change::generation));
                waiting.addAll(round);
                flush();
            }
        } finally {
            written.complete(null);
        }
    }

    /** Runs a step while nothing is written. */
    <T> T locked(Supplier<T> step) {
        writing.lock();
        try {
            return step.get();
        } finally {
            writing.unlock();
        }
    }

    /** Writes a change. Blocking I/O. */
    void writeNow(Change change) {
        waiting.add(change);
        flush(change);
        await(change.done());
    }

    static void await(CompletableFuture<Void> write) {
        try {
            write.join();
        } catch (CompletionException failed) {
            throw failed.getCause() instanceof RuntimeException cause ? cause : failed;
        }
    }

    /** Writes all waiting changes, except the folds that wait for the next round. Blocking I/O. */
    void flush() {
        // This change writes nothing. Once it is done, so are all that waited before it.
        Change last = Change.of("", 0, none -> null);
        waiting.add(last);
        flush(last);
    }

    /** Writes rounds until the change {@code through} is done. Another thread may have written it already. */
    private void flush(Change through) {
        writing.lock();
        try {
            while (!through.done().isDone()) {
                write(takeRound(waiting), false);
            }
        } finally {
            writing.unlock();
        }
    }

    /**
     * Writes changes of the upkeep now, ahead of all waiting changes. They may use more of the disk's reserve than
     * other changes. Blocks until all are fsynced, and throws if one has failed.
     */
    void writeAhead(List<Change> changes) {
        Queue<Change> left = new ArrayDeque<>(changes);
        while (!left.isEmpty()) {
            List<Change> round = takeRound(left);
            writing.lock();
            try {
                write(round, true);
            } finally {
                writing.unlock();
            }
        }
        changes.forEach(change -> await(change.done()));
    }

    private static List<Change> takeRound(Queue<Change> from) {
        List<Change> round = new ArrayList<>();
        for (long bytes = 0; !from.isEmpty() && round.size() < ROUND_ENTRIES && bytes < ROUND_BYTES; ) {
            Change next = from.remove();
            round.add(next);
            bytes += next.bytes();
        }
        return round;
    }

    /**
     * Writes one round, and completes the futures of its changes. The caller holds {@link #writing}.
     *
     * @param isUpkeep true for the changes of {@link #writeAhead}
     */
    private void write(List<Change> round, boolean isUpkeep) {
        try {
            long leftBytes =
                    log.freeBytes() - round.stream().mapToLong(Change::bytes).sum();
            // headers.get(i) is the header of the round's i-th entry. sources.get(i) is the change that supplies that
            // entry's excerpts, if it has any. `newest` maps a stream's generation to its i.
            List<EntryHeader> headers = new ArrayList<>();
            List<Change> sources = new ArrayList<>();
            Map<Long, Integer> newest = new HashMap<>();
            for (Change change : round) {
                stage(ifThereIsRoom(change, isUpkeep, leftBytes), headers, sources, newest);
            }
            if (!headers.isEmpty()) {
                write(headers, sources);
            }
            round.forEach(change -> change.done().complete(null));
        } catch (RuntimeException | Error failure) {
            round.forEach(change -> change.done().completeExceptionally(failure));
        }
    }

    /**
     * Wraps a change so that it fails if it would leave too little disk space. The required space depends on the kind
     * of change, and each change fails alone. So a deletion succeeds even if a fold in the same round doesn't fit.
     *
     * @param leftBytes the free disk space that would remain after the whole round
     */
    private Change ifThereIsRoom(Change change, boolean isUpkeep, long leftBytes) {
        if (leftBytes >= DiskReserve.GROWTH_BYTES) {
            return change;
        }
        Function<@Nullable EntryHeader, @Nullable EntryHeader> checked = before -> {
            EntryHeader next = change.next().apply(before);
            long reserveBytes = isUpkeep ? DiskReserve.COMPACTION_BYTES : reserveBytes(change, before, next);
            if (next != null && leftBytes < reserveBytes) {
                // The free space is also 0 if the queue's folder is missing. verify() throws the right error for that
                // case.
                long unused = log.verify();
                throw DiskReserve.refusal(reserveBytes, "the shared queue");
            }
            return next;
        };
        return change.with(checked);
    }

    /**
     * The disk space that must stay free after a change. A change that adds a stream or events needs the full reserve.
     * Any other change, such as a deletion, must only leave room for the compaction that will free space. That room is
     * estimated from the size of the queue's live data, and is at most {@link DiskReserve#CHANGE_BYTES}.
     */
    private long reserveBytes(Change change, @Nullable EntryHeader before, @Nullable EntryHeader next) {
        boolean creates = before == null && next != null && next.kind() == EntryHeader.Kind.STREAM;
        return creates || change.bytes() > 0 ? DiskReserve.GROWTH_BYTES : changeReserveBytes();
    }

    private long changeReserveBytes() {
        return Math.min(DiskReserve.CHANGE_BYTES, DiskReserve.COMPACTION_BYTES + 2 * rows.liveBytes);
    }

    /**
     * Computes the header that results from a change, and adds it to the round's lists. A round has only one entry for
     * each stream, so several changes of a stream are merged. A change that throws fails alone.
     */
    private void stage(Change change, List<EntryHeader> headers, List<Change> sources, Map<Long, Integer> newest) {
        Integer staged = newest.get(change.generation());
        Row row = staged == null ? rows.find(change.name(), change.generation()) : null;
        // The change applies to the stream's newest header: the one from this round if there is one, else the row's.
        EntryHeader before = staged != null ? headers.get(staged) : row == null ? null : row.header();
        EntryHeader next;
        try {
            next = change.next().apply(before == null || before.kind() == EntryHeader.Kind.GONE ? null : before);
        } catch (RuntimeException refused) {
            change.done().completeExceptionally(refused);
            return;
        }
        if (next != null && staged == null) {
            newest.put(change.generation(), headers.size());
            headers.add(next);
            sources.add(change);
        } else if (next != null && staged != null) {
            // The stream already has an entry in this round, which gets the newer header. The entry keeps the excerpts
            // of the earlier change, unless this change has its own, or deletes or removes the stream.
            headers.set(staged, next);
            if (change.excerpts() != null || next.kind() != EntryHeader.Kind.STREAM) {
                sources.set(staged, change);
            }
        }
    }

    /** Numbers the staged entries, writes and fsyncs them, and then applies them to the rows. */
    private void write(List<EntryHeader> headers, List<Change> sources) {
        long first = log.assignNumbers(headers.size());
        List<byte[]> contents = new ArrayList<>();
        for (int i = 0; i < headers.size(); i++) {
            byte[] excerpts = sources.get(i).excerpts();
            if (excerpts != null) {
                // The summary must name the entry that holds these excerpts, and that number is known only now.
                Summary summary = headers.get(i).decoded();
                headers.set(
                        i,
                        headers.get(i)
                                .with(summary.with(sources.get(i).placement().in(first + i, summary.parts()))));
            }
            headers.set(i, headers.get(i).settled());
            contents.add(excerpts == null ? NO_EXCERPTS : excerpts);
        }
        log.write(first, headers, contents);
        for (int i = 0; i < headers.size(); i++) {
            rows.apply(first + i, headers.get(i));
        }
    }
}
