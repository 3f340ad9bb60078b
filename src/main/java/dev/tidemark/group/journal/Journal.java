package dev.tidemark.group.journal;

import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.group.GroupPorts;
import dev.tidemark.group.JournalLog;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Writes the changes of a stream's groups, and snapshots of their state. One event loop.
 *
 * <ol>
 *   <li>{@link #add} collects changes, and callers wait for them with {@link #stored}.
 *   <li>A <i>round</i> writes all changes that were collected before it began, in one append or several. Only one
 *       append runs at a time, so changes that come meanwhile share the next round.
 *   <li>From time to time, a round ends with a <i>snapshot</i>, the whole state. Its records are called <i>parts</i>. A
 *       load reads only the newest snapshot and the records after it.
 *   <li>Once a snapshot is in archive and tier, the records before the previous snapshot are pruned.
 * </ol>
 *
 * <p>Each append names the id at which it expects the journal to end. If another owner has written meanwhile, the
 * append fails, so a writer with an outdated state stores nothing. After any failed append, the caller closes this
 * object, which then refuses all writes.
 */
public final class Journal {

    /**
     * A snapshot is due when the records after the last one exceed both this size and four times that snapshot's size.
     * This bounds what a load reads.
     */
    private static final long RECORD_BYTES_MIN = 64 << 10;

    /**
     * Age at which the next write adds a snapshot. The journal's files are hourly, and only those before a snapshot can
     * be pruned.
     */
    private static final long SNAPSHOT_MS = 3_600_000;

    /** An append ends with the record that reaches this size. */
    private static final int APPEND_BYTES = 512 << 10;

    /**
     * A snapshot that is stored.
     *
     * @param first id of its first part
     * @param last id of its last part
     */
    public record Snapshot(Position first, Position last, JournalRecord.Part part, long bytes) {}

    /**
     * A caller that waits until its changes are stored.
     *
     * @param round number of the round that writes the last of these changes
     */
    private record Waiter(long round, Promise<Void> stored) {}

    private final JournalLog log;
    private final GroupPorts ports;
    private final Generation generation;
    private final Consumer<RecordPacker> state;
    private final Consumer<Problem> failed;

    /** The changes that wait for the next round. */
    private final RecordPacker collected = new RecordPacker();

    /** The records of the current round that aren't sent yet. */
    private final Deque<JournalRecord> unsent = new ArrayDeque<>();

    private final Deque<Waiter> waiters = new ArrayDeque<>();

    /** Number of the round that is being written, or was written last. */
    private long round;

    /** True from a change until everything is stored: a call of {@link #write} is queued, or an append is running. */
    private boolean writing;

    /** True if {@link #snapshot} was called, and the next round must write one. */
    private boolean snapshotWanted;

    private @Nullable Problem failure;

    /** The id of the journal's last record, which the next append expects. */
    private Position end;

    /** The newest snapshot that is stored completely; null if there is none. */
    private @Nullable Snapshot newest;

    /** Size of the records after the newest snapshot. */
    private long bytesSince;

    /** The id of the first part of the snapshot that is being written. {@link #partsBytes} is its size so far. */
    private Position partsFrom = Position.ZERO;

    private long partsBytes;

    /**
     * The snapshot that pruning waits for; null if there is nothing to prune. It stays here until archive and tier have
     * it, even if newer snapshots are written meanwhile.
     */
    private @Nullable Snapshot pruneAfter;

    /**
     * Continues a loaded journal.
     *
     * @param state adds the changes that rebuild the current state, for a snapshot
     * @param failed called once if an append fails
     */
    public Journal(
            JournalLog log,
            JournalLoad.Found found,
            Generation generation,
            GroupPorts ports,
            Consumer<RecordPacker> state,
            Consumer<Problem> failed) {
        this.log = log;
        this.ports = ports;
        this.generation = generation;
        this.state = state;
        this.failed = failed;
        end = found.end();
        newest = found.snapshot();
        pruneAfter = newest;
        bytesSince = found.bytesSince();
        prune();
        if (newest != null) {
            // In a cluster, an interim owner loads the groups from Redis alone. So keep the records from this snapshot
            // on in Redis. If they are trimmed already, write a new snapshot.
            log.pinSnapshot(newest.first).onSuccess(pinned -> {
                if (!pinned) {
                    snapshot();
                }
            });
        }
    }

    /** Queues a change that was already applied in memory. */
    public void add(String group, Change change) {
        collected.add(group, change);
        writeSoon();
    }

    /** Queues a snapshot of the whole state. */
    public void snapshot() {
        snapshotWanted = true;
        writeSoon();
    }

    /** Completes when all changes so far are stored. */
    public Future<Void> stored() {
        if (failure != null || !writing) {
            return failure == null ? Future.succeededFuture() : Future.failedFuture(failure);
        }
        Promise<Void> stored = Promise.promise();
        // Changes that are still collected go into the next round. Otherwise the running round has the last change.
        waiters.add(new Waiter(needsNextRound() ? round + 1 : round, stored));
        return stored.future();
    }

    /** Completes when all changes so far would survive a loss of Redis. */
    public Future<Void> archived() {
        return stored().compose(done -> log.archive(end));
    }

    /** Stops writing, and fails all waiting callers. */
    public void close(Problem why) {
        if (failure == null) {
            failure = why;
            while (!waiters.isEmpty()) {
                waiters.remove().stored.fail(why);
            }
        }
    }

    private boolean needsNextRound() {
        return snapshotWanted || !collected.isEmpty();
    }

    private void writeSoon() {
        if (!writing) {
            writing = true;
            ports.loop().post(this::write);
        }
    }

    /** Sends the next append: the first records of the current round, or of a new round if that one is sent. */
    private void write() {
        if (failure != null) {
            return;
        }
        if (unsent.isEmpty()) {
            beginRound();
        }
        List<JournalRecord> records = new ArrayList<>();
        List<byte[]> texts = new ArrayList<>();
        for (long bytes = 0; bytes < APPEND_BYTES && !unsent.isEmpty(); bytes += texts.get(texts.size() - 1).length) {
            records.add(unsent.element());
            texts.add(JournalCodec.write(unsent.remove()));
        }
        log.append(texts, end).onComplete(ids -> appended(records, texts, ids), this::refused);
    }

    /**
     * Queues the collected changes, and a snapshot if one is due. Two kinds of snapshot are written without the
     * changes, whose effect they include: the journal's first one, and one that {@link #snapshot} has requested. In
     * both cases the journal has no valid state to which a replay could apply the changes.
     */
    private void beginRound() {
        round++;
        List<JournalRecord> changes = collected.take();
        Snapshot last = newest;
        long nowMs = ports.clock().wallMs();
        boolean replaces = snapshotWanted || last == null;
        snapshotWanted = false;
        if (!replaces) {
            unsent.addAll(changes);
        }
        // A snapshot is also due if the records since the last one have grown large, or if that one is old. The
        // absolute value covers a clock that was set back.
        if (replaces
                || last == null
                || bytesSince > Math.max(RECORD_BYTES_MIN, 4 * last.bytes)
                || Math.abs(nowMs - last.part.atMs()) > SNAPSHOT_MS) {
            unsent.addAll(parts(nowMs, last == null ? Position.ZERO : last.first));
        }
    }

    /**
     * Builds the records of a snapshot. Even a state without groups gets one record, so that a load finds a snapshot.
     *
     * @param previous id of the first part of the previous snapshot; zero if there is none
     */
    private List<JournalRecord> parts(long nowMs, Position previous) {
        RecordPacker packer = new RecordPacker();
        state.accept(packer);
        List<JournalRecord> all = packer.isEmpty() ? List.of(new JournalRecord("", List.of(), null)) : packer.take();
        return IntStream.range(0, all.size())
                .mapToObj(i -> new JournalRecord(
                        all.get(i).group(),
                        all.get(i).changes(),
                        new JournalRecord.Part(i, all.size(), nowMs, generation, previous)))
                .toList();
    }

    private void appended(List<JournalRecord> records, List<byte[]> texts, List<Position> ids) {
        for (int i = 0; i < records.size(); i++) {
            end = ids.get(i);
            countStored(records.get(i).part(), texts.get(i).length);
        }
        prune();
        // A round may take several appends. Its callers get their response only after the last.
        long through = unsent.isEmpty() ? round : round - 1;
        writing = !unsent.isEmpty() || needsNextRound();
        if (writing) {
            ports.loop().post(this::write);
        }
        while (!waiters.isEmpty() && waiters.element().round <= through) {
            waiters.remove().stored.complete();
        }
    }

    /** Counts a record that was just stored. The last part of a snapshot makes that snapshot the newest. */
    private void countStored(JournalRecord.@Nullable Part part, int bytes) {
        if (part == null) {
            bytesSince += bytes;
            return;
        }
        partsFrom = part.index() == 0 ? end : partsFrom;
        partsBytes = part.index() == 0 ? bytes : partsBytes + bytes;
        if (part.isLast()) {
            newest = new Snapshot(partsFrom, end, part, partsBytes);
            pruneAfter = pruneAfter == null ? newest : pruneAfter;
            // Redis now needs to keep the records only from this snapshot on.
            var unused = log.pinSnapshot(partsFrom);
            bytesSince = 0;
        }
    }

    /**
     * Lets the journal drop old records, once the awaited snapshot is durable. The snapshot before that one stays too,
     * with everything after it, so that a load can fall back on it.
     */
    private void prune() {
        Snapshot kept = pruneAfter;
        if (kept != null && !kept.last.isAfter(log.durableThrough())) {
            // part.previous() is the id at which the previous snapshot begins. The second previous() gives the position
            // just before that id, up to which the records go.
            log.prune(kept.part.previous().previous());
            pruneAfter = kept.equals(newest) ? null : newest;
        }
    }

    private void refused(Throwable cause) {
        if (failure == null) {
            failed.accept(Problem.unavailable(
                            Problem.Stored.UNKNOWN, "the state of groups can't be stored now: " + cause.getMessage())
                    .causedBy(cause));
        }
    }
}
