package dev.tidemark.cluster;

import dev.tidemark.backend.Backend;
import dev.tidemark.backend.Health;
import dev.tidemark.read.Reads;
import dev.tidemark.remote.ServedShard;
import dev.tidemark.runtime.CallerContext;
import dev.tidemark.runtime.Clock;
import dev.tidemark.runtime.VertxContexts;
import dev.tidemark.shard.Departure;
import dev.tidemark.shard.Machine;
import dev.tidemark.shard.Shard;
import dev.tidemark.shard.ShardOptions;
import dev.tidemark.shard.TierWait;
import dev.tidemark.spread.LocalMembers;
import dev.tidemark.spread.MemberCalls;
import dev.tidemark.spread.SpreadPorts;
import dev.tidemark.tier.ClusterTier;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Implements {@link ShardHost}: prepares, starts and stops the shards of this node, when {@link Node} asks for it. A
 * <i>server</i> is the running instance of a shard under one epoch. Each has a data directory of its own. Each also
 * runs in a Vert.x deployment of its own, so that undeploying it ends its timers and threads.
 *
 * <p>A shard that comes by a hand-over and later leaves by one goes through four calls:
 *
 * <ol>
 *   <li>{@link #prepare} creates the server, and copies the archives from the tier while the old owner still serves.
 *       This <i>preparation</i> is discarded if no start follows. After an owner's death, there is no preparation.
 *   <li>{@link #start} takes the shard over, and lets it receive requests.
 *   <li>{@link #flush} folds and uploads the events, so that the next owner finds most of them in the tier.
 *   <li>{@link #stop} takes the shard out of service, and releases its streams to the next owner.
 * </ol>
 *
 * <p>If fetching the archives would take long, a start may result in an <i>interim</i> server, which serves from Redis
 * alone. This class then prepares a <i>successor</i> for the next epoch, which fetches the archives into a directory of
 * its own. Once that is ready, the node stops the interim server and starts the successor.
 *
 * <p>Owned by one event loop. Any thread may call the methods that only report a state, such as {@link #progress},
 * {@link #isFenced} and {@link #trouble}.
 */
public final class LocalShards implements ShardHost, ShardHost.Status {
    private static final Logger LOG = LoggerFactory.getLogger(LocalShards.class);
    private static final int FLUSH_SECONDS_MAX = 3;

    /**
     * Pause before a flush, which is the first step of a hand-over. It leaves time for the previously moved shard to
     * open its streams, which its clients are waiting for.
     */
    private static final long MOVE_PAUSE_MS = 300;

    /** Longest time for which a prepared server is kept without being started. */
    private static final long PREPARED_MS_MAX = 60_000;

    /** Pause before a failed preparation of a successor is retried. */
    private static final long FETCH_AGAIN_MS = 1_000;
    /**
     * Time for which a shard still counts as waiting for the tier, after its start has failed for that reason. This
     * bridges the pause until the next start, so that the cluster's status keeps showing the cause.
     */
    private static final long WAITING_MS = 5_000;
    /** Time for the last folds and uploads if earlier steps have used up {@code shutdown_timeout}. */
    private static final long LAST_FOLD_MS_MIN = 1_000;

    /** The configuration and wiring that the process supplies for its shards. */
    public interface Settings {
        ShardOptions options(int shard, long epoch);

        /** Builds the checks and metrics of a shard that has started. */
        Health health(HostedShard started);

        long shutdownTimeoutMs();
    }

    private final Vertx vertx;
    private final Settings settings;
    private final Machine machine;
    private final Clock clock;

    private final ShardDirectories directories;

    /** The newest server of each shard, from its preparation to its stop. */
    private final Map<Integer, Deployed> shards = new ConcurrentHashMap<>();

    /** The servers that are prepared to replace interim ones. */
    private final Map<Integer, Deployed> successors = new ConcurrentHashMap<>();

    /** The servers that take requests of clients, by the number of their shard. Any thread reads. */
    private final Map<Integer, Backend> served = new ConcurrentHashMap<>();

    /** The same servers, with the interfaces that other nodes call. Empty without {@link #join}. Any thread reads. */
    private final Map<Integer, ServedShard> called = new ConcurrentHashMap<>();

    /** The ports by which a shard here calls the shards on any node; null until {@link #join}. */
    private volatile @Nullable Joined cluster;

    private record Joined(SpreadPorts ports, Reads reads) {}

    /** The last time at which each shard's start failed because the tier was unreachable. Any thread reads. */
    private final Map<Integer, Long> tierFailedAtNs = new ConcurrentHashMap<>();

    /**
     * The shards whose last start failed because this node's Redis is an outdated primary. A failover has replaced that
     * Redis, and the tier shows that the shard has had an owner on the new primary.
     */
    private final Set<Integer> onOutdatedPrimary = ConcurrentHashMap.newKeySet();

    /** The last stop of each shard's server, which may still be running. */
    private final Map<Integer, Future<Void>> stops = new ConcurrentHashMap<>();

    /**
     * @param data the directory of the node
     * @param count number of shards in the cluster
     */
    public LocalShards(Machine machine, Path data, int count, Settings settings) {
        this.machine = machine;
        vertx = machine.vertx();
        this.settings = settings;
        clock = machine.clock();
        directories = new ShardDirectories(machine, data, count, settings, this::isUsed);
    }

    /** The server of a shard under one epoch. */
    private final class Deployed extends VerticleBase {
        private final long epoch;
        private final Path data;
        private final HostedShard server;

        /**
         * The end of the chain of work on this server's files: the stop of the shard's previous server, the clearing of
         * the directory, and each preparation. New work is appended to the chain, and the start waits for all of it.
         */
        private Future<Void> prepared = Future.succeededFuture();

        /** The removal of the shard's other directories, which follows the start. The stop ends only after it. */
        private Future<?> cleanedUp = Future.succeededFuture();

        private boolean started;
        /**
         * Number of calls of {@link #prepare} for this server. A shard may be offered again, which repeats the
         * preparation. Each call sets a timer that discards the server, and only the timer of the last call applies.
         */
        private int preparations;
        /** Time at which the files were last brought up to date with the tier. */
        private volatile long copiedNs = clock.monotonicNs();

        /** True if the last flush reached the tier. */
        private volatile boolean flushed;

        /** True once the successor of this interim server is prepared, so that this server can stop. */
        private volatile boolean isReplaced;

        Deployed(ShardOptions options, long epoch) {
            this.epoch = epoch;
            data = options.data();
            server = new HostedShard(machine, options, epoch);
        }

        /** Calls the server inside its deployment. The result comes on the caller's context. */
        Future<Void> call(Function<HostedShard, Future<Void>> task) {
            Promise<Void> done = CallerContext.of(vertx).promise();
            context.runOnContext(here -> task.apply(server).onComplete(done));
            return done.future();
        }
    }

    /** The name of a shard's folder, in a node's directory and in the tier. */
    public static String folder(int shard) {
        return ClusterTier.folder(shard);
    }

    public Map<Integer, Backend> served() {
        return Collections.unmodifiableMap(served);
    }

    public Map<Integer, ServedShard> called() {
        return Collections.unmodifiableMap(called);
    }

    /** Lets the shards take calls, and call other shards. Call this before any shard starts. */
    public void join(SpreadPorts all, Reads reads) {
        cluster = new Joined(all, reads);
    }

    /** The members of spread streams in a shard; null unless it is served here. Any thread. */
    public @Nullable LocalMembers members(int number) {
        ServedShard shard = called.get(number);
        return shard == null ? null : (LocalMembers) shard.own(MemberCalls.class);
    }

    /** Lets a started server take requests of clients, and calls of other nodes. */
    private void serve(int number, HostedShard server) {
        Joined all = cluster;
        if (all == null) {
            served.put(number, server.shard().backend(settings.health(server)));
        } else {
            Shard.InCluster parts = server.shard().serve(number, all.ports, all.reads, settings.health(server));
            called.put(number, new ServedShard(parts.calls()));
            served.put(number, parts.backend());
        }
    }

    /**
     * Returns the shard's server for an epoch: the prepared one if there is one, and otherwise a new one. A server that
     * was prepared for another epoch is discarded.
     */
    private Deployed of(int number, long epoch) {
        Deployed known = shards.get(number);
        if (known != null) {

            if (known.epoch == epoch) {
                return known;
            }
            discard(number, known);
        }

        // The successor of an interim server is used if the shard gets exactly the epoch that it was prepared for.
        Deployed successor = successors.remove(number);
        if (successor != null && successor.epoch == epoch) {
            shards.put(number, successor);
            return successor;
        }
        if (successor != null) {
            throwAway(number, successor);
        }
        Deployed fresh = new Deployed(settings.options(number, epoch), epoch);
        // The new server waits for the stop of the shard's previous one. If there was none, fresh.prepared serves as an
        // already completed future.
        Future<Void> vacated = stops.getOrDefault(number, fresh.prepared);
        // Clear the directory, because an earlier process may have had the same epoch if Redis has lost the table
        // since.
        fresh.prepared = vacated.transform(ended -> directories.remove(fresh.data));
        shards.put(number, fresh);
        return fresh;
    }

    @Override
    public Future<Void> flush(int number) {
        Deployed shard = Objects.requireNonNull(shards.get(number));
        return vertx.timer(MOVE_PAUSE_MS)
                .compose(
                        rested -> shard.call(server -> server.shard().handOver().flush()))
                .timeout(FLUSH_SECONDS_MAX, TimeUnit.SECONDS)
                .andThen(done -> shard.flushed = done.succeeded());
    }

    @Override
    public Future<Void> prepare(int number, long epoch) {
        Deployed shard = of(number, epoch);
        shard.prepared = shard.prepared.transform(ended -> shard.server.prepare());
        int preparation = ++shard.preparations;
        return shard.prepared.andThen(ended -> {
            if (ended.succeeded()) {
                shard.copiedNs = clock.monotonicNs();
            }
            long ageMs = (clock.monotonicNs() - shard.copiedNs) / 1_000_000;
            // Discard the preparation if no start follows. Its age counts from the last successful copy, because the
            // files may have payloads that were erased since.
            vertx.setTimer(preparedMs(ageMs), timer -> expire(number, epoch, preparation));
        });
    }

    /**
     * Returns the time from now after which an unused preparation is discarded. That is {@link #PREPARED_MS_MAX}, or
     * less if the files must be gone sooner because of the deadline for erasures.
     *
     * @param ageMs time since the files were copied from the tier
     */
    private long preparedMs(long ageMs) {
        return Math.max(1, Math.min(PREPARED_MS_MAX, directories.keptMs() - ageMs));
    }

    /** Discards a prepared server, unless it was started, replaced or prepared again since the timer was set. */
    private void expire(int number, long epoch, int preparation) {
        Deployed shard = shards.get(number);
        if (shard != null && shard.epoch == epoch && !shard.started && shard.preparations == preparation) {
            discard(number, shard);
        }
    }

    /** Closes and removes the files of a server that was prepared, but never started. */
    private void discard(int number, Deployed shard) {
        throwAway(number, shard);
        shards.remove(number);
    }

    /** Stops a server that never started, once its preparation has ended, and removes its directory. */
    private void throwAway(int number, Deployed shard) {
        // The next server must wait for this clean-up, and also for any stop that was running before it.
        Future<Void> before = stops.getOrDefault(number, Future.succeededFuture());
        recordStop(
                number,
                shard.prepared
                        .transform(ended -> shard.server.stop())
                        .compose(stopped -> directories.remove(shard.data))
                        .eventually(() -> before));
    }

    /** Fetches the archives for the server that replaces an interim one. Retries as long as the interim server runs. */
    private void prepareSuccessor(int number, Deployed shard) {
        TierWait interim = shard.server.shard().interim().orElse(null);
        if (interim == null || !shard.equals(shards.get(number))) {
            return;
        }
        shard.server
                .claimTier()
                .compose(claimed -> {
                    // The tier has accepted the interim owner's claim, so it works. The empty text clears any earlier
                    // failure.
                    interim.tierFails("");
                    return shard.equals(shards.get(number))
                            ? prepareAfter(number, shard.epoch)
                            : Future.failedFuture("the shard has left");
                })
                .onComplete(prepared -> shard.isReplaced = true, failure -> {
                    LOG.debug("the archives of shard {} are fetched later", number, failure);
                    interim.tierFails(String.valueOf(failure.getMessage()));
                    vertx.setTimer(FETCH_AGAIN_MS, timer -> prepareSuccessor(number, shard));
                });
    }

    /** Prepares the server of the next epoch, which replaces the interim one of {@code epoch}. */
    private Future<Void> prepareAfter(int number, long epoch) {
        Deployed next = successors.computeIfAbsent(number, none -> {
            Deployed fresh = new Deployed(settings.options(number, epoch + 1), epoch + 1);
            fresh.prepared = directories.remove(fresh.data);
            return fresh;
        });
        next.prepared = next.prepared.transform(ended -> next.server.prepareAfterInterim());
        return next.prepared;
    }

    @Override
    public boolean isReplaced(int number) {
        return Objects.requireNonNull(shards.get(number)).isReplaced;
    }

    /** Discards a successor that hasn't been started. */
    private void dropSuccessor(int number, @Nullable Deployed successor) {
        if (successor != null && successors.remove(number, successor)) {
            throwAway(number, successor);
        }
    }

    /** Records a shard's running stop, for which its next server must wait. */
    private void recordStop(int number, Future<Void> end) {
        // Use a separate future, because a composed one would keep the server in memory.
        Promise<Void> gone = Promise.promise();
        end.onComplete(gone);
        stops.put(number, gone.future());
    }

    @Override
    public Future<Void> start(int number, long epoch, boolean doubted) {
        long beganNs = clock.monotonicNs();
        Deployed shard = of(number, epoch);
        shard.started = true;
        onOutdatedPrimary.remove(number);
        // Switch to the caller's context. A successor was prepared in the interim server's deployment, which is about
        // to end.
        return CallerContext.of(vertx)
                .here(shard.prepared)
                .transform(ended -> vertx.deployVerticle(shard))
                .compose(deployed -> unlessStuck(shard, shard.call(server -> server.start(doubted))))
                .andThen((ready, failure) -> {
                    if (failure != null && shard.server.hasLeftPrimary()) {
                        onOutdatedPrimary.add(number);
                    }
                    if (failure != null && shard.server.waitsForTier()) {
                        tierFailedAtNs.put(number, clock.monotonicNs());
                    } else if (failure == null) {
                        tierFailedAtNs.remove(number);
                        serve(number, shard.server);
                        // removeOthers() deletes all of the shard's directories but this one. So it must end before a
                        // successor or the shard's next server creates its directory.
                        shard.cleanedUp = directories.removeOthers(shard.data);
                        shard.cleanedUp.onComplete(removed -> prepareSuccessor(number, shard));
                        LOG.info(
                                "shard {} is here, epoch {}, after {} ms{}",
                                number,
                                epoch,
                                (clock.monotonicNs() - beganNs) / 1_000_000,
                                shard.server.shard().interim().isEmpty()
                                        ? ""
                                        : "; Redis alone serves until the archives are fetched");
                    }
                })
                .recover(failure -> stop(number, /* inOrder= */ false)
                        .eventually(() -> directories.remove(shard.data))
                        .transform(ended -> Future.failedFuture(failure)));
    }

    /** Returns the result of a start, or fails if the start makes no progress for a long time. */
    private Future<Void> unlessStuck(Deployed shard, Future<Void> start) {
        long before = shard.server.progress();
        return VertxContexts.timeout(start, STUCK_MS).recover(failure -> {
            if (start.isComplete()) {
                return start;
            }
            return shard.server.progress() != before
                    ? unlessStuck(shard, start)
                    : Future.failedFuture("its start has made no progress for " + STUCK_MS / 1_000 + " s");
        });
    }

    @Override
    public long progress(int number) {
        Deployed shard = shards.get(number);
        return shard == null ? 0 : shard.server.progress();
    }

    @Override
    public boolean isFenced(int number) {
        return server(number).isFenced();
    }

    @Override
    public boolean isForgotten(int number) {
        return server(number).shard().isForgotten();
    }

    @Override
    public boolean waitsForTier(int number) {
        Deployed shard = shards.get(number);
        Long failedNs = tierFailedAtNs.get(number);
        return (shard != null && shard.server.waitsForTier())
                || (failedNs != null && clock.monotonicNs() - failedNs < TimeUnit.MILLISECONDS.toNanos(WAITING_MS));
    }

    @Override
    public boolean hasLeftPrimary(int number) {
        return onOutdatedPrimary.contains(number);
    }

    @Override
    public Status status() {
        return this;
    }

    @Override
    public String trouble() {
        return directories.trouble();
    }

    /** Checks the disk, and removes unused directories if they are old or the disk is full. Blocking I/O. */
    public void checkDisk() {
        directories.checkDisk();
    }

    /** True if a directory belongs to a server or successor of the shard, or if a stop of that shard is running. */
    private boolean isUsed(int number, Path directory) {
        return Stream.of(successors, shards)
                        .map(servers -> servers.get(number))
                        .anyMatch(shard ->
                                shard != null && shard.data.getFileName().equals(directory.getFileName()))
                || !stops.getOrDefault(number, Future.succeededFuture()).isComplete();
    }

    /** The server of a served shard. */
    public HostedShard server(int number) {
        return Objects.requireNonNull(shards.get(number)).server;
    }

    @Override
    public boolean isInterim(int number) {
        return server(number).shard().interim().isPresent();
    }

    @Override
    public boolean isFetching(int number) {
        TierWait interim = server(number).shard().interim().orElse(null);
        return interim != null && !interim.isTierFailing();
    }

    @Override
    public Future<Void> stop(int number, boolean inOrder) {
        return stop(number, inOrder, server -> server.leave(inOrder));
    }

    @Override
    public Future<Void> stopLast(int number, long spentMs) {
        Departure last = server(number).shard().departure();
        long leftMs = Math.max(LAST_FOLD_MS_MIN, settings.shutdownTimeoutMs() - spentMs);
        return stop(number, /* inOrder= */ true, server -> server.leaveLast(leftMs))
                .andThen(stopped -> {
                    if (last.hasLeftMark()) {
                        LOG.info("shard {} has stopped clean: its next start needs only the tier", number);
                    } else {
                        LOG.warn(
                                "shard {} still needs this Redis: a start without it may lose events, and announces a gap",
                                number);
                    }
                });
    }

    /**
     * Takes a shard out of service, runs {@code leave} to release its streams to the next owner, and then stops the
     * server.
     *
     * @param inOrder true for an orderly stop, which first responds to the appends in progress; false if the server has
     *     lost the shard already, or has failed to start
     */
    private Future<Void> stop(int number, boolean inOrder, Function<HostedShard, Future<Void>> leave) {
        served.remove(number);
        ServedShard calls = called.remove(number);
        if (calls != null) {
            calls.leave();
        }
        Deployed shard = Objects.requireNonNull(shards.remove(number));
        Future<Void> released = shard.call(leave);
        Future<Void> stopped = released.transform(ended -> shard.call(HostedShard::stop));
        // No server reuses a directory. After an orderly hand-over whose flush has reached the tier, remove it at once.
        // Otherwise it may have the only copy of some events, so it stays until the shard comes back, or until it is
        // too old.
        boolean handedOver = inOrder && shard.flushed;
        recordStop(
                number,
                stopped.eventually(() -> vertx.undeploy(shard.deploymentID()))
                        .compose(ended -> handedOver && released.succeeded()
                                ? directories.remove(shard.data)
                                : Future.succeededFuture())
                        .eventually(() -> shard.cleanedUp));
        Deployed successor = successors.get(number);
        if (successor != null && shard.isReplaced) {
            // The successor must wait for this stop, because its start removes the shard's other directories. It is
            // discarded if it isn't started in time.
            successor.prepared = successor.prepared.eventually(() -> stopped);
            stopped.onComplete(ended -> vertx.setTimer(preparedMs(0), timer -> dropSuccessor(number, successor)));
        } else {
            dropSuccessor(number, successor);
        }
        // After an orderly hand-over, the next owner can start as soon as the streams are released.
        return inOrder ? released : stopped;
    }

    /** Discards all preparations, and completes once all stops have ended. */
    public Future<?> close() {
        successors.forEach(this::dropSuccessor);
        shards.forEach((number, shard) -> {
            if (!shard.started && shard.prepared.isComplete()) {
                discard(number, shard);
            }
        });
        return Future.join(List.copyOf(stops.values()));
    }
}
