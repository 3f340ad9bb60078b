package dev.tidemark.cluster;

import dev.tidemark.runtime.Clock;
import dev.tidemark.runtime.EventLoop;
import io.vertx.core.AsyncResult;
import io.vertx.core.Future;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks which shards are starting, serving or stopping on this node. {@link Node} decides what should happen, and
 * {@link ShardHost} does the work. This class lies between the two: it calls the host, and remembers the results for
 * the node's next decision. Owned by the node's event loop.
 *
 * <p>A shard's <i>server</i> is its running instance under one epoch. It has these stages:
 *
 * <pre>
 *   (none) ──start──> STARTING ──> SERVING ──stop──> STOPPING ──> (none)
 *                        '──the start fails──> (none)
 * </pre>
 *
 * <p>No epoch is started twice. So after a stop or a failed start, the shard needs its next epoch before it can start
 * here again.
 *
 * <p><b>A hand-over</b> from node A to node B uses this class on both nodes:
 *
 * <ol>
 *   <li>A <i>flushes</i> the shard: it folds and uploads the events, and keeps serving ({@link #ensureFlushed}).
 *   <li>A <i>offers</i> the shard to B. The offer is a field of A's line in the cluster's table.
 *   <li>B <i>prepares</i> the start: it copies the shard's archives from the tier ({@link #prepare}). B's line then
 *       lists the shard as prepared.
 *   <li>A stops its server, and assigns the next epoch to B ({@link #stop}).
 *   <li>B starts its server, which then copies only what has changed in the tier ({@link #start}).
 * </ol>
 *
 * <p><b>A failed start</b> has two effects:
 *
 * <ul>
 *   <li>The <em>node</em> accepts no shards for a while, so other nodes get them ({@link #failedLately}).
 *   <li>The <em>shard</em> pauses before it gets its next epoch, so the start isn't retried in a tight loop.
 * </ul>
 *
 * <p>One cause of failure is special: this node's Redis is an <i>outdated primary</i>. That means that a failover has
 * replaced it, and the shard has had an owner on the new primary since. A quick retry can't help then. So the shard's
 * pause doubles with each failure, and the node accepts no shards during that pause either.
 */
final class ShardLifecycles {
    private static final Logger LOG = LoggerFactory.getLogger(ShardLifecycles.class);
    /** The first and usual value of {@link #notAcceptingForMs}. */
    private static final long NOT_ACCEPTING_MS_MIN = 2_000;
    /** The limit up to which {@link #notAcceptingForMs} doubles. */
    private static final long NOT_ACCEPTING_MS_MAX = 60_000;
    /** Pause after a failed start, before the shard gets its next epoch. */
    private static final long START_AGAIN_MS = 500;
    /** The limit up to which that pause doubles while this node is connected to an outdated primary. */
    private static final long START_AGAIN_MS_MAX = 8_000;
    /** Time for which a finished flush is recent enough for a hand-over. A later hand-over flushes again. */
    private static final long FLUSH_VALID_MS = 5_000;
    /** Pause after a preparation that failed. */
    private static final long PREPARE_AGAIN_MS = 1_000;

    private final ShardHost host;
    private final EventLoop loop;
    private final Clock clock;

    /** Called when a start, a stop or a flush has ended, and when a preparation has succeeded. */
    private final Runnable onChange;

    /** Called when a stop begins, before the server gets the request to stop. */
    private final Runnable onStop;

    /** The servers on this node, in any stage, by the number of their shard. */
    private final SortedMap<Integer, Hosted> shards = new TreeMap<>();

    /** The last epoch that was started here, for each shard. */
    private final Map<Integer, Long> startedEpochs = new HashMap<>();

    /**
     * For each shard that was flushed, the time at which its last flush ended; {@link Long#MAX_VALUE} while a flush
     * runs.
     */
    private final Map<Integer, Long> flushEndedAtMs = new HashMap<>();

    /** The offered shards whose preparation is running, or has failed and must not be repeated yet. */
    private final Set<Integer> preparing = new HashSet<>();

    /** The offered shards that are ready to start here, with their next epochs. The node's line lists them. */
    private final SortedMap<Integer, Long> prepared = new TreeMap<>();

    /**
     * The last epoch that was prepared for each shard. The old owner withdraws its offer when it stops, which removes
     * the shard from {@link #prepared}. This map keeps the entry, so that {@link #failed} can recognize the start of a
     * hand-over.
     */
    private final Map<Integer, Long> preparedEpochs = new HashMap<>();
    /** Shards in the pause after a failed start. */
    private final Set<Integer> pausing = new HashSet<>();

    /**
     * The length of the last pause of each shard whose last start failed on an outdated primary: 500 ms, 1 s, 2 s and
     * so on. Other shards have no entry.
     */
    private final Map<Integer, Long> backoffMs = new HashMap<>();

    /** A description of the last failed start, for operators. */
    private String failure = "";

    /**
     * The length of the time in which the node accepts no shards. That time begins at {@link #lastFailureAtMs}. The
     * length doubles with each failed hand-over to this node, and any successful start resets it.
     */
    private long notAcceptingForMs = NOT_ACCEPTING_MS_MIN;

    /** The monotonic time at which a start last failed; far in the past if none has. */
    private long lastFailureAtMs = Long.MIN_VALUE / 2;

    ShardLifecycles(ShardHost host, EventLoop loop, Clock clock, Runnable onChange, Runnable onStop) {
        this.onStop = onStop;
        this.host = host;
        this.loop = loop;
        this.clock = clock;
        this.onChange = onChange;
    }

    private enum Stage {
        STARTING,
        SERVING,
        STOPPING
    }

    /**
     * One server. It is <i>stuck</i> if it is starting or stopping, and {@code sinceMs} is {@link ShardHost#STUCK_MS}
     * ago.
     *
     * @param progress the last value of {@link ShardHost.Status#progress} that was seen during the start
     * @param sinceMs time at which the stage began, or at which {@code progress} last changed
     */
    private record Hosted(long epoch, Stage stage, long progress, long sinceMs) {}

    private long nowMs() {
        return clock.monotonicNs() / 1_000_000;
    }

    private void enter(int shard, long epoch, Stage stage) {
        shards.put(shard, new Hosted(epoch, stage, 0, nowMs()));
    }

    boolean has(int shard) {
        return shards.containsKey(shard);
    }

    boolean isEmpty() {
        return shards.isEmpty();
    }

    /** True if no server starts or stops. */
    boolean isSteady() {
        return shards.values().stream().allMatch(hosted -> hosted.stage == Stage.SERVING);
    }

    /** Number of starting servers, without those that are stuck or wait for the tier. */
    long starting() {
        return shards.entrySet().stream()
                .filter(shard -> !host.status().waitsForTier(shard.getKey()))
                .map(Map.Entry::getValue)
                .filter(hosted -> hosted.stage == Stage.STARTING && nowMs() - hosted.sinceMs < ShardHost.STUCK_MS)
                .count();
    }

    /**
     * The shards that wait for the tier, or whose start has just failed for that reason, with their last epochs here.
     */
    SortedMap<Integer, Long> waiting() {
        SortedMap<Integer, Long> waiting = new TreeMap<>(startedEpochs);
        waiting.keySet().removeIf(shard -> !host.status().waitsForTier(shard));
        return waiting;
    }

    /** True while the node accepts no shards, because a start has failed. */
    boolean failedLately() {
        return nowMs() - lastFailureAtMs < notAcceptingForMs || pausing.stream().anyMatch(this::backsOff);
    }

    /** True while a shard pauses after a start that failed on an outdated primary. */
    boolean backsOff(int shard) {
        return pausing.contains(shard) && backoffMs.containsKey(shard);
    }

    /**
     * The reason why the last start failed. It is reported as long as the node accepts no shards, or any server starts
     * or stops. After that, the result is empty.
     */
    String failure() {
        if (!failedLately() && isSteady()) {
            failure = "";
        }
        return failure;
    }

    /** Shards that are served here, with their epochs. */
    SortedMap<Integer, Long> serving() {
        SortedMap<Integer, Long> serving = new TreeMap<>();
        shards.forEach((shard, hosted) -> {
            if (hosted.stage == Stage.SERVING) {
                serving.put(shard, hosted.epoch);
            }
        });
        return serving;
    }

    /**
     * Lists the shards that are starting or stopping, with their epochs, for the node's line. A stuck shard is left
     * out, so that the other nodes take it over.
     */
    SortedMap<Integer, Long> changing() {
        // A slow start is not stuck while it makes progress, so record any progress first.
        shards.replaceAll((shard, hosted) ->
                hosted.stage == Stage.STARTING && host.status().progress(shard) != hosted.progress
                        ? new Hosted(hosted.epoch, hosted.stage, host.status().progress(shard), nowMs())
                        : hosted);
        SortedMap<Integer, Long> changing = new TreeMap<>();
        shards.forEach((shard, hosted) -> {
            if (hosted.stage != Stage.SERVING && nowMs() - hosted.sinceMs < ShardHost.STUCK_MS) {
                changing.put(shard, hosted.epoch);
            }
        });
        return changing;
    }

    /**
     * Returns true if a flush of a served shard has ended recently. Otherwise starts a flush unless one is running, and
     * returns false. The caller asks again after {@link #onChange}.
     *
     * <p>A failed flush counts as ended too. A flush only shortens the next owner's start, which finds the remaining
     * events in Redis.
     */
    boolean ensureFlushed(int shard) {
        Long endedMs = flushEndedAtMs.get(shard);
        // MAX_VALUE, for a running flush, also counts as recent here, so no second one starts.
        if (endedMs != null && endedMs > nowMs() - FLUSH_VALID_MS) {
            return endedMs != Long.MAX_VALUE;
        }
        flushEndedAtMs.put(shard, Long.MAX_VALUE);
        host.flush(shard)
                .onComplete(done -> loop.post(() -> {
                    flushEndedAtMs.put(shard, nowMs());
                    onChange.run();
                }));
        return false;
    }

    /** Offered shards that could start here at once, with their next epochs. */
    SortedMap<Integer, Long> prepared() {
        return new TreeMap<>(prepared);
    }

    /**
     * Begins to prepare each offered shard that isn't prepared yet, and forgets the prepared shards that aren't offered
     * any more.
     *
     * @param offered all shards that other nodes offer to this one now, each with the epoch under which it would start
     */
    void prepare(Map<Integer, Long> offered) {
        prepared.entrySet().retainAll(offered.entrySet());
        offered.forEach((shard, epoch) -> {
            if (canStart(shard, epoch) && !prepared.containsKey(shard) && preparing.add(shard)) {
                host.prepare(shard, epoch).onComplete(done -> loop.post(() -> prepared(shard, epoch, done)));
            }
        });
    }

    /** Records the result of a preparation. After a failure and a pause, {@link #prepare} may try again. */
    private void prepared(int shard, long epoch, AsyncResult<Void> done) {
        if (done.succeeded()) {
            preparing.remove(shard);
            prepared.put(shard, epoch);
            preparedEpochs.put(shard, epoch);
            onChange.run();
        } else {
            LOG.warn(
                    "shard {} can't come to this node now: {}",
                    shard,
                    done.cause().getMessage());
            loop.schedule(PREPARE_AGAIN_MS, () -> preparing.remove(shard));
        }
    }

    /** True if the shard has no server here, and the epoch is a new one. */
    boolean canStart(int shard, long epoch) {
        return !has(shard) && epoch > startedEpochs.getOrDefault(shard, 0L);
    }

    /** True if the shard's server under this epoch has ended or failed, so that the shard needs the next epoch. */
    boolean needsNextEpoch(int shard, long epoch) {
        return !has(shard) && !canStart(shard, epoch) && !pausing.contains(shard);
    }

    /** True if the shard's server here must stop, because another owner has shut it out of Redis or the tier. */
    boolean isFenced(int shard) {
        return host.status().isFenced(shard);
    }

    /**
     * Starts a shard's server. The caller has checked {@link #canStart}.
     *
     * @param doubted true if a node suspects that Redis has lost events which the previous owner acknowledged. The new
     *     server then reports a gap to readers, unless the tier shows that it has all events
     */
    void start(int shard, long epoch, boolean doubted) {
        startedEpochs.put(shard, epoch);
        enter(shard, epoch, Stage.STARTING);
        LOG.info("starting shard {} under epoch {}", shard, epoch);
        host.start(shard, epoch, doubted)
                .onComplete(done -> loop.post(() -> {
                    if (done.succeeded()) {
                        enter(shard, epoch, Stage.SERVING);
                        notAcceptingForMs = NOT_ACCEPTING_MS_MIN;
                        backoffMs.remove(shard);
                        // Keep the text of another shard's failed start while the node accepts no shards because of it.
                        failure = failedLately() ? failure : "";
                    } else {
                        LOG.warn(
                                "shard {} didn't start under epoch {}: {}",
                                shard,
                                epoch,
                                done.cause().getMessage());
                        failure = "shard " + shard + " didn't start: "
                                + done.cause().getMessage();
                        failed(shard, epoch);
                    }
                    onChange.run();
                }));
    }

    /** Records a failed start: the node accepts no shards for a while, and the shard pauses. */
    private void failed(int shard, long epoch) {
        shards.remove(shard);
        lastFailureAtMs = nowMs();
        // If this start was prepared, another node has stopped a working server for it. Each such failure interrupts
        // the shard's clients for nothing, so wait longer before accepting the next offer.
        if (preparedEpochs.remove(shard, epoch)) {
            notAcceptingForMs = Math.min(NOT_ACCEPTING_MS_MAX, 2 * notAcceptingForMs);
        }
        pausing.add(shard);
        if (host.status().hasLeftPrimary(shard)) {
            backoffMs.merge(shard, START_AGAIN_MS, (last, first) -> Math.min(START_AGAIN_MS_MAX, 2 * last));
        } else {
            backoffMs.remove(shard);
        }
        loop.schedule(backoffMs.getOrDefault(shard, START_AGAIN_MS), () -> pausing.remove(shard));
    }

    /**
     * Stops the server of a served shard.
     *
     * @param inOrder true for an orderly stop, which first responds to the appends in progress; false if the server has
     *     lost the shard already
     * @param next runs after the stop, even a failed one, while the shard still counts as stopping. A hand-over assigns
     *     the shard to its target here
     */
    void stop(int shard, boolean inOrder, Supplier<Future<Void>> next) {
        stop(shard, () -> host.stop(shard, inOrder), next);
    }

    /**
     * Stops the server of a shard that no other node takes, as when the cluster's last node shuts down.
     *
     * @param spentMs the part of {@code shutdown_timeout} that has already passed
     */
    void stopLast(int shard, long spentMs) {
        stop(shard, () -> host.stopLast(shard, spentMs), Future::succeededFuture);
    }

    private void stop(int shard, Supplier<Future<Void>> stop, Supplier<Future<Void>> next) {
        enter(shard, serving().getOrDefault(shard, 0L), Stage.STOPPING);
        // Route requests elsewhere before the server begins to refuse them.
        onStop.run();
        stop.get()
                .onFailure(error -> LOG.warn("shard {} didn't stop in order", shard, error))
                .transform(stopped -> next.get())
                .onComplete(done -> loop.post(() -> {
                    shards.remove(shard);
                    onChange.run();
                }));
    }
}
