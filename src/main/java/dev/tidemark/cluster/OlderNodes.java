package dev.tidemark.cluster;

import dev.tidemark.event.StoredFormat;
import dev.tidemark.livelog.ClusterTable;
import dev.tidemark.remote.Dialer;
import dev.tidemark.remote.Peers;
import dev.tidemark.remote.ReleaseProbe;
import dev.tidemark.runtime.Clock;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Refuses the start of a node while a node of a release before the previous one lives. Such a node would misread the
 * data, or lack calls. The check only reads the cluster's table, and waits until each silent older node counts as dead.
 *
 * <p>The lines of 0.6.0 and 0.7.0 look the same, so such a node is asked with a {@link ReleaseProbe}. One Vert.x context.
 */
public final class OlderNodes implements Peers {
    private static final long POLL_MS = 50;

    /** Longest wait for a node that writes heartbeats, but doesn't respond. */
    private static final long RESPONSE_MS = 15_000;

    private static final String REMEDY = "; upgrade all nodes to 0.7.0 first, or stop them all";

    private final Vertx vertx;
    private final ClusterTable table;
    private final String me;
    private final Clock clock;
    private final NodeLiveness liveness;
    private final Function<Peers, Dialer> dialers;
    private final Promise<Void> result = Promise.promise();

    /** The last probe of each node, by its id. */
    private final Map<String, Future<Boolean>> probes = new HashMap<>();

    private @Nullable Future<Dialer> dialer;

    /** @param dialers called on a worker, and only if a node must be asked */
    public OlderNodes(Vertx vertx, ClusterTable table, Node.Options me, Function<Peers, Dialer> dialers, Clock clock) {
        this.vertx = vertx;
        this.table = table;
        this.me = me.id();
        this.dialers = dialers;
        this.clock = clock;
        liveness = new NodeLiveness(me.id(), me.deadAfterMs());
    }

    /** Completes once no older node is left. Fails with a message that names a living one. Call it once. */
    public Future<Void> awaitNone() {
        poll();
        return result.future();
    }

    private void poll() {
        // This node has no line yet, so this heartbeat changes nothing.
        table.heartbeat(me, null).map(this::hasOlder).onComplete((hasOlder, failure) -> {
            if (failure != null) {
                result.fail(failure);
            } else if (hasOlder) {
                vertx.setTimer(POLL_MS, timer -> poll());
            } else {
                result.complete();
            }
        });
    }

    private boolean hasOlder(ClusterTable.Rows rows) {
        liveness.update(rows.nodes(), rows.removed(), nowMs());
        Map<String, NodeLine> older = liveness.present();
        older.entrySet()
                .removeIf(node ->
                        !rows.nodes().containsKey(node.getKey()) || !mayBeOlder(node.getKey(), node.getValue()));
        return !older.isEmpty();
    }

    /** Throws if the node is older, and lives. */
    private boolean mayBeOlder(String node, NodeLine line) {
        boolean readsData = line.format() >= StoredFormat.newest();
        // A line without a URL is unreadable, and so none of an older release.
        if (line.url().isEmpty() || (readsData && line.calls() >= NodeLine.CALLS)) {
            return false;
        }
        // A probe is repeated after a failure. That also finds a closed port, which shortens the wait.
        Future<Boolean> probe = probes.compute(node, (same, last) -> last == null || last.failed() ? ask(line) : last);
        if (readsData && probe.succeeded() && probe.result()) {
            return false;
        }
        if (liveness.isLiving(node)) {
            String name = "the node " + node + " at " + line.url();
            if (!readsData || probe.succeeded()) {
                throw new IllegalStateException(
                        name + " runs a release that is too old to work beside this one" + REMEDY);
            }
            if (liveness.watchedMs() >= RESPONSE_MS) {
                throw new IllegalStateException(name + " doesn't respond, so its release may be too old;"
                        + " check cluster.url, cluster.ca and the network, or stop that node");
            }
        }
        return true;
    }

    private Future<Boolean> ask(NodeLine line) {
        Future<Dialer> same = dialer == null ? vertx.executeBlocking(() -> dialers.apply(this), false) : dialer;
        dialer = same;
        return same.compose(made -> ReleaseProbe.isRecent(vertx, line.url(), made, this, clock));
    }

    private long nowMs() {
        return clock.monotonicNs() / 1_000_000;
    }

    // ---- for the links of the probes, which reach no shard

    @Override
    public void refused(String url) {
        liveness.present().forEach((node, line) -> {
            if (line.url().equals(url)) {
                liveness.refused(node, nowMs());
            }
        });
    }

    @Override
    public boolean isDead(String url) {
        return result.future().isComplete();
    }
}
