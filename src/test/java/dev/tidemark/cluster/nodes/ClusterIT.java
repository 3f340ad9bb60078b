package dev.tidemark.cluster.nodes;

import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.support.Seed;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.support.cluster.ClusterRedis;
import dev.tidemark.support.cluster.NodeNetwork;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Three nodes under load, of which one after the other is killed, paused or stopped, and their Redis too. System property
 * {@code tidemark.rounds}: so many rounds with more kinds of faults, in an order that {@code tidemark.seed} decides, or all with the one
 * that {@code tidemark.fault} names. The pauses are printed as figures, for {@code loadtest/pauses}.
 */
@Nightly
class ClusterIT {
    private static final int ROUNDS = Integer.getInteger("tidemark.rounds", 0);
    private static final long SEED = Seed.value();
    private static final String ONLY = System.getProperty("tidemark.fault", "");

    /** Rounds on one cluster, unless one goes wrong; then the next begins, with the other kind of Redis. */
    private static final int CLUSTER_ROUNDS = 16;

    /** A stream that is silent for so long counts as one that never came back. */
    private static final long SILENCE_MS_MAX = 60_000;

    private static final List<ClusterFault> SHORT_RUN = List.of(
            ClusterFault.NODE_KILLED, ClusterFault.NODE_PAUSED, ClusterFault.NODE_STOPPED, ClusterFault.REDIS_KILLED);

    private final ClusterRounds rounds = new ClusterRounds();

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    Path dir;

    @Test
    void othersGoOnAndNothingIsLostRepeatedOrOutOfOrder() throws Exception {
        try {
            run();
        } finally {
            System.out.println("seed " + SEED + ", data in " + dir + "\n" + rounds.text());
        }
        assertTrue(rounds.isClean(), rounds::text);
        assertTrue(rounds.silenceMsMax() < SILENCE_MS_MAX, () -> "a stream was silent for too long\n" + rounds.text());
    }

    private void run() throws Exception {
        boolean namespaces = ROUNDS > 0 && NodeNetwork.hasNamespaces();
        Deque<ClusterFault> faults = new ArrayDeque<>(ROUNDS > 0 ? drawn(namespaces) : SHORT_RUN);
        for (int cluster = 0; !faults.isEmpty(); cluster++) {
            NodeNetwork network = namespaces ? NodeNetwork.ofNamespaces() : NodeNetwork.ofLoopback();
            ClusterRedis redis = cluster % 2 == 0
                    ? new ClusterRedis.WithSentinel(network.host())
                    : new ClusterRedis.OfSix(network.host());
            try (ClusterHarness harness =
                    new ClusterHarness(dir.resolve("cluster-" + cluster), network, redis, SEED + cluster)) {
                harness.start();
                boolean clean = true;
                for (int i = 0; i < CLUSTER_ROUNDS && !faults.isEmpty() && clean; i++) {
                    ClusterRounds.Round round = harness.round(faults.remove());
                    rounds.add(round);
                    clean = round.ledger().isClean();
                }
                rounds.add(harness.logs());
            }
        }
    }

    private static List<ClusterFault> drawn(boolean namespaces) {
        List<ClusterFault> kinds =
                new ArrayList<>(ONLY.isEmpty() ? List.of(ClusterFault.values()) : List.of(ClusterFault.valueOf(ONLY)));
        if (!namespaces && kinds.remove(ClusterFault.NODE_CUT)) {
            System.out.println("left out: " + ClusterFault.NODE_CUT.title
                    + ", because this user can't make network namespaces; that needs root and the package iproute2");
        }
        assertTrue(!kinds.isEmpty(), "no kind of fault is left");
        return ClusterFault.drawn(ROUNDS, kinds, new Random(SEED));
    }
}
