package dev.tidemark.cluster;

import dev.tidemark.backend.Backend;
import dev.tidemark.backend.Health;
import dev.tidemark.backend.Scrape;
import dev.tidemark.remote.LinkMetrics;
import dev.tidemark.runtime.Clock;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The health checks and metrics of a node. Each shard on the node has the checks of a single server, such as
 * {@code redis} and {@code disk}. This class reports the worst result of each, and adds two checks of its own:
 * {@code cluster} for the node's part in the cluster, and {@code access} for tokens, keys and certificates. Any thread.
 */
public final class NodeHealth implements Health {
    private static final Logger LOG = LoggerFactory.getLogger(NodeHealth.class);

    private final Map<Integer, Backend> served;
    private final Node node;
    private final LinkMetrics links;
    private final Consumer<Scrape> ownMetrics;
    private final Supplier<String> trouble;
    private final Supplier<List<String>> access;
    private final Clock clock;
    /** Time since which the check {@code access} has had warnings; 0 while it has none. */
    private volatile long accessSinceMs;

    /** The last result of the check {@code cluster}. It is kept for the time at which its status began. */
    private volatile Check cluster;

    /**
     * Combines the shards' health with that of the process.
     *
     * @param served a live view of the shards that this node serves
     * @param links the metrics of calls between nodes
     * @param ownMetrics adds the metrics of the process; blocks
     * @param trouble returns the reason why other nodes can't forward to this one; empty if there is none
     * @param access returns the warnings about tokens, keys and certificates
     */
    public NodeHealth(
            Map<Integer, Backend> served,
            Node node,
            LinkMetrics links,
            Consumer<Scrape> ownMetrics,
            Supplier<String> trouble,
            Supplier<List<String>> access,
            Clock clock) {
        this.served = served;
        this.node = node;
        this.links = links;
        this.ownMetrics = ownMetrics;
        this.trouble = trouble;
        this.access = access;
        this.clock = clock;
        cluster = new Check("cluster", Status.OK, "", clock.wallMs());
    }

    @Override
    public List<Check> checks() {
        Map<String, List<Check>> byName = new LinkedHashMap<>();
        served.forEach((shard, backend) -> {
            for (Check check : backend.health().checks()) {
                String detail = check.detail().isEmpty() ? "" : "shard " + shard + ": " + check.detail();
                byName.computeIfAbsent(check.name(), name -> new ArrayList<>())
                        .add(new Check(check.name(), check.status(), detail, check.sinceMs(), check.runbook()));
            }
        });
        Map<String, Check> worst = new LinkedHashMap<>();
        byName.forEach((name, checks) -> worst.put(name, worst(checks)));
        // A node without shards still shows these checks.
        for (String name : List.of("redis", "fold", "disk", "keepers")) {
            worst.putIfAbsent(name, new Check(name, Status.OK, "", cluster.sinceMs()));
        }
        worst.put("cluster", cluster());
        List<String> warnings = access.get();
        accessSinceMs = warnings.isEmpty() ? 0 : accessSinceMs == 0 ? clock.wallMs() : accessSinceMs;
        if (!warnings.isEmpty()) {
            worst.put("access", new Check("access", Status.WARNING, String.join("; ", warnings), accessSinceMs));
        }
        return List.copyOf(worst.values());
    }

    /**
     * Combines the shards' results of one check into the worst. A failure becomes a warning unless all shards fail.
     * Otherwise the loss of one primary of a Redis Cluster would take every node out of the load balancer.
     */
    static Check worst(List<Check> checks) {
        Check worst = Collections.max(checks, Comparator.comparing(Check::status));
        return worst.status() == Status.FAILING && checks.stream().anyMatch(check -> check.status() != Status.FAILING)
                ? new Check(worst.name(), Status.WARNING, worst.detail(), worst.sinceMs(), worst.runbook())
                : worst;
    }

    @Override
    public String unsettled() {
        return node.joinProgress.awaited();
    }

    /**
     * Runs the check {@code cluster}. It fails if the node is stopping, or reaches no shard at all. Any other trouble
     * is a warning.
     */
    private Check cluster() {
        List<Integer> unreachable = away();
        Status status = Status.OK;
        String detail = "this node serves " + served.size() + " of " + node.shards() + " shards"
                + (node.isDraining() ? ", and is drained" : "");
        if (node.isLeaving()) {
            status = Status.FAILING;
            detail = "the node is stopping";
        } else if (!unreachable.isEmpty()) {
            status = unreachable.size() == node.shards() ? Status.FAILING : Status.WARNING;
            detail += "; no node that it reaches serves " + unreachable;
        }
        for (String warning : List.of(waiting(), trouble.get(), node.fitness.warning(), node.failedStart())) {
            if (!warning.isEmpty()) {
                status = status == Status.OK ? Status.WARNING : status;
                detail += "; " + warning;
            }
        }
        Check before = cluster;
        Check now = new Check("cluster", status, detail, before.status() == status ? before.sinceMs() : clock.wallMs());
        cluster = now;
        return now;
    }

    /** Describes the shards that wait for the tier; empty if none does. */
    private String waiting() {
        return ClusterStatus.waiting(node.shards(), node::awaited);
    }

    /** Lists the shards that no node serves, as far as this one knows. */
    private List<Integer> away() {
        return IntStream.range(0, node.shards())
                .filter(shard -> node.url(shard) == null)
                .boxed()
                .toList();
    }

    @Override
    public void measure(Scrape scrape) {
        Map<Integer, Backend> here = Map.copyOf(served);
        here.forEach((shard, backend) -> {
            try {
                scrape.labelled(
                        "shard", shard.toString(), () -> backend.health().measure(scrape));
            } catch (RuntimeException failure) {
                LOG.debug("shard {} has no metrics now", shard, failure);
            }
        });
        ownMetrics.accept(scrape);
        scrape.counter("tidemark_link_calls", "Calls that were sent to other nodes", links.calls.sum());
        scrape.counter(
                "tidemark_link_sent_bytes", "Bytes of calls and answers sent to other nodes", links.sentBytes.sum());
        scrape.counter("tidemark_link_payloads", "Events that came in answers of other nodes", links.payloads.sum());
        scrape.append(gauge("tidemark_cluster_shards", "Shards that this node serves", here.size()));
        scrape.append(gauge("tidemark_cluster_shards_away", "Shards that no node serves", away().size()));
        long interim = here.values().stream()
                .filter(backend -> backend.health().isInterim())
                .count();
        scrape.append(
                gauge("tidemark_cluster_shards_interim", "Shards that this node serves without their archives", (int)
                        interim));
        scrape.append(gauge(
                "tidemark_cluster_drained",
                "1 if this node leaves its shards to others on request, else 0",
                node.isDraining() ? 1 : 0));
    }

    /** Formats a gauge as a whole number, because scripts wait for these exact lines. The library would write 3.0. */
    private static String gauge(String name, String help, int value) {
        return "# HELP " + name + " " + help + "\n# TYPE " + name + " gauge\n" + name + " " + value + "\n";
    }
}
