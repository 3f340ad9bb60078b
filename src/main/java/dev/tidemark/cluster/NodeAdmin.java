package dev.tidemark.cluster;

import dev.tidemark.backend.Backend;
import dev.tidemark.backend.ClusterAdmin;
import dev.tidemark.backend.Health;
import dev.tidemark.cluster.ClusterStatus.TierCheck;
import dev.tidemark.cluster.NodeStatus.Contact;
import dev.tidemark.event.id.Problem;
import dev.tidemark.runtime.CallerContext;
import dev.tidemark.runtime.SystemErrors;
import dev.tidemark.tier.FormatMark;
import dev.tidemark.tier.ObjectStore;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.WorkerExecutor;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Gathers the status of the cluster from its table, its nodes and its tier, and forwards requests for drains. Any
 * Vert.x context.
 */
public final class NodeAdmin implements ClusterAdmin {
    private static final long TIER_MS = 3_000;

    /**
     * The names that a status shows.
     *
     * @param cluster {@code cluster.name}
     * @param version the version of this build
     */
    public record Names(String cluster, String version) {}

    private final Vertx vertx;
    private final CallerContext callers;
    private final Names names;
    private final Node node;
    private final Map<Integer, Backend> served;
    private final Health health;
    private final Callable<ObjectStore> tier;
    private final WorkerExecutor tierWorker;

    /**
     * The last test read of the tier. Callers share a running one, so a tier that doesn't respond blocks only one
     * thread. Guarded by this.
     */
    private Future<Integer> lastTierCheck = Future.succeededFuture();

    /** @param served a live view of the shards that this node serves */
    public NodeAdmin(
            Vertx vertx,
            Names names,
            Node node,
            Map<Integer, Backend> served,
            Health health,
            Callable<ObjectStore> tier) {
        this.vertx = vertx;
        this.names = names;
        this.node = node;
        this.served = served;
        this.health = health;
        this.tier = tier;
        callers = CallerContext.of(vertx);
        tierWorker = vertx.createSharedWorkerExecutor("tidemark-tier-look", 1, 1, TimeUnit.HOURS);
    }

    @Override
    public Future<JsonObject> status(Peers peers) {
        return gather(peers).map(status -> status.json(names.cluster));
    }

    private Future<ClusterStatus> gather(Peers peers) {
        Future<TierCheck> check = checkTier();
        return callers.here(node.view()).compose(view -> {
            List<Future<NodeStatus>> asked = view.members().stream()
                    .map(member -> ask(
                            member,
                            member.id().equals(view.me())
                                    ? report()
                                    : peers.report(member.line().url())))
                    .toList();
            return Future.all(asked).compose(all -> check.map(checked -> new ClusterStatus(view, all.list(), checked)));
        });
    }

    /** Classifies a node by its response. Another id comes from a new process at that address. */
    private static Future<NodeStatus> ask(ClusterView.NodeEntry member, Future<JsonObject> response) {
        return response.map(json -> {
                    NodeReport report = NodeReport.of(json);
                    return report.id().equals(member.id())
                            ? new NodeStatus(member, Contact.REPORTED, report)
                            : new NodeStatus(member, Contact.ENDED, null);
                })
                .otherwise(failure -> new NodeStatus(
                        member, SystemErrors.isRefusedConnection(failure) ? Contact.ENDED : Contact.SILENT, null));
    }

    private synchronized Future<TierCheck> checkTier() {
        if (lastTierCheck.isComplete()) {
            lastTierCheck = tierWorker.executeBlocking(() -> formatOf(tier.call()));
        }
        return callers.here(lastTierCheck)
                .timeout(TIER_MS, TimeUnit.MILLISECONDS)
                .map(stored -> new TierCheck(stored, ""))
                .otherwise(failure -> new TierCheck(
                        null,
                        failure instanceof TimeoutException
                                ? "no response for " + TIER_MS / 1_000 + " s"
                                : String.valueOf(failure.getMessage())));
    }

    private static int formatOf(ObjectStore tier) throws IOException {
        if (tier.list("cluster/").isEmpty()) {
            throw new IOException("the tier is empty: perhaps its disk isn't mounted");
        }
        return FormatMark.of(tier);
    }

    @Override
    public Future<JsonObject> report() {
        return callers.here(node.view())
                .compose(view -> vertx.executeBlocking(() -> reportOf(view).json(), false));
    }

    /** Builds this node's report. Blocking I/O. */
    private NodeReport reportOf(ClusterView view) {
        Map<Integer, Health.Lags> shards = new TreeMap<>();
        served.forEach((shard, backend) -> shards.put(shard, backend.health().lags()));
        List<String> faults = new ArrayList<>(health.checks().stream()
                .filter(check ->
                        check.status() == Health.Status.FAILING && !check.name().equals("cluster"))
                .map(check -> check.name() + ": " + check.detail())
                .toList());
        if (!node.fitness.isFit()) {
            faults.add(node.fitness.warning());
        }
        String failedStart = node.failedStart();
        if (!failedStart.isEmpty()) {
            faults.add(failedStart);
        }
        NodeLine line = view.members().stream()
                .filter(member -> member.id().equals(view.me()))
                .findFirst()
                .orElseThrow()
                .line();
        return new NodeReport(view.me(), names.version, line, faults, shards);
    }

    @Override
    public Future<Void> drain(String name, boolean drains, Peers peers) {
        return gather(peers).compose(status -> {
            NodeStatus found = status.find(name);
            // Only a new drain needs other nodes that can take the shards. Repeating or ending one just needs contact.
            boolean begins = drains && found.line().phase() != NodeLine.Phase.DRAINING;
            String refusal = begins ? status.whyNoDrain(found) : ClusterStatus.whyUnreachable(found);
            if (!refusal.isEmpty()) {
                throw new Problem(
                        Problem.Kind.CONFLICT,
                        found.name() + (drains ? " can't be drained: " : " can't end a drain: ") + refusal);
            }
            return peers.drain(found.line().url(), found.member().id(), drains);
        });
    }

    @Override
    public Future<Void> drainHere(String id, boolean drains) {
        return id.equals(node.id())
                ? callers.here(node.drain(drains))
                : Future.failedFuture(Problem.notFound("the node '" + Problem.quote(id) + "' has just been replaced"));
    }
}
