package dev.tidemark.archive.data;

import dev.tidemark.archive.ArchiveException;
import dev.tidemark.event.Limits;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.runtime.RetentionClock;
import dev.tidemark.runtime.RetentionClock.LongPause;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The file with a data directory's <i>reservation</i> of ids: a time below which ids may have been assigned. An id
 * begins with a time, and a restart continues above the reservation, so no id is assigned twice.
 *
 * <ol>
 *   <li>A start calls {@link #read} to learn the previous process's limit, and how that process stopped.
 *   <li>The running server calls {@link #write} with a limit in the future, and raises the limit before its ids get
 *       there. After a kill, the last limit is thus above all ids.
 *   <li>A clean stop writes once more. It sets {@code clean}, and lowers the limit to just above the last id that was
 *       used.
 * </ol>
 *
 * <p>The file also helps the next start to decide if events may be lost. It names the Redis process that had the
 * events, and any loss that an earlier start suspected. The start combines this with {@link AcknowledgedFile}, a second
 * file with each stripe's newest acknowledged entry. Two unrelated values are stored too, because this file is written
 * regularly: {@link Progress} and {@link #lastRunMs}.
 *
 * <p>In a cluster, each owner of a shard starts on a new directory. There the file's text travels to the next owner
 * through Redis ({@link #restore}), or after a clean stop through the tier ({@link #inherit}).
 *
 * <p>Calls block unless they say otherwise; one thread at a time.
 */
public final class ReservationFile {
    /**
     * Stored instead of Redis's run id while replicas have every acknowledged event. A failover then loses nothing, so
     * the next start suspects no loss if it finds another run id.
     */
    public static final String REPLICATED = "replicated";

    private static final int FORMAT = 1;

    private final Path file;

    /** The highest reservation limit so far. The current limit may be lower, because a clean stop lowers it. */
    private volatile long highestMs;

    /** True if {@link #restore} has filled the file with the text of a previous owner. */
    private boolean restored;

    /** False once writes are no longer fsynced; see {@link #restore}. */
    private boolean forced = true;

    private volatile Progress progress = Progress.NONE;

    /** The reservation that this process has written last, for {@link #rewrite}. */
    private @Nullable Reservation written;

    /** The value of {@link #lastRunMs()} that the file has now. */
    private volatile long lastRunMs;

    private volatile LongPause longPause = LongPause.NONE;

    /** Supplies {@link #lastRunMs} and {@link #longPause} for each write. Null until {@link #setRunClock} is called. */
    private volatile @Nullable RetentionClock runClock;

    private volatile Map<Generation, Long> restoredAhead = Map.of();

    private volatile Downtimes downtimes = Downtimes.NONE;

    ReservationFile(Path file) {
        this.file = file;
    }

    /**
     * The ids that may have been assigned, and how the server stopped.
     *
     * @param highMs the reservation limit: ids whose Unix milliseconds are below this may have been assigned
     * @param clean true if the server stopped cleanly afterwards
     * @param redisRunId the run id of the Redis that held the entries, if known; or {@link #REPLICATED}. Redis gets a
     *     new run id at each restart
     * @param stoppedMs shows the next start how far the streams' order was final. After a clean stop, it is the time of
     *     the stop, which no stream's clock had passed. While a process runs, it is the time at which that process's
     *     ids and frontiers began
     * @param lostBelowMs Redis may have lost, without a trace, the newest entries that were acknowledged before this
     *     time, in Unix milliseconds; 0 if that never happened. A stream reports a gap from its last known event up to
     *     this time. Later reservations repeat the value, for streams that haven't been opened yet
     * @param lossMark a number that identifies the newest suspicion of such a loss. Each new stream copies the number
     *     into its record. A stream with the current number was thus created after the loss, and gets no gap. 0 if no
     *     loss was suspected, or if an older version wrote last
     * @param frontiers the positions up to which order was final at a clean stop. Lists only the streams whose frontier
     *     lay beyond the default, which is {@code stoppedMs} minus the stream's acceptance window
     */
    public record Reservation(
            long highMs,
            boolean clean,
            @Nullable String redisRunId,
            long stoppedMs,
            long lostBelowMs,
            long lossMark,
            Map<StreamId, Position> frontiers) {
        public Reservation {
            frontiers = Map.copyOf(frontiers);
        }

        /**
         * True if the newest acknowledged entries may be missing in the Redis with this run id. That is so if Redis has
         * restarted or failed over since, unless replicas had everything.
         */
        public boolean suspectsLoss(String runId) {
            return !runId.equals(redisRunId) && !REPLICATED.equals(redisRunId);
        }

        /** The reservation of a running process. */
        public static Reservation running(long highMs, @Nullable String redisRunId) {
            return running(highMs, 0, redisRunId, 0);
        }

        /** The reservation of a running process whose ids begin at {@code startMs}. */
        public static Reservation running(long highMs, long startMs, @Nullable String redisRunId, long lostBelowMs) {
            return new Reservation(highMs, false, redisRunId, startMs, lostBelowMs, 0, Map.of());
        }
    }

    /**
     * The <i>progress marks</i>: three rising numbers that a single server keeps both in this file and in an external
     * Redis. They reveal at a start that one of the two was replaced by an older copy, such as a backup. If Redis has a
     * higher {@code writes} than the file, the directory is older. If the file has a higher {@code beat} or
     * {@code start} than Redis, then Redis is older. {@code ProgressMarks} compares them. Each is 0 if unknown, as
     * after a write by an older version.
     *
     * @param writes counts the writes of this file. Redis gets the number only after the file has it
     * @param beat the number of the last heartbeat that Redis had confirmed. The server writes one every few seconds
     * @param start the number that the writing process stored in Redis when it started
     */
    public record Progress(long writes, long beat, long start) {
        public static final Progress NONE = new Progress(0, 0, 0);
    }

    /**
     * Reads the reservation that was written last; null if there never was one. Also loads {@link #highestMs()},
     * {@link #lastRunMs()} and {@link #progress()}.
     *
     * @throws ArchiveException if the file exists but can't be read. Treating such a file as missing could assign ids
     *     twice
     */
    public synchronized @Nullable Reservation read() {
        try {
            JsonObject json = new JsonObject(Files.readString(file));
            if (json.getInteger("format", 0) != FORMAT || json.getLong("high_ms") == null) {
                throw new IOException("its format isn't known");
            }
            highestMs = json.getLong("highest_ms", 0L);
            lastRunMs = json.getLong("last_run_ms", 0L);
            longPause = new LongPause(json.getLong("long_pause_ms", 0L), json.getLong("long_pause_since_ms", 0L));
            restoredAhead = restoredAhead(json.getJsonObject("restored_ahead", new JsonObject()));
            downtimes = Downtimes.of(json.getJsonArray("downtimes", new JsonArray()));
            JsonObject marks = json.getJsonObject("progress", new JsonObject());
            progress = new Progress(marks.getLong("writes", 0L), marks.getLong("beat", 0L), marks.getLong("start", 0L));
            return new Reservation(
                    json.getLong("high_ms"),
                    json.getBoolean("clean", false),
                    json.getString("redis_run_id"),
                    json.getLong("stopped_ms", 0L),
                    json.getLong("lost_below_ms", 0L),
                    json.getLong("loss_mark", 0L),
                    frontiers(json.getJsonArray("frontiers", new JsonArray())));
        } catch (NoSuchFileException e) {
            return null;
        } catch (DecodeException | ClassCastException | IllegalArgumentException e) {
            throw new ArchiveException(
                    ArchiveException.Kind.DAMAGED, "the reservation of ids in " + file + " can't be read", e);
        } catch (IOException e) {
            throw Disk.failed("the reservation of ids in " + file + " can't be read", e);
        }
    }

    /** The content of the file, for {@link #restore}; empty if there is none. */
    public synchronized String text() {
        try {
            return Files.readString(file);
        } catch (NoSuchFileException e) {
            return "";
        } catch (IOException e) {
            throw Disk.failed("the reservation of ids in " + file + " can't be read", e);
        }
    }

    /**
     * Adopts the reservation that a shard's previous owner has stored in Redis, unless the text is empty. No write is
     * fsynced from now on, because the next owner also takes its text from Redis, and never reads this file.
     */
    public synchronized void restore(String text) {
        forced = false;
        try {
            if (!text.isEmpty()) {
                Disk.replace(file, text, false);
                restored = true;
            }
        } catch (IOException e) {
            throw Disk.failed("the reservation of ids in " + file + " can't be written", e);
        }
    }

    /**
     * Adopts the reservation of a server that stopped cleanly, and whose whole archive this directory has. Fsyncs the
     * file.
     */
    public synchronized void inherit(String text) {
        try {
            Disk.replace(file, text, true);
        } catch (IOException e) {
            throw Disk.failed("the reservation of ids in " + file + " can't be written", e);
        }
    }

    /**
     * The highest reservation limit that was ever read or written. Every id lies below this limit. So an archived event
     * above it shows that this file was replaced by an older copy.
     *
     * <p>A start also uses the value to interpret a missing {@link AcknowledgedFile}. Early versions wrote neither that
     * file nor this value. So 0 means that the file may never have existed, and a higher value means that the file was
     * lost.
     */
    public synchronized long highestMs() {
        return highestMs;
    }

    /**
     * The time at which the shard was last known to run, in Unix milliseconds. A start compares it with the clock to
     * notice a long pause or a wrong clock, before retention removes events by age. 0 if unknown, as after a write by
     * an older version. Doesn't block; any thread.
     */
    public long lastRunMs() {
        return lastRunMs;
    }

    /** The pause that the previous owner didn't believe yet, as {@link #read} has found it. */
    public LongPause longPause() {
        return longPause;
    }

    /** Sets the clock whose believed time each later write stores as {@link #lastRunMs}. */
    public void setRunClock(RetentionClock clock) {
        runClock = clock;
    }

    private long runsAtMs() {
        RetentionClock clock = runClock;
        return clock == null ? 0 : clock.believedMs();
    }

    /**
     * Lists the streams whose ids were ahead of the clock when this directory was restored, each with a time above the
     * old server's ids. Each later write repeats the list, for streams that haven't been opened yet.
     *
     * @param newestMs the time of the newest restored event
     */
    public synchronized void setRestoredAhead(Map<Generation, Long> idsBelowMs, long newestMs) {
        restoredAhead = Map.copyOf(idsBelowMs);
        highestMs = idsBelowMs.values().stream().reduce(Math.max(highestMs, newestMs + 1), Math::max);
    }

    /** A stream's time in the list of {@link #setRestoredAhead}; 0 if it has none. Doesn't block; any thread. */
    public long restoredBelowMs(Generation stream) {
        return restoredAhead.getOrDefault(stream, 0L);
    }

    /**
     * Records the time between the last run and this one, for each later write. The downtime begins before the last limit, because a copy of a
     * running server's directory lacks the events up to that limit too.
     */
    public synchronized void addDowntime(Reservation last, long nowMs) {
        if (!restored && last.highMs() > 0) {
            // A run that assigned no ids has left an old limit, which may be near 0.
            long ranMs = Math.max(last.highMs(), Math.min(lastRunMs, nowMs));
            downtimes = downtimes.with(ranMs - Limits.IDS_AHEAD_MS_MAX, Math.max(last.highMs(), nowMs));
        }
    }

    /** The end of the downtime that contains a time; 0 if none does. Doesn't block; any thread. */
    public long downtimeEndMs(long ms) {
        return downtimes.endMs(ms);
    }

    private static Map<Generation, Long> restoredAhead(JsonObject json) {
        Map<Generation, Long> streams = new HashMap<>();
        for (String name : json.fieldNames()) {
            Generation generation = Generation.parseOrNull(name);
            if (generation == null || !(json.getValue(name) instanceof Number belowMs)) {
                throw new IllegalArgumentException("no generation with a time: " + name);
            }
            streams.put(generation, belowMs.longValue());
        }
        return Map.copyOf(streams);
    }

    /** The progress that was last read or written. Doesn't block; any thread. */
    public Progress progress() {
        return progress;
    }

    /** True if the reservation came from another data directory, without the archive that was there. */
    public synchronized boolean isRestored() {
        return restored;
    }

    private static Map<StreamId, Position> frontiers(JsonArray array) {
        Map<StreamId, Position> frontiers = new HashMap<>();
        for (int i = 0; i < array.size(); i++) {
            JsonObject one = array.getJsonObject(i);
            Generation generation = Generation.parseOrNull(one.getString("generation", ""));
            if (generation == null) {
                throw new IllegalArgumentException("no generation: " + one);
            }
            StreamId stream = new StreamId(new StreamName(one.getString("stream", "")), generation);
            frontiers.put(stream, Position.ofEntryId(one.getString("frontier", "")));
        }
        return frontiers;
    }

    /**
     * Returns the text that a write of this reservation would store, but writes nothing. A hand-over passes this text
     * to the next owner. Doesn't block; any thread.
     */
    public String format(Reservation reservation) {
        return format(reservation, Progress.NONE);
    }

    private String format(Reservation reservation, Progress marks) {
        JsonObject json = new JsonObject()
                .put("format", FORMAT)
                .put("high_ms", reservation.highMs())
                .put("highest_ms", Math.max(highestMs, reservation.highMs()))
                .put("clean", reservation.clean())
                .put("stopped_ms", reservation.stoppedMs())
                .put("lost_below_ms", reservation.lostBelowMs());
        if (reservation.lossMark() != 0) {
            json.put("loss_mark", reservation.lossMark());
        }
        RetentionClock clock = runClock;
        LongPause pause = clock == null ? LongPause.NONE : clock.longPause();
        if (pause.ms() != 0) {
            json.put("long_pause_ms", pause.ms()).put("long_pause_since_ms", pause.sinceMs());
        }
        long runMs = runsAtMs();
        if (runMs != 0) {
            json.put("last_run_ms", runMs);
        }
        JsonArray between = downtimes.json();
        if (!between.isEmpty()) {
            json.put("downtimes", between);
        }
        if (!restoredAhead.isEmpty()) {
            Map<String, Object> streams = new TreeMap<>();
            restoredAhead.forEach((stream, belowMs) -> streams.put(stream.toString(), belowMs));
            json.put("restored_ahead", new JsonObject(streams));
        }
        JsonArray frontiers = new JsonArray();
        reservation
                .frontiers()
                .forEach((stream, frontier) -> frontiers.add(new JsonObject()
                        .put("stream", stream.name().value())
                        .put("generation", stream.generation().toString())
                        .put("frontier", frontier.entryId())));
        json.put("frontiers", frontiers);
        if (reservation.redisRunId() != null) {
            json.put("redis_run_id", reservation.redisRunId());
        }
        if (!marks.equals(Progress.NONE)) {
            json.put("progress", JsonObject.of("writes", marks.writes, "beat", marks.beat, "start", marks.start));
        }
        return json.encode() + "\n";
    }

    /** Replaces the reservation, and stores the progress that {@code advance} derives from the present one. */
    public synchronized void write(Reservation reservation, UnaryOperator<Progress> advance) {
        Progress next = advance.apply(progress);
        highestMs = Math.max(highestMs, reservation.highMs());
        try {
            Disk.replace(file, format(reservation, next), forced);
            progress = next;
            written = reservation;
            lastRunMs = runsAtMs();
        } catch (IOException e) {
            throw Disk.failed("the reservation of ids in " + file + " can't be written", e);
        }
    }

    /**
     * Writes the reservation of this process again, only to advance the progress marks. A copy of the directory from
     * before this write can then be recognized as older. Does nothing before the first write, or after a stop.
     */
    public synchronized void rewrite(UnaryOperator<Progress> advance) {
        if (written != null && !written.clean()) {
            write(written, advance);
        }
    }
}
