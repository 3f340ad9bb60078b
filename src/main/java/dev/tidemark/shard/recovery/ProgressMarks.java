package dev.tidemark.shard.recovery;

import dev.tidemark.archive.data.ReservationFile;
import dev.tidemark.archive.data.ReservationFile.Progress;
import dev.tidemark.event.id.Generation;
import dev.tidemark.livelog.LiveLog;
import dev.tidemark.runtime.Clock;
import io.vertx.core.Future;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Detects that a single server's reservation file or its external Redis was replaced by an older copy. Each of the two
 * stores the other's progress. Redis has two markers, and the file has the numbers of both:
 *
 * <pre>
 *   start   &lt;id of the data directory&gt; &lt;number of the start&gt;
 *   beat    &lt;id of the data directory&gt; &lt;number of the beat&gt; &lt;writes of the file&gt; &lt;limit of the reservation&gt;
 * </pre>
 *
 * <p>A <i>beat</i> is a heartbeat, which the server writes to Redis every few seconds. The file gets a beat's number
 * only after Redis has confirmed it. So if the file has beat 90 and Redis has beat 70, Redis is an older copy.
 * Likewise, Redis gets the count of the file's writes only after the write. So if Redis knows of 12 writes and the file
 * of 9, the file is an older copy. Neither a kill nor a restart of Redis with its files has these effects.
 *
 * <p>If Redis goes back while the server runs, the next beat overwrites the evidence. The start's marker is written
 * only once, so it still shows later that Redis has gone back to before that start ({@link #lacksStart}).
 *
 * <p>A third marker, {@code removal <id of the data directory> <number>}, has the newest entry of the directory's list of
 * deletions and erasures. A directory that lacks this entry would undo one of them.
 *
 * <p>No append waits for any of this. Any thread.
 */
public final class ProgressMarks {
    /** Interval of the heartbeats. */
    public static final long BEAT_MS = 2_000;

    /**
     * Minimum time between two rewrites of the reservation file. A busy server reserves ids more often, and so needs no
     * extra writes.
     */
    private static final long REWRITE_MS = 4_000;

    private static final String START = "start";
    private static final String BEAT = "beat";
    private static final String REMOVAL = "removal";

    private final LiveLog redis;
    /** The id of the data directory. */
    private final String directory;

    private final ReservationFile file;
    private final Clock clock;

    /** The markers that the start has found in Redis. */
    private final Progress found;

    private final Evidence.Copies copies;

    /**
     * The number in this start's marker. 0 if Redis was an older copy already at the start. No marker is written then,
     * and the start itself deals with that loss.
     */
    private final long start;

    // Guarded by this object.
    private long sentBeat;
    private long confirmedBeat;
    /** The limit of the latest id reservation; 0 before the first. */
    private long highMs;
    /** Time of the last write of the file. */
    private long writtenNs;

    private Future<Void> beating = Future.succeededFuture();
    /** The newest removal. Each heartbeat writes its marker again, because Redis may have lost that. */
    private @Nullable Generation removal;

    /**
     * Compares Redis with the file, which the caller must have read, and writes this start's marker. A Redis that is
     * older gets no marker, because that could hide the loss from the next start.
     *
     * @param directory the id of the data directory
     */
    public static Future<ProgressMarks> open(LiveLog redis, String directory, ReservationFile file, Clock clock) {
        return redis.progress().compose(texts -> {
            ProgressMarks marks = new ProgressMarks(redis, directory, file, clock, texts);
            return marks.start == 0
                    ? Future.succeededFuture(marks)
                    : redis.markProgress(START, directory + " " + marks.start).map(marks);
        });
    }

    /** The number in the marker of a directory's newest deletion or erasure; empty if Redis has none. */
    public static Future<Optional<Generation>> lastRemoval(LiveLog redis, String directory) {
        return redis.progress()
                .map(texts -> Optional.ofNullable(texts.get(REMOVAL))
                        .filter(text -> text.startsWith(directory + " "))
                        .map(text -> Generation.parseOrNull(text.substring(directory.length() + 1))));
    }

    private ProgressMarks(
            LiveLog redis, String directory, ReservationFile file, Clock clock, Map<String, String> texts) {
        this.redis = redis;
        this.directory = directory;
        this.file = file;
        this.clock = clock;
        // number() takes a field by its index in the formats of the class comment.
        found = new Progress(number(texts, BEAT, 2), number(texts, BEAT, 1), number(texts, START, 1));
        Progress onDisk = file.progress();
        // The file has only numbers that Redis had confirmed, and Redis only counts of writes that the file had. So the
        // side that has a lower number than the other remembers is an older copy.
        boolean isRedisOlder = found.beat() < onDisk.beat() || found.start() < onDisk.start();
        boolean isDirectoryOlder = onDisk.writes() > 0 && onDisk.writes() < found.writes();
        copies = new Evidence.Copies(isRedisOlder, isDirectoryOlder, isDirectoryOlder ? number(texts, BEAT, 3) : 0);
        start = isRedisOlder ? 0 : above(found.start());
        confirmedBeat = found.beat();
        sentBeat = Math.max(found.beat(), onDisk.beat());
    }

    /** A field of a marker; 0 if the marker is missing, or belongs to another data directory. */
    private long number(Map<String, String> texts, String mark, int index) {
        String[] parts = texts.getOrDefault(mark, "").split(" ", -1);
        return index < parts.length && parts[0].equals(directory) && parts[index].matches("\\d{1,18}")
                ? Long.parseLong(parts[index])
                : 0;
    }

    /**
     * The number after {@code number}. Numbers follow the clock, so that they also exceed those that only a backup of
     * Redis still has.
     */
    private long above(long number) {
        return Math.max(number + 1, clock.wallMs());
    }

    /** The result of the comparison at the start. */
    public Evidence.Copies copies() {
        return copies;
    }

    /** True if Redis has gone back to a state from before this start. */
    public Future<Boolean> lacksStart() {
        return start == 0
                ? Future.succeededFuture(false)
                : redis.progress().map(texts -> number(texts, START, 1) != start);
    }

    /** The progress for the next write of the file. */
    public synchronized Progress advance(Progress before) {
        writtenNs = clock.monotonicNs();
        return new Progress(Math.max(before.writes(), found.writes()) + 1, confirmedBeat, start);
    }

    /** True if the file should be written for acknowledgements that have come since its last write. */
    public synchronized boolean isRewriteDue() {
        return clock.monotonicNs() - writtenNs >= TimeUnit.MILLISECONDS.toNanos(REWRITE_MS);
    }

    /**
     * Called after each reservation. Heartbeats overwrite the evidence in Redis, so they begin only after the first
     * reservation has stored the comparison's result.
     */
    public synchronized void reserved(long newHighMs) {
        highMs = newHighMs;
        beat();
    }

    /** Sends a heartbeat, unless one is in progress. A failed one isn't retried. */
    public synchronized void beat() {
        if (highMs > 0 && beating.isComplete()) {
            sentBeat = above(sentBeat);
            long number = sentBeat;
            beating = redis.markProgress(
                            BEAT,
                            directory + " " + number + " " + file.progress().writes() + " " + highMs)
                    .onSuccess(written -> confirmed(number))
                    .compose(written -> markRemoval());
        }
    }

    /**
     * Writes the marker of a deletion or an erasure whose number is on disk. Never fails, because a later heartbeat
     * repeats the write.
     */
    public synchronized Future<Void> removed(Generation number) {
        removal = number;
        return markRemoval();
    }

    private synchronized Future<Void> markRemoval() {
        Generation number = removal;
        return number == null
                ? Future.succeededFuture()
                : redis.markProgress(REMOVAL, directory + " " + number).otherwiseEmpty();
    }

    private synchronized void confirmed(long beat) {
        confirmedBeat = Math.max(confirmedBeat, beat);
    }
}
