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
 * This process as a node of the cluster. Several times a second it writes its line into the cluster's table, reads the whole table, and
 * decides which shards to take, to start, to stop and to give away.
 *
 * <p>None of that protects data: a shard's server fences its predecessor in Redis before it serves. Here it is only decided who tries when.
 * Everything happens on the node's event loop; any thread may call.
 */
public final class Node implements ShardMap {
    private static final Logger LOG = LoggerFactory.getLogger(Node.class);
    private static final long BEAT_MS = 250;

    /** The same while a shard has no server or is about to move, so that shards are away for a shorter time. */
    private static final long BEAT_MS_MOVING = 20;

    /** The same after news. Redis forces each heartbeat to its disk, and the shard that has just moved would wait for that. */
    private static final long BEAT_MS_NEWS = 100;
    /** Least number of heartbeats within {@code cluster.dead_after}. */
    private static final int BEATS_MIN = 5;

    /** Time for which a leaving node waits for others to prepare. After that they get the shards anyway. */
    private static final long LEAVING_MS = 15_000;
    /** Time in which only the node whose turn it is takes a shard without an owner. */
    private static final long TURN_MS = 1_000;
    /** Number of starts beside which a node takes no further shard. More would only slow down all of them, and its clients. */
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
    private final Members members;
    private final Owners owners;
    private final Doubts doubts;
    private final HostedShards hosted;
    private final ShardHost host;
    final Fitness fitness = new Fitness();
    final Arrival arrival;
    /** Shards that this node is asking for. */
    private final Set<Integer> taking = new HashSet<>();

    private final Promise<Void> left = Promise.promise();
    private final Promise<Void> ended = Promise.promise();
    private long beats;
    private volatile boolean leaving;
    private volatile boolean draining;
    private long leavingSinceMs;
    private NodeLine.@Nullable Offer offer;

    private boolean ending;
    /** True while a heartbeat has no answer. */
    private boolean beating;
    /** True if something has changed since the heartbeat that has no answer. */
    private boolean changed;
    /** Cancels the next heartbeat. */
    private Runnable cancelNext = () -> {};

    private volatile Picture picture;
    private volatile String failedStart = "";
    private volatile @Nullable String clientUrl;

    public Node(Options options, ClusterTable table, ShardHost host, Probe probe, EventLoop loop, Clock clock) {
        this.options = options;
        this.id = options.id();
        this.table = table;
        this.host = host;
        this.loop = loop;
        this.clock = clock;
        members = new Members(id, options.deadAfterMs());
        probes = new Probes(members, probe, loop, this::nowMs);
        owners = new Owners(options.shards(), members);
        doubts = new Doubts(members, owners);
        arrival = new Arrival(id, members, owners);
        hosted = new HostedShards(host, loop, clock, this::changed, this::publish);
        picture = Picture.EMPTY;
    }

    /** A new id for a process: {@code cluster.node} and a random end. So a restarted process is a new node. */
    public static String newId(String name, Random random) {
        return name + "-" + HexFormat.of().toHexDigits(random.nextInt());
    }

    /**
     * The time after a beat of a shard in which no other node takes that shard. The node's last heartbeat may be older than that beat by one
     * pause between heartbeats, and a second pause is the margin.
     */
    public static long leaseMs(long deadAfterMs) {
        return Math.min(PrefixOwner.LEASE_MS_MAX, deadAfterMs - 2 * Math.min(BEAT_MS, deadAfterMs / BEATS_MIN));
    }

    /** Names this node's address for clients. */
    public void takesClientsAt(String url) {
        clientUrl = url;
    }

    /** Joins the cluster. */
    public void start() {
        loop.post(this::beat);
    }

    /**
     * Leaves the cluster: gives its shards away one by one, or stops them in order if no other node lives. Completes when nothing is served
     * here any more. Fronts still hear of moves until {@link #end}, and so can finish what they have begun.
     */
    public Future<Void> leave() {
        loop.post(() -> {
            leavingSinceMs = nowMs();
            leaveUnlessArriving();
        });
        return left.future();
    }

    /** The last node first lets the shards arrive that it has just got. Only a server with its archives can leave all events in the tier. */
    private void leaveUnlessArriving() {
        boolean arriving = !hosted.isCalm()
                || !taking.isEmpty()
                || hosted.serving().keySet().stream().anyMatch(host::isFetching);
        if (arriving && isLast() && !hosted.failedLately() && nowMs() - leavingSinceMs < LEAVING_MS) {
            loop.schedule(BEAT_MS_MOVING, this::leaveUnlessArriving);
        } else {
            leaving = true;
            changed();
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
                        changed();
                    }
                    return drains;
                })
                .mapEmpty();
    }

    Future<ClusterView> view() {
        return onLoop(() -> {
            List<ClusterView.Member> all = new ArrayList<>(members.others());
            all.add(new ClusterView.Member(id, line(), false));
            return new ClusterView(id, options.shards(), all, members.unheardMs(nowMs()));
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
        boolean gone = leaving && hosted.isEmpty();
        // A jump ahead counts at once, so that the shards have left when the clock believes it.
        long askedMs = clock.latestMs();
        table.beat(id, gone ? null : line().text(++beats))
                .onComplete(done -> loop.post(() -> {
                    beating = false;
                    try {
                        if (done.succeeded()) {
                            heard(done.result(), askedMs);
                        } else {
                            LOG.debug("The cluster's table can't be read", done.cause());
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

    /** Makes sure that another heartbeat follows, whatever became of this one. */
    private void beatAgain() {
        if (ending) {
            ended.tryComplete();
        } else if (changed) {
            beat();
        } else {
            long calmMs =
                    Math.min(members.calmForMs() < BEAT_MS ? BEAT_MS_NEWS : BEAT_MS, options.deadAfterMs() / BEATS_MIN);
            cancelNext = loop.schedule(isMoving() ? BEAT_MS_MOVING : calmMs, this::beat);
        }
    }

    /** True if news are to be expected. A shard that is prepared here may be given at any moment, and has no server until we hear of that. */
    private boolean isMoving() {
        return picture.hasUnserved()
                || (offer != null && members.calmForMs() < BEAT_MS)
                || !hosted.prepared().isEmpty();
    }

    private NodeLine line() {
        boolean accepting = !leaving && !standsBack() && !hosted.failedLately();
        return new NodeLine(
                options.url(),
                accepting,
                hosted.serving(),
                hosted.changing(),
                hosted.prepared(),
                offer,
                fitness.isFit(),
                StoredFormat.newest(),
                doubts.own(),
                clientUrl,
                phase(),
                true,
                Math.min(options.deadAfterMs(), NodeLine.SILENCE_MS_MAX),
                hosted.waiting());
    }

    private NodeLine.Phase phase() {
        if (leaving || draining) {
            return leaving ? NodeLine.Phase.STOPPING : NodeLine.Phase.DRAINING;
        }
        return arrival.isOver() ? NodeLine.Phase.SERVING : NodeLine.Phase.JOINING;
    }

    /**
     * True if this node is unfit or drained, and a better one can have its shards. A drained node is better than an unfit one. If no node is
     * better, this one goes on as usual.
     */
    private boolean standsBack() {
        return (draining || !fitness.isFit())
                && members.present().entrySet().stream()
                        .anyMatch(node -> !node.getKey().equals(id)
                                && node.getValue().fit()
                                && node.getValue().accepting()
                                && (!fitness.isFit() || node.getValue().phase() != NodeLine.Phase.DRAINING));
    }

    private long nowMs() {
        return clock.monotonicNs() / 1_000_000;
    }

    private void heard(Rows rows, long askedMs) {
        fitness.look(host.trouble(), Math.max(askedMs - rows.timeMs(), rows.timeMs() - clock.latestMs()), nowMs());
        members.heard(rows.nodes(), rows.removed(), nowMs());
        owners.heard(rows);
        restoreRows(rows);
        decide();
        probes.ask(this::decide);
        for (String node : members.forgotten()) {
            table.beat(node, null).onFailure(error -> LOG.debug("The line of {} stays", node, error));
        }
    }

    /** Writes the rows of our shards again if Redis has lost them. */
    private void restoreRows(Rows rows) {
        hosted.serving().forEach((shard, epoch) -> {
            Owner row = rows.shards().get(shard);
            if ((row == null || row.epoch() < epoch) && isMine(shard)) {
                give(shard, epoch - 1, id).onFailure(error -> LOG.debug("The row of shard {} is old", shard, error));
            }
        });
    }

    // ---- decisions

    /** Something has changed on this node: others should know soon. */
    private void changed() {
        changed = true;
        decide();
        beat();
    }

    private void decide() {
        owners.look();
        doubts.look();
        stopLost();
        if (leaving && isLast() && !hosted.isEmpty()) {
            // A shard that comes this late is started only for its clean stop.
            startGiven();
        } else if (leaving) {
            passOnGiven();
        } else {
            startGiven();
            renewSpent();
            if (standsBack()) {
                raiseForgotten();
            } else {
                takeOwnerless();
            }
        }
        hosted.prepare(leaving || standsBack() ? Map.of() : offered());
        giveOneAway();
        if (!arrival.isOver()) {
            Set<Integer> served = hosted.serving().keySet();
            arrival.look(served.size(), served.stream().anyMatch(host::isInterim));
        }
        publish();
    }

    private boolean isMine(int shard) {
        return owners.of(shard).node().equals(id);
    }

    /** Stops the servers of shards that another node has by now, or had in between, servers that are fenced, and interim ones that are replaced. */
    private void stopLost() {
        hosted.serving().forEach((shard, epoch) -> {
            boolean isFenced = hosted.isFenced(shard);
            if (isFenced && host.isForgotten(shard)) {
                doubts.forgotten(shard, new Owner(epoch, id));
            }
            if (!isMine(shard) || owners.of(shard).epoch() != epoch) {
                LOG.warn("shard {} belongs to {} now", shard, owners.of(shard).node());
                hosted.stop(shard, false, Future::succeededFuture);
            } else if (isFenced) {
                LOG.warn("the server of shard {} is fenced under epoch {}", shard, epoch);
                hosted.stop(shard, false, Future::succeededFuture);
            } else if (host.isReplaced(shard) && !leaving && hosted.isCalm()) {
                // One at a time, because starts wait for each other.
                hosted.stop(shard, true, Future::succeededFuture);
            }
        });
    }

    private void startGiven() {
        for (int shard = 0; shard < options.shards(); shard++) {
            if (isMine(shard)
                    && !taking.contains(shard)
                    && hosted.canStart(shard, owners.of(shard).epoch())) {
                hosted.start(shard, owners.of(shard).epoch(), doubts.has(shard));
            }
        }
    }

    /** Passes on the shards that were given to this node before the others knew that it leaves. */
    private void passOnGiven() {
        String other = owners.placement().without(id).least();
        for (int shard = 0; other != null && shard < options.shards(); shard++) {
            if (isMine(shard) && !hosted.has(shard)) {
                assign(shard, other);
            }
        }
    }

    /** Gives the next epoch to our shards whose servers are gone. After a failed start another node gets them, if one accepts shards. */
    private void renewSpent() {
        for (int shard = 0; shard < options.shards(); shard++) {
            if (isMine(shard) && hosted.isSpent(shard, owners.of(shard).epoch())) {
                String other = hosted.failedLately() || standsBack()
                        ? owners.placement().without(id).least()
                        : null;
                assign(shard, other == null ? id : other);
            }
        }
    }

    /** Takes shards without an owner: those whose turn is ours, and one of those that nobody else has taken in time. */
    private void takeOwnerless() {
        List<Integer> ownerless = owners.ownerless();
        Map<Integer, String> turns = owners.placement().deal(ownerless);
        boolean late = false;
        for (int shard : ownerless) {
            // A shard that never had an owner is empty: it starts quickly, and has lost nothing.
            if (owners.of(shard).epoch() > 0
                    && (hosted.starting() + taking.size() >= STARTS_MAX || !members.areHeard())) {
                continue;
            }
            boolean ours = id.equals(turns.get(shard));
            if ((ours || (!late && owners.ownerlessForMs(shard) >= TURN_MS))
                    && !hosted.has(shard)
                    && !hosted.backsOff(shard)) {
                late |= !ours;
                assign(shard, id);
            }
        }
    }

    /**
     * Gives the next epoch to nodes that serve a shard under a lower one than we know, because Redis has lost the table. This node takes no
     * shard, so it would wait for an owner for ever.
     */
    private void raiseForgotten() {
        for (int shard : owners.ownerless()) {
            if (owners.ownerlessForMs(shard) >= TURN_MS) {
                members.present().forEach((node, line) -> {
                    if (line.serving().containsKey(shard) && members.isLiving(node)) {
                        assign(shard, node);
                    }
                });
            }
        }
    }

    /** Asks for the next epoch of a shard for a node, and starts the server if the shard is ours then. */
    private void assign(int shard, String node) {
        if (taking.add(shard)) {
            give(shard, owners.of(shard).epoch(), node)
                    .onComplete(done -> loop.post(() -> {
                        taking.remove(shard);
                        long epoch = owners.of(shard).epoch();
                        if (done.succeeded() && isMine(shard) && hosted.canStart(shard, epoch) && !leaving) {
                            hosted.start(shard, epoch, doubts.has(shard));
                            changed();
                        }
                    }));
        }
    }

    /** Gives a shard to a node in the table, and takes note of its owner then. */
    private Future<Owner> give(int shard, long epoch, String node) {
        Promise<Owner> given = Promise.promise();
        table.give(shard, epoch, node)
                .onComplete(done -> loop.post(() -> {
                    if (done.succeeded()) {
                        owners.learn(shard, done.result());
                    }
                    given.handle(done);
                }));
        return given.future();
    }

    /** The shards that other nodes offer to this one, with their next epochs. */
    private Map<Integer, Long> offered() {
        Map<Integer, Long> offered = new TreeMap<>();
        for (NodeLine line : members.present().values()) {
            NodeLine.Offer made = line.offer();
            if (made != null && made.target().equals(id)) {
                offered.put(made.shard(), owners.of(made.shard()).epoch() + 1);
            }
        }
        return offered;
    }

    /**
     * Moves one shard to another node if this node leaves or stands back, or if that makes the spread more even. The shard is flushed and offered first, and
     * served here until the other node is prepared. The next one follows when nothing else changes hands. So each is away only briefly.
     */
    private void giveOneAway() {
        NodeLine.Offer before = offer;
        offer = null;
        Placement placement = owners.placement();
        String target = leaving || standsBack() ? placement.without(id).least() : placement.receiver(id);
        if (leaving && (target == null || nowMs() - leavingSinceMs >= LEAVING_MS)) {
            hosted.serving().keySet().stream().filter(hosted::flush).forEach(shard -> handOver(shard, target));
        } else if (target != null
                && !hosted.isEmpty()
                && hosted.isCalm()
                && owners.isSettled(target)
                && owners.areServed()) {
            int shard = hosted.serving().firstKey();
            NodeLine line = members.line(target);
            if (line != null
                    && line.prepared().getOrDefault(shard, 0L)
                            == owners.of(shard).epoch() + 1) {
                handOver(shard, target);
            } else if ((before != null && before.shard() == shard) || hosted.flush(shard)) {
                offer = new NodeLine.Offer(shard, target);
            }
        }
    }

    /** Stops a shard's server in order, and gives the shard to another node, if there is one. */
    private void handOver(int shard, @Nullable String target) {
        if (target == null) {
            hosted.stopLast(shard, nowMs() - leavingSinceMs);
            return;
        }
        long epoch = owners.of(shard).epoch();
        hosted.stop(shard, true, () -> {
            LOG.info("shard {} goes to {}", shard, target);
            return give(shard, epoch, target).mapEmpty();
        });
    }

    // ---- for fronts

    private void publish() {
        picture = Picture.of(id, options.url(), hosted.serving().keySet(), owners, members);
        failedStart = hosted.failure();
    }

    /** See {@link HostedShards#failure}. */
    String failedStart() {
        return failedStart;
    }

    /** See {@link Picture#requireFormat}. */
    public void requireFormat(int format) {
        picture.requireFormat(format);
    }

    /** True if each shard has a server, for all this node knows. */
    public boolean areServed() {
        return IntStream.range(0, shards()).allMatch(shard -> url(shard) != null);
    }

    String id() {
        return id;
    }

    boolean isDraining() {
        return draining;
    }

    /** True from {@link #leave} on. */
    boolean isLeaving() {
        return leaving;
    }

    @Override
    public boolean isDead(String url) {
        return picture.isDead(url);
    }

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
        return picture.url(shard);
    }

    @Override
    public String awaited(int shard) {
        return picture.awaited().getOrDefault(shard, "");
    }

    @Override
    public boolean isHere(int shard) {
        return picture.here().contains(shard);
    }

    @Override
    public boolean allTakeParts() {
        return picture.allTakeParts();
    }

    @Override
    public boolean takesCalls(int shard) {
        return picture.takesCalls(shard);
    }

    @Override
    public @Nullable String clientUrl(int shard) {
        return picture.clientUrl(shard, clientUrl);
    }

    /** {@inheritDoc} Until the node gives another sign of life, its servers have no URL. */
    @Override
    public void refused(String url) {
        loop.post(() -> {
            members.present().forEach((node, line) -> {
                if (line.url().equals(url)) {
                    members.refused(node, nowMs());
                }
            });
            decide();
            beat();
        });
    }
}
