package dev.tidemark.cluster;

import dev.tidemark.backend.ShardMap;
import dev.tidemark.event.StoredFormat;
import dev.tidemark.livelog.ClusterTable;
import dev.tidemark.livelog.ClusterTable.Owner;
import dev.tidemark.livelog.ClusterTable.Rows;
import dev.tidemark.livelog.redis.PrefixOwner;
import dev.tidemark.runtime.Clock;
import dev.tidemark.runtime.EventLoop;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * This process as a node of the cluster. The cluster has no leader: all nodes read one table in Redis, and each decides
 * for itself. The table has a <i>line</i> for each node ({@link NodeLine}), and a <i>row</i> for each shard with its
 * owner and epoch. A shard's <i>server</i> is its running instance under one epoch.
 *
 * <p>Several times a second, the node sends a heartbeat ({@link #beat}), which writes its own line and reads the whole
 * table. It then stops, starts, takes or hands over shards ({@link #decide}). A shard changes its node in two ways:
 *
 * <ul>
 *   <li><b>Its owner dies.</b> The shard is then <i>ownerless</i>. A living node writes itself into the row under the
 *       next epoch, and starts a server ({@link #takeOwnerless}).
 *   <li><b>Its owner hands it over</b> ({@link #moveOneShard}). The owner first <i>flushes</i> the shard, which means
 *       to fold and upload its events. It then <i>offers</i> the shard to a target, in its line. The target
 *       <i>prepares</i> by copying the archives from the tier, and reports that in its own line. Only then does the
 *       owner stop its server, and write the target into the row.
 * </ul>
 *
 * <p>A node hands shards over if it has more than its share, if it is <i>leaving</i> (shutting down), if an operator
 * has drained it, or if it is <i>unfit</i>: it has a fault such as a full disk or a wrong clock.
 *
 * <p>These decisions don't protect data: a shard's server shuts its predecessor out of Redis before it serves. This
 * class only decides which node tries, and when. Everything runs on the node's event loop; any thread may call.
 */
public final class Node implements ShardMap {
    private static final Logger LOG = LoggerFactory.getLogger(Node.class);
    /** Usual interval of heartbeats. In the names of this class, a beat is the node's heartbeat, not a shard's. */
    private static final long BEAT_MS = 250;

    /**
     * Interval of heartbeats while a shard has no server or is about to move, which shortens the time that it is
     * unavailable.
     */
    private static final long BEAT_MS_MOVING = 20;

    /**
     * Interval of heartbeats just after any node's line has changed in more than its heartbeat number. It is longer
     * than during a move, because Redis fsyncs each heartbeat, which would delay the shard that has just moved.
     */
    private static final long BEAT_MS_AFTER_CHANGE = 100;
    /** Minimum number of heartbeats within {@code cluster.dead_after}. */
    private static final int BEATS_MIN = 5;

    /** Time for which a leaving node waits for others to prepare its shards. After that, it hands them over anyway. */
    private static final long LEAVING_MS = 15_000;
    /**
     * Time for which an ownerless shard is left to the node that {@link Placement} has chosen. After that, any node may
     * take it.
     */
    private static final long CHOSEN_NODE_MS = 1_000;
    /**
     * With this many starts running, a node takes no further shard. More would slow down all of them, and the node's
     * clients.
     */
    private static final int STARTS_MAX = 4;

    /**
     * Settings of a node.
     *
     * @param id see {@link #newId}
     * @param url {@code cluster.url}: address under which other nodes reach this one
     * @param shards {@code cluster.shards}: the same on all nodes
     * @param deadAfterMs {@code cluster.dead_after}: silence after which a node is dead
     */
    public record Options(String id, String url, int shards, long deadAfterMs) {}

    private final Options options;
    private final String id;
    private final ClusterTable table;
    private final Probes probes;
    private final EventLoop loop;
    private final Clock clock;
    private final NodeLiveness liveness;
    private final Owners owners;
    private final SuspectedLosses suspectedLosses;
    /** The servers on this node, with their flushes and preparations. */
    private final ShardLifecycles hosted;

    private final ShardHost host;
    final Fitness fitness = new Fitness();
    final JoinProgress joinProgress;
    /** Shards for which a request to change the owner is running. */
    private final Set<Integer> taking = new HashSet<>();

    /** Completed when a leaving node has no server any more, and has tried to remove its line. See {@link #leave}. */
    private final Promise<Void> left = Promise.promise();

    /** Completed when the last heartbeat is over. See {@link #end}. */
    private final Promise<Void> ended = Promise.promise();

    /** Number of the last heartbeat. */
    private long beats;

    /** True once the node has begun to give its shards up for a shutdown. */
    private volatile boolean leaving;

    private volatile boolean draining;
    /** The time at which {@link #leave} was called. */
    private long leavingSinceMs;

    /** The shard that this node is about to hand over, and its target; null if there is none. */
    private NodeLine.@Nullable Offer offer;

    /** True once {@link #end} was called. No further heartbeat is sent then. */
    private boolean ending;
    /** True while a heartbeat waits for Redis's response. */
    private boolean beating;
    /** True if something has changed since the last heartbeat was sent. */
    private boolean changed;
    /** Cancels the next heartbeat. */
    private Runnable cancelNext = () -> {};

    /** The state after the last decision, for the threads that route requests. */
    private volatile ClusterSnapshot snapshot;

    private volatile boolean hasNodeOutOfTouch;

    private volatile String failedStart = "";
    private volatile @Nullable String clientUrl;

    public Node(Options options, ClusterTable table, ShardHost host, Probe probe, EventLoop loop, Clock clock) {
        this.options = options;
        this.id = options.id();
        this.table = table;
        this.host = host;
        this.loop = loop;
        this.clock = clock;
        liveness = new NodeLiveness(id, options.deadAfterMs());
        probes = new Probes(liveness, probe, loop, this::nowMs);
        owners = new Owners(options.shards(), liveness);
        suspectedLosses = new SuspectedLosses(liveness, owners);
        joinProgress = new JoinProgress(id, liveness, owners);
        hosted = new ShardLifecycles(host, loop, clock, this::reactToChange, this::publish);
        snapshot = ClusterSnapshot.EMPTY;
    }

    /** Creates an id for a process: {@code cluster.node} and a random suffix. So a restarted process is a new node. */
    public static String newId(String name, Random random) {
        return name + "-" + HexFormat.of().toHexDigits(random.nextInt());
    }

    /**
     * Returns the length of a shard's lease. Each shard writes a heartbeat of its own to Redis, and relies on no other
     * node taking the shard for this long afterwards.
     *
     * <p>Other nodes watch the <em>node's</em> heartbeats instead, and take its shards after {@code deadAfterMs} of
     * silence. The node's last heartbeat may be one interval older than the shard's. So the lease is shorter than
     * {@code deadAfterMs} by one interval, and by a second one as a margin. For example, 2,500 ms and an interval of
     * 250 ms give a lease of 2,000 ms. No lease is longer than {@link PrefixOwner#LEASE_MS_MAX}.
     */
    public static long leaseMs(long deadAfterMs) {
        return Math.min(PrefixOwner.LEASE_MS_MAX, deadAfterMs - 2 * Math.min(BEAT_MS, deadAfterMs / BEATS_MIN));
    }

    /** Sets the address at which clients reach this node. */
    public void takesClientsAt(String url) {
        clientUrl = url;
    }

    /** Joins the cluster. */
    public void start() {
        loop.post(this::beat);
    }

    /**
     * Leaves the cluster: hands the shards over one by one, or stops them cleanly if no other node accepts shards.
     * Completes when this node serves no shard any more. Heartbeats continue until {@link #end}, so that running
     * requests can still find their shards' new owners.
     */
    public Future<Void> leave() {
        loop.post(() -> {
            leavingSinceMs = nowMs();
            leaveAfterStarts();
        });
        return left.future();
    }

    /**
     * Begins to leave, usually at once. The cluster's last node first waits for its shards that are still starting, or
     * whose interim servers are still fetching the archives. Only a server with its archives can upload all events at
     * its stop. The wait ends after {@link #LEAVING_MS}, or if a start has failed.
     */
    private void leaveAfterStarts() {
        boolean arriving = !hosted.isSteady()
                || !taking.isEmpty()
                || hosted.serving().keySet().stream().anyMatch(host.status()::isFetching);
        if (arriving && isLast() && !hosted.failedLately() && nowMs() - leavingSinceMs < LEAVING_MS) {
            loop.schedule(BEAT_MS_MOVING, this::leaveAfterStarts);
        } else {
            leaving = true;
            reactToChange();
        }
    }

    /** True if no other node accepts shards. */
    private boolean isLast() {
        return owners.placement().without(id).least() == null;
    }

    /** Begins or ends a drain. A drained node leaves the shards to others, as long as any of them can have shards. */
    Future<Void> drain(boolean drains) {
        return onLoop(() -> {
                    if (drains != draining) {
                        LOG.info(drains ? "this node is drained: its shards go to others" : "the drain has ended");
                        draining = drains;
                        reactToChange();
                    }
                    return drains;
                })
                .mapEmpty();
    }

    /** Lists all nodes for the cluster's status, this one with its current line. */
    Future<ClusterView> view() {
        return onLoop(() -> {
            List<ClusterView.NodeEntry> all = new ArrayList<>(liveness.others());
            all.add(new ClusterView.NodeEntry(id, line(), false));
            return new ClusterView(id, options.shards(), all, liveness.unheardMs(nowMs()));
        });
    }

    private <T> Future<T> onLoop(Supplier<T> task) {
        Promise<T> result = Promise.promise();
        loop.post(() -> result.complete(task.get()));
        return result.future();
    }

    /** Ends the heartbeats. */
    public Future<Void> end() {
        loop.post(() -> {
            ending = true;
            cancelNext.run();
            if (!beating) {
                ended.tryComplete();
            }
        });
        return ended.future();
    }

    // ---- heartbeat

    private void beat() {
        if (beating || ending) {
            return;
        }
        beating = true;
        changed = false;
        cancelNext.run();
        // A leaving node without shards sends no line, which removes its line from the table.
        boolean gone = leaving && hosted.isEmpty();
        // This time is compared with Redis's clock. If the machine's clock jumps ahead, wallMs() ignores the jump for a
        // minute, but latestMs() shows it at once. So the node becomes unfit, and can hand its shards over before they
        // use the wrong time.
        long askedMs = clock.latestMs();
        table.heartbeat(id, gone ? null : line().text(++beats))
                .onComplete(done -> loop.post(() -> {
                    beating = false;
                    try {
                        if (done.succeeded()) {
                            onTable(done.result(), askedMs);
                        } else {
                            LOG.debug("The cluster's table can't be read", done.cause());
                            // A leaving node must stop its shards even if Redis is unreachable.
                            if (leaving) {
                                decide();
                            }
                        }
                    } finally {
                        beatAgain();
                    }
                    if (gone) {
                        left.tryComplete();
                    }
                }));
    }

    /** Schedules the next heartbeat, whether this one has succeeded or not. */
    private void beatAgain() {
        if (ending) {
            ended.tryComplete();
        } else if (changed) {
            beat();
        } else {
            // calmForMs() is the time since any line last changed in more than its heartbeat number. One change is
            // usually followed by others, as in the steps of a hand-over.
            long calmMs = Math.min(
                    liveness.calmForMs() < BEAT_MS ? BEAT_MS_AFTER_CHANGE : BEAT_MS, options.deadAfterMs() / BEATS_MIN);
            cancelNext = loop.schedule(isMoving() ? BEAT_MS_MOVING : calmMs, this::beat);
        }
    }

    /**
     * True if the table is expected to change soon. A shard that is prepared here may be handed over at any moment, and
     * has no server until this node sees that.
     */
    private boolean isMoving() {
        return snapshot.hasUnserved()
                || (offer != null && liveness.calmForMs() < BEAT_MS)
                || !hosted.prepared().isEmpty();
    }

    /** Builds this node's line from its current state. */
    private NodeLine line() {
        boolean accepting = !leaving && !yieldsShards() && !hosted.failedLately();
        return new NodeLine(
                options.url(),
                accepting,
                hosted.serving(),
                hosted.changing(),
                hosted.prepared(),
                offer,
                fitness.isFit(),
                StoredFormat.newest(),
                suspectedLosses.own(),
                clientUrl,
                phase(),
                Math.min(options.deadAfterMs(), NodeLine.SILENCE_MS_MAX),
                hosted.waiting(),
                NodeLine.CALLS);
    }

    private NodeLine.Phase phase() {
        if (leaving || draining) {
            return leaving ? NodeLine.Phase.STOPPING : NodeLine.Phase.DRAINING;
        }
        return joinProgress.isOver() ? NodeLine.Phase.SERVING : NodeLine.Phase.JOINING;
    }

    /**
     * True if this node should leave its shards to others: it is unfit or drained, and a better node accepts shards.
     * From best to worst, a node is ordinary, drained, or unfit. If no node is better, this one continues as usual.
     */
    private boolean yieldsShards() {
        return (draining || !fitness.isFit())
                && liveness.present().entrySet().stream()
                        .anyMatch(node -> !node.getKey().equals(id)
                                && node.getValue().fit()
                                && node.getValue().accepting()
                                && (!fitness.isFit() || node.getValue().phase() != NodeLine.Phase.DRAINING));
    }

    private long nowMs() {
        return clock.monotonicNs() / 1_000_000;
    }

    /**
     * Handles the table that a heartbeat has returned.
     *
     * @param askedMs this node's wall time when the heartbeat was sent
     */
    private void onTable(Rows rows, long askedMs) {
        // Redis read its clock between the request and now. The time by which its reading lies outside that interval is
        // the least possible skew. If the request left at 1,000, the response came at 1,020, and Redis says 1,500, the
        // clocks differ by at least 480 ms.
        fitness.update(
                host.status().trouble(), Math.max(askedMs - rows.timeMs(), rows.timeMs() - clock.latestMs()), nowMs());
        liveness.update(rows.nodes(), rows.removed(), nowMs());

        owners.applyTable(rows);
        restoreRows(rows);
        decide();
        // Try the ports of silent nodes. A refused connection ends the grace of a slow node, so decide again then.
        probes.ask(this::decide);
        hasNodeOutOfTouch = liveness.hasNodeOutOfTouch();
        for (String node : liveness.removable()) {
            // A heartbeat without a line removes the node's line.
            table.heartbeat(node, null).onFailure(error -> LOG.debug("The line of {} stays", node, error));
        }
    }

    /** Writes the rows of this node's shards again if Redis has lost them. */
    private void restoreRows(Rows rows) {
        hosted.serving().forEach((shard, epoch) -> {
            Owner row = rows.shards().get(shard);
            if ((row == null || row.epoch() < epoch) && isMine(shard)) {
                // writeOwner() stores the given epoch plus one. To restore a row with epoch 7, pass 6.
                writeOwner(shard, epoch - 1, id)
                        .onFailure(error -> LOG.debug("The row of shard {} is old", shard, error));
            }
        });
    }

    // ---- decisions

    /** Reacts to a change on this node: decides again, and sends a heartbeat at once so that the others learn of it. */
    private void reactToChange() {
        changed = true;
        decide();
        beat();
    }

    /** Compares the table with the servers here, and starts, stops, takes or hands over shards accordingly. */
    private void decide() {
        owners.update();
        suspectedLosses.update();
        stopLost();
        if (leaving && isLast() && !hosted.isEmpty()) {
            // The last node still starts a shard that arrives this late, only to stop it cleanly.
            startAssigned();
        } else if (leaving) {
            passOnAssigned();
        } else {
            startAssigned();
            raiseEndedEpochs();
            // A node that leaves its shards to others takes no ownerless ones.
            if (yieldsShards()) {
                raiseEpochsOfOthers();
            } else {
                takeOwnerless();
            }
        }
        // Prepare the shards that others offer to this node. An empty map declines all offers.
        hosted.prepare(leaving || yieldsShards() ? Map.of() : offered());
        moveOneShard();
        if (!joinProgress.isOver()) {
            Set<Integer> served = hosted.serving().keySet();
            joinProgress.update(served.size(), served.stream().anyMatch(host.status()::isInterim));
        }
        publish();
    }

    private boolean isMine(int shard) {
        return owners.of(shard).node().equals(id);
    }

    /**
     * Stops the servers that must end. There are three reasons:
     *
     * <ul>
     *   <li>The table names another owner or epoch.
     *   <li>The server is fenced: another owner has shut it out, or a failover has replaced this node's Redis.
     *   <li>The server is an interim one, and its <i>successor</i> is prepared. That is the ordinary server that
     *       replaces it on this node, once the archives are fetched.
     * </ul>
     */
    private void stopLost() {
        hosted.serving().forEach((shard, epoch) -> {
            boolean isFenced = hosted.isFenced(shard);
            // Redis has gone back to a state from before this interim server's start, so its events are lost without a
            // trace. Record the suspicion, so that the next owner reports a gap.
            if (isFenced && host.status().isForgotten(shard)) {
                suspectedLosses.forgotten(shard, new Owner(epoch, id));
            }
            if (!isMine(shard) || owners.of(shard).epoch() != epoch) {
                LOG.warn("shard {} belongs to {} now", shard, owners.of(shard).node());
                hosted.stop(shard, /* inOrder= */ false, Future::succeededFuture);
            } else if (isFenced) {
                LOG.warn("the server of shard {} is fenced under epoch {}", shard, epoch);
                hosted.stop(shard, /* inOrder= */ false, Future::succeededFuture);
            } else if (host.status().isReplaced(shard) && !leaving && hosted.isSteady()) {
                // After this stop, raiseEndedEpochs() requests the next epoch, under which the successor starts.
                // isSteady() lets only one shard do this at a time, because starts wait for each other.
                hosted.stop(shard, /* inOrder= */ true, Future::succeededFuture);
            }
        });
    }

    /** Starts a server for each shard that the table assigns to this node, under an epoch that hasn't run here. */
    private void startAssigned() {
        for (int shard = 0; shard < options.shards(); shard++) {
            if (isMine(shard)
                    && !taking.contains(shard)
                    && hosted.canStart(shard, owners.of(shard).epoch())) {
                hosted.start(shard, owners.of(shard).epoch(), suspectedLosses.has(shard));
            }
        }
    }

    /** Passes on the shards that were assigned to this node before the others knew that it leaves. */
    private void passOnAssigned() {
        String other = owners.placement().without(id).least();
        for (int shard = 0; other != null && shard < options.shards(); shard++) {
            if (isMine(shard) && !hosted.has(shard)) {
                assign(shard, other);
            }
        }
    }

    /**
     * Requests the next epoch for each shard that this node still owns, but whose server has stopped or failed to
     * start. No epoch is started twice, so such a shard can't run otherwise. The new epoch usually goes to this node
     * again. It goes to another one, if possible, after a failed start or while this node leaves its shards to others.
     */
    private void raiseEndedEpochs() {
        for (int shard = 0; shard < options.shards(); shard++) {
            if (isMine(shard) && hosted.needsNextEpoch(shard, owners.of(shard).epoch())) {
                String other = hosted.failedLately() || yieldsShards()
                        ? owners.placement().without(id).least()
                        : null;
                assign(shard, other == null ? id : other);
            }
        }
    }

    /**
     * Takes ownerless shards: those that {@link Placement} assigns to this node, and at most one that another node
     * hasn't taken in time.
     */
    private void takeOwnerless() {
        List<Integer> ownerless = owners.ownerless();
        // Every node deals the shards out in the same way, so they rarely compete for one.
        Map<Integer, String> turns = owners.placement().deal(ownerless);
        // True once this call has taken a shard that was dealt to another node.
        boolean late = false;
        for (int shard : ownerless) {
            // Don't take a shard that had an owner while too many starts are running. A node that has just joined also
            // waits for fresh lines of the other nodes. One of them may suspect a loss in that shard, and the start
            // must know of that. A shard that never had an owner (epoch 0) is empty, so it starts quickly and has lost
            // nothing.
            if (owners.of(shard).epoch() > 0
                    && (hosted.starting() + taking.size() >= STARTS_MAX || !liveness.haveAllReported())) {
                continue;
            }
            // Take the shards that are dealt to this node, and one that its chosen node has left for too long.
            boolean ours = id.equals(turns.get(shard));
            if ((ours || (!late && owners.ownerlessForMs(shard) >= CHOSEN_NODE_MS))
                    && !hosted.has(shard)
                    && !hosted.backsOff(shard)) {
                late |= !ours;
                assign(shard, id);
            }
        }
    }

    /**
     * Gives the next epoch to a node that serves a shard under a lower epoch than this node knows.
     *
     * <p>This happens after Redis has lost the table. Suppose that this node remembers epoch 7, whose owner is dead,
     * and a new node has started the shard under epoch 1. The highest epoch wins, so the shard looks ownerless here.
     * Usually this node would then take it, but an unfit or drained node takes no shards, and would wait for ever. So
     * it assigns epoch 8 to the node that serves the shard.
     */
    private void raiseEpochsOfOthers() {
        for (int shard : owners.ownerless()) {
            if (owners.ownerlessForMs(shard) >= CHOSEN_NODE_MS) {
                liveness.present().forEach((node, line) -> {
                    if (line.serving().containsKey(shard) && liveness.isLiving(node)) {
                        assign(shard, node);
                    }
                });
            }
        }
    }

    /** Requests the shard's next epoch for a node, and starts the server if this node is then the owner. */
    private void assign(int shard, String node) {
        if (taking.add(shard)) {
            writeOwner(shard, owners.of(shard).epoch(), node)
                    .onComplete(done -> loop.post(() -> {
                        taking.remove(shard);
                        long epoch = owners.of(shard).epoch();
                        if (done.succeeded() && isMine(shard) && hosted.canStart(shard, epoch) && !leaving) {
                            hosted.start(shard, epoch, suspectedLosses.has(shard));
                            reactToChange();
                        }
                    }));
        }
    }

    /**
     * Writes {@code node} and {@code epoch + 1} into the shard's row, unless the row already has a higher epoch than
     * {@code epoch}. So if two nodes compete for a shard, only the first one wins. Records and returns the resulting
     * row.
     */
    private Future<Owner> writeOwner(int shard, long epoch, String node) {
        Promise<Owner> given = Promise.promise();
        table.assignShard(shard, epoch, node)
                .onComplete(done -> loop.post(() -> {
                    if (done.succeeded()) {
                        owners.applyRow(shard, done.result());
                    }
                    given.handle(done);
                }));
        return given.future();
    }

    /** The shards that other nodes offer to this one, with their next epochs. */
    private Map<Integer, Long> offered() {
        Map<Integer, Long> offered = new TreeMap<>();
        for (NodeLine line : liveness.present().values()) {
            NodeLine.Offer made = line.offer();
            if (made != null && made.target().equals(id)) {
                offered.put(made.shard(), owners.of(made.shard()).epoch() + 1);
            }
        }
        return offered;
    }

    /**
     * Takes the next step of a hand-over, if this node leaves, is unfit or drained, or has too many shards. Each
     * decision calls this method, so successive calls flush the shard, offer it, and hand it over. The shard is served
     * here until the target is prepared. Only one shard moves at a time, so each is unavailable only briefly.
     */
    private void moveOneShard() {
        // The offer is made anew in each decision, so it ends as soon as its conditions no longer hold.
        NodeLine.Offer before = offer;
        offer = null;
        Placement placement = owners.placement();
        String target = leaving || yieldsShards() ? placement.without(id).least() : placement.receiver(id);
        // A leaving node with no target or no time left makes no offers. It flushes all shards at once, and gives each
        // one up in a later decision, when ensureFlushed() returns true.
        // Otherwise move one shard, but only while no server starts or stops here or at the target, and all shards are
        // served.
        if (leaving && (target == null || nowMs() - leavingSinceMs >= LEAVING_MS)) {
            hosted.serving().keySet().stream().filter(hosted::ensureFlushed).forEach(shard -> handOver(shard, target));
        } else if (target != null
                && !hosted.isEmpty()
                && hosted.isSteady()
                && owners.isSettled(target)
                && owners.areServed()) {
            int shard = hosted.serving().firstKey();
            NodeLine line = liveness.line(target);
            // Hand over if the target's line says that it has prepared this shard for the next epoch. Otherwise offer
            // the shard, once it is flushed. An offer that stands needs no new flush.
            if (line != null
                    && line.prepared().getOrDefault(shard, 0L)
                            == owners.of(shard).epoch() + 1) {
                handOver(shard, target);
            } else if ((before != null && before.shard() == shard) || hosted.ensureFlushed(shard)) {
                offer = new NodeLine.Offer(shard, target);
            }
        }
    }

    /**
     * Stops a shard's server after the appends in progress, and then assigns the shard to the target. Without a target,
     * the server uploads its events to the tier and stops.
     */
    private void handOver(int shard, @Nullable String target) {
        if (target == null) {
            hosted.stopLast(shard, nowMs() - leavingSinceMs);
            return;
        }
        long epoch = owners.of(shard).epoch();
        hosted.stop(
                shard,
                /* inOrder= */ true,
                () -> {
                    LOG.info("shard {} goes to {}", shard, target);
                    return writeOwner(shard, epoch, target).mapEmpty();
                });
    }

    // ---- for the code that routes requests

    private void publish() {
        snapshot = ClusterSnapshot.of(id, options.url(), hosted.serving().keySet(), owners, liveness);
        failedStart = hosted.failure();
    }

    /** The reason why the last start of a shard failed, while that still matters; otherwise empty. */
    String failedStart() {
        return failedStart;
    }

    /** True if each shard has a server, as far as this node knows. */
    public boolean areServed() {
        return IntStream.range(0, shards()).allMatch(shard -> url(shard) != null);
    }

    String id() {
        return id;
    }

    boolean isDraining() {
        return draining;
    }

    /** True once the node has begun to give its shards up for a shutdown. */
    boolean isLeaving() {
        return leaving;
    }

    @Override
    public boolean hasNodeOutOfTouch() {
        return hasNodeOutOfTouch;
    }

    @Override
    public boolean isDead(String url) {
        return snapshot.isDead(url);
    }

    /** Reports that a request has found this node's view of the owners outdated. Reads the table again at once. */
    @Override
    public void outdated() {
        loop.post(this::beat);
    }

    @Override
    public int shards() {
        return options.shards();
    }

    @Override
    public @Nullable String url(int shard) {
        return snapshot.url(shard);
    }

    @Override
    public String awaited(int shard) {
        return snapshot.awaited().getOrDefault(shard, "");
    }

    @Override
    public boolean isHere(int shard) {
        return snapshot.here().contains(shard);
    }

    @Override
    public @Nullable String clientUrl(int shard) {
        return snapshot.clientUrl(shard, clientUrl);
    }

    /** {@inheritDoc} The shards of the node at that address then have no URL until that node's next heartbeat. */
    @Override
    public void refused(String url) {
        loop.post(() -> {
            liveness.present().forEach((node, line) -> {
                if (line.url().equals(url)) {
                    liveness.refused(node, nowMs());
                }
            });
            decide();
            beat();
        });
    }
}
