package dev.tidemark.cluster;

import dev.tidemark.backend.Health;
import dev.tidemark.cluster.NodeStatus.State;
import dev.tidemark.event.id.Problem;
import dev.tidemark.tier.ClusterTier;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.IntSummaryStatistics;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.IntFunction;
import java.util.function.IntPredicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Evaluates a cluster at one moment, for operators. The inputs are the cluster's table, each node's report about
 * itself, and a test read of the tier. No I/O. There are three kinds of result:
 *
 * <ul>
 *   <li>The cluster's <i>problems</i>, such as an unreachable Redis or a node with a fault.
 *   <li>If the cluster is <i>settled</i>: each shard is served with its archives, and none is moving or about to move.
 *   <li>For each node, if it may be drained or stopped.
 * </ul>
 *
 * <p>Most methods check one thing, and return a sentence for the operator. An empty string means that all is well.
 * {@link #first} combines several checks, and returns the first sentence that isn't empty.
 */
final class ClusterStatus {
    private final ClusterView view;
    private final List<NodeStatus> nodes;
    private final TierCheck tier;

    /**
     * The result of a test read of the tier, by the node that reports the status.
     *
     * @param format the tier's format; null if the tier can't be read
     * @param trouble the error; empty if the tier can be read
     */
    record TierCheck(@Nullable Integer format, String trouble) {}

    ClusterStatus(ClusterView view, List<NodeStatus> nodes, TierCheck tier) {
        this.view = view;
        this.nodes =
                nodes.stream().sorted(Comparator.comparing(NodeStatus::name)).toList();
        this.tier = tier;
    }

    /** Finds the node with that id, or the living one with that name. */
    NodeStatus find(String name) {
        List<NodeStatus> found = nodes.stream()
                .filter(node ->
                        node.member().id().equals(name) || (node.name().equals(name) && node.state() != State.DEAD))
                .toList();
        if (found.isEmpty()) {
            throw Problem.notFound("there is no running node '" + Problem.quote(name) + "'; the nodes are "
                    + nodes.stream()
                            .filter(node -> node.state() != State.DEAD)
                            .map(NodeStatus::name)
                            .collect(Collectors.joining(", ")));
        }
        if (found.size() > 1) {
            throw new Problem(
                    Problem.Kind.CONFLICT,
                    "several nodes have that name; use one of their ids: "
                            + found.stream().map(node -> node.member().id()).collect(Collectors.joining(", ")));
        }
        return found.get(0);
    }

    // ---- shards

    /** The node that serves a shard under the highest epoch. */
    private @Nullable NodeStatus owner(int shard) {
        return nodes.stream()
                .filter(node -> node.shards().contains(shard))
                .max(Comparator.comparing(node -> node.line().serving().getOrDefault(shard, 0L)))
                .orElse(null);
    }

    /** The owner's report on a shard, with its lags of fold and upload; null without an owner or a report. */
    private Health.@Nullable Lags lags(int shard) {
        NodeStatus owner = owner(shard);
        return owner == null ? null : owner.lags(shard);
    }

    /** True if a node is starting or stopping the shard, or has copied its archives for a hand-over. */
    private boolean isMoving(int shard) {
        return nodes.stream()
                .anyMatch(node -> !node.isGone()
                        && (node.line().changing().containsKey(shard)
                                || node.line().prepared().containsKey(shard)));
    }

    /** A node's name, or its id if another running node has that name too. */
    private String label(NodeStatus node) {
        boolean isShared = nodes.stream()
                .anyMatch(other ->
                        !other.equals(node) && other.name().equals(node.name()) && other.state() != State.DEAD);
        return isShared && node.state() != State.DEAD ? node.member().id() : node.name();
    }

    private boolean isInterim(int shard) {
        Health.Lags lags = lags(shard);
        return lags != null && lags.isInterim();
    }

    /**
     * Describes why a shard waits for the tier, according to the first running node that names a reason; empty if none
     * does.
     */
    private String awaited(int shard) {
        return first(nodes.stream()
                .filter(node -> !node.isGone())
                .map(node -> node.line().awaited(shard, owner(shard) != null))
                .toArray(String[]::new));
    }

    /** Describes which shards wait, and for what; empty if none waits. */
    static String waiting(int shards, IntFunction<String> awaited) {
        return IntStream.range(0, shards)
                .boxed()
                .collect(Collectors.groupingBy(awaited::apply, TreeMap::new, Collectors.toList()))
                .entrySet()
                .stream()
                .filter(same -> !same.getKey().isEmpty())
                .map(same -> "the shards " + same.getValue() + " wait for " + same.getKey())
                .collect(Collectors.joining("; "));
    }

    private List<Integer> shards(IntPredicate which) {
        return IntStream.range(0, view.shards()).filter(which).boxed().toList();
    }

    // ---- findings; each is a sentence, or empty if all is well

    private String redisTrouble() {
        return view.unheardMs() == 0
                ? ""
                : "Redis hasn't answered this node for " + view.unheardMs() / 1_000 + " s, so no shard can move";
    }

    /** Reports the tier as unreachable if any shard's uploads fail, or if the test read has failed. */
    private String tierTrouble() {
        return Stream.concat(
                        shards(shard -> true).stream()
                                .map(this::lags)
                                .filter(Objects::nonNull)
                                .map(Health.Lags::tierTrouble),
                        Stream.of(tier.trouble()))
                .filter(trouble -> !trouble.isEmpty())
                .findFirst()
                .map(trouble -> "object storage is unreachable: " + trouble
                        + (tier.trouble().isEmpty() ? nextUploads() : ""))
                .orElse("");
    }

    /** Explains why object storage still counts as unreachable, although this node has just read from it. */
    private String nextUploads() {
        List<Integer> failing = shards(shard -> {
            Health.Lags lags = lags(shard);
            return lags != null && !lags.tierTrouble().isEmpty();
        });
        return "; it responds to a read now, but the last uploads of the shards " + failing
                + " have failed, and are repeated within " + ClusterTier.UPLOAD_PAUSE_SECONDS_MAX + " s";
    }

    /** The reason why shards are still to move; empty if the cluster is settled. */
    String unsettled() {
        List<Integer> unserved = shards(shard -> owner(shard) == null && !isMoving(shard));
        List<Integer> interim = shards(this::isInterim);
        return first(
                redisTrouble(),
                waiting(view.shards(), this::awaited),
                unserved.isEmpty() ? "" : "no node serves the shards " + unserved,
                interim.isEmpty() ? "" : "the shards " + interim + " have interim owners, which fetch their archives",
                first(nodes.stream().map(this::leaving).toArray(String[]::new)),
                uneven());
    }

    /** Reports a node that still has shards although it accepts none; empty if no other node could take them anyway. */
    private String leaving(NodeStatus node) {
        boolean staysForWantOfOthers = nodes.stream().noneMatch(NodeStatus::takesShards)
                && (node.state() == State.DRAINING || node.state() == State.UNFIT);
        return node.takesShards() || node.shards().isEmpty() || staysForWantOfOthers
                ? ""
                : node.name() + " is " + node.state().text() + ", and still has the shards " + node.shards();
    }

    /**
     * Reports draining nodes whose shards no node can take, as after simultaneous drains of all nodes. These shards
     * stay where they are, so they count as settled.
     */
    private String stuckDrains() {
        String draining = nodes.stream()
                .filter(node -> node.state() == State.DRAINING)
                .map(this::label)
                .collect(Collectors.joining(", "));
        return draining.isEmpty() || nodes.stream().anyMatch(NodeStatus::takesShards)
                ? ""
                : "no node can take the shards of the draining nodes " + draining + "; end a drain, or add a node";
    }

    /** Reports that shards are moving, or will because the nodes' numbers of shards differ by more than one. */
    private String uneven() {
        IntSummaryStatistics loads = nodes.stream()
                .filter(NodeStatus::takesShards)
                .mapToInt(node -> node.shards().size())
                .summaryStatistics();
        boolean changes = !shards(this::isMoving).isEmpty();
        return changes || (loads.getCount() > 0 && loads.getMax() - loads.getMin() > 1) ? "shards are moving" : "";
    }

    /**
     * The reason why a node's shards can't go to others. A hand-over needs Redis, the tier, and a node that takes
     * shards.
     */
    private String whyStuck(NodeStatus node) {
        List<NodeStatus> others =
                nodes.stream().filter(other -> !other.equals(node)).toList();
        String states = others.stream()
                .map(other -> other.name() + " is " + other.state().text())
                .collect(Collectors.joining(", "));
        return first(
                redisTrouble(),
                tierTrouble(),
                others.stream().anyMatch(NodeStatus::takesShards)
                        ? ""
                        : "no other node could take its shards: " + (others.isEmpty() ? "it is the only one" : states));
    }

    /** The reason why a node can't be drained. */
    String whyNoDrain(NodeStatus node) {
        return first(whyUnreachable(node), whyStuck(node));
    }

    /** The reason why a node can't receive the request to begin or end a drain. */
    static String whyUnreachable(NodeStatus node) {
        return node.contact() == NodeStatus.Contact.REPORTED ? "" : node.fault();
    }

    /**
     * The reason why an operator shouldn't stop a node now; empty if the node may stop. The checks of {@link #whyStuck}
     * apply even to a node without shards. It couldn't start again without Redis and the tier, and it may be the only
     * node left to take shards. A node with shards also waits until the cluster is settled.
     */
    private String whyNoStop(NodeStatus node) {
        // A dead node may usually be stopped. But a node that is dead by the table may still respond, and report
        // shards. It may then be connected to another primary of Redis, where it has events that the rest of the
        // cluster lacks.
        if (node.isGone()) {
            boolean saysItServes =
                    node.report() != null && !node.line().serving().isEmpty();
            return saysItServes ? "it reports shards of its own, perhaps on another primary of Redis; ask it" : "";
        }
        return first(
                whyStuck(node),
                node.shards().isEmpty() && node.line().changing().isEmpty() ? "" : unsettled());
    }

    private static String first(String... reasons) {
        return Stream.of(reasons)
                .filter(reason -> !reason.isEmpty())
                .findFirst()
                .orElse("");
    }

    // ---- the response

    /**
     * Builds the status. Its field {@code complete} is true if no input is missing: Redis and the tier have responded,
     * and each node has sent its report or has ended.
     *
     * @param name {@code cluster.name}
     */
    JsonObject json(String name) {
        List<String> problems = new ArrayList<>(List.of(redisTrouble(), tierTrouble()));
        nodes.forEach(node -> problems.add(node.fault().isEmpty() ? "" : node.name() + ": " + node.fault()));
        problems.add(stuckDrains());
        problems.add(unsettled());
        return JsonObject.of(
                "name",
                name,
                "complete",
                view.unheardMs() == 0
                        && tier.format() != null
                        && nodes.stream()
                                .allMatch(node -> node.report() != null || node.contact() == NodeStatus.Contact.ENDED),
                "settled",
                unsettled().isEmpty(),
                "format",
                tier.format(),
                "problems",
                new JsonArray(problems.stream()
                        .filter(problem -> !problem.isEmpty())
                        .distinct()
                        .toList()),
                "nodes",
                new JsonArray(nodes.stream().map(this::json).toList()),
                "shards",
                new JsonArray(
                        IntStream.range(0, view.shards()).mapToObj(this::json).toList()));
    }

    private JsonObject json(NodeStatus node) {
        NodeReport report = node.report();
        String stays = whyNoStop(node);
        return JsonObject.of(
                "name", label(node),
                "id", node.member().id(),
                "url", node.line().clientUrl(),
                "version", report == null ? null : report.version(),
                "reads_format", node.line().format(),
                "state", node.state().text(),
                "shards", new JsonArray(List.copyOf(node.shards())),
                "may_stop", stays.isEmpty(),
                "reason",
                        first(stays, node.shards().isEmpty() ? "it has no shards" : "other nodes can take its shards"));
    }

    private JsonObject json(int shard) {
        NodeStatus owner = owner(shard);
        Health.Lags lags = lags(shard);
        return JsonObject.of(
                "shard",
                shard,
                "owner",
                owner == null ? null : label(owner),
                "interim",
                lags == null ? null : lags.isInterim(),
                "fold_lag_ms",
                lags == null ? null : lags.foldMs(),
                "tier_lag_ms",
                lags == null || lags.isInterim() ? null : lags.tierMs(),
                "waits_for",
                awaited(shard).isEmpty() ? null : awaited(shard));
    }
}
