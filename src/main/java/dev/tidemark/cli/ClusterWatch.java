package dev.tidemark.cli;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.tidemark.cli.terminal.CommandFailure;
import dev.tidemark.cli.terminal.Terminal;
import dev.tidemark.client.TidemarkClient;
import dev.tidemark.client.TidemarkException;
import dev.tidemark.event.settings.Units;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.io.InputStream;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/** Asks a node for the status of its cluster, once or until a condition holds. Blocking I/O. */
final class ClusterWatch {
    private static final long PAUSE_MS = 300;
    private static final Set<String> TAKING_SHARDS = Set.of("serving", "joining");

    private final TidemarkClient client;
    private final Terminal terminal;

    ClusterWatch(TidemarkClient client, Terminal terminal) {
        this.client = client;
        this.terminal = terminal;
    }

    ClusterTables status() {
        try {
            return new ClusterTables(call("GET", "cluster").toJsonObject());
        } catch (DecodeException e) {
            throw CommandFailure.refused("the response of " + client + " isn't the status of a cluster");
        }
    }

    private Buffer call(String method, String... path) {
        try (InputStream response = client.call(method, Map.of(), path)) {
            return Buffer.buffer(response.readAllBytes());
        } catch (IOException e) {
            throw CommandFailure.notReachable(CommandFailure.lost(client.toString(), e));
        }
    }

    /** Drains a node, and waits until it has no shards and the others have settled. */
    void drain(String name, long timeoutMs) {
        Buffer unused = call("PUT", "cluster", "nodes", name, "drain");
        await(timeoutMs, status -> {
            JsonObject node = status.nodes().stream()
                    .filter(one -> name.equals(one.getString("id"))
                            || (name.equals(one.getString("name"))
                                    && !one.getString("state").equals("dead")))
                    .findFirst()
                    .orElseThrow(() -> CommandFailure.refused(name + " has ended during its drain"));
            String state = node.getString("state");
            if (TAKING_SHARDS.contains(state)) {
                throw CommandFailure.refused("the drain of " + name + " was undone, or the node has restarted");
            }
            int left = node.getJsonArray("shards").size();
            if (!state.equals("drained") && status.isSettled()) {
                return name + " keeps its shards: " + node.getString("reason");
            }
            if (!state.equals("drained") || !status.isSettled()) {
                return name + " has " + left + (left == 1 ? " shard" : " shards") + " left";
            }
            return node.getBoolean("may_stop") ? "" : name + " shouldn't stop yet: " + node.getString("reason");
        });
    }

    void undoDrain(String name) {
        Buffer unused = call("DELETE", "cluster", "nodes", name, "drain");
    }

    /** Waits until no shard is to move, with at least this many nodes that take shards. */
    ClusterTables settle(int nodesMin, long timeoutMs) {
        return await(timeoutMs, status -> {
            long nodes = status.nodes().stream()
                    .filter(node -> TAKING_SHARDS.contains(node.getString("state")))
                    .count();
            List<String> problems = status.problems();
            if (nodes < nodesMin) {
                return nodes + " of " + nodesMin + " nodes take shards";
            }
            return status.isSettled() ? "" : problems.get(problems.size() - 1);
        });
    }

    /**
     * Polls the status until a condition holds, and prints each new state. The node that is asked may be unreachable meanwhile, because it may be the one that
     * restarts.
     *
     * @param missing describes the unmet condition; returns an empty text once the condition holds
     */
    @CanIgnoreReturnValue
    private ClusterTables await(long timeoutMs, Function<ClusterTables, String> missing) {
        long beganNs = System.nanoTime();
        for (Set<String> noted = new HashSet<>(); ; Terminal.pause(PAUSE_MS)) {
            boolean isLate = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - beganNs) >= timeoutMs;
            String now;
            try {
                ClusterTables status = status();
                now = missing.apply(status);
                if (now.isEmpty()) {
                    return status;
                }
                if (isLate) {
                    status.problems().forEach(terminal::note);
                    throw CommandFailure.refused("after " + Units.formatDuration(timeoutMs) + ", " + now);
                }
            } catch (TidemarkException failed) {
                if (isLate || (failed.status() != 0 && failed.status() < 500)) {
                    throw failed;
                }
                now = client + " doesn't respond yet";
            }
            if (noted.add(now)) {
                terminal.note(now);
            }
        }
    }
}
