package dev.tidemark.livelog;

import dev.tidemark.archive.Trees;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.TestJvms;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** A Redis Cluster of a test's own: three primaries, each with a replica that takes its place a second after its death. */
public final class RedisCluster implements AutoCloseable {
    private static final int PRIMARIES = 3;
    private static final int SLOTS = 16_384;

    private final Path directory;
    private final String host;
    /** The primaries, and then the replica of each. */
    private final List<RedisProcess> nodes = new ArrayList<>();

    public RedisCluster() throws IOException {
        this("127.0.0.1");
    }

    /** @param host address of this machine, under which the nodes are reached */
    public RedisCluster(String host) throws IOException {
        this.host = host;
        directory = Files.createTempDirectory("tidemark-cluster");
        for (int i = 0; i < 2 * PRIMARIES; i++) {
            nodes.add(start(Files.createDirectory(directory.resolve(Integer.toString(i))), TestJvms.freeClusterPort()));
        }
        for (int i = 0; i < PRIMARIES; i++) {
            List<String> command = new ArrayList<>(List.of("CLUSTER", "ADDSLOTS"));
            int primary = i;
            IntStream.range(0, SLOTS)
                    .filter(slot -> primaryOf(slot) == primary)
                    .forEach(slot -> command.add(Integer.toString(slot)));
            nodes.get(i).ask(command.toArray(String[]::new));
            nodes.get(i).ask("CLUSTER", "SET-CONFIG-EPOCH", Integer.toString(i + 1));
        }
        // Each meets each, because word of the others comes only once a second.
        for (RedisProcess node : nodes) {
            for (RedisProcess other : nodes.subList(0, nodes.indexOf(node))) {
                node.ask("CLUSTER", "MEET", host, Integer.toString(other.port()));
            }
        }
        for (int i = 0; i < PRIMARIES; i++) {
            String primary = nodes.get(i).ask("CLUSTER", "MYID").get(0);
            RedisProcess replica = nodes.get(PRIMARIES + i);
            Waiting.await("a replica knows its primary")
                    .until(() -> replica.ask("CLUSTER", "REPLICATE", primary), List.of("OK")::equals);
        }
        for (RedisProcess node : nodes) {
            awaitInfo(node, "CLUSTER", "INFO", "cluster_state:ok");
        }
        for (RedisProcess replica : nodes.subList(PRIMARIES, nodes.size())) {
            awaitInfo(replica, "INFO", "replication", "master_link_status:up");
        }
    }

    private RedisProcess start(Path files, int port) throws IOException {
        return RedisProcess.start(
                files,
                port,
                RedisProcess.reachedAt(host, "--cluster-enabled", "yes", "--cluster-node-timeout", "1000"));
    }

    /** Starts a primary again that was killed and replaced. Waits until it could take over again. */
    public void restartAsReplica(RedisProcess killed) throws IOException {
        RedisProcess again = start(killed.directory(), killed.port());
        nodes.set(nodes.indexOf(killed), again);
        awaitInfo(again, "INFO", "replication", "master_link_status:up");
    }

    private static int primaryOf(int slot) {
        return slot * PRIMARIES / SLOTS;
    }

    private static void awaitInfo(RedisProcess node, String command, String section, String line) {
        Waiting.await(line).until(() -> node.ask(command, section).toString().contains(line));
    }

    public String url() {
        return nodes.stream()
                .map(node -> host + ":" + node.port())
                .collect(Collectors.joining(",", "redis+cluster://", ""));
    }

    /** The node that was the primary of a key at the start, and its replica. */
    public List<RedisProcess> nodesOf(String key) {
        int slot = Integer.parseInt(nodes.get(0).ask("CLUSTER", "KEYSLOT", key).get(0));
        return List.of(nodes.get(primaryOf(slot)), nodes.get(PRIMARIES + primaryOf(slot)));
    }

    @Override
    public void close() {
        nodes.forEach(RedisProcess::close);
        Trees.delete(directory);
    }
}
