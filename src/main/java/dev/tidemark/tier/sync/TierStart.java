package dev.tidemark.tier.sync;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.tidemark.archive.ArchiveException;
import dev.tidemark.archive.StreamRecords;
import dev.tidemark.archive.data.DataDirectory;
import dev.tidemark.archive.data.ReservationFile;
import dev.tidemark.archive.shared.SharedQueue;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.settings.StreamSettings;
import dev.tidemark.runtime.Clock;
import dev.tidemark.runtime.Workers;
import dev.tidemark.tier.FormatMark;
import dev.tidemark.tier.ObjectStore;
import dev.tidemark.tier.StopMark;
import dev.tidemark.tier.StoreProbe;
import dev.tidemark.tier.StoreUrl;
import dev.tidemark.tier.TierListing;
import dev.tidemark.tier.TierOwner;
import dev.tidemark.tier.backup.Restore;
import dev.tidemark.tier.owner.Tier;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.WorkerExecutor;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The steps of a start that use the tier before the shard is built. They block, so they run {@link #onWorker}. A single
 * server takes one of three paths:
 *
 * <ul>
 *   <li>A new data directory is filled from the tier ({@link #fill}). The tier must be reachable for that.
 *   <li>A used data directory is compared with the tier, because its uploads must continue the tier's history. Two
 *       checks can refuse the start. {@link #unlessOutdated} finds out if <i>another</i> server has owned the tier
 *       since. {@link #unlessOlder} finds out if <i>this</i> server has uploaded more than the directory has, because
 *       the directory was replaced by an older copy of itself.
 *   <li>Without a tier, the directory must not depend on one that it had ({@link #withoutTier}).
 * </ul>
 *
 * <p>A server that stops with everything uploaded leaves a <i>marker</i> in the tier ({@link StopMark}). The marker
 * shows that no event is missing, and has that server's id reservation.
 */
public final class TierStart {
    private static final Logger LOG = LoggerFactory.getLogger(TierStart.class);

    private static final int WORKERS = 8;
    /** Longest time for a call on the tier's workers, which wait for another machine. */
    private static final long CALL_HOURS_MAX = 24;

    static final String OLDER_COPY =
            "the tier has events that this data directory lacks, as after an older copy of the directory."
                    + " Start on an empty data directory to go on from the tier, or give this one a tier.url of its own";

    private TierStart() {}

    static WorkerExecutor pool(Vertx vertx, String name, int threads) {
        return vertx.createSharedWorkerExecutor(name, threads, CALL_HOURS_MAX, TimeUnit.HOURS);
    }

    /** Runs a step that waits for the tier. */
    public static <T> Future<T> onWorker(Vertx vertx, Callable<T> step) {
        return onWorker(vertx, "tidemark-tier-start", WORKERS, step);
    }

    /** Runs a step in a pool of its own, so that it needn't wait for restores. */
    public static <T> Future<T> onWorker(Vertx vertx, String poolName, int threads, Callable<T> step) {
        WorkerExecutor pool = pool(vertx, poolName, threads);
        // Refer to the pool until the step has ended. Vert.x interrupts the threads of a pool that nobody refers to.
        return Workers.of(pool).call(step).eventually(pool::close);
    }

    /** Refuses a start without a tier if only a tier has the older events of the data directory. */
    public static DataDirectory withoutTier(DataDirectory data) {
        Path needed = data.path().resolve(Tier.NEEDED);
        if (Files.exists(needed)) {
            throw new IllegalStateException(
                    "tier.url is none, but older events of this data directory are only in the tier that it had."
                            + " Set tier.url as before. If nobody needs these events any more, remove " + needed);
        }
        return data;
    }

    /**
     * Tests the requests that the tier needs of a bucket. A store that only refuses deletions gets a warning.
     *
     * @param id distinguishes this server's test from those of others
     * @throws IOException naming what is missing, or if the store is unreachable
     */
    public static StoreUrl tryStore(StoreUrl url, ObjectStore store, String id, Path data) throws IOException {
        if (url.directory() == null) {
            StoreProbe probe = StoreProbe.of(store, id, data);
            if (!probe.isUsable()) {
                throw new IOException(probe.warning());
            }
            if (!probe.missing().isEmpty()) {
                LOG.warn("{}", probe.warning());
            }
        }
        return url;
    }

    /**
     * Fills a new data directory with the tier's streams, each with its newest events. If the tier has a valid marker
     * of a clean stop, the directory also gets its id reservation.
     *
     * @return the watermarks of the streams if there was such a marker; otherwise empty
     */
    public static Map<StreamRecord, Position> fill(
            StoreUrl url, ObjectStore store, StreamSettings defaults, DataDirectory data, Clock clock) {
        try {
            Restore restore = restore(tryStore(url, store, data.id(), data.path()), store, clock);
            LOG.info("the data directory is new: looking for streams in {}", url);
            FormatMark.check(store);
            data.fillArchive(directory -> {
                int streams = restore.run(directory, record -> neededMs(unlessSpread(record, "tier.url"), defaults));
                restore.findings().forEach(what -> LOG.error("{}: {}", url, what));
                restore.reserveUnusable(directory, false);
                restore.tombstones().forEach(new StreamRecords(directory)::create);
                LOG.info(
                        "the data directory is new: {} streams are taken from {}{}",
                        streams,
                        url,
                        restore.records().stream()
                                        .anyMatch(record -> record.id().name().isShared())
                                ? ", and the shared queue"
                                : "");
            });
            // The 0 is the shard epoch of a single server.
            StopMark mark = new TierOwner(store, data.id(), 0, data.path()).inherit(restore::hasAllOf);
            if (mark != null) {
                data.reservation().inherit(mark.reservation());
                LOG.info("the last server stopped in order, and the tier has all its events");
            }
            return mark == null ? Map.of() : restore.watermarks();
        } catch (IOException e) {
            throw new IllegalStateException(
                    "tier.url: a new data directory gets its streams from there, but " + e.getMessage(), e);
        }
    }

    /**
     * Refuses a spread stream, because a single server would serve one member as the whole stream.
     *
     * @param place where the record was found
     */
    @CanIgnoreReturnValue
    public static StreamRecord unlessSpread(StreamRecord record, String place) {
        if (record.fixed().spread() > 1) {
            throw new IllegalStateException(
                    place + " has a part of the spread stream '" + record.id().name()
                            + "', which only a cluster can serve. 'tidemark backup' and 'tidemark restore' bring it to a single server");
        }
        return record;
    }

    /**
     * Refuses a data directory that once owned the tier, if another server has owned the tier since. The directory
     * lacks that server's events and deletions. Also refuses a {@link ForeignTier}. If the tier is unreachable, the start continues.
     */
    public static DataDirectory unlessOutdated(ObjectStore store, DataDirectory data) {
        // The 0 is the shard epoch of a single server.
        TierOwner owner = new TierOwner(store, data.id(), 0, data.path());
        try {
            // Lists the claims, which whyOutdated() needs.
            var unused = owner.listNewestClaim();
            String why = owner.whyOutdated();
            why = why.isEmpty() ? ForeignTier.whyRefused(store, data) : why;
            if (!why.isEmpty()) {
                throw new IllegalStateException("tier.url: " + why);
            }
        } catch (IOException unreachable) {
            LOG.debug("the owner of the tier is looked at before the first upload: {}", unreachable.getMessage());
        }
        return data;
    }

    /**
     * Refuses a data directory that is an older copy of the one that has filled the tier, as after a disk was restored
     * from a snapshot. The server would assign ordinals that the tier has already for other events. If the tier is
     * unreachable, the start continues.
     *
     * @param archived the newest event in the archives of this directory's streams, without the shared queue
     */
    public static DataDirectory unlessOlder(
            ObjectStore store, DataDirectory data, SharedQueue queue, Position archived) {
        ReservationFile.Reservation reserved = data.reservation().read();
        String reservation = data.reservation().text();
        try {
            // The first sign of an older copy: the tier's shared queue has entries that this directory never had.
            boolean isOlder = !queue.inTier().continuesCopy();
            // The 0 is the shard epoch of a single server.
            TierOwner owner = new TierOwner(store, data.id(), 0, data.path());
            var unused = owner.listNewestClaim();
            // listNewestClaim() has listed the claims, from which the marker is read. Nothing was restored that could
            // be compared with the marker, so accept any.
            StopMark mark = owner.newestMark(any -> true);
            // The second sign: this server has uploaded an event that the directory lacks now, and the event's time is
            // at or above the directory's id reservation. This copy of the directory can't have assigned such an event
            // id, so a later copy has. That check needs a full listing. Skip it if the tier has the marker of this very
            // directory's last stop.
            if (!isOlder
                    && reserved != null
                    && (mark == null || !mark.reservation().equals(reservation))) {
                Position uploaded = owner.newestUploaded(TierListing.of(store));
                isOlder = uploaded.isAfter(archived) && uploaded.ms() >= reserved.highMs();
            }
            if (isOlder) {
                throw new IllegalStateException("tier.url: " + OLDER_COPY);
            }
        } catch (IOException | ArchiveException unreachable) {
            LOG.debug(
                    "the tier is compared with the data directory before the first upload: {}",
                    unreachable.getMessage());
        }
        return data;
    }

    /** Creates a restore that logs its progress, and any damage that it finds. */
    public static Restore restore(StoreUrl url, ObjectStore store, Clock clock) {
        return new Restore(
                store,
                stream -> {
                    if (stream.lost() > 0 || !stream.damage().isEmpty()) {
                        LOG.error("{}: the tier lacks {} events: {}", stream.stream(), stream.lost(), stream.damage());
                    }
                },
                clock,
                state -> LOG.info("{}: {}", url, state));
    }

    /**
     * How far before a stream's last event a restore for a start begins; {@link Long#MAX_VALUE} for all events.
     *
     * <p>Two kinds of archives need all events. If an adopted stream's Redis key is recreated, the stream's folder is
     * renamed, and becomes a read-only stream. The tier's objects aren't renamed with it, so the folder must have the
     * whole history. And any entry of the shared queue may be the only one with some young stream's events.
     */
    public static long neededMs(StreamRecord record, StreamSettings defaults) {
        if (record.id().generation().isAdopted() || record.id().name().isShared()) {
            return Long.MAX_VALUE;
        }
        // The stream's own settings replace the server's defaults. The other defaults are adjusted if they conflict.
        return Restore.neededMs(defaults.givingWayTo(record.settings()));
    }
}
