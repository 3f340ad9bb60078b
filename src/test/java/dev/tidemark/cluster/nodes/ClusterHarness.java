package dev.tidemark.cluster.nodes;

import dev.tidemark.archive.Trees;
import dev.tidemark.support.Signals;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.cluster.ClusterMarks;
import dev.tidemark.support.cluster.ClusterRedis;
import dev.tidemark.support.cluster.LocalCluster;
import dev.tidemark.support.cluster.NodeNetwork;
import dev.tidemark.support.cluster.NodeProcess;
import dev.tidemark.support.cluster.Patience;
import dev.tidemark.support.load.Ledger;
import dev.tidemark.support.load.ProducerWriter;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;

/**
 * A cluster under load, to which faults are done. Each stream has a producer and a subscriber, through any nodes. After each fault,
 * subscribers and a new read must have every acknowledged event once and in order. One stream is spread over all nodes. The longest silence of a producer is measured.
 * Nodes with a shared queue also get {@link ClusterYoungStreams}.
 */
final class ClusterHarness implements AutoCloseable {
    /** Events per second of all producers together. */
    static final int RATE = Integer.getInteger("tidemark.rate", 1_000);

    private static final int STREAMS = 12;
    private static final int PAUSE_MS = 6_000;
    private static final int TIER_AWAY_MS = 5_000;
    /** Load before an ordered stop. A node that the last round has started still compiles at first, on the processors of all nodes. */
    private static final int STEADY_MS = 3_000;

    /** Delay of a timer that tells that the machine stood still. */
    private static final int STALLED_MS = 500;

    private final long seed;
    private final Random random;
    private final LocalCluster cluster;
    private final List<ClusterStream> streams = new ArrayList<>();
    private final ClusterMarks marks;
    private ClusterSpreadStream spread;
    private ClusterYoungStreams young;

    ClusterHarness(Path dir, NodeNetwork network, ClusterRedis redis, long seed) throws IOException {
        this.seed = seed;
        random = new Random(seed);
        cluster = LocalCluster.withFailover(dir, network, redis).deadAfter(Patience.SHORT);
        marks = new ClusterMarks(cluster.tier());
    }

    /** Starts the nodes and creates the streams. */
    void start() throws InterruptedException {
        cluster.start();
        young = new ClusterYoungStreams(cluster, marks);
        for (int i = 0; i < STREAMS; i++) {
            streams.add(new ClusterStream("flights-" + i, i, cluster, seed, RATE / STREAMS));
        }
        spread = new ClusterSpreadStream(cluster, seed);
    }

    /** Load, fault, repair, comparison. */
    ClusterRounds.Round round(ClusterFault fault) throws InterruptedException {
        Ledger ledger = new Ledger();
        long before = acked();
        NodeProcess node = cluster.owner(streams.get(random.nextInt(STREAMS)).name());
        try (StallMeter meter = new StallMeter()) {
            writers().forEach(ProducerWriter::start);
            awaitAppends();
            young.awaitIdle();
            checkMarks(node, ledger);
            young.beforeFault(fault);
            long silenceMs = during(() -> inject(fault, node, ledger), ledger);
            young.afterFault(cluster.apiBeside(node), ledger);
            checkMarks(node, ledger);
            long repairMs = during(() -> repair(fault, node, ledger), ledger);
            checkMarks(node, ledger);
            writers().forEach(ProducerWriter::stopSoon);
            writers().forEach(ProducerWriter::stop);
            for (ClusterStream stream : streams) {
                settle(stream.name(), () -> stream.settle(ledger), ledger);
            }
            settle("the spread stream", () -> spread.settle(ledger), ledger);
            settle("the short streams", () -> young.settle(ledger), ledger);
            boolean stalled = meter.lateMsMax() > STALLED_MS;
            // The repair after a node was added is an ordered stop, and counts as a part of the fault.
            long judgedMs = fault == ClusterFault.NODE_ADDED ? Math.max(silenceMs, repairMs) : silenceMs;
            return new ClusterRounds.Round(fault, judgedMs, repairMs, acked() - before, ledger, stalled);
        }
    }

    /** Checks that W and S haven't gone back, without asking the node that the fault hits. */
    private void checkMarks(NodeProcess hit, Ledger ledger) {
        streams.forEach(stream -> marks.checkShown(stream.name(), cluster.apiBeside(hit), ledger));
        marks.checkSafe(ledger);
    }

    private static void settle(String stream, Step comparison, Ledger ledger) throws InterruptedException {
        try {
            comparison.run();
        } catch (AssertionError | IOException e) {
            ledger.other(stream + ": " + e.getMessage());
        }
    }

    private Stream<ProducerWriter> writers() {
        return Stream.concat(streams.stream().map(ClusterStream::writer), spread.writers().stream());
    }

    private long acked() {
        return writers().mapToLong(ProducerWriter::acked).sum();
    }

    private interface Step {
        void run() throws IOException, InterruptedException;
    }

    /** Does something to the cluster while producers write. Gives their longest silence until all of them are answered again. */
    private long during(Step step, Ledger ledger) throws InterruptedException {
        try {
            step.run();
        } catch (IOException e) {
            ledger.other("the harness can't go on: " + e);
        }
        awaitAppends();
        spread.markOrder();
        return streams.stream()
                .mapToLong(stream -> stream.writer().takeSilenceMsMax())
                .max()
                .orElseThrow();
    }

    /** Waits until each producer has got an answer to a request that it sent after this call. */
    private void awaitAppends() throws InterruptedException {
        long[] wanted = streams.stream().mapToLong(ClusterStream::ackedNext).toArray();
        for (int i = 0; i < wanted.length; i++) {
            streams.get(i).writer().awaitAckedAll(wanted[i]);
        }
    }

    private void inject(ClusterFault fault, NodeProcess node, Ledger ledger) throws IOException, InterruptedException {
        switch (fault) {
            case NODE_KILLED, DISK_WIPED -> node.process().kill();
            case NODE_PAUSED -> {
                Signals.send("STOP", node.process().pid());
                Waiting.ms(PAUSE_MS);
            }
            case NODE_CUT -> {
                NodeNetwork.cut(node.place());
                Waiting.ms(PAUSE_MS);
            }
            case NODE_STOPPED -> {
                Waiting.ms(STEADY_MS);
                cluster.stop(node, ledger);
            }
            case REDIS_KILLED ->
                cluster.killRedis(streams.get(random.nextInt(STREAMS)).name());
            case TIER_AWAY -> {
                cluster.takeTier();
                Waiting.ms(TIER_AWAY_MS);
                awaitAppends();
                cluster.returnTier();
            }
            case NODE_ADDED -> {
                cluster.addNode();
                cluster.awaitBalance();
            }
        }
    }

    /** Brings the cluster back to three nodes with all that they need. */
    private void repair(ClusterFault fault, NodeProcess node, Ledger ledger) throws IOException, InterruptedException {
        switch (fault) {
            case NODE_KILLED, NODE_STOPPED -> node.restart(ledger);
            case DISK_WIPED -> {
                Trees.delete(node.data());
                node.restart(ledger);
            }
            case NODE_PAUSED -> Signals.send("CONT", node.process().pid());
            case NODE_CUT -> NodeNetwork.mend(node.place());
            case REDIS_KILLED -> cluster.redis().repair();
            case TIER_AWAY -> {}
            case NODE_ADDED -> cluster.removeNode(node, ledger);
        }
        cluster.awaitBalance();
    }

    /** Errors in the logs of the nodes. */
    Ledger logs() {
        Ledger ledger = new Ledger();
        cluster.checkLogs(ledger);
        return ledger;
    }

    @Override
    public void close() {
        streams.forEach(ClusterStream::close);
        if (spread != null) {
            spread.close();
        }
        if (young != null) {
            young.close();
        }
        cluster.close();
    }
}
