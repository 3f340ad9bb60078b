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
 * The life cycles of the shards on this node. The running instance of a shard is called its <i>server</i>. A server
 * isn't stopped while it starts, and isn't started while it stops. No epoch is started twice, so a new server never
 * looks like its predecessor. Owned by the node's event loop.
 *
 * <p>A failed start has two effects. The node is <i>closed</i> for a while, which means that it accepts no shards
 * ({@link #failedMs}, {@link #closedMs}). And the shard <i>pauses</i> before it asks for its next epoch
 * ({@link #pausing}). That pause is short and fixed, unless this node's primary of Redis is outdated. It then doubles
 * with each failure ({@link #backoffMs}), and the node stays closed for as long.
 */
final class ShardLifecycles {
    private static final Logger LOG = LoggerFactory.getLogger(ShardLifecycles.class);
    /** Time after a failed start in which the node accepts no shards. */
    private static final long CLOSED_MS_MIN = 2_000;
    /**
     * Limit for that time. It doubles with each prepared start that fails, because each of these took a shard from a
     * node that served it well.
     */
    private static final long CLOSED_MS_MAX = 60_000;
    /** Pause after a failed start, before the shard gets its next epoch. */
    private static final long START_AGAIN_MS = 500;
    /**
     * Limit for the pause after a failed start. The pause doubles while the node is connected to an outdated primary of
     * Redis, which only an operator or a failover ends.
     */
    private static final long START_AGAIN_MS_MAX = 8_000;
    /** Time for which a finished flush counts as recent. */
    private static final long FLUSHED_MS = 5_000;
    /** Pause after a preparation that failed. */
    private static final long PREPARE_AGAIN_MS = 1_000;

    private final ShardHost host;
    private final EventLoop loop;
    private final Clock clock;

    /** Called after each change of a server's stage, and when a flush or a preparation has ended. */
    private final Runnable onChange;

    /** Called when a stop begins, before the server gets the request to stop. */
    private final Runnable onStop;

    private final SortedMap<Integer, Hosted> shards = new TreeMap<>();

    /** The last epoch that was started here, for each shard. */
    private final Map<Integer, Long> startedEpochs = new HashMap<>();

    /**
     * Shards that are about to leave, each with the end time of its last flush; {@link Long#MAX_VALUE} while the flush
     * runs.
     */
    private final Map<Integer, Long> flushedMs = new HashMap<>();

    /** The offered shards whose preparation is running, or has failed and must not be repeated yet. */
    private final Set<Integer> preparing = new HashSet<>();

    /** The offered shards that are ready to start here, with their next epochs. The node's line lists them. */
    private final SortedMap<Integer, Long> prepared = new TreeMap<>();

    /** The last epoch that was prepared for each shard, also after its offer has ended. */
    private final Map<Integer, Long> preparedEpochs = new HashMap<>();
    /** Shards in the pause after a failed start. */
    private final Set<Integer> pausing = new HashSet<>();

    /** The last pause of each shard whose start failed because it has left this node's primary of Redis. */
    private final Map<Integer, Long> backoffMs = new HashMap<>();

    /** A description of the last failed start. */
    private String failure = "";

    /** The current time after a failed start in which the node accepts no shards. */
    private long closedMs = CLOSED_MS_MIN;

    /** The time of the last failed start. */
    private long failedMs = Long.MIN_VALUE / 2;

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

    /** @param sinceMs time at which the stage began, or made its last progress */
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
                .filter(shard -> !host.waitsForTier(shard.getKey()))
                .map(Map.Entry::getValue)
                .filter(hosted -> hosted.stage == Stage.STARTING && nowMs() - hosted.sinceMs < ShardHost.STUCK_MS)
                .count();
    }

    /**
     * The shards that wait for the tier, or whose start has just failed for that reason, with their last epochs here.
     */
    SortedMap<Integer, Long> waiting() {
        SortedMap<Integer, Long> waiting = new TreeMap<>(startedEpochs);
        waiting.keySet().removeIf(shard -> !host.waitsForTier(shard));
        return waiting;
    }

    /** True while the node accepts no shards, because a start has failed. */
    boolean failedLately() {
        return nowMs() - failedMs < closedMs || pausing.stream().anyMatch(this::backsOff);
    }

    /** True while a shard pauses after a start that failed because the shard has left this node's primary of Redis. */
    boolean backsOff(int shard) {
        return pausing.contains(shard) && backoffMs.containsKey(shard);
    }

    /**
     * The reason why the last start failed, while that keeps shards from this node or the next start is running;
     * otherwise empty.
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

    /** Shards that start or stop, with their epochs, unless they are stuck. */
    SortedMap<Integer, Long> changing() {
        // First restart the timer of each start that has made progress. A stuck shard is left out of the node's line,
        // so that the other nodes take it over.
        shards.replaceAll((shard, hosted) -> hosted.stage == Stage.STARTING && host.progress(shard) != hosted.progress
                ? new Hosted(hosted.epoch, hosted.stage, host.progress(shard), nowMs())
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
     * Returns true if a flush of a served shard has ended recently, even without success. Otherwise starts one, unless
     * one is running.
     */
    boolean ensureFlushed(int shard) {
        Long endedMs = flushedMs.get(shard);
        // MAX_VALUE, for a running flush, also counts as recent here, so no second one starts.
        if (endedMs != null && endedMs > nowMs() - FLUSHED_MS) {
            return endedMs != Long.MAX_VALUE;
        }
        flushedMs.put(shard, Long.MAX_VALUE);
        host.flush(shard)
                .onComplete(done -> loop.post(() -> {
                    flushedMs.put(shard, nowMs());
                    onChange.run();
                }));
        return false;
    }

    /** Offered shards that could start here at once, with their next epochs. */
    SortedMap<Integer, Long> prepared() {
        return new TreeMap<>(prepared);
    }

    /** Prepares the starts of the offered shards, under the epochs given. Forgets those that aren't offered any more. */
    void prepare(Map<Integer, Long> offered) {
        prepared.entrySet().retainAll(offered.entrySet());
        offered.forEach((shard, epoch) -> {
            if (canStart(shard, epoch) && !prepared.containsKey(shard) && preparing.add(shard)) {
                host.prepare(shard, epoch).onComplete(done -> loop.post(() -> prepared(shard, epoch, done)));
            }
        });
    }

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

    /** True if another server has taken Redis or the tier from a served shard for good. */
    boolean isFenced(int shard) {
        return host.isFenced(shard);
    }

    /** Starts a shard's server; see {@link #canStart}. */
    void start(int shard, long epoch, boolean doubted) {
        startedEpochs.put(shard, epoch);
        enter(shard, epoch, Stage.STARTING);
        LOG.info("starting shard {} under epoch {}", shard, epoch);
        host.start(shard, epoch, doubted)
                .onComplete(done -> loop.post(() -> {
                    if (done.succeeded()) {
                        enter(shard, epoch, Stage.SERVING);
                        closedMs = CLOSED_MS_MIN;
                        backoffMs.remove(shard);
                        // Keep the text of another shard's failed start while that keeps the node closed.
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

    private void failed(int shard, long epoch) {
        shards.remove(shard);
        failedMs = nowMs();
        // This start was prepared for a hand-over, so it has taken the shard from a node that served it well.
        if (preparedEpochs.remove(shard, epoch)) {
            closedMs = Math.min(CLOSED_MS_MAX, 2 * closedMs);
        }
        pausing.add(shard);
        if (host.hasLeftPrimary(shard)) {
            backoffMs.merge(shard, START_AGAIN_MS, (last, first) -> Math.min(START_AGAIN_MS_MAX, 2 * last));
        } else {
            backoffMs.remove(shard);
        }
        loop.schedule(backoffMs.getOrDefault(shard, START_AGAIN_MS), () -> pausing.remove(shard));
    }

    /**
     * Stops the server of a served shard.
     *
     * @param next runs after the stop, while the shard still counts as stopping
     */
    void stop(int shard, boolean inOrder, Supplier<Future<Void>> next) {
        stop(shard, () -> host.stop(shard, inOrder), next);
    }

    /** Stops the server of a shard that no other node takes. {@code spentMs} of the shutdown's time are used up. */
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
