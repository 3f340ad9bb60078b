package dev.tidemark.support.cluster;

import dev.tidemark.livelog.RedisCluster;
import dev.tidemark.livelog.RedisProcess;
import dev.tidemark.support.Waiting;
import java.io.IOException;
import java.util.List;

/** The Redis of a {@link LocalCluster}. */
public interface ClusterRedis extends AutoCloseable {
    String url();

    /** Kills the primary that has a key, once a replica can take its place. */
    void killPrimary(String key);

    /** Gives the Redis that was promoted a replica. */
    void repair() throws IOException;

    @Override
    void close();

    /** One Redis, without a replica. */
    record Single(RedisProcess process) implements ClusterRedis {
        @Override
        public String url() {
            return "redis://127.0.0.1:" + process.port();
        }

        @Override
        public void killPrimary(String key) {
            process.kill();
        }

        @Override
        public void repair() {
            throw new IllegalStateException("a single Redis has no replica; use LocalCluster.withFailover");
        }

        @Override
        public void close() {
            process.close();
        }
    }

    /** A primary, a replica and a Sentinel. */
    final class WithSentinel implements ClusterRedis {
        private final String host;
        private final RedisProcess sentinel;
        private RedisProcess primary;
        private RedisProcess replica;

        public WithSentinel(String host) throws IOException {
            this.host = host;
            primary = RedisProcess.start(RedisProcess.reachedAt(host));
            replica = newReplica();
            sentinel = RedisProcess.startSentinel(primary, host);
        }

        private RedisProcess newReplica() {
            return RedisProcess.start(
                    RedisProcess.reachedAt(host, "--replicaof", host, Integer.toString(primary.port())));
        }

        @Override
        public String url() {
            return "redis+sentinel://" + host + ":" + sentinel.port() + "/main";
        }

        @Override
        public void killPrimary(String key) {
            String port = Integer.toString(replica.port());
            Waiting.await("Sentinel knows the replica")
                    .until(() -> replica.ask("INFO", "replication").toString().contains("master_link_status:up")
                            && sentinel.ask("SENTINEL", "REPLICAS", "main")
                                    .toString()
                                    .contains(port));
            primary.close();
        }

        @Override
        public void repair() {
            primary = replica;
            replica = newReplica();
        }

        @Override
        public void close() {
            List.of(sentinel, replica, primary).forEach(RedisProcess::close);
        }
    }

    /** A Redis Cluster of six servers. */
    final class OfSix implements ClusterRedis {
        private final RedisCluster cluster;
        private RedisProcess killed;

        public OfSix(String host) throws IOException {
            cluster = new RedisCluster(host);
        }

        @Override
        public String url() {
            return cluster.url();
        }

        @Override
        public void killPrimary(String key) {
            killed = cluster.nodesOf(key).stream()
                    .filter(node -> node.ask("INFO", "replication").toString().contains("role:master"))
                    .findFirst()
                    .orElseThrow();
            killed.kill();
        }

        @Override
        public void repair() throws IOException {
            cluster.restartAsReplica(killed);
        }

        @Override
        public void close() {
            cluster.close();
        }
    }
}
