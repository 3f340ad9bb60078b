package dev.tidemark.client.scenarios;

import dev.tidemark.support.Waiting;
import dev.tidemark.support.client.Api;
import dev.tidemark.support.cluster.LocalCluster;
import dev.tidemark.support.cluster.NodeProcess;
import dev.tidemark.support.load.Ledger;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.Optional;

/** A server or a cluster, as the scenarios need it. */
interface Site extends AutoCloseable {
    /** The process that clients call now. */
    Api api();

    /** Its address; null while it is down, because a server of another test may get its port. */
    default String url() {
        return api().url();
    }

    /** A token with these rights; empty if the site has no tokens. */
    Optional<String> tokenFor(String rights) throws GeneralSecurityException;

    /** Kills a process that has streams, and starts it again. */
    void killAndRestart();

    @Override
    void close();

    /** Clients call the last node, and the one before it dies. Both have the present build. */
    final class Cluster implements Site {
        private final LocalCluster cluster;
        private final NodeProcess entrance;

        /** @param olderJar that of the first three nodes of five; null for three present ones */
        Cluster(Path folder, String olderJar) throws IOException {
            this(LocalCluster.of(folder, LocalCluster.SHARDS), olderJar);
        }

        Cluster(LocalCluster cluster, String olderJar) {
            this.cluster = cluster;
            cluster.start(olderJar);
            for (int i = 0; olderJar != null && i < 2; i++) {
                cluster.addNode();
            }
            entrance = cluster.nodes().get(cluster.nodes().size() - 1);
        }

        @Override
        public Api api() {
            return entrance.api();
        }

        @Override
        public Optional<String> tokenFor(String rights) {
            return Optional.empty();
        }

        @Override
        public void killAndRestart() {
            NodeProcess victim = cluster.nodes().get(cluster.nodes().size() - 2);
            Waiting.await("a shard on " + victim.name()).until(() -> victim.shards() > 0);
            victim.process().kill();
            Waiting.await("the take-over")
                    .until(() -> cluster.nodes().stream()
                                    .filter(node -> !node.equals(victim))
                                    .mapToInt(NodeProcess::shards)
                                    .sum()
                            == LocalCluster.SHARDS);
            victim.restart(new Ledger());
        }

        @Override
        public void close() {
            cluster.close();
        }
    }
}
