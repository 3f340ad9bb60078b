package dev.tidemark.archive.data;

import dev.tidemark.archive.ArchiveException;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.function.LongSupplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The file with a data directory's reservation of ids: a time below which ids may have been assigned. A restart
 * continues above it, so no id is assigned twice. The file also records how the server stopped. All calls block; one
 * thread at a time.
 */
public final class ReservationFile {
    /** Stands for the run id of a Redis whose loss would have lost nothing, because a replica had the same. */
    public static final String REPLICATED = "replicated";

    private static final int FORMAT = 1;

    private final Path file;
    private volatile long highestMs;
    /** True if the text came from another data directory. */
    private boolean restored;

    /** False once writes are no longer fsynced; see {@link #restore}. */
    private boolean forced = true;

    private volatile Progress progress = Progress.NONE;

    /** The reservation that this process has written last. */
    private @Nullable Reservation written;

    private volatile long lastRunMs;
    private volatile LongSupplier runsAtMs = () -> 0;

    ReservationFile(Path file) {
        this.file = file;
    }

    /**
     * The ids that may have been assigned, and how the server stopped.
     *
     * @param highMs the reservation limit: ids whose Unix milliseconds are below this may have been assigned
     * @param clean true if the server stopped cleanly afterwards
     * @param redisRunId run id of the Redis that held the entries, if known
     * @param stoppedMs time that no stream's clock had passed at a clean stop; for a running process, the time at which
     *     its ids began
     * @param lostBelowMs Redis may have lost, without a trace, the newest entries that were acknowledged before this
     *     time, in Unix milliseconds; 0 if that never happened
     * @param lossMark differs for each start that has suspected such a loss; 0 if none has, or if an older version
     *     wrote last
     * @param frontiers positions up to which order was final at a clean stop, for streams where {@code stoppedMs} isn't
     *     enough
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

        /** True if the newest acknowledged entries may be missing in the Redis with this run id. */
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
     * The marks by which a single server compares its directory with an external Redis. Older versions drop them. Each is 0 if unknown.
     *
     * @param writes rises with each write of this file; Redis gets it afterwards
     * @param beat the last heartbeat, a periodic write of the server, that Redis had confirmed
     * @param start the mark that the writer's start has left in Redis
     */
    public record Progress(long writes, long beat, long start) {
        public static final Progress NONE = new Progress(0, 0, 0);
    }

    /**
     * The reservation that was written last, or null if there never was one.
     *
     * @throws ArchiveException if there is a file that can't be read. That never counts as "nothing", because ids could be given twice
     */
    public synchronized @Nullable Reservation read() {
        try {
            JsonObject json = new JsonObject(Files.readString(file));
            if (json.getInteger("format", 0) != FORMAT || json.getLong("high_ms") == null) {
                throw new IOException("its format isn't known");
            }
            highestMs = json.getLong("highest_ms", 0L);
            lastRunMs = json.getLong("last_run_ms", 0L);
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
     * Adopts the reservation of another data directory, unless the text is empty. No write is fsynced from now on,
     * because the next server gets the text in the same way.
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
     * The highest reservation limit that was ever read or written; 0 if the file is of a version that didn't know
     * {@link AcknowledgedFile}.
     */
    public synchronized long highestMs() {
        return highestMs;
    }

    /**
     * The writer's clock time, as last read or written; 0 if unknown. Older versions drop it. Doesn't block; any
     * thread.
     */
    public long lastRunMs() {
        return lastRunMs;
    }

    /** Sets the clock whose time is stored with each later reservation. */
    public void setRunClock(LongSupplier believedMs) {
        runsAtMs = believedMs;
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

    /** The text of a reservation that follows the present one, for {@link #restore}. Doesn't block; any thread. */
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
        long runMs = runsAtMs.getAsLong();
        if (runMs != 0) {
            json.put("last_run_ms", runMs);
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

    /** Replaces the reservation, which is on disk when the call returns. */
    public void write(Reservation reservation) {
        write(reservation, before -> Progress.NONE);
    }

    /** Replaces the reservation, and stores the progress that {@code advance} derives from the present one. */
    public synchronized void write(Reservation reservation, UnaryOperator<Progress> advance) {
        Progress next = advance.apply(progress);
        highestMs = Math.max(highestMs, reservation.highMs());
        try {
            Disk.replace(file, format(reservation, next), forced);
            progress = next;
            written = reservation;
            lastRunMs = runsAtMs.getAsLong();
        } catch (IOException e) {
            throw Disk.failed("the reservation of ids in " + file + " can't be written", e);
        }
    }

    /** Writes the reservation of this process again, with the next progress. Does nothing before the first write, or after a stop. */
    public synchronized void rewrite(UnaryOperator<Progress> advance) {
        if (written != null && !written.clean()) {
            write(written, advance);
        }
    }
}
